/**
 * Finds mutants that use an identifier which the code doesn't have, for example after a rename. Such a mutant throws, so
 * its test fails without showing that it detects the intended bug.
 */
import { readdirSync, readFileSync, writeFileSync } from "node:fs"
import { basename, join } from "node:path"
import { root, runTool } from "../../scripts/run.ts"
import { copyOf, whyNot } from "./copy.ts"
import type { Mutant } from "./mutant.ts"

/** These errors come from code that doesn't fit its surroundings, rather than from a wrong decision. */
const STALE_ERROR = /\b(ReferenceError|SyntaxError)\b.*|^.* is not (defined|a function|a constructor)\b/m

/** Returns the part of a failure's text that shows an error of stale code, if there is one. */
export const staleErrorIn = (text: string): string | undefined => STALE_ERROR.exec(text)?.[0].trim()

/** The compiler's codes for a name that is missing, only a type, declared twice, or used before its declaration. */
const NAME_CODES = [1361, 2304, 2305, 2307, 2448, 2451, 2552, 2662, 2663, 2693, 2724, 18004]

/** The compiler's codes for a missing member, and for a call that doesn't fit its function. */
const MEMBER_CODES = [2339, 2349, 2353, 2551, 2554, 2561]

/** After a syntax error, the compiler reports no other kind of error in any file. */
const isSyntaxCode = (code: number): boolean => code < 1200

/** A source file with the edits of one mutant. */
interface Variant {
  readonly id: string
  readonly file: string
  readonly text: string
  /** The start and end of each replacement in `text`. */
  readonly ranges: ReadonlyArray<readonly [number, number]>
}

const variantsOf = (folder: string, { edits, id }: Mutant): ReadonlyArray<Variant> =>
  [...new Set(edits.map(({ file }) => file))].map((file) => {
    let text = readFileSync(join(folder, file), "utf8")
    let ranges: Variant["ranges"] = []
    for (const { find, replace } of edits.filter((edit) => edit.file === file)) {
      const start = text.indexOf(find)
      const shift = (at: number): number => at > start ? at + replace.length - find.length : at
      ranges = [...ranges.map(([from, to]) => [shift(from), shift(to)] as const), [start, start + replace.length]]
      text = text.replace(find, () => replace)
    }
    return { id, file, text, ranges }
  })

const isReplaced = ({ ranges, text }: Variant, line: number, column: number): boolean => {
  const at = text.split("\n", line - 1).reduce((sum, { length }) => sum + length + 1, column - 1)
  return ranges.some(([from, to]) => from <= at && at < to)
}

/** Saves the compiler from checking the unchanged sources, which only supply types. */
const skipChecksIn = (folder: string): void => {
  for (const name of readdirSync(folder, { recursive: true, encoding: "utf8" })) {
    const path = join(folder, name)
    if (name.endsWith(".ts")) writeFileSync(path, `// @ts-nocheck\n${readFileSync(path, "utf8").replace(/^#!.*/, "")}`)
  }
}

const DIAGNOSTIC = /^(.+)\((\d+),(\d+)\): error TS(\d+): (.*)$/gm

/**
 * Returns the reason for each mutant that is stale or doesn't apply, by id, without running any of them. Each mutated
 * file is written beside its original under another name, so that one run of the compiler checks all mutants. Other type
 * errors are ignored, since a mutant may break a type on purpose.
 */
export const findStale = async (
  mutants: ReadonlyArray<Mutant>,
  from: string = root
): Promise<ReadonlyMap<string, string>> => {
  const { folder, remove } = copyOf(from)
  try {
    const reasons = new Map<string, string>()
    const variants = new Map<string, Variant>()
    for (const mutant of mutants) {
      const obstacle = whyNot(folder, mutant.edits)
      if (obstacle !== undefined) reasons.set(mutant.id, `does not apply: ${obstacle}`)
      else for (const one of variantsOf(folder, mutant)) variants.set(`${one.file}.${variants.size}.ts`, one)
    }
    if (variants.size === 0) return reasons
    for (const sources of ["src", "adapters"]) skipChecksIn(join(folder, sources))
    for (const [path, { text }] of variants) writeFileSync(join(folder, path), text)
    const project = join(folder, "variants.json")
    writeFileSync(project, JSON.stringify({ extends: "./tsconfig.json", include: [], files: [...variants.keys()] }))

    const args = ["--project", project, "--pretty", "false", "--checkers", "1"]
    const { code, output } = await runTool("ts7/bin/tsc", args, { capture: true })
    const diagnostics = [...output.matchAll(DIAGNOSTIC)].flatMap(([, path, line, column, code, message]) => {
      const variant = variants.get(path!.split(`${basename(folder)}/`).at(-1)!)
      return variant === undefined ? [] : [{ variant, line: +line!, column: +column!, code: +code!, message: message! }]
    })
    if (code !== 0 && diagnostics.length === 0) throw new Error(`The compiler could not check the mutants:\n${output}`)
    for (const { code, column, line, message, variant } of diagnostics) {
      // A mutant that removes a guard also changes the narrowed types after it, so only its own members are judged.
      const isStale = isSyntaxCode(code) || NAME_CODES.includes(code) ||
        (MEMBER_CODES.includes(code) && isReplaced(variant, line, column) && !message.includes("type 'never'"))
      if (isStale && !reasons.has(variant.id)) reasons.set(variant.id, `${variant.file}:${line}: ${message}`)
    }
    return reasons
  } finally {
    remove()
  }
}
