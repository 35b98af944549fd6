/**
 * Describes why a pass has failed, for logs and for lists of executions. Errors that a workflow declares in its schema
 * are ordinary results, and are not described.
 */
import { Cause, Exit, Predicate } from "effect"
import { type JournalEntry, type StepName, stepOf } from "./journalEntries.ts"
import type { AnyExit } from "./valueCodecs.ts"

/**
 * The defect with which a replay fails if it gets past the point at which the workflow has already failed and begun its
 * compensations (see `compensationGuard.ts`).
 */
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

/** Collects the failures during one pass, in order to explain why the execution has failed or is stuck. */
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
  #stepThatCaused(defect: unknown): FailedStep | undefined {
    return [...this.#failedSteps.values()].find(({ defects }) => defects.map(nameError).includes(nameError(defect)))
  }

  #describeBodyDefect(defect: unknown): string {
    const step = this.#stepThatCaused(defect)
    return `${step === undefined ? "it" : `its ${step.kind} "${step.name}"`} has died: ${nameError(defect)}`
  }

  /**
   * Describes each finalizer or compensation of the workflow that has failed. A compensation can't declare errors, so
   * programs often ignore the error of an activity inside a compensation. Such an ignored error is reported too.
   */
  #describeFinalizerFailures(result: AnyExit): ReadonlyArray<string> {
    const kind = this.bodyExit._tag === "Success" ? "finalizer" : "compensation"
    const failedCompensations = [...this.#failedSteps.values()].filter(({ isCompensation }) => isCompensation)
    const reportedDefects = [...defectsOf(this.bodyExit), ...failedCompensations.flatMap(({ defects }) => defects)].map(
      nameError
    )
    const unreportedDefects = defectsOf(result).filter((defect) => !reportedDefects.includes(nameError(defect)))
    return [
      ...failedCompensations.map(({ defects, name }) => withDefect(`its ${kind} "${name}" has failed`, defects)),
      ...unreportedDefects.length === 0 ? [] : [withDefect(`a ${kind} has died`, unreportedDefects)]
    ]
  }

  /**
   * The top stack frame of the defect that the workflow's body has thrown. It is empty if the defect comes from a step:
   * a stored defect has no stack, so an activity logs the frame itself when it fails.
   */
  get stackLocation(): string {
    const [defect] = defectsOf(this.bodyExit)
    return this.#stepThatCaused(defect) === undefined ? stackLocationOf(defect) : ""
  }
}
