/** Finds the source files of a program by following its imports. Installed packages are excluded. */
import { existsSync } from "node:fs"
import { createRequire, isBuiltin } from "node:module"
import { dirname, isAbsolute, resolve } from "node:path"
import { readTextSync } from "../internal/files/text.ts"
import { isInstalled, isPath, ownFilesOf } from "./ownPackages.ts"

/**
 * Matches `import "x"`, `from "x"`, `import("x")` and `require("x")`. A false match in a comment only adds a watched
 * file.
 */
const IMPORT = /\b(?:from|import|require)\s*\(?\s*(["'`])([^"'`\n$]+)\1/g
/**
 * Matches `new URL("x", import.meta.url)` for a worker, a page or a style sheet. Other file types are not watched,
 * since they may be data that the program writes.
 */
const URL_OF_FILE = /\bnew URL\(\s*(["'`])([^"'`\n$]+\.(?:[cm]?[jt]sx?|html|css))\1\s*,\s*import\.meta\.url/g
const CODE_FILE = /\.(?:[cm]?[jt]sx?)$/

/**
 * Resolves a program or an import as `require` does. Returns `undefined` for installed packages and built-in modules.
 */
const resolveFile = (specifier: string, from: string): string | undefined => {
  try {
    const file = createRequire(from).resolve(specifier)
    return !isAbsolute(file) || isInstalled(file) ? undefined : file
  } catch {
    // A missing file is also watched, so that its creation is noticed.
    return isPath(specifier) ? resolve(dirname(from), specifier) : undefined
  }
}

/** Returns the files to which an import may refer. */
const filesOf = (specifier: string, from: string): ReadonlyArray<string | undefined> => {
  const ownFiles = isPath(specifier) || isBuiltin(specifier) ? [] : ownFilesOf(specifier, from)
  return ownFiles.length > 0 ? ownFiles : [resolveFile(specifier, from)]
}

/** Resolves a program from the command line to its file. Returns `undefined` if the file doesn't exist. */
export const fileOfProgram = (program: string): string | undefined => {
  const file = resolveFile(resolve(program), resolve("sworm"))
  return file !== undefined && existsSync(file) ? file : undefined
}

/** Returns the files that a file imports. */
export const importsOf = (file: string): ReadonlyArray<string> => {
  if (!CODE_FILE.test(file)) return []
  let text: string
  try {
    text = readTextSync(file)
  } catch {
    return []
  }
  const imports = Array.from(text.matchAll(IMPORT), ([, , specifier]) => filesOf(specifier!, file))
  const urls = Array.from(text.matchAll(URL_OF_FILE), ([, , url]) => resolve(dirname(file), url!))
  return [...imports.flat(), ...urls].filter((found) => found !== undefined)
}
