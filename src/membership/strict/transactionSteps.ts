/** Helpers for the steps of a transaction. */
import { utf8Length } from "../../protocol/wire/sanitizeText.ts"
import type { Compare, Step, StepResult } from "./sharedStore.ts"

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

const lengthOf = (value: string | Uint8Array): number => typeof value === "string" ? utf8Length(value) : value.length

export const bytesOfStep = (step: Step): number => utf8Length(keyOf(step)) + ("put" in step ? lengthOf(step.value) : 0)

export const bytesOfCondition = (condition: Compare): number =>
  utf8Length(condition.key) + ("value" in condition ? condition.value.length : 0)

/** Returns only the last step for each key, since a transaction may write a key only once. */
export const lastOfEachKey = (
  steps: StepList
): StepList => [...new Map(steps.map((step) => [keyOf(step), step])).values()]
