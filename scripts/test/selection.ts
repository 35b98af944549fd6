/** A stage can run only some tests of a file. vitest's `-t` applies to all files, so the selection goes by `SWORM_SELECTION`. */
import process from "node:process"

/** By test file, a regular expression for the titles to run. Other files run whole. */
export type Selection = Readonly<Record<string, string>>

export const currentSelection = (): Selection => JSON.parse(process.env["SWORM_SELECTION"] ?? "{}") as Selection

/** Matches the titles that contain one of these texts. */
export const patternOf = (texts: ReadonlyArray<string>): string =>
  texts.map((text) => text.replace(/[.*+?^${}()|[\]\\]/g, "\\$&")).join("|")
