/** Describes which code a test file executes, and finds a position of today's source in such a record. */
import { hashOf } from "./cache.ts"

/** The ascending offsets at which executed code begins and ends, in turn. */
export type Spans = ReadonlyArray<number>

export interface SourceRecord {
  /** The hash of the source that the offsets refer to. The cache holds its text. */
  readonly version: string
  /** The code that ran during the tests. */
  readonly tested: Spans
  /** The code that ran during the import. Test files share their modules, so only the first importer records it. */
  readonly imported: Spans
}

export interface TestRecord {
  readonly durationMs: number
  readonly sources: Readonly<Record<string, SourceRecord>>
}

/** A record stays in use until its test file changes, even if the sources change. */
export const recordKey = (test: string, content: string): string => `tests/${hashOf(`${test}\0${content}`)}`

export const sourceKey = (version: string): string => `sources/${version}`

export interface CountedRange {
  readonly startOffset: number
  readonly endOffset: number
  readonly count: number
}

/** Flattens the nested ranges of V8, in which an inner range follows the outer one and overrides it. */
export const spansOf = (ranges: ReadonlyArray<CountedRange>): Spans => {
  const executed = new Uint8Array(ranges.reduce((max, { endOffset }) => Math.max(max, endOffset), 0) + 1)
  for (const { count, endOffset, startOffset } of ranges) executed.fill(Math.sign(count), startOffset, endOffset)
  const spans: Array<number> = []
  for (let at = executed.indexOf(1); at >= 0; at = executed.indexOf(1 - spans.length % 2, at)) spans.push(at)
  return spans
}

export const covers = (spans: Spans, offset: number): boolean => spans.findLastIndex((at) => at <= offset) % 2 === 0

/** Returns the number of executed characters. */
export const sizeOf = (spans: Spans): number => spans.reduce((sum, at, i) => i % 2 === 0 ? sum - at : sum + at, 0)

/**
 * Returns the offset in an earlier version of a source that corresponds to `offset`, or `undefined` if its line is new.
 * If the line occurs several times, the occurrence with the most similar neighbours wins.
 */
export const offsetIn = (earlier: string, source: string, offset: number): number | undefined => {
  if (earlier === source) return offset
  const [oldLines, lines, before] = [earlier.split("\n"), source.split("\n"), source.slice(0, offset).split("\n")]
  const line = before.length - 1
  const similarity = (at: number): number =>
    [-3, -2, -1, 1, 2, 3].filter((step) => oldLines[at + step] === lines[line + step]).length
  const [best] = oldLines.flatMap((text, at) => text === lines[line] ? [at] : [])
    .sort((a, b) => similarity(b) - similarity(a))
  if (best === undefined) return undefined
  return oldLines.slice(0, best).reduce((sum, text) => sum + text.length + 1, before[line]!.length)
}
