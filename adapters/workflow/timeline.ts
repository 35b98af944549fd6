/** Builds a timeline from a journal, with one row for each step and all its attempts. */
import { type ExecutionState, hasEnded } from "./execution.ts"
import {
  decodeEntry,
  hasFailed,
  isMark,
  type JournalEntry,
  PAYLOAD_KEY,
  RETRY_PREFIX,
  startedStepKeyOf,
  stepOf
} from "./journalEntries.ts"
import { showValue } from "./showValue.ts"
import type { BegunStep } from "./stateChanges.ts"
import {
  type StepAttempt,
  STEPS_PER_PAGE,
  type TimelinePage,
  type TimelineQuery,
  type TimelineStep
} from "./timelineSchema.ts"

const MAX_ATTEMPTS = 20
const MAX_CURRENT_STEPS = 3

export interface TimelineSource {
  readonly state: ExecutionState
  readonly entries: ReadonlyArray<JournalEntry>
  readonly running: ReadonlyMap<string, BegunStep>
  /**
   * The journal keys of the results for which the execution waits. The key of a clock maps to the time at which the
   * clock fires.
   */
  readonly pending: ReadonlyMap<string, number | undefined>
}

interface KeyedAttempt extends StepAttempt {
  readonly key: string
  readonly isEstimated: boolean
  readonly isCompensation: boolean
  readonly entry: JournalEntry | undefined
}

export const outcomeOfEntry = (entry: JournalEntry): "started" | "failed" | "succeeded" =>
  entry.key.startsWith("s/") ? "started" : hasFailed(entry) ? "failed" : "succeeded"

const attemptsOf = ({ entries, pending, running, state }: TimelineSource): Iterable<KeyedAttempt> => {
  const attempts = new Map<string, KeyedAttempt>()
  let previousMs = 0
  const noteAttempt = (
    key: string,
    outcome: StepAttempt["outcome"],
    startDetails: Partial<JournalEntry>,
    entry?: JournalEntry
  ) => {
    const existing = attempts.get(key)
    if (existing?.entry !== undefined) return
    attempts.set(key, {
      key,
      startMs: startDetails.startMs ?? previousMs,
      isEstimated: startDetails.startMs === undefined,
      isCompensation: startDetails.isCompensation === true,
      ...existing,
      outcome,
      entry,
      endMs: entry?.atMs
    })
  }
  for (const entry of entries) {
    const { atMs, key, startMs = atMs } = entry
    previousMs ||= atMs
    const begunStepKey = startedStepKeyOf(key)
    if (begunStepKey !== undefined) noteAttempt(begunStepKey, "abandoned", { ...entry, startMs })
    else if (key !== PAYLOAD_KEY && !isMark(key)) noteAttempt(key, outcomeOfEntry(entry), entry, entry)
    previousMs = atMs
  }
  if (state.status === "Stuck") {
    // The unfinished steps count as waiting, since a resume waits for them again.
    for (const { key } of attempts.values()) noteAttempt(key, "waiting", {})
    const stuck = state.stuckAt ? decodeEntry(state.stuckAt) : undefined
    if (stuck !== undefined) noteAttempt(stuck.key, "failed", stuck, stuck)
  } else if (!hasEnded(state.status)) {
    for (const [key, step] of running) noteAttempt(key, stepOf(key).kind === "clock" ? "waiting" : "running", step)
    for (const key of pending.keys()) if (!running.has(key)) noteAttempt(key, "waiting", {})
  }
  return attempts.values()
}

/**
 * Groups attempts by step. Finished pauses of `Activity.retry` are omitted, since they appear as the gaps between
 * attempts.
 */
const groupByStep = (attempts: Iterable<KeyedAttempt>): ReadonlyArray<ReadonlyArray<KeyedAttempt>> => {
  const steps = new Map<string, Array<KeyedAttempt>>()
  for (const attempt of attempts) {
    const { kind, name } = stepOf(attempt.key)
    if (name.startsWith(RETRY_PREFIX) && attempt.outcome !== "waiting") continue
    const id = kind === "activity" ? `a/${name}` : attempt.key
    if (!steps.has(id)) steps.set(id, [])
    steps.get(id)!.push(attempt)
  }
  return [...steps.values()].sort(([a], [b]) => a!.startMs - b!.startMs)
}

export const timelineOf = (source: TimelineSource, query: TimelineQuery): TimelinePage => {
  const { entries, pending, state: { result, secrets, status } } = source
  const steps = groupByStep(attemptsOf(source))
  const rowAt = (index: number, showsValues: boolean): TimelineStep => {
    const attempts = steps[index]!
    const [{ isCompensation, isEstimated, startMs }, { endMs, key, outcome }] = [attempts[0]!, attempts.at(-1)!]
    const { kind, name } = stepOf(key)
    const lastValue = (wanted: StepAttempt["outcome"]) => {
      const entry = attempts.findLast((attempt) => attempt.outcome === wanted)?.entry
      return showsValues && kind !== "clock" && entry !== undefined ? showValue(entry, query) : undefined
    }
    return {
      index,
      kind,
      name,
      outcome,
      startMs,
      endMs,
      isEstimated,
      isCompensation,
      attempts: attempts.length,
      lastAttempts: attempts.slice(-MAX_ATTEMPTS).map(({ endMs, outcome, startMs }) => ({ outcome, startMs, endMs })),
      untilMs: pending.get(key),
      result: lastValue("succeeded"),
      error: lastValue("failed")
    }
  }
  const indexes = [...steps.keys()]
  const indexesWithOutcome = (...outcomes: ReadonlyArray<StepAttempt["outcome"]>) =>
    indexes.filter((index) => outcomes.includes(steps[index]!.at(-1)!.outcome))
  const current = status === "Stuck" || status === "Failed"
    ? indexesWithOutcome("failed").slice(-MAX_CURRENT_STEPS)
    : indexesWithOutcome("running", "waiting").slice(0, MAX_CURRENT_STEPS)
  const payload = entries.find(({ key }) => key === PAYLOAD_KEY)
  const showResult = () => showValue({ key: "result", text: result, secrets }, query)
  return {
    count: steps.length,
    steps: indexes.slice(query.from, query.from + STEPS_PER_PAGE).map((index) => rowAt(index, true)),
    current: current.map((index) => rowAt(index, false)),
    payload: payload && showValue(payload, query),
    result: status === "Succeeded" ? showResult() : undefined,
    error: status === "Failed" ? showResult() : undefined
  }
}
