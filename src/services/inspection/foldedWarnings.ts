/** Merges warnings that differ only in names and numbers, so that each cause takes one line. */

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
