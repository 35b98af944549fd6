// A plugin of typedoc (docs/typedoc.json) that shapes the API reference for readers: what they call comes first, each function
// with a heading of its own, and without sections that repeat its signature.
import {
  type Application,
  Comment,
  CommentTag,
  Converter,
  DeclarationReflection,
  PageEvent,
  type ProjectReflection,
  ReferenceType,
  type Reflection,
  ReflectionFlag,
  ReflectionKind
} from "typedoc"
import { ModuleRouter } from "typedoc-plugin-markdown"
import { anchorOf } from "./anchors.ts"
import { apiModules, pageOfModule } from "./apiModules.ts"
import { auxiliaryTypes } from "./auxiliaryTypes.ts"
import { ofProcessMake, ofSwormService } from "./options/sections.ts"

/** Interfaces whose members users call or write, each with the variable that holds it, and the section of its members. */
const services: Readonly<Record<string, readonly [variable: string, section?: string]>> = {
  "Handoff.Handoff": ["handoff"],
  "Membership.Membership": ["membership"],
  "Process.Implementation": ["implementation", "Handlers and hooks"],
  "Process.Self": ["self", "Inside a process"],
  "Process.Timers": ["timers", "Setting timers"],
  "Registry.Registry": ["registry"],
  "Supervisor.Supervisor": ["supervisor"],
  "Sworm.ServiceClass": ["MySworm"],
  "TestCluster.Cluster": ["cluster", "Controlling the cluster"]
}

const find = (project: ProjectReflection, path: string, kind: ReflectionKind): DeclarationReflection => {
  const found = project.getReflectionsByKind(kind).find((one) => `.${one.getFullName()}`.endsWith(`.${path}`))
  if (found instanceof DeclarationReflection) return found
  throw new Error(`The reference has no ${path}: correct scripts/reference.ts`)
}

const move = (member: DeclarationReflection, to: DeclarationReflection): void => {
  ;(member.parent as DeclarationReflection).removeChild(member)
  member.parent = to
  to.addChild(member)
}

const setGroup = (member: DeclarationReflection, text: string): void => {
  member.comment ??= new Comment()
  member.comment.blockTags.push(new CommentTag("@group", [{ kind: "text", text }]))
}

/** Lists a field as a function. A field that is an effect or a stream is shown with its type instead of a signature. */
const toFunction = (member: DeclarationReflection, name: string, group: string = "Functions"): void => {
  const signatures = member.type?.type === "reflection" ? member.type.declaration.signatures : member.signatures
  member.name = name
  member.kind = signatures === undefined ? ReflectionKind.Variable : ReflectionKind.Function
  member.flags.setFlag(ReflectionFlag.Readonly, false)
  setGroup(member, group)
  if (signatures === undefined) return
  for (const signature of signatures) Object.assign(signature, { name, parent: member })
  // The summary of an overloaded field is for editors. Here, it would repeat the comments of the overloads.
  if (signatures.length > 1 && signatures.every(({ comment }) => comment !== undefined)) member.comment!.summary = []
  member.signatures = signatures
  delete member.type
}

/** Moves the members of a service to a page, where the outline shows them. */
const spread = (
  service: DeclarationReflection,
  page: DeclarationReflection,
  variable: string,
  section: string = "Functions"
): void => {
  const own = (service.children ?? []).filter(({ inheritedFrom, kind }) =>
    inheritedFrom === undefined && (kind === ReflectionKind.Property || kind === ReflectionKind.Method)
  )
  for (const member of own) {
    toFunction(member, `${variable}.${member.name}`, section)
    move(member, page)
  }
  const file = page === service.parent ? "" : `${page.name}.md`
  const text = `\n\nIts members are under [${section}](${file}#${anchorOf(section)}).`
  service.comment ??= new Comment()
  service.comment.summary.push({ kind: "text", text })
}

/** The sections of the client's page, and their members, in the order of the page. */
const clientGroups: Readonly<Record<string, ReadonlyArray<string>>> = {
  "Calling processes": ["ensure", "client", "cast", "follow"],
  "Starting and deleting processes": [
    "register",
    "whereisOrRegister",
    "registerAll",
    "ensureAll",
    "adopt",
    "alias",
    "renew",
    "unregister",
    "unregisterAll"
  ],
  "Lookups": ["exists", "whereis", "entry", "list", "registered", "select", "count", "keys", "running"],
  "Watching for changes": ["monitor", "watch", "changes"],
  "Process groups": ["join", "leave", "members", "groups", "publish", "multicall"],
  "Keys and metadata": ["keyOf", "setMetadata", "updateMetadata", "meta", "putMeta", "deleteMeta"],
  "Supervision": ["which", "countChildren", "link", "unlink", "givenUp", "reset", "explain", "plan", "events"]
}

