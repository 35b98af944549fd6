/** The data of requests for the page and the command. Its fields are explained here, or at the types that these show. */
import { type HistoryReport, MAX_HISTORY_ENTRIES } from "../../../protocol/rules/history.ts"
import { asArray, asMillis } from "../../../protocol/wire/reading.ts"
import type { Parts } from "../../../process/recordedCalls.ts"
import type { Child } from "../../../Supervisor.ts"
import {
  count,
  fields,
  flag,
  format,
  list,
  mapped,
  maybe,
  millis,
  nullable,
  omissible,
  pair,
  plain,
  text,
  texts,
  type ValueOf,
  type WireFormat
} from "../../../protocol/wire/formats.ts"
import { named } from "./registration.ts"

export const drainProgress = fields({
  node: text,
  moved: count,
  left: count,
  failed: count,
  stays: list(fields({ ...named, detail: text })),
  isFinal: flag
})

// ---- health

/** `busy` is sent as a share of `waiting`, so that the sum is right on nodes of releases that know only four parts. */
export const parts: WireFormat<Parts> = format<Parts>("parts", (u) => {
  const [waiting = 0, handler = 0, replicas = 0, store = 0, busy = 0] = asArray(u).slice(0, 5).map(asMillis)
  return { waiting: Math.max(0, waiting - busy), handler, replicas, store, busy }
}, ({ busy, handler, replicas, store, waiting }) => [waiting + busy, handler, replicas, store, busy])

const callTimes = fields({
  sworm: text,
  type: text,
  message: nullable(text),
  name: nullable(text),
  calls: millis,
  longestMs: millis,
  parts
})

export const nodeTimes = fields({ forMs: millis, messages: list(callTimes), processes: list(callTimes) })
export type SentTimes = ValueOf<typeof nodeTimes>

/** Limit of warnings in a node's problems. */
export const MAX_WARNINGS = 10

export const condition = fields({
  /** Processor time of its program since the start. */
  cpuMs: count,
  memoryBytes: count,
  processes: count,
  /** Messages in the mailboxes of its processes. */
  waiting: count,
  busiest: list(fields({ ...named, waiting: count })),
  /** Member statuses in its view. */
  sees: mapped(
    list(pair(text, text)),
    (all): Readonly<Record<string, string>> => Object.fromEntries(all),
    Object.entries
  ),
  /** Memory use, relative to the limit: at 1 the node accepts no more processes. */
  memoryFull: omissible(millis),
  times: omissible(nodeTimes),
  /** Missing unless they were requested. */
  problems: omissible(fields({
    obstacles: list(fields({ kind: text, count, text })),
    warnings: mapped(texts, (all): ReadonlyArray<string> => all.slice(-MAX_WARNINGS), (all) => all)
  })),
  /** The open connections of web clients to its program. */
  webConnections: omissible(count)
})

export type SentCondition = ValueOf<typeof condition>

// ---- processes

const STATUSES: ReadonlyArray<Child["status"]> = ["starting", "moving", "running", "restarting", "passive"]

/** Later releases may add statuses, which count as missing. */
const status = maybe(format("status", (u) => STATUSES.find((known) => known === u)))

const account = fields({ epoch: count, section: text, isEnd: flag, rank: count, atMs: millis, what: text })
const latest = (accounts: ReadonlyArray<HistoryReport>): ReadonlyArray<HistoryReport> =>
  accounts.slice(-MAX_HISTORY_ENTRIES)

export const testimony = fields({
  waiting: count,
  status,
  accounts: mapped(list(account), latest, latest),
  holdUp: omissible(text)
})

export const statuses = list(pair(text, status))

export const inspection = fields({
  why: text,
  home: maybe(text),
  pendingMove: maybe(text),
  waiting: count,
  mailbox: list(fields({ message: text, from: nullable(text) })),
  views: texts,
  sends: omissible(fields({
    /** The number of pending sends, and the oldest of them. */
    pending: count,
    oldest: list(fields({ ...named, message: text, ageMs: count, why: text })),
    /** The number of senders on record, and the first of them. */
    senders: count,
    firstSenders: list(fields(named)),
    /** Whether the process stays only for these. */
    isEnding: flag
  }))
})

export const claimSummary = fields({
  name: text,
  type: maybe(text),
  aliases: texts,
  groups: texts,
  metadata: maybe(plain),
  timers: list(fields({ id: text, message: text, atMs: millis, everyMs: maybe(millis) }))
})

// ---- records

const latencies = list(millis)

const point = fields({
  /** The time of its begin since 1970, in units of `POINT_MS`. */
  slot: count,
  calls: count,
  errors: count,
  latencies,
  processes: count,
  /** Processes that came from other nodes, and that went there. */
  arrived: count,
  departed: count,
  memoryBytes: count,
  lagMs: millis
})

const event = fields({
  /** Number of the entry; those of one node rise. */
  id: count,
  /** Rises with each change of an entry. */
  version: count,
  /** A tag of `SupervisorEvent`, or one of those of `node/eventLog.ts`. */
  kind: text,
  atMs: millis,
  untilMs: millis,
  count,
  /** The sworm; empty for events of nodes. */
  sworm: text,
  /** The other node, of a move; the node, for events of nodes. */
  node: text,
  names: texts,
  detail: text
})

/** How far a record goes: the node's section, the slot of its last point, and the version of its events. */
export const recordPosition = { section: text, slot: count, version: count }

export const record = fields({ ...recordPosition, points: list(point), events: list(event) })
export type SentRecord = ValueOf<typeof record>

export const recordedMessage = fields({
  sworm: text,
  type: text,
  message: text,
  calls: count,
  errors: count,
  parts,
  latencies
})
