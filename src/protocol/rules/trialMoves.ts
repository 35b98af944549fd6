/**
 * Trial moves (rule R6 in protocol.md). If the old instance closes before the next one starts, a move can take a
 * healthy process down, and only such a move shows whether the start works. A target of rebalancing therefore accepts
 * one process of a type as a trial, and postpones the others until that process has started.
 */

/** How long a successful start or a postponed offer counts. This outlasts the longest pause between a source's rounds. */
const RESULT_TTL_MS = 60_000
const MIN_PAUSE_MS = 2000
const MAX_PAUSE_MS = 300_000
const PAUSE_GROWTH = 4
/** Calls wait during a start, so the first pause is at least this many times as long as the start that has failed. */
const PAUSE_PER_START = 2
/** The time that is reserved for moving a trial to the target and back. */
const MOVE_BACK_RESERVE_MS = 2000
/**
 * How long a process that stays down delays the next trial. Only that trial can tell an outage from one broken process,
 * and a new node is not ready meanwhile, so the wait has to end before a deploy tool gives up on a good rollout.
 */
export const MIN_RECOVERY_WAIT_MS = 180_000
const MAX_RECOVERY_WAIT_MS = 3_600_000
/**
 * Some processes are always broken, such as those of devices that are offline. Before the first long wait, trials may
 * therefore take down one process for each `PROCESSES_PER_RISKED`, but at least `MIN_RISKED` and at most `MAX_RISKED`.
 */
const PROCESSES_PER_RISKED = 200
const MIN_RISKED = 2
const MAX_RISKED = 4

interface FailedTrials {
  /** The number of consecutive failures. The other fields describe the latest failure. */
  readonly count: number
  readonly atMs: number
  readonly tookMs: number
  /** The number of processes that the sworm had. */
  readonly swormSize: number
  /** Whether the process runs again, on any node, or no longer has to run. */
  readonly hasRecovered: boolean
}

/** The state of the trial moves of one process type to this node. The initial state is `{}`. */
export interface TrialState {
  /** The trial in progress. `overdueAtMs` is `Infinity` until the old instance has closed. */
  readonly current?: { readonly overdueAtMs: number } | undefined
  readonly failed?: FailedTrials | undefined
  /** The time of the latest successful start. Invariant: if this is set, `current` and `failed` are not. */
  readonly provenAtMs?: number | undefined
  readonly postponedAtMs?: number | undefined
}

export type TrialEvent =
  /** An offer was accepted as the trial. */
  | { readonly _tag: "Accepted" }
  /** The trial's start has begun, and the source expects it to take at most `withinMs`. */
  | { readonly _tag: "Began"; readonly withinMs: number }
  | { readonly _tag: "Succeeded" }
  | { readonly _tag: "Failed"; readonly tookMs: number; readonly swormSize: number }
  /** The trial has ended without a result, for example because its process was deleted. */
  | { readonly _tag: "Abandoned" }
  | { readonly _tag: "Recovered" }
  | { readonly _tag: "Postponed" }
  /** The start of a process that was accepted after a successful trial has ended. */
  | { readonly _tag: "LaterStartEnded"; readonly isSuccess: boolean }

/** Returns the state after an event. */
export const afterTrialEvent = (state: TrialState, event: TrialEvent, nowMs: number): TrialState => {
  const { failed, postponedAtMs, provenAtMs } = state
  switch (event._tag) {
    case "Accepted":
      return { failed, postponedAtMs, current: { overdueAtMs: Infinity } }
    case "Began":
      // A start that hangs has to show before its time limit, since a rollout may have continued by then.
      return { ...state, current: { overdueAtMs: nowMs + event.withinMs / 2 } }
    case "Succeeded":
      return { provenAtMs: nowMs }
    case "Failed": {
      const count = (failed?.count ?? 0) + 1
      const { swormSize, tookMs } = event
      return { postponedAtMs, failed: { count, atMs: nowMs, tookMs, swormSize, hasRecovered: false } }
    }
    case "Abandoned":
      return { ...state, current: undefined }
    case "Recovered":
      return { ...state, failed: failed && { ...failed, hasRecovered: true } }
    case "Postponed":
      return { ...state, postponedAtMs: nowMs }
    case "LaterStartEnded":
      // After a failure, a new trial shows whether the cause was that one process or an outage that has just begun.
      return provenAtMs === undefined ? state : { provenAtMs: event.isSuccess ? nowMs : undefined }
  }
}

const isRecent = (atMs: number | undefined, nowMs: number): boolean =>
  atMs !== undefined && nowMs - atMs < RESULT_TTL_MS

const pauseAfter = ({ count, hasRecovered, swormSize, tookMs }: FailedTrials): number => {
  if (hasRecovered) {
    return Math.min(MAX_PAUSE_MS, Math.max(MIN_PAUSE_MS, PAUSE_PER_START * tookMs) * PAUSE_GROWTH ** (count - 1))
  }
  const riskedCount = Math.max(MIN_RISKED, Math.min(MAX_RISKED, Math.ceil(swormSize / PROCESSES_PER_RISKED)))
  return count < riskedCount
    ? MIN_PAUSE_MS
    : Math.min(MAX_RECOVERY_WAIT_MS, MIN_RECOVERY_WAIT_MS * 2 ** (count - riskedCount))
}

export type TrialAdmission = "accept" | "trial" | "postpone"

/** Decides on an offer of rebalancing whose old instance closes first. */
export const admission = ({ current, failed, provenAtMs }: TrialState, nowMs: number): TrialAdmission => {
  if (isRecent(provenAtMs, nowMs)) return "accept"
  const isPausing = failed !== undefined && nowMs - failed.atMs < pauseAfter(failed)
  return current !== undefined || isPausing ? "postpone" : "trial"
}

/** Whether other processes are waiting for a trial that has failed or is overdue. */
export const isStalled = ({ current, failed, postponedAtMs }: TrialState, nowMs: number): boolean =>
  isRecent(postponedAtMs, nowMs) && (failed !== undefined || nowMs >= (current?.overdueAtMs ?? Infinity))

/** The time within which a source expects a start on another node, given the slowest start that the source has seen. */
export const expectedStartMs = (handoffTimeoutMs: number, slowestStartMs: number): number =>
  Math.ceil(handoffTimeoutMs + 2 * slowestStartMs)

/** When a trial's `init` is interrupted, so that the process returns to its source before a call times out. */
export interface TrialLimit {
  /** The start is not interrupted before this time, not even for a call with a short timeout. */
  readonly minStartMs: number
  /** The time that the process needs to return and start again. A waiting call with less time left is urgent. */
  readonly returnMs: number
  /** Whether only an urgent call interrupts the start. */
  readonly needsUrgentCall: boolean
}

/**
 * Returns the limit of a trial. A healthy start may be much slower than any that the source has seen, so the limit is as
 * late as possible. For the same reason, a trial after a failure gets all the time that its callers can spare.
 */
export const trialLimit = (
  { failed }: TrialState,
  withinMs: number,
  { callTimeoutMs, handoffTimeoutMs }: { readonly callTimeoutMs: number; readonly handoffTimeoutMs: number }
): TrialLimit => {
  const returnMs = MOVE_BACK_RESERVE_MS + Math.max(0, withinMs - handoffTimeoutMs)
  return { minStartMs: Math.max(withinMs, callTimeoutMs - returnMs), returnMs, needsUrgentCall: failed !== undefined }
}
