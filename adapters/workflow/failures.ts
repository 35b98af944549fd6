/**
 * Describes the failures of a pass for logs and lists. Errors that a workflow declares are results, and are not
 * included.
 */
import { Cause, Exit, Predicate } from "effect"
import { type JournalEntry, type StepName, stepOf } from "./entries.ts"
import type { AnyExit } from "./values.ts"

/** The defect of a replay that gets past the point at which an earlier pass has failed (see `undoing.ts`). */
export const ALREADY_COMPENSATED = "it had failed, and can't go on, since its compensations have begun"

/** Describes an error by its name and message, without its other fields, which may be private. */
export const nameError = (error: unknown): string => {
  if (!Predicate.isObjectKeyword(error)) return String(error)
  const { _tag, message, name } = error as Readonly<Record<string, unknown>>
  return [_tag ?? name, message].filter((part) => typeof part === "string" && part !== "").join(": ") || "an object"
}

export const defectsOf = (exit: AnyExit): ReadonlyArray<unknown> =>
  exit._tag === "Success" ? [] : exit.cause.reasons.filter(Cause.isDieReason).map(({ defect }) => defect)

/** Returns the top stack frame of a defect as a suffix for a message, or an empty string if there is no stack. */
export const stackLocationOf = (defect: unknown): string => {
  const frame = defect instanceof Error ? /^\s+(at .*)$/m.exec(defect.stack ?? "")?.[1] : undefined
  return frame === undefined ? "" : `, ${frame}`
}

const withDefect = (message: string, defects: ReadonlyArray<unknown>): string =>
  defects.length === 0 ? message : `${message}: ${nameError(defects[0])}`

interface FailedStep extends StepName {
  readonly defects: ReadonlyArray<unknown>
  readonly isCompensation: boolean
}

/** Collects the failures of one pass, in order to explain its outcome. */
export class PassFailures {
  /** The steps whose latest attempt has failed. */
  readonly #failedSteps = new Map<string, FailedStep>()
  /** The exit of the workflow's body, before its finalizers have run. */
  bodyExit: AnyExit = Exit.void
  /** The attempt whose failure or result can't be stored, with a description of its error. */
  stuckAt: { readonly entry: JournalEntry; readonly description?: string | undefined } | undefined

  noteStepExit(key: string, exit: AnyExit, isCompensation: boolean): void {
    if (exit._tag === "Success" && this.#failedSteps.size === 0) return
    const step = stepOf(key)
    const id = `${step.kind}/${step.name}`
    if (exit._tag === "Success") this.#failedSteps.delete(id)
    else this.#failedSteps.set(id, { ...step, defects: defectsOf(exit), isCompensation })
  }

  /**
   * Returns the `reason` of an execution with this result, or an empty string. Failed compensations come first, since
   * they leave work for an operator.
   */
  reasonFor(result: AnyExit): string {
    return [
      ...this.#describeFinalizerFailures(result),
      ...defectsOf(this.bodyExit).slice(0, 1).map((defect) => this.#describeBodyDefect(defect))
    ].join(
      "; "
    )
  }

  /**
   * Finds the step that has caused a defect. Defects are compared as strings, since Effect decodes a deferred's defect
   * again.
   */
  #sourceOf(defect: unknown): FailedStep | undefined {
    return [...this.#failedSteps.values()].find(({ defects }) => defects.map(nameError).includes(nameError(defect)))
  }

  #describeBodyDefect(defect: unknown): string {
    const step = this.#sourceOf(defect)
    return `${step === undefined ? "it" : `its ${step.kind} "${step.name}"`} has died: ${nameError(defect)}`
  }

  /**
   * Describes the failed finalizers. A compensation can't declare errors, so programs often ignore the error of its
   * activity. Such an error is still reported.
   */
  #describeFinalizerFailures(result: AnyExit): ReadonlyArray<string> {
    const kind = this.bodyExit._tag === "Success" ? "finalizer" : "compensation"
    const failed = [...this.#failedSteps.values()].filter(({ isCompensation }) => isCompensation)
    const reportedDefects = [...defectsOf(this.bodyExit), ...failed.flatMap(({ defects }) => defects)].map(nameError)
    const others = defectsOf(result).filter((defect) => !reportedDefects.includes(nameError(defect)))
    return [
      ...failed.map(({ defects, name }) => withDefect(`its ${kind} "${name}" has failed`, defects)),
      ...others.length === 0 ? [] : [withDefect(`a ${kind} has died`, others)]
    ]
  }

  /**
   * Where the body has thrown its defect. An activity logs that location itself, since a stored defect has no stack.
   */
  get stackLocation(): string {
    const [defect] = defectsOf(this.bodyExit)
    return this.#sourceOf(defect) === undefined ? stackLocationOf(defect) : ""
  }
}
