/**
 * Resolves imports of a program's own packages: those of its workspace, itself, and the entries of import maps. No runtime
 * but Bun resolves an ES import for another file, and `require.resolve` knows neither the condition `import` nor `deno.json`.
 *
 * An entry with conditions gives the files of all of them: a file too many costs a renewal, one too few runs old code.
 */
import { readdirSync, readFileSync, realpathSync } from "node:fs"
import { dirname, join, resolve, sep } from "node:path"

/** The fields of `package.json` and `deno.json` that imports depend on. */
interface Manifest {
  readonly name?: unknown
  readonly exports?: unknown
  readonly imports?: unknown
  readonly workspace?: unknown
}

type Paths = ReadonlyArray<string>

/** Comments and trailing commas of JSONC. Strings match, too, so that nothing in them does. */
const COMMENT = /("(?:[^"\\]|\\.)*")|\/\/[^\n]*|\/\*[^]*?\*\//g
const TRAILING_COMMA = /("(?:[^"\\]|\\.)*")|,(?=\s*[\]}])/g

const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === "object" && value !== null

const orUndefined = <A>(read: () => A): A | undefined => {
  try {
    return read()
  } catch {
    return undefined
  }
}

/** `undefined` for a file that is missing or broken; the runtime reports the latter. */
const readManifest = (file: string): Manifest | undefined =>
  orUndefined(() =>
    JSON.parse(readFileSync(file, "utf8").replace(COMMENT, "$1").replace(TRAILING_COMMA, "$1")) ?? undefined
  )

const packageIn = (folder: string): Manifest | undefined => readManifest(join(folder, "package.json"))

const denoConfigIn = (folder: string): Manifest | undefined =>
  readManifest(join(folder, "deno.json")) ?? readManifest(join(folder, "deno.jsonc"))

/** The folders above a file, the closest first. */
const foldersAbove = (path: string): Paths =>
  dirname(path) === path ? [] : [dirname(path), ...foldersAbove(dirname(path))]

export const isInstalled = (path: string): boolean => path.includes(`${sep}node_modules${sep}`)

/** The targets of an entry under all conditions that a runtime may have. */
const targetsOf = (entry: unknown): Paths =>
  typeof entry === "string"
    ? [entry]
    : Object.entries(isObject(entry) ? entry : {}).flatMap(([key, value]) => key === "types" ? [] : targetsOf(value))

/** Looks a key up in `exports` or `imports`: exactly, or else by the pattern with the longest prefix. */
const lookUp = (map: unknown, key: string): Paths => {
  if (!isObject(map)) return []
  if (Object.hasOwn(map, key)) return targetsOf(map[key])
  const matches = Object.keys(map).flatMap((pattern) => {
    // an import map writes "a/" for "a/*"
    const [prefix, suffix] = pattern.endsWith("/") ? [pattern, ""] : pattern.split("*")
    const isMatch = suffix !== undefined && key.length >= prefix!.length + suffix.length &&
      key.startsWith(prefix!) && key.endsWith(suffix)
    return isMatch ? [{ pattern, prefix: prefix!, rest: key.slice(prefix!.length, key.length - suffix.length) }] : []
  })
  const [best] = matches.sort((a, b) => b.prefix.length - a.prefix.length || b.pattern.length - a.pattern.length)
  if (best === undefined) return []
  return targetsOf(map[best.pattern]).map((target) =>
    best.pattern.endsWith("/") ? target + best.rest : target.split("*").join(best.rest)
  )
}

/** The files that the package in a folder exports as `subpath`: `.`, or `./more`. */
const exported = (folder: string, { exports }: Manifest, subpath: string): Paths => {
  const hasSubpaths = isObject(exports) && Object.keys(exports).some((key) => key.startsWith("."))
  return lookUp(hasSubpaths ? exports : { ".": exports }, subpath).map((target) => resolve(folder, target))
}

const split = (specifier: string): { readonly name: string; readonly subpath: string } => {
  const name = specifier.split("/", specifier.startsWith("@") ? 2 : 1).join("/")
  return { name, subpath: `.${specifier.slice(name.length)}` }
}

export const isPath = (target: string): boolean => /^\.{0,2}\//.test(target)

/** Resolves by `package.json`: its `imports`, its own name, or a package that `node_modules` links to. */
const fromPackages = (specifier: string, folders: Paths): Paths => {
  const root = folders.find((folder) => packageIn(folder) !== undefined)
  const own = root === undefined ? {} : packageIn(root) ?? {}
  if (specifier.startsWith("#")) {
    return lookUp(own.imports, specifier).flatMap((target) =>
      isPath(target) ? [resolve(root!, target)] : target.startsWith("#") ? [] : fromPackages(target, folders)
    )
  }
  const { name, subpath } = split(specifier)
  if (own.name === name && own.exports !== undefined) return exported(root!, own, subpath)
  for (const folder of folders) {
    const linked = orUndefined(() => realpathSync(join(folder, "node_modules", name)))
    if (linked !== undefined) return isInstalled(linked) ? [] : exported(linked, packageIn(linked) ?? {}, subpath)
  }
  return []
}

/** The folders of the members of a Deno workspace, where `*` stands for each folder of a level. */
const membersOf = (root: string, { workspace }: Manifest): Paths =>
  targetsOf(isObject(workspace) && "members" in workspace ? workspace["members"] : workspace).flatMap((pattern) =>
    pattern.split("/").reduce<Paths>(
      (folders, part) =>
        folders.flatMap((folder) =>
          (part === "*" ? orUndefined(() => readdirSync(folder)) ?? [] : [part]).map((name) => join(folder, name))
        ),
      [root]
    )
  )

/** Resolves by `deno.json`, the closest first: its `imports`, its own name, or that of a member of its workspace. */
const fromDenoConfigs = (specifier: string, folders: Paths): Paths => {
  const { name, subpath } = split(specifier)
  for (const folder of folders) {
    const config = denoConfigIn(folder)
    if (config === undefined) continue
    const mapped = lookUp(config.imports, specifier).filter(isPath)
    if (mapped.length > 0) return mapped.map((target) => resolve(folder, target))
    for (const member of [folder, ...membersOf(folder, config)]) {
      const manifest = denoConfigIn(member) ?? packageIn(member)
      if (manifest?.name === name) return exported(member, manifest, subpath)
    }
  }
  return []
}

/** The files that a bare specifier in the file `from` may mean; none for installed packages, and for those without `exports`. */
export const ownFilesOf = (specifier: string, from: string): Paths => {
  const folders = foldersAbove(from)
  const mapped = "Deno" in globalThis ? fromDenoConfigs(specifier, folders) : []
  return (mapped.length > 0 ? mapped : fromPackages(specifier, folders)).filter((file) => !isInstalled(file))
}
