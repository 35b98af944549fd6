/**
 * Checks histories of append-only lists, whose values are unique.
 *
 * Such a history is linearizable if every response agrees with the final list, and no operation sees a shorter list than
 * an operation that has returned before. The checker of names decides the second condition: a list's length is like an
 * epoch, which never falls, and its last value is like the node, of which each epoch has only one. In the checker's
 * reports, `b-7@12` therefore stands for a list of 12 values that ends with "b-7".
 */
import { byName, type Operation } from "./history.ts"
import { findings } from "./report.ts"

/** An operation on a list, with times as in `Operation`. An append without a `length` has an unknown outcome. */
export type ListOperation =
  & { readonly client: string; readonly name: string; readonly invokedAt: number; readonly returnedAt: number }
  & (
    | { readonly op: "append"; readonly value: string; readonly length?: number }
    | { readonly op: "read"; readonly values: ReadonlyArray<string> }
  )

const asLookup = (operation: ListOperation): Operation => {
  const { client, invokedAt, name, returnedAt } = operation
  const [node, epoch] = operation.op === "append"
    ? [operation.value, operation.length]
    : [operation.values.at(-1), operation.values.length]
  const lookup = { op: "whereis", client, name, invokedAt, returnedAt } as const
  if (epoch === undefined) return { ...lookup, result: { _tag: "Unknown" } }
  return { ...lookup, result: node === undefined ? { _tag: "None" } : { _tag: "At", ref: { node, epoch } } }
}

/** The first append makes an empty list non-empty, as a registration makes an absent name held. */
const firstAppendOf = (name: string): Operation => ({
  op: "register",
  client: "first append",
  name,
  invokedAt: -1,
  returnedAt: undefined,
  result: { _tag: "Unknown" }
})

const compareWithFinalList = (name: string, history: ReadonlyArray<ListOperation>): ReadonlyArray<string> => {
  const appends = history.filter((operation) => operation.op === "append")
  const reads = history.filter((operation) => operation.op === "read").sort((a, b) => a.invokedAt - b.invokedAt)
  const final = reads.at(-1)
  if (final === undefined || appends.some(({ returnedAt }) => returnedAt > final.invokedAt)) {
    throw new Error(`Cannot check "${name}": its history must end with a read`)
  }
  const acknowledged = appends.filter(({ length }) => length !== undefined)
  const lost = acknowledged.filter(({ length, value }) => final.values[length! - 1] !== value)
  const appended = new Set(appends.map(({ value }) => value))
  const surplus = final.values.filter((value) => !appended.delete(value))
  const diverged = reads.filter(({ values }) => values.some((value, index) => final.values[index] !== value))
  return [
    lost.length > 0 &&
    `"${name}" has lost ${lost.length} of ${acknowledged.length} acknowledged appends, such as "${lost[0]!.value}"`,
    surplus.length > 0 && `"${name}" has values twice or without an append: ${surplus.join(", ")}`,
    diverged.length > 0 && `${diverged.length} reads of "${name}" are no prefix of the final list`
  ].filter((finding) => finding !== false)
}

/** Returns what is wrong with a history. Its times must not be negative, and each list must be read after its last append. */
export const listFindings = (history: ReadonlyArray<ListOperation>): ReadonlyArray<string> =>
  [...byName(history)].flatMap(([name, operations]) => [
    ...compareWithFinalList(name, operations),
    ...findings([firstAppendOf(name), ...operations.map(asLookup)])
  ])
