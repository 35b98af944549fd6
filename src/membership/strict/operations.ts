/** Helpers for the steps of a transaction. */
import type { Step, StepResult } from "./sharedStore.ts"

/** The values that a transaction has read, by key. */
export const readBy = (
  asked: ReadonlyArray<Step>,
  results: ReadonlyArray<StepResult>
): ReadonlyMap<string, Uint8Array> => {
  const read = asked.flatMap((operation, at) => "range" in operation ? results[at]?.kvs ?? [] : [])
  return new Map(read.map(({ key, value }) => [key, value]))
}

export const keyOf = (operation: Step): string => {
  if ("put" in operation) return operation.put
  return "deleteRange" in operation && "key" in operation.deleteRange
    ? operation.deleteRange.key
    : JSON.stringify(operation)
}

export const weightOf = (operation: Step): number => "put" in operation ? operation.value.length : 0

/** Keeps the last step for each key, since a transaction may write a key only once. */
export const lastOfEachKey = (
  operations: ReadonlyArray<Step>
): ReadonlyArray<Step> => [...new Map(operations.map((operation) => [keyOf(operation), operation])).values()]
