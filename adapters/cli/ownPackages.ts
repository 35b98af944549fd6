/**
 * Resolves imports of a program's own packages: the program's package, the packages of its workspace, and the entries
 * of import maps. Only Bun can resolve an ES import on behalf of another file, and `require.resolve` supports neither
 * the `import` condition nor `deno.json`.
 *
 * An entry with conditions resolves to the files of all its conditions. Watching an extra file only costs a needless
 * restart, whereas missing a file would leave old code running.
 */
import { readdirSync, realpathSync } from "node:fs"
import { dirname, join, resolve, sep } from "node:path"
import { readTextSync } from "../internal/files/text.ts"

/** The fields of `package.json` and `deno.json` that imports depend on. */
interface Manifest {
  readonly name?: unknown
  readonly exports?: unknown
  readonly imports?: unknown
  readonly workspace?: unknown
}

type Paths = ReadonlyArray<string>

/** Matches a comment in JSONC. The pattern also matches whole strings, so that their contents are skipped. */
const COMMENT = /("(?:[^"\\]|\\.)*")|\/\/[^\n]*|\/\*[^]*?\*\//g
/** Matches a trailing comma in JSONC. The pattern also matches whole strings, so that their contents are skipped. */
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

/** Returns `undefined` if the file is missing or invalid. The runtime reports an invalid file itself. */
const readManifest = (file: string): Manifest | undefined =>
  orUndefined(() => JSON.parse(readTextSync(file).replace(COMMENT, "$1").replace(TRAILING_COMMA, "$1")) ?? undefined)

const readPackageJson = (folder: string): Manifest | undefined => readManifest(join(folder, "package.json"))

const readDenoConfig = (folder: string): Manifest | undefined =>
  readManifest(join(folder, "deno.json")) ?? readManifest(join(folder, "deno.jsonc"))

/** Returns the folders that contain a file, closest first. */
const ancestorFolders = (path: string): Paths =>
  dirname(path) === path ? [] : [dirname(path), ...ancestorFolders(dirname(path))]

export const isInstalled = (path: string): boolean => path.includes(`${sep}node_modules${sep}`)

/** Returns the targets of an entry under all conditions that a runtime may use. */
const targetsOf = (entry: unknown): Paths =>
  typeof entry === "string"
    ? [entry]
    : Object.entries(isObject(entry) ? entry : {}).flatMap(([key, value]) => key === "types" ? [] : targetsOf(value))

/** Looks up a key in `exports` or `imports`. An exact match wins, followed by the pattern with the longest prefix. */
const lookUp = (map: unknown, key: string): Paths => {
  if (!isObject(map)) return []
  if (Object.hasOwn(map, key)) return targetsOf(map[key])
  const matches = Object.keys(map).flatMap((pattern) => {
    // An import map writes "a/" instead of "a/*".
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

/** Returns the files that the package in a folder exports under `subpath`, such as `.` or `./more`. */
const exportedFiles = (folder: string, { exports }: Manifest, subpath: string): Paths => {
  const hasSubpaths = isObject(exports) && Object.keys(exports).some((key) => key.startsWith("."))
  return lookUp(hasSubpaths ? exports : { ".": exports }, subpath).map((target) => resolve(folder, target))
}

const splitSpecifier = (specifier: string): { readonly name: string; readonly subpath: string } => {
  const name = specifier.split("/", specifier.startsWith("@") ? 2 : 1).join("/")
  return { name, subpath: `.${specifier.slice(name.length)}` }
}

export const isPath = (target: string): boolean => /^\.{0,2}\//.test(target)

/**
 * Resolves a specifier through `package.json`: by its `imports`, by the package's own name, or by a link in
 * `node_modules`.
 */
const fromPackages = (specifier: string, folders: Paths): Paths => {
  const root = folders.find((folder) => readPackageJson(folder) !== undefined)
  const ownManifest = root === undefined ? {} : readPackageJson(root) ?? {}
  if (specifier.startsWith("#")) {
    return lookUp(ownManifest.imports, specifier).flatMap((target) =>
      isPath(target) ? [resolve(root!, target)] : target.startsWith("#") ? [] : fromPackages(target, folders)
    )
  }
  const { name, subpath } = splitSpecifier(specifier)
  if (ownManifest.name === name && ownManifest.exports !== undefined) return exportedFiles(root!, ownManifest, subpath)
  for (const folder of folders) {
    const linkedFolder = orUndefined(() => realpathSync(join(folder, "node_modules", name)))
    if (linkedFolder !== undefined) {
      return isInstalled(linkedFolder) ? [] : exportedFiles(linkedFolder, readPackageJson(linkedFolder) ?? {}, subpath)
    }
  }
  return []
}

/** Returns the member folders of a Deno workspace. A `*` in a pattern matches every folder at that level. */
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

/**
 * Resolves a specifier through the closest matching `deno.json`: by its `imports`, by its own name, or by a workspace
 * member's name.
 */
const fromDenoConfigs = (specifier: string, folders: Paths): Paths => {
  const { name, subpath } = splitSpecifier(specifier)
  for (const folder of folders) {
    const config = readDenoConfig(folder)
    if (config === undefined) continue
    const mappedPaths = lookUp(config.imports, specifier).filter(isPath)
    if (mappedPaths.length > 0) return mappedPaths.map((target) => resolve(folder, target))
    for (const member of [folder, ...membersOf(folder, config)]) {
      const manifest = readDenoConfig(member) ?? readPackageJson(member)
      if (manifest?.name === name) return exportedFiles(member, manifest, subpath)
    }
  }
  return []
}

/**
 * Returns the files to which a bare specifier in the file `from` may refer. Installed packages and packages without
 * `exports` are ignored.
 */
export const ownFilesOf = (specifier: string, from: string): Paths => {
  const folders = ancestorFolders(from)
  const mapped = "Deno" in globalThis ? fromDenoConfigs(specifier, folders) : []
  return (mapped.length > 0 ? mapped : fromPackages(specifier, folders)).filter((file) => !isInstalled(file))
}
