/** Merges warnings that differ only in names and numbers, so that each cause takes one line. */

/** Matches the suffix of a line that stands for further warnings, in the log or after merging. */
const REPEAT_SUFFIX = / \(and (\d+) more like this(?:, not logged)?\)$/

/**
 * Returns a warning without its quoted names and numbers. A name after "of" stays, because it usually names a sworm.
 */
export const shapeOf = (text: string): string =>
  text.replace(REPEAT_SUFFIX, "").replace(/(\bof "[^"]*")|"[^"]*"|\d+(?:\.\d+)?/g, "$1")

/** Returns the latest warning of each shape, oldest first, each with the number of similar warnings. */
export const foldWarnings = (texts: ReadonlyArray<string>): ReadonlyArray<string> => {
  const byShape = new Map<string, { readonly text: string; readonly others: number }>()
  for (const text of texts) {
    const shape = shapeOf(text)
    const earlierCount = (byShape.get(shape)?.others ?? -1) + 1
    byShape.delete(shape)
    byShape.set(shape, {
      text: text.replace(REPEAT_SUFFIX, ""),
      others: earlierCount + Number(REPEAT_SUFFIX.exec(text)?.[1] ?? 0)
    })
  }
  return Array.from(
    byShape.values(),
    ({ others, text }) => others === 0 ? text : `${text} (and ${others} more like this)`
  )
}
