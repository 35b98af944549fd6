/** Folds warnings that differ only in names and figures, so that one cause takes one line. */

/** The end of a line that stands for others, in the log or after folding. */
const OTHERS = / \(and (\d+) more like this(?:, not logged)?\)$/

/** Returns what repeated warnings have in common. A name after "of" stays: it mostly is that of a sworm. */
export const shapeOf = (text: string): string =>
  text.replace(OTHERS, "").replace(/(\bof "[^"]*")|"[^"]*"|\d+(?:\.\d+)?/g, "$1")

/** Returns the last warning of each shape with the number of the others, oldest first. */
export const foldWarnings = (texts: ReadonlyArray<string>): ReadonlyArray<string> => {
  const folded = new Map<string, { readonly text: string; readonly others: number }>()
  for (const text of texts) {
    const shape = shapeOf(text)
    const earlier = (folded.get(shape)?.others ?? -1) + 1
    folded.delete(shape)
    folded.set(shape, { text: text.replace(OTHERS, ""), others: earlier + Number(OTHERS.exec(text)?.[1] ?? 0) })
  }
  return Array.from(
    folded.values(),
    ({ others, text }) => others === 0 ? text : `${text} (and ${others} more like this)`
  )
}
