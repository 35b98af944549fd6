/** Finds the files that a program consists of: its imports, and theirs, without installed packages. */
import { existsSync, readFileSync } from "node:fs"
import { createRequire, isBuiltin } from "node:module"
import { dirname, isAbsolute, resolve } from "node:path"
import { isInstalled, isPath, ownFilesOf } from "./packages.ts"

/** `import "x"`, `from "x"`, `import("x")` and `require("x")`. A match in a comment at most adds a file. */
const IMPORT = /\b(?:from|import|require)\s*\(?\s*(["'`])([^"'`\n$]+)\1/g
/** `new URL("x", import.meta.url)` of a worker, a page or its style. Other files may be data that the program writes. */
const URL_OF_FILE = /\bnew URL\(\s*(["'`])([^"'`\n$]+\.(?:[cm]?[jt]sx?|html|css))\1\s*,\s*import\.meta\.url/g
const CODE = /\.(?:[cm]?[jt]sx?)$/

/** Resolves a program or an import as `require` does; `undefined` for installed packages and modules of the runtime. */
const resolveFile = (specifier: string, from: string): string | undefined => {
  try {
    const file = createRequire(from).resolve(specifier)
    return !isAbsolute(file) || isInstalled(file) ? undefined : file
  } catch {
    // a missing file is watched, too, until it is there
    return isPath(specifier) ? resolve(dirname(from), specifier) : undefined
  }
}

/** The files that an import may mean. */
const filesOf = (specifier: string, from: string): ReadonlyArray<string | undefined> => {
  const own = isPath(specifier) || isBuiltin(specifier) ? [] : ownFilesOf(specifier, from)
  return own.length > 0 ? own : [resolveFile(specifier, from)]
}

/** The file of a program as it is given on the command line; `undefined` if there is none. */
export const fileOfProgram = (program: string): string | undefined => {
  const file = resolveFile(resolve(program), resolve("sworm"))
  return file !== undefined && existsSync(file) ? file : undefined
}

/** The files that a file imports. */
export const importsOf = (file: string): ReadonlyArray<string> => {
  if (!CODE.test(file)) return []
  let text: string
  try {
    text = readFileSync(file, "utf8")
  } catch {
    return []
  }
  const imports = Array.from(text.matchAll(IMPORT), ([, , specifier]) => filesOf(specifier!, file))
  const urls = Array.from(text.matchAll(URL_OF_FILE), ([, , url]) => resolve(dirname(file), url!))
  return [...imports.flat(), ...urls].filter((found) => found !== undefined)
}
