/**
 * Installs Stryker, and lets it generate the mutants. Only its instrumenter is used: Stryker's own runner would begin
 * each run with all tests that it may need, and cannot give each mutant its own selection and order of tests.
 */
import { spawnSync } from "node:child_process"
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import process from "node:process"
import { pathToFileURL } from "node:url"
import { MutateError } from "./arguments.ts"
import { cacheFolder } from "./cache.ts"
import type { Mutant } from "./mutant.ts"

const PACKAGE = "@stryker-mutator/instrumenter"
const VERSION = "10.3.0"

/** Both numbers count from 0. */
interface Position {
  readonly line: number
  readonly column: number
}

export interface StrykerMutant {
  readonly mutatorName: string
  readonly location: { readonly start: Position; readonly end: Position }
  readonly replacement: string
  readonly status?: string
}

interface Instrumenter {
  instrument(files: ReadonlyArray<object>, options: object): Promise<{ mutants: ReadonlyArray<StrykerMutant> }>
}

const install = (folder: string): void => {
  console.log(`Installing Stryker ${VERSION} into ${folder}. This happens once.`)
  mkdirSync(cacheFolder, { recursive: true })
  const draft = mkdtempSync(`${folder}-`)
  try {
    writeFileSync(join(draft, "package.json"), JSON.stringify({ private: true, dependencies: { [PACKAGE]: VERSION } }))
    writeFileSync(join(draft, "index.mjs"), `export { Instrumenter } from "${PACKAGE}"\n`)
    const args = ["install", "--prefix", ".", "--ignore-scripts", "--no-audit", "--no-fund"]
    const options = { cwd: draft, encoding: "utf8", shell: process.platform === "win32" } as const
    const { error, status, stderr } = spawnSync("npm", args, options)
    if (status !== 0) throw new MutateError(`npm could not install ${PACKAGE}:\n${error?.message ?? stderr}`)
    // Another run may have installed it in the meantime.
    if (!existsSync(folder)) renameSync(draft, folder)
  } finally {
    rmSync(draft, { recursive: true, force: true })
  }
}

/** Converts a mutant of Stryker, which replaces a node of the syntax tree, into a replacement of text. */
export const mutantOf = (path: string, source: string, found: StrykerMutant): Mutant => {
  const lines = source.split("\n")
  const offsetOf = ({ column, line }: Position): number =>
    lines.slice(0, line).reduce((sum, text) => sum + text.length + 1, column)
  const [start, end] = [offsetOf(found.location.start), offsetOf(found.location.end)]
  // In `a && b && c`, the replacement `a || b` must remain one operand.
  const isOperand = /(&&|\|\||\?\?)$/.test(source.slice(0, start).trimEnd()) ||
    /^(\s|\/\/.*\n)*(&&|\|\||\?\?)/.test(source.slice(end))
  const replacement = found.mutatorName === "LogicalOperator" && isOperand
    ? `(${found.replacement})`
    : found.replacement
  return { path, source, line: found.location.start.line + 1, start, end, replacement }
}

/** Returns a function that lists the mutants of a file. */
export const loadStryker = async (): Promise<(path: string, source: string) => Promise<ReadonlyArray<Mutant>>> => {
  const folder = join(cacheFolder, `stryker-${VERSION}`)
  if (!existsSync(folder)) install(folder)
  const stryker: { Instrumenter: new (logger: object) => Instrumenter } = await import(
    pathToFileURL(join(folder, "index.mjs")).href
  )
  const ignore = (): void => {}
  const instrumenter = new stryker.Instrumenter({ debug: ignore, info: ignore, warn: ignore, isDebugEnabled: ignore })
  // Most strings are texts for people, which tests shouldn't pin.
  const options = { excludedMutations: ["StringLiteral"], ignorers: [], plugins: null, legacyDecorators: false }
  return async (path, source) => {
    const { mutants } = await instrumenter.instrument([{ name: path, content: source, mutate: true }], options)
      .catch((error: Error) => Promise.reject(new MutateError(`Stryker cannot read ${path}: ${error.message}`)))
    return mutants.filter(({ status }) => status !== "Ignored").map((found) => mutantOf(path, source, found))
  }
}
