/**
 * The message handlers of an execution. They only change the state, and `runningExecution.ts` acts on a change once it
 * is stored.
 */
import { Deferred, Effect, Ref } from "effect"
import type { Process } from "../../mod.ts"
import { clocksInEntries } from "./durableClocks.ts"
import { Entries, type Execution, type ExecutionState, hasEnded, outcomeOf } from "./execution.ts"
import {
  decodeEntry,
  isMark,
  type JournalEntry,
  PAYLOAD_KEY,
  startedChildrenInEntries,
  startedStepKeyOf,
  stepOf
} from "./journalEntries.ts"
import {
  append,
  changeState,
  type ExecutionSelf,
  hasRoom,
  makeJournalKeyTest,
  MAX_AWAITED_KEYS,
  mayExpire,
  type ResidentExecution,
  RUNNING,
  shownState
} from "./stateChanges.ts"
import { outcomeOfEntry, timelineOf } from "./timeline.ts"

/** How long `Await` waits before it responds that the execution is still running. */
export const LONG_POLL_MS = 30_000
/** The maximum number of steps in one response to `Describe`. */
const MAX_DESCRIBED_STEPS = 1000
/** The delay before due clocks are retried if the journal can't be read. */
const CLOCK_RETRY_MS = 5000

const toUnreadableError = ({ message }: Error) => ({ _tag: "Unreadable", message }) as const

/**
 * Returns the keys of the running activities and the awaited results. The key of a clock maps to the time at which it
 * fires.
 */
const pendingStepsOf = (
  { held }: ExecutionSelf,
  { clocks, missed }: ExecutionState,
  entries: ReadonlyArray<JournalEntry>
): ReadonlyMap<string, number | undefined> => {
  const texts = new Map(entries.map(({ key, text }) => [key, text]))
  const startedStepKeys = missed.length < MAX_AWAITED_KEYS
    ? []
    : entries.flatMap(({ key }) => startedStepKeyOf(key) ?? [])
  const activities = [...held.running.keys()].filter((key) => stepOf(key).kind !== "child")
  const keys = [...activities, ...held.awaitedKeys(), ...missed, ...startedStepKeys.filter((key) => !texts.has(key))]
  const times = new Map([...clocksInEntries(texts), ...clocks].map(({ atMs, key }) => [key, atMs]))
  return new Map(keys.map((key) => [key, times.get(key)]))
}

type ExecutionHandlers = Process.Handlers<
  ExecutionState,
  typeof Execution.protocol[number],
  never,
  unknown,
  ResidentExecution
>

