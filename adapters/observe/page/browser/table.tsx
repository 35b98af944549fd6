/** A sortable table. The order is part of the URL: `sort=p99` is ascending, and `sort=-p99` is descending. */
import type { ComponentChildren } from "preact"
import { compareNames } from "../../../../src/util/compareNames.ts"
import { hrefOf, navigate, useRoute } from "./routing.ts"

type Value = number | string | null

export interface Column<Row> {
  readonly id: string
  readonly label: string
  /** The value to sort by. */
  readonly value: (row: Row) => Value
  readonly render: (row: Row) => ComponentChildren
  readonly isText?: boolean
  /** Whether the column is hidden on narrow screens. */
  readonly isMinor?: boolean
}

const compare = (a: Value, b: Value): number => {
  if (typeof a === "string" && typeof b === "string") return compareNames(a, b)
  return Number(a ?? -1) - Number(b ?? -1)
}

/** Sorts rows by a column. Rows with equal values keep their order. */
export const sortRows = <Row extends object>(
  rows: ReadonlyArray<Row>,
  columns: ReadonlyArray<Column<Row>>,
  sort: string
): ReadonlyArray<Row> => {
  const column = columns.find(({ id }) => id === sort.replace(/^-/, ""))
  if (column === undefined) return rows
  const direction = sort.startsWith("-") ? -1 : 1
  return rows.toSorted((a, b) => direction * compare(column.value(a), column.value(b)))
}

interface TableProps<Row> {
  readonly caption: string
  readonly columns: ReadonlyArray<Column<Row>>
  readonly rows: ReadonlyArray<Row>
  readonly keyOf: (row: Row) => string
  /** The initial sort order: a column's id, with a leading "-" for descending order. Default: the order of `rows`. */
  readonly sort?: string
  /** The content that replaces the table if there are no rows. */
  readonly empty: ComponentChildren
}

export const Table = <Row extends object>(
  { caption, columns, empty, keyOf, rows, sort: initialSort = "" }: TableProps<Row>
) => {
  const { path, query } = useRoute()
  const sort = query["sort"] ?? initialSort
  const sortBy = ({ id, isText }: Column<Row>): void => {
    const [preferredSort, reversedSort] = isText ? [id, `-${id}`] : [`-${id}`, id]
    navigate(hrefOf(path, { ...query, sort: sort === preferredSort ? reversedSort : preferredSort }), true)
  }
  const orderOf = (id: string) => sort === id ? "ascending" : sort === `-${id}` ? "descending" : "none"
  const classOf = ({ isMinor, isText }: Column<Row>): string =>
    `${isText ? "" : "number"} ${isMinor ? "minor" : ""}`.trim()
  if (rows.length === 0) return <p class="empty">{empty}</p>
  return (
    <table>
      <caption class="unseen">{caption}</caption>
      <thead>
        <tr>
          {columns.map((column) => (
            <th key={column.id} scope="col" class={classOf(column)} aria-sort={orderOf(column.id)}>
              <button
                type="button"
                onClick={() =>
                  sortBy(column)}
              >
                {column.label}
              </button>
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {sortRows(rows, columns, sort).map((row) => (
          <tr key={keyOf(row)}>
            {columns.map((column) => <td key={column.id} class={classOf(column)}>{column.render(row)}</td>)}
          </tr>
        ))}
      </tbody>
    </table>
  )
}
