/** Translates the history of one name into actions of the model: those that must have happened, and those that may have. */
import { type Call, callsOf, type Ending, type History, isOk, isRefused } from "./history.ts"
import { type Action, textOf } from "./model.ts"

/** An action that happens at most once, at an instant between two times. */
export interface Possible {
  readonly action: Action
  readonly fromMs: number
  readonly toMs: number
}

/** What an answer can promise, the gravest first. Each is named after the violation that breaks it. */
export const promises = {
  forked: "no order of the acknowledged changes explains it",
  denied: "the name existed",
  dirty: "the name never had this state",
  expired: "a lease has ended although it was renewed in time",
  stale: "the answer is out of date although all is quiet",
  phantom: "a process was returned after its end",
  "cut phantom": "a process was returned after its end, during faults"
} as const
export type Promised = keyof typeof promises

/** An action that must have happened, because of the answer to a call. */
export interface Demand extends Possible {
  readonly call: Call
  readonly promise: Promised
}

/** The number of lives that one `ensure` may begin, if each ends before it has handled the call. */
const MAX_BEGINS = 4
/** A renewal that takes this long may have been answered without the store. */
const STORE_WAIT_MS = 2000

const sawOf = ({ seen }: Call): string | undefined => seen === undefined ? undefined : textOf(seen)

const beginOf = ({ fromMs, id }: Call, leaseMs = Infinity): Action => ({
  _tag: "Begin",
  life: { text: textOf({ life: id, log: [] }), bornMs: fromMs, expiresMs: fromMs + leaseMs }
})

/** The change that a call makes if it is executed. */
const changeOf = (call: Call, { setup }: History): Action | undefined => {
  switch (call.kind) {
    case "register":
      return beginOf(call)
    case "lease":
      return beginOf(call, setup.leaseMs)
    case "ensure":
    case "append":
    case "keyed":
    case "doom":
    case "arm":
    case "send":
      return { _tag: "Append", id: call.id, saw: sawOf(call) }
    case "stop":
    case "sendAndStop":
      // without an answer, the history's endings say what the handler has seen
      return isOk(call) ? { _tag: "Stop", saw: sawOf(call) } : undefined
    case "unregister":
      return { _tag: "Unregister", returnedMs: call.toMs }
    case "reset":
      return { _tag: "Reset" }
    default:
      return undefined
  }
}

/** The changes that a call may make without saying so in its answer. */
const silentChangesOf = (call: Call): ReadonlyArray<Action> => {
  const begins = Array.from({ length: MAX_BEGINS }, () => beginOf(call))
  const appends: ReadonlyArray<Action> = isRefused(call) ? [] : [{ _tag: "Append", id: call.id }]
  switch (call.kind) {
    case "ensure":
    case "whereisOrRegister":
    case "ensureAll":
      return begins
    case "mail":
      return [...begins, ...appends]
    case "again":
      return appends
    case "unregister":
      // it can also end a registration that it overlaps
      return [{ _tag: "Unregister", returnedMs: call.toMs }]
    default:
      return []
  }
}

const isDecided = (call: Call): boolean => isOk(call) || isRefused(call)

const possiblesOfCall = (call: Call, history: History): ReadonlyArray<Possible> => {
  const change = isDecided(call) ? undefined : changeOf(call, history)
  const toMs = isDecided(call) && call.kind !== "mail" ? call.toMs : Infinity
  return [silentChangesOf(call), change ?? []].flat().map((action) => ({ action, fromMs: call.fromMs, toMs }))
}

/** An end without an answer may take effect at any later time, but only on the state that its copy has seen. */
const possiblesOfEnding = ({ atMs, by, content }: Ending, { calls }: History): ReadonlyArray<Possible> =>
  calls.some((call) => call.id === by && isDecided(call))
    ? []
    : [{ action: { _tag: "Stop", saw: textOf(content) }, fromMs: atMs, toMs: Infinity }]

export const possiblesOf = (history: History): ReadonlyArray<Possible> => [
  ...history.calls.flatMap((call) => possiblesOfCall(call, history)),
  ...history.endings.flatMap((ending) => possiblesOfEnding(ending, history))
]

const demandsOfCall = (call: Call, history: History): ReadonlyArray<Demand> => {
  const { isQuiet, kind, outcome, seen, toMs } = call
  const demand = (promise: Promised, action: Action, fromMs = call.fromMs) => [{ action, fromMs, toMs, call, promise }]
  const present: Action = { _tag: "Present", saw: sawOf(call) }
  // a process that has stopped keeps its name until its sends are settled
  const isFresh = isQuiet && callsOf(history, "send", "sendAndStop", "mail").length === 0
  const held = isFresh ? demand("stale", present) : []

  if (outcome === "NotRegistered") return kind === "byAlias" ? [] : demand("denied", { _tag: "Absent" })
  if (outcome === "NameTaken") return held
  if (!isOk(call)) return []
  const change = changeOf(call, history)
  if (change !== undefined) return demand("forked", change)
  switch (kind) {
    case "read":
    case "byAlias":
      if (isQuiet) return demand("stale", present)
      // a copy that is cut off may show an earlier state, and a new one may be seen before it is stored
      return seen?.log.length === 0 ? [] : demand("dirty", present, 0)
    case "whereisOrRegister":
    case "ensureAll":
      return demand(isQuiet ? "phantom" : "cut phantom", present)
    case "renew": {
      const { backend, leaseMs } = history.setup
      // on gossip, a copy that is cut off may have renewed an earlier life
      const counts = isQuiet || (backend !== "gossip" && toMs - call.fromMs < STORE_WAIT_MS)
      return counts ? [...demand("expired", { _tag: "Renew", untilMs: call.fromMs + leaseMs }), ...held] : []
    }
    default:
      return []
  }
}

export const demandsOf = (history: History): ReadonlyArray<Demand> =>
  history.calls.flatMap((call) => demandsOfCall(call, history))