export const handlers: ExecutionHandlers = {
  Start: Effect.fnUntraced(function* ({ parent, payload, secrets, span }, self) {
    const { isExpired, parents, status } = Ref.getUnsafe(self.state)
    const isParentKnown = parent === null ||
      parents.some(({ id, workflow }) => id === parent.id && workflow === parent.workflow)
    const parentsUpdate = { parents: isParentKnown ? parents : [...parents, parent] }
    // An expired execution doesn't start. `execute` retries until the execution has been removed and its name is free.
    if (status === "NotStarted" && !isExpired) {
      yield* Effect.orDie(append(self, [[PAYLOAD_KEY, payload, { secrets }]], { ...RUNNING, ...parentsUpdate, span }))
      yield* self.held.changed.open
    } else if (!isParentKnown && !hasEnded(status) && !isExpired) yield* changeState(self, parentsUpdate)
    return outcomeOf(shownState(self))
  }),

  Signal: Effect.fnUntraced(function* ({ key, secrets, text }, self) {
    const state = Ref.getUnsafe(self.state)
    if (hasEnded(state.status) || state.isExpired) return true
    if ((yield* Effect.mapError(makeJournalKeyTest(self), toUnreadableError))(key)) return true
    // The result of a child is accepted even by a full journal, since the result would otherwise be lost.
    if (!hasRoom(state) && stepOf(key).kind !== "child") return false
    yield* Effect.mapError(append(self, [[key, text, { secrets }]]), toUnreadableError)
    yield* self.held.changed.open
    return true
  }),

  Poke: Effect.fnUntraced(function* ({ interrupt, isCheck = false }, self) {
    const state = shownState(self)
    if (state.status === "NotStarted" || hasEnded(state.status) || (isCheck && state.status === "Stuck")) return
    const review = interrupt !== "no" ? state.review ?? "no" : isCheck ? "check" : "retry"
    const strongerInterrupt = interrupt === "no" || state.interrupt === "unsafe" ? state.interrupt : interrupt
    const wasRunning = state.status === "Running" && (state.interrupt === "no" || state.wasRunning)
    yield* changeState(self, {
      ...RUNNING,
      pokes: state.pokes + 1,
      interrupt: strongerInterrupt,
      wasRunning,
      review,
      ...state.stuckAt ? { stuckAt: "" } : {}
    })
    yield* self.held.changed.open
  }),

  Ring: Effect.fnUntraced(function* (_, self) {
    yield* Effect.catch(append(self, []), () => self.timers.after("Ring", CLOCK_RETRY_MS))
    yield* self.held.changed.open
  }),

  Expire: Effect.fnUntraced(function* (_, self) {
    if (!mayExpire(Ref.getUnsafe(self.state))) return
    yield* changeState(self, { isExpired: true })
    yield* self.held.changed.open
  }),

  Poll: (_, self) => Effect.succeed(outcomeOf(shownState(self))),

  Await: (_, self) => {
    const state = shownState(self)
    const currentOutcome = Effect.succeed(outcomeOf(state))
    if (state.status !== "Running") return currentOutcome
    return Effect.timeoutOrElse(Deferred.await(self.held.settled), {
      duration: LONG_POLL_MS,
      orElse: () => currentOutcome
    })
  },

  Orphans: Effect.fnUntraced(function* (_, self) {
    const { status } = Ref.getUnsafe(self.state)
    if (status !== "Succeeded" && status !== "Failed") return []
    const entries = (yield* Effect.mapError(Entries.read(self), toUnreadableError)).map(decodeEntry)
    // A child workflow that has finished quickly has a result in the journal, but no entry for its start. Such children
    // are included only if this execution has succeeded. After a failure, a compensation may have started the child,
    // and the child must then not be interrupted.
    const childrenWithResults = status === "Failed" ? [] : entries.flatMap(({ key }) => {
      const [, workflow, id] = /^c\/(.*)\/(.*)$/s.exec(key) ?? []
      return workflow === undefined ? [] : [{ workflow, id: id! }]
    })
    return [...startedChildrenInEntries(entries.map(({ key, text }) => [key, text])), ...childrenWithResults]
  }),

  Describe: Effect.fnUntraced(function* ({ from }, self) {
    const state = shownState(self)
    const entries = (yield* Effect.mapError(Entries.read(self), toUnreadableError)).map(decodeEntry)
    const stepEntries = entries.filter(({ key }) => key !== PAYLOAD_KEY && !isMark(key))
    const steps = stepEntries.slice(from, from + MAX_DESCRIBED_STEPS).map((entry) => ({
      ...stepOf(entry.key),
      outcome: outcomeOfEntry(entry),
      atMs: entry.atMs
    }))
    const pending = [...pendingStepsOf(self, state, entries)].slice(0, MAX_DESCRIBED_STEPS).map(([key, untilMs]) => {
      const { kind, name } = stepOf(key)
      return untilMs === undefined ? { kind, name } : { kind, name, untilMs }
    })
    return { status: state.status, reason: state.reason, count: stepEntries.length, steps, pending }
  }),

  Timeline: Effect.fnUntraced(function* (query, self) {
    const state = shownState(self)
    const entries = (yield* Effect.mapError(Entries.read(self), toUnreadableError)).map(decodeEntry)
    const source = { state, entries, running: self.held.running, pending: pendingStepsOf(self, state, entries) }
    return { ...timelineOf(source, query), status: state.status, reason: state.reason }
  })
}
