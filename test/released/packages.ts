/** Runs programs against the package of a release. `node scripts/released.ts` builds such a package. */
import { createHash } from "node:crypto"
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs"
import { dirname, join } from "node:path"
import { fileURLToPath } from "node:url"
import { brotliDecompressSync } from "node:zlib"
import { root } from "../../scripts/run.ts"

/** Texts by their relative paths. */
export type Files = Readonly<Record<string, string>>

/** The content of a packed release, which is compressed with Brotli. */
export interface Packed {
  readonly commit: string
  /** The files of the package as npm would install it, without types. */
  readonly package: Files
}

/** The only package in the repository. The nodes of this version must reject its nodes. */
const REJECTED_PACKAGE: string = fileURLToPath(new URL("0.8.0.json.br", import.meta.url))

const write = (folder: string, files: Files): void => {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), text)
  }
}

/** Reads files by their paths in the repository. */
export const sourcesOf = (...paths: ReadonlyArray<string>): Files =>
  Object.fromEntries(paths.map((path) => [path, readFileSync(join(root, path), "utf8")]))

/**
 * Returns a folder with the given programs, in which "@sworm/sworm" is the package in `file`. The folder is inside the
 * checkout, so that the package finds its dependencies, and later calls with the same arguments reuse it.
 */
export const install = (programs: Files = {}, file: string = REJECTED_PACKAGE): string => {
  const bytes = readFileSync(file)
  const hash = createHash("sha256").update(bytes).update(JSON.stringify(programs)).digest("hex").slice(0, 12)
  const folder = join(root, ".reports", `released-${hash}`)
  if (existsSync(folder)) return folder
  mkdirSync(dirname(folder), { recursive: true })
  const draft = mkdtempSync(`${folder}-`)
  write(draft, {
    ...programs,
    // Without a manifest of its own, "@sworm/sworm" would be the checkout around the folder.
    "package.json": JSON.stringify({ name: "released", type: "module" }),
    "deno.json": JSON.stringify({ nodeModulesDir: "manual" })
  })
  const packed = JSON.parse(brotliDecompressSync(bytes).toString("utf8")) as Packed
  write(join(draft, "node_modules/@sworm/sworm"), packed.package)
  try {
    renameSync(draft, folder)
  } catch (error) {
    rmSync(draft, { recursive: true, force: true })
    // If the folder exists, another test was faster.
    if (!existsSync(folder)) throw error
  }
  return folder
}
