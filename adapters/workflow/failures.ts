/** What has gone wrong in a pass, in words for the log and for lists. Errors that a workflow declares are its results, and stay out. */
import { Cause, Exit, Predicate } from "effect"
import { type JournalEntry, type StepName, stepOf } from "./entries.ts"
import type { AnyExit } from "./values.ts"

/** The defect of a replay that gets past the failure of an earlier pass (`undoing.ts`). */
export const ALREADY_UNDONE = "it had failed, and can't go on, since its compensations have begun"

/** Names an error without its fields, which may be private. */
export const nameError = (error: unknown): string => {
  if (!Predicate.isObjectKeyword(error)) return String(error)
  const { _tag, message, name } = error as Readonly<Record<string, unknown>>
  return [_tag ?? name, message].filter((part) => typeof part === "string" && part !== "").join(": ") || "an object"
}

export const defectsOf = (exit: AnyExit): ReadonlyArray<unknown> =>
  exit._tag === "Success" ? [] : exit.cause.reasons.filter(Cause.isDieReason).map(({ defect }) => defect)

/** The place where a defect was thrown, as the end of a sentence. */
export const placeOf = (defect: unknown): string => {
  const frame = defect instanceof Error ? /^\s+(at .*)$/m.exec(defect.stack ?? "")?.[1] : undefined
  return frame === undefined ? "" : `, ${frame}`
}

const withDefect = (words: string, defects: ReadonlyArray<unknown>): string =>
  defects.length === 0 ? words : `${words}: ${nameError(defects[0])}`

interface FailedStep extends StepName {
  readonly defects: ReadonlyArray<unknown>
  readonly isCompensation: boolean
}

export class PassFailures {
  /** The steps whose latest attempt has failed. */
  readonly #steps = new Map<string, FailedStep>()
  /** How the body has ended, before its finalizers. */
  body: AnyExit = Exit.void
  /** The attempt whose failure or result can't be stored, and its error in words. */
  stuckAt: { readonly entry: JournalEntry; readonly words?: string | undefined } | undefined

  seeStep(key: string, exit: AnyExit, isCompensation: boolean): void {
    if (exit._tag === "Success" && this.#steps.size === 0) return
    const step = stepOf(key)
    const id = `${step.kind}/${step.name}`
    if (exit._tag === "Success") this.#steps.delete(id)
    else this.#steps.set(id, { ...step, defects: defectsOf(exit), isCompensation })
  }

  /** The reason of an execution with this result; empty if there is none. Compensations come first, since they leave work to do. */
  reasonFor(result: AnyExit): string {
    return [...this.#ofFinalizers(result), ...defectsOf(this.body).slice(0, 1).map((one) => this.#ofBody(one))].join(
      "; "
    )
  }

  /** Defects are compared by their words, since effect decodes that of a deferred anew. */
  #sourceOf(defect: unknown): FailedStep | undefined {
    return [...this.#steps.values()].find(({ defects }) => defects.map(nameError).includes(nameError(defect)))
  }

  #ofBody(defect: unknown): string {
    const step = this.#sourceOf(defect)
    return `${step === undefined ? "it" : `its ${step.kind} "${step.name}"`} has died: ${nameError(defect)}`
  }

  /** A compensation can't declare an error, so programs often ignore that of its activity. It counts all the same. */
  #ofFinalizers(result: AnyExit): ReadonlyArray<string> {
    const what = this.body._tag === "Success" ? "finalizer" : "compensation"
    const failed = [...this.#steps.values()].filter(({ isCompensation }) => isCompensation)
    const named = [...defectsOf(this.body), ...failed.flatMap(({ defects }) => defects)].map(nameError)
    const others = defectsOf(result).filter((defect) => !named.includes(nameError(defect)))
    return [
      ...failed.map(({ defects, name }) => withDefect(`its ${what} "${name}" has failed`, defects)),
      ...others.length === 0 ? [] : [withDefect(`a ${what} has died`, others)]
    ]
  }

  /** Where the body has thrown. An activity logs its own place, since its stored defect has no stack. */
  get place(): string {
    const [defect] = defectsOf(this.body)
    return this.#sourceOf(defect) === undefined ? placeOf(defect) : ""
  }
}