const clientGroupOf = ({ name }: Reflection): string => {
  const [group] = Object.entries(clientGroups).find(([, members]) => members.includes(name)) ?? []
  if (group !== undefined) return group
  throw new Error(`SwormClient.${name} is in no group: add it to clientGroups in scripts/reference.ts`)
}

/** Puts the client's page in the order of `clientGroups`, instead of the order of the source. */
const sortClient = (project: ProjectReflection): void => {
  const { groups = [] } = find(project, "SwormClient", ReflectionKind.Namespace)
  const titles = Object.keys(clientGroups)
  const names = Object.values(clientGroups).flat()
  groups.sort((a, b) => titles.indexOf(a.title) - titles.indexOf(b.title))
  for (const { children } of groups) children.sort((a, b) => names.indexOf(a.name) - names.indexOf(b.name))
}

/** Makes a page of the client of a sworm: it has more functions than any module. */
const giveOwnPage = (client: DeclarationReflection): void => {
  for (const member of client.children ?? []) toFunction(member, member.name, clientGroupOf(member))
  client.kind = ReflectionKind.Namespace
  delete client.typeParameters
  move(client, client.parent!.parent as DeclarationReflection)
}

/** Shows `toLayer` without its ten type parameters, which are always inferred, and links to the types that users write. */
const simplifyToLayer = (project: ProjectReflection): void => {
  const linkTo = (name: string): ReferenceType =>
    ReferenceType.createResolvedReference(name, find(project, `Process.${name}`, ReflectionKind.Interface), project)
  for (const signature of find(project, "MySworm.toLayer", ReflectionKind.Function).signatures!) {
    delete signature.typeParameters
    delete (signature.type as ReferenceType).typeArguments
    signature.parameters![0]!.type = linkTo("ProcessType")
    signature.parameters!.at(-1)!.type = linkTo("Implementation")
  }
}

/** Adds a page for the hooks, `self` and the timers, which would make the page of `Process` too long. */
const addHandlersPage = (project: ProjectReflection): DeclarationReflection => {
  const main = find(project, "sworm", ReflectionKind.Module)
  const page = new DeclarationReflection("HandlersAndSelf", ReflectionKind.Namespace, main)
  const text = "The handlers and hooks that you pass to a sworm's `toLayer`, and the `self` argument that they receive."
  page.comment = new Comment([{ kind: "text", text }])
  project.registerReflection(page, undefined, undefined)
  main.addChild(page)
  return page
}

const shape = (project: ProjectReflection): void => {
  const handlersPage = addHandlersPage(project)
  for (const [path, [variable, section]] of Object.entries(services)) {
    const service = find(project, path, ReflectionKind.Interface)
    spread(
      service,
      path.startsWith("Process.") ? handlersPage : service.parent as DeclarationReflection,
      variable,
      section
    )
  }
  simplifyToLayer(project)
  for (const name of ["catchCode", "retrySafely"]) {
    toFunction(find(project, `SwormError.${name}`, ReflectionKind.Variable), name)
  }
  for (const path of auxiliaryTypes) {
    setGroup(find(project, path, ReflectionKind.Interface | ReflectionKind.TypeAlias), "Auxiliary types")
  }
  giveOwnPage(find(project, "Sworm.SwormClient", ReflectionKind.Interface))
  for (const name of ["singleton", "daemons"]) {
    const daemons = find(project, `Sworm.${name}`, ReflectionKind.Function)
    setGroup(daemons, "Singletons and daemons")
  }
  // users catch errors, and don't construct them
  for (const member of project.getReflectionsByKind(ReflectionKind.Constructor | ReflectionKind.Accessor)) {
    const { extendedTypes = [] } = member.parent as DeclarationReflection
    if (extendedTypes.length > 0) project.removeReflection(member)
  }
}

