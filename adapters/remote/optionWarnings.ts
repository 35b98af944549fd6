/**
 * Warns about mistakes in a client's options. The warnings go to the console, because a browser has no node and no
 * logger.
 */
import { mistakesIn, type OptionShape } from "../../src/util/options/optionMistakes.ts"

const printedWarnings = new Set<string>()

/** Warns about unknown or invalid options. Each distinct warning is printed once. */
export const warnAboutOptions = (owner: string, shape: OptionShape, options: unknown): void => {
  for (const text of mistakesIn(owner, shape, options)) {
    if (!printedWarnings.has(text)) console.warn(text)
    printedWarnings.add(text)
  }
}
