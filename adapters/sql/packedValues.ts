/**
 * Packs a table of parameters for PostgreSQL into one buffer and one array of numbers. With `VALUES`, the driver would
 * bind each cell separately, and the text of the statement would depend on the number of rows.
 */
import type { Statement } from "./database.ts"

/** A cell of a packed table. Numbers must not be negative, because -1 encodes NULL. */
export type PackedCell = Uint8Array | number | null

const NULL = -1

/** Returns the two parameters of a `packedTable` whose rows have `width` cells. */
export const packedParams = (width: number, cells: ReadonlyArray<PackedCell>): Statement["params"] => {
  const bytes = new Uint8Array(
    cells.reduce<number>((sum, cell) => sum + (cell instanceof Uint8Array ? cell.length : 0), 0)
  )
  // For each row, `numbers` first gets the position of the row's bytes in the buffer. Then it gets one number per cell:
  // the cell's length if the cell is bytes, and otherwise its value.
  const numbers: Array<number> = []
  let position = 0
  cells.forEach((cell, at) => {
    if (at % width === 0) numbers.push(position + 1)
    if (!(cell instanceof Uint8Array)) return void numbers.push(cell ?? NULL)
    bytes.set(cell, position)
    position += cell.length
    numbers.push(cell.length)
  })
  return [bytes, `{${numbers.join()}}`]
}

/**
 * Returns the SQL for a table of packed parameters, whose columns have the types `BYTEA` and `BIGINT`. The rows keep
 * their order.
 */
export const packedTable = (types: ReadonlyArray<string>): string => {
  let start = "p.n[i]"
  const columns = types.map((type, at) => {
    const number = `nullif(p.n[i + ${at + 1}], ${NULL})`
    if (type === "BIGINT") return `${number} AS column${at + 1}`
    const column = `substr(p.bytes, CAST(${start} AS INT), CAST(${number} AS INT)) AS column${at + 1}`
    start += ` + greatest(p.n[i + ${at + 1}], 0)`
    return column
  })
  // `OFFSET 0` keeps the planner from copying an expression to each of its uses.
  return `(SELECT ${columns.join(", ")}
    FROM (SELECT CAST(? AS BYTEA) AS bytes, CAST(CAST(? AS TEXT) AS BIGINT[]) AS n OFFSET 0) p,
      generate_series(1, cardinality(p.n), ${types.length + 1}) i OFFSET 0) AS v`
}
