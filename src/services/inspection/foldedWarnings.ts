/** Merges warnings that differ only in names and numbers, so that each cause takes one line. */
import type { Warning } from "../../util/log.ts"

/**
 * Matches the suffix "(and N more like this)", which the logger or `foldWarnings` appends to a warning that stands for
 * several.
 */
const REPEAT_SUFFIX = / \(and (\d+) more like this(?:, not logged)?\)$/

/**
 * Returns a warning without its quoted names and numbers. A name after "of" stays, because it usually names a sworm.
 */
export const shapeOf = (text: string): string =>
  text.replace(REPEAT_SUFFIX, "").replace(/(\bof "[^"]*")|"[^"]*"|\d+(?:\.\d+)?/g, "$1")

/**
 * Groups the warnings that differ only in names and numbers. Returns the latest warning of each group, oldest first,
 * each with the number of similar warnings.
 */
export const foldWarnings = (warnings: ReadonlyArray<Warning>): ReadonlyArray<Warning> => {
  const byShape = new Map<string, Warning & { readonly others: number }>()
  for (const { atMs, text } of warnings) {
    const shape = shapeOf(text)
    const earlierCount = (byShape.get(shape)?.others ?? -1) + 1
    byShape.delete(shape)
    byShape.set(shape, {
      atMs,
      text: text.replace(REPEAT_SUFFIX, ""),
      others: earlierCount + Number(REPEAT_SUFFIX.exec(text)?.[1] ?? 0)
    })
  }
  return Array.from(
    byShape.values(),
    ({ atMs, others, text }) => ({ atMs, text: others === 0 ? text : `${text} (and ${others} more like this)` })
  )
}
