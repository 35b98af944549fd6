/** Formats output for the terminal: aligned columns, colours, and escaped control characters. */
import process from "node:process"
import { asLine, escapeControls } from "../../src/protocol/wire/sanitizeText.ts"

export type Row = ReadonlyArray<string | number | undefined>

/** Escapes control characters and line breaks, so that names can't affect the terminal. */
const cell = (value: Row[number]): string => value === undefined ? "" : asLine(String(value))

/** Formats rows in aligned columns, with numbers on the right. */
export const table = (headings: ReadonlyArray<string>, rows: ReadonlyArray<Row>): string => {
  const cells = [headings.map(cell), ...rows.map((row) => row.map(cell))]
  const widths = headings.map((_, column) => Math.max(...cells.map((row) => row[column]?.length ?? 0)))
  const isNumericColumn = headings.map((_, column) => rows.some((row) => typeof row[column] === "number"))
  return cells.map((row) =>
    row.map((text, column) => isNumericColumn[column] ? text.padStart(widths[column]!) : text.padEnd(widths[column]!))
      .join(
        "  "
      ).trimEnd()
  ).join("\n")
}

const isColoured = (): boolean =>
  (process.env["NO_COLOR"] ?? "") === "" && process.env["TERM"] !== "dumb" && process.stdout.isTTY === true

/** Colours one line. The line is escaped first, because it may contain names. */
const coloured = (code: number) => (text: string): string =>
  isColoured() ? `\u001b[${code}m${escapeControls(text)}\u001b[0m` : escapeControls(text)

export const green: (text: string) => string = coloured(32)
export const red: (text: string) => string = coloured(31)
export const yellow: (text: string) => string = coloured(33)
export const faint: (text: string) => string = coloured(2)
