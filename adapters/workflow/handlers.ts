/** The handlers of an execution. They only change its state; `running.ts` acts on that once it is stored. */
import { Deferred, Effect, Ref } from "effect"
import type { Process } from "../../mod.ts"
import { clocksIn } from "./clocks.ts"
import { begunOf, decodeEntry, isMark, type JournalEntry, markedChildren, PAYLOAD_KEY, stepOf } from "./entries.ts"
import { Entries, type Execution, type ExecutionState, hasEnded, outcomeOf } from "./execution.ts"
import { outcomeOfEntry, timelineOf } from "./timeline.ts"
import {
  append,
  change,
  type ExecutionSelf,
  hasRoom,
  keysInTurn,
  MAX_MISSED,
  mayExpire,
  type ResidentExecution,
  RUNNING,
  shownState
} from "./turns.ts"

/** How long `Await` waits before it answers that the execution still runs. */
export const AWAIT_MS = 30_000
/** Steps in one answer to `Describe`. */
const MAX_DESCRIBED = 1000
/** Delay of clocks while the journal can't be read. */
const RING_AGAIN_MS = 5000

const unreadable = ({ message }: Error) => ({ _tag: "Unreadable", message }) as const

/** The activities that run and the keys for which an execution waits, each with its time if it is a clock. */
const pendingOf = (
  { held }: ExecutionSelf,
  { clocks, missed }: ExecutionState,
  entries: ReadonlyArray<JournalEntry>
): ReadonlyMap<string, number | undefined> => {
  const texts = new Map(entries.map(({ key, text }) => [key, text]))
  const begun = missed.length < MAX_MISSED ? [] : entries.flatMap(({ key }) => begunOf(key) ?? [])
  const activities = [...held.running.keys()].filter((key) => stepOf(key).kind !== "child")
  const keys = [...activities, ...held.awaited(), ...missed, ...begun.filter((key) => !texts.has(key))]
  const times = new Map([...clocksIn(texts), ...clocks].map(({ atMs, key }) => [key, atMs]))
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
    const isKnown = parent === null ||
      parents.some(({ id, workflow }) => id === parent.id && workflow === parent.workflow)
    const joined = { parents: isKnown ? parents : [...parents, parent] }
    // `execute` asks again, and finds the name free
    if (status === "NotStarted" && !isExpired) {
      yield* Effect.orDie(append(self, [[PAYLOAD_KEY, payload, { secrets }]], { ...RUNNING, ...joined, span }))
      yield* self.held.changed.open
    } else if (!isKnown && !hasEnded(status) && !isExpired) yield* change(self, joined)
    return outcomeOf(shownState(self))
  }),

  Signal: Effect.fnUntraced(function* ({ key, secrets, text }, self) {
    const state = Ref.getUnsafe(self.state)
    if (hasEnded(state.status) || state.isExpired) return true
    if ((yield* Effect.mapError(keysInTurn(self), unreadable))(key)) return true
    // the result of a child has nowhere else to go
    if (!hasRoom(state) && stepOf(key).kind !== "child") return false
    yield* Effect.mapError(append(self, [[key, text, { secrets }]]), unreadable)
    yield* self.held.changed.open
    return true
  }),

  Poke: Effect.fnUntraced(function* ({ interrupt, isCheck = false }, self) {
    const state = shownState(self)
    if (state.status === "NotStarted" || hasEnded(state.status) || (isCheck && state.status === "Stuck")) return
    const review = interrupt !== "no" ? state.review ?? "no" : isCheck ? "check" : "retry"
    const stronger = interrupt === "no" || state.interrupt === "unsafe" ? state.interrupt : interrupt
    const wasRunning = state.status === "Running" && (state.interrupt === "no" || state.wasRunning)
    yield* change(self, {
      ...RUNNING,
      pokes: state.pokes + 1,
      interrupt: stronger,
      wasRunning,
      review,
      ...state.stuckAt ? { stuckAt: "" } : {}
    })
    yield* self.held.changed.open
  }),

  Ring: Effect.fnUntraced(function* (_, self) {
    yield* Effect.catch(append(self, []), () => self.timers.after("Ring", RING_AGAIN_MS))
    yield* self.held.changed.open
  }),

  Expire: Effect.fnUntraced(function* (_, self) {
    if (!mayExpire(Ref.getUnsafe(self.state))) return
    yield* change(self, { isExpired: true })
    yield* self.held.changed.open
  }),

  Poll: (_, self) => Effect.succeed(outcomeOf(shownState(self))),

  Await: (_, self) => {
    const state = shownState(self)
    const now = Effect.succeed(outcomeOf(state))
    if (state.status !== "Running") return now
    return Effect.timeoutOrElse(Deferred.await(self.held.settled), { duration: AWAIT_MS, orElse: () => now })
  },

  Orphans: Effect.fnUntraced(function* (_, self) {
    const { status } = Ref.getUnsafe(self.state)
    if (status !== "Succeeded" && status !== "Failed") return []
    const entries = (yield* Effect.mapError(Entries.read(self), unreadable)).map(decodeEntry)
    // a quick child has only its result. After a failure, it may be that of a compensation
    const quick = status === "Failed" ? [] : entries.flatMap(({ key }) => {
      const [, workflow, id] = /^c\/(.*)\/(.*)$/s.exec(key) ?? []
      return workflow === undefined ? [] : [{ workflow, id: id! }]
    })
    return [...markedChildren(entries.map(({ key, text }) => [key, text])), ...quick]
  }),

  Describe: Effect.fnUntraced(function* ({ from }, self) {
    const state = shownState(self)
    const entries = (yield* Effect.mapError(Entries.read(self), unreadable)).map(decodeEntry)
    const all = entries.filter(({ key }) => key !== PAYLOAD_KEY && !isMark(key))
    const steps = all.slice(from, from + MAX_DESCRIBED).map((entry) => ({
      ...stepOf(entry.key),
      outcome: outcomeOfEntry(entry),
      atMs: entry.atMs
    }))
    const pending = [...pendingOf(self, state, entries)].slice(0, MAX_DESCRIBED).map(([key, untilMs]) => {
      const { kind, name } = stepOf(key)
      return untilMs === undefined ? { kind, name } : { kind, name, untilMs }
    })
    return { status: state.status, reason: state.reason, count: all.length, steps, pending }
  }),

  Timeline: Effect.fnUntraced(function* (query, self) {
    const state = shownState(self)
    const entries = (yield* Effect.mapError(Entries.read(self), unreadable)).map(decodeEntry)
    const source = { state, entries, running: self.held.running, pending: pendingOf(self, state, entries) }
    return { ...timelineOf(source, query), status: state.status, reason: state.reason }
  })
}