/** The function that a page is about, with the table of its options. */
const mainFunctions: Readonly<Record<string, readonly [name: string, options: () => string]>> = {
  "sworm/namespaces/Process.md": ["make", ofProcessMake],
  "sworm/namespaces/Sworm.md": ["Service", ofSwormService]
}

/** Moves the section of a page's main function to the top of "Functions", and appends its options. */
const withMainFunction = (url: string, page: string): string => {
  const [name, options] = mainFunctions[url] ?? []
  if (options === undefined) return page
  const [found, section] = new RegExp(`(?:^\\*{3}\\n\\n)?(^### ${name}\\(\\)\\n[^]*?\\n)(?=\\*{3}\\n|## )`, "m").exec(
    page
  )!
  const table = `**Options** ([all options and limits](/api/options))\n\n${options()}\n\n`
  return page.replace(found, "").replace("## Functions\n\n", (heading) => heading + section + table)
}

const TYPE_PARAMETERS = /^#{4,6} Type Parameters\n\n.*\n.*\n((?:\|.*\n)+)/gm

/** Shortens a page. Minor headings become text, since the search takes each heading for a result of its own. */
const tidied = (page: string): string =>
  page
    .replace(TYPE_PARAMETERS, (_, rows: string) => {
      const bounded = rows.split("\n").map((row) => row.slice(2).split(/ \|(?: |$)/)[0]!)
        .filter((parameter) => parameter.includes("*extends*"))
      return bounded.length === 0 ? "" : `<small>Where ${bounded.join("; ")}.</small>\n`
    })
    .replace(/^#{4,6} Returns\n\n.+\n(?=\n(?:#|\*\*\*)|\s*(?![^]))/gm, "")
    .replace(
      /^#{4,6} (?:Parameters|Properties|Call Signature|Type Declaration|Example|Type Literal|Get Signature)\n/gm,
      ""
    )
    .replace(/^#{4,6} (Returns|Extends|Extended by|Implements|Union Members|Methods|Accessors)$/gm, "**$1**")
    .replaceAll('\\[`"args"`\\]\\[`"~type.make.in"`\\]', "'s args")
    // a union of events fills a screen, and its members follow one by one
    .replace(/^(> \*\*\w+\*\*.*? = )\\\{.{500,}$/gm, "$1one of the following")
    .replace(/^## Variables$/m, "## Values")
    .replace(/^## Type Aliases$/m, "## Other types")

/** Lowers the headings of the auxiliary types below the levels that the outline shows. Their anchors stay. */
const withShortOutline = (page: string): string =>
  page.replace(
    /(?<=^## Auxiliary types\n)[^]*?(?=^## |(?![^]))/m,
    (section) => `\nTypeScript infers these types, so programs rarely name them.\n${section.replace(/^###/gm, "####")}`
  )

/** Titles a page with the name that the manual uses, and shows the module's import before the first section. */
const withIntroduction = (url: string, page: string): string => {
  const module = apiModules.find((one) => `${one.page}.md` === url)
  if (module === undefined) return page
  const usesSharedSworm = /^```ts fragment.*\n[^`]*\b(Counters?|counters|Live|yield)\b/m.test(page)
  const additions = [
    ...module.statement === undefined ? [] : ["```ts\n" + module.statement + "\n```"],
    ...usesSharedSworm && module.name !== "Sworm"
      ? ["The short examples use [a sworm of counters](/api/sworm/namespaces/Sworm#example), and omit their imports."]
      : []
  ]
  return page.replace(
    /^# .*\n+([^]*?)(?=\n## )/,
    (_, text: string) => [`# ${module.name}`, text.trimEnd(), ...additions].join("\n\n") + "\n"
  )
}

class Router extends ModuleRouter {
  override getIdealBaseName(reflection: Reflection): string {
    return pageOfModule(super.getIdealBaseName(reflection))
  }
}

export const load = (app: Application): void => {
  app.renderer.defineRouter("sworm", Router)
  // before typedoc groups and sorts the members
  app.converter.on(Converter.EVENT_RESOLVE_END, ({ project }) => shape(project), 100)
  app.converter.on(Converter.EVENT_END, ({ project }) => sortClient(project))
  app.renderer.on(PageEvent.END, (page) => {
    const contents = withShortOutline(tidied(page.contents ?? ""))
    page.contents = withIntroduction(page.url, withMainFunction(page.url, contents))
  })
}
