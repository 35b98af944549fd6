/**
 * Seeds of the slow cluster that lose a change, and that are accepted. A listed seed passes only if its failure needs a
 * kill and two further faults, and if Sworm has logged the loss. A test fails as soon as a listed seed loses nothing:
 * delete the entry then.
 */
import type { Violation } from "./checkers.ts"
import type { History } from "./history.ts"
import type { Action, Setup, Step } from "./plan.ts"

export interface KnownFailure {
  readonly setup: Setup
  readonly seed: number
  /** The faults that cause the loss, and why Sworm can't prevent it. */
  readonly why: string
}

export const knownFailures: ReadonlyArray<KnownFailure> = []

/** Joins, leaves and restarts are ordinary operations, unless the new node is throttled. */
const isFurtherFault = (action: Action): boolean =>
  action.kind === "join" ? action.turnMs !== undefined : !["leave", "restart", "kill"].includes(action.kind)

/** Whether a script has a kill and two further faults. A failure needs them if its shortest script has them. */
export const hasKillAndTwoFaults = (script: ReadonlyArray<Step>): boolean => {
  const actions = script.map(({ operation }) => operation.kind === "aim" ? operation.action : operation)
  return actions.some(({ kind }) => kind === "kill") && actions.filter(isFurtherFault).length >= 2
}

/**
 * Whether Sworm has reported the loss of each list that has a violation. The log is rate-limited, so each list needs an
 * event, and only one of these events needs a line in the log.
 */
export const isLossLogged = (violations: ReadonlyArray<Violation>, { lists, log }: History): boolean =>
  violations.every(({ list }) => list.lossReports.length > 0) &&
  [...lists.values()].some(({ lossReports }) =>
    lossReports.some(({ detail }) => log.some(({ text }) => text.includes(detail)))
  )
