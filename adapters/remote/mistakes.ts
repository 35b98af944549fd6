/** Warns of mistakes in a client's options on the console, once each: a browser has no node, and no log. */
import { mistakesIn, type OptionShape } from "../../src/util/optionMistakes.ts"

const warned = new Set<string>()

export const warnOfOptions = (of: string, shape: OptionShape, options: unknown): void => {
  for (const text of mistakesIn(of, shape, options)) {
    if (!warned.has(text)) console.warn(text)
    warned.add(text)
  }
}
