/** Applies, prints, draws and groups mutants. */
import { hashOf } from "./cache.ts"

/** One replacement in a source file. */
export interface Mutant {
  readonly path: string
  /** The content of the file without the mutant. */
  readonly source: string
  /** The line on which the replaced code begins, counted from 1. */
  readonly line: number
  readonly start: number
  /** The offset after the replaced code. */
  readonly end: number
  readonly replacement: string
}

/** Returns a name that changes with the content of the mutant's file. */
export const idOf = ({ end, path, replacement, source, start }: Mutant): string =>
  hashOf([path, start, end, replacement, source].join("\0"))

/** Applies mutants that don't overlap. */
export const mutated = (source: string, mutants: ReadonlyArray<Mutant>): string =>
  mutants.toSorted((a, b) => b.start - a.start)
    .reduce((text, { end, replacement, start }) => text.slice(0, start) + replacement + text.slice(end), source)

const DIFF_LINES = 4

const sideOf = (sign: string, text: string, indent: number): ReadonlyArray<string> => {
  const lines = text.split("\n").map((line) => `  ${sign} ${line.replace(new RegExp(`^ {0,${indent}}`), "")}`)
  if (lines.length <= DIFF_LINES + 1) return lines
  return [...lines.slice(0, DIFF_LINES), `  ${sign} … (${lines.length - DIFF_LINES} more lines)`]
}

/** Returns the mutant's place, followed by a short diff. */
export const diffOf = ({ end, line, path, replacement, source, start }: Mutant, note = ""): string => {
  const before = source.slice(source.slice(0, start).lastIndexOf("\n") + 1, start)
  const after = /^.*/.exec(source.slice(end))![0]
  const indent = before.length - before.trimStart().length
  return [
    `${path}:${line}${note === "" ? "" : ` (${note})`}`,
    ...sideOf("-", before + source.slice(start, end) + after, indent),
    ...sideOf("+", before + replacement.replace(/\n\s*/g, " ") + after, indent)
  ].join("\n")
}

/** Draws mutants at random, and keeps their order. A larger sample of the same seed contains the smaller one. */
export const sampleOf = (mutants: ReadonlyArray<Mutant>, size: number, seed: number): ReadonlyArray<Mutant> =>
  mutants.map((mutant, at) => ({ mutant, at, lot: hashOf(`${seed} ${idOf(mutant)}`) }))
    .sort((a, b) => a.lot < b.lot ? -1 : 1).slice(0, size).sort((a, b) => a.at - b.at).map(({ mutant }) => mutant)

/** Mutants that are closer than this number of characters could easily hide each other. */
const MIN_DISTANCE = 2000
const MAX_GROUP_SIZE = 16

const areApart = (a: Mutant, b: Mutant): boolean =>
  a.path !== b.path || Math.max(a.start - b.end, b.start - a.end) >= MIN_DISTANCE

/** Divides mutants into groups whose members can be applied together. */
export const groupsOf = (mutants: ReadonlyArray<Mutant>): ReadonlyArray<ReadonlyArray<Mutant>> => {
  const groups: Array<Array<Mutant>> = []
  for (const mutant of mutants) {
    const group = groups.find((one) => one.length < MAX_GROUP_SIZE && one.every((other) => areApart(mutant, other)))
    if (group === undefined) groups.push([mutant])
    else group.push(mutant)
  }
  return groups
}
