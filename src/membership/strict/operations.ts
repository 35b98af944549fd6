/** Helpers for the steps of a transaction. */
import type { Step, StepResult } from "./sharedStore.ts"

type StepList = ReadonlyArray<Step>

/** Returns the values that a transaction has read, by key. */
export const valuesReadInTransaction = (
  steps: StepList,
  results: ReadonlyArray<StepResult>
): ReadonlyMap<string, Uint8Array> => {
  const read = steps.flatMap((step, index) => "range" in step ? results[index]?.kvs ?? [] : [])
  return new Map(read.map(({ key, value }) => [key, value]))
}

export const keyOf = (step: Step): string => {
  if ("put" in step) return step.put
  return "deleteRange" in step && "key" in step.deleteRange ? step.deleteRange.key : JSON.stringify(step)
}

export const bytesOf = (step: Step): number => "put" in step ? step.value.length : 0

/** Returns only the last step for each key, since a transaction may write a key only once. */
export const lastOfEachKey = (
  steps: StepList
): StepList => [...new Map(steps.map((step) => [keyOf(step), step])).values()]
