/**
 * The formats of the requests that the dashboard and the `sworm` command use. Each field is explained here, or at the
 * type that presents the field.
 */
import type { PhaseTimes } from "../../../process/load/callStatistics.ts"
import { type HistoryReport, MAX_HISTORY_ENTRIES } from "../../../protocol/rules/history.ts"
import { asArray, asMillis } from "../../../protocol/wire/decoders.ts"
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
  oneOf,
  pair,
  plain,
  text,
  texts,
  type ValueOf,
  type WireFormat
} from "../../../protocol/wire/formats.ts"
import type { Child } from "../../../Supervisor.ts"
import type { Warning } from "../../../util/log.ts"
import { nameFields } from "./registration.ts"

export const drainProgress = fields({
  node: text,
  moved: count,
  left: count,
  failed: count,
  stays: list(fields({ ...nameFields, detail: text })),
  duties: list(fields({ sworm: text, kind: oneOf("vote", "replicas"), isPassing: flag, detail: text })),
  isFinal: flag
})

// ---- health

/**
 * The wire format of the phases of a call's duration. On the wire, `busy` is included in `waiting`, so that the sum is
 * right on nodes of releases that know only the first four phases.
 */
export const phaseTimesFormat: WireFormat<PhaseTimes> = format<PhaseTimes>("parts", (value) => {
  const [waiting = 0, handler = 0, replicas = 0, store = 0, busy = 0] = asArray(value).slice(0, 5).map(asMillis)
  return { waiting: Math.max(0, waiting - busy), handler, replicas, store, busy }
}, ({ busy, handler, replicas, store, waiting }) => [waiting + busy, handler, replicas, store, busy])

const callTimes = fields({
  sworm: text,
  type: text,
  message: nullable(text),
  name: nullable(text),
  calls: millis,
  longestMs: millis,
  parts: phaseTimesFormat
})

export const nodeTimes = fields({ forMs: millis, messages: list(callTimes), processes: list(callTimes) })
export type SentTimes = ValueOf<typeof nodeTimes>

/** The maximum number of warnings that a node reports with its problems. */
export const MAX_WARNINGS = 10

export const condition = fields({
  /** The processor time that the node's program has used since it started. */
  cpuMs: count,
  memoryBytes: count,
  processes: count,
  /** The number of messages in the mailboxes of the node's processes. */
  waiting: count,
  busiest: list(fields({ ...nameFields, waiting: count })),
  /** The status of each member, as this node sees it. */
  sees: mapped(
    list(pair(text, text)),
    (all): Readonly<Record<string, string>> => Object.fromEntries(all),
    Object.entries
  ),
  /** Memory use, relative to the limit: at 1 the node accepts no more processes. */
  memoryFull: omissible(millis),
  times: omissible(nodeTimes),
  /** The node's problems, which are sent only on request. */
  problems: omissible(fields({
    obstacles: list(fields({ kind: text, count, text })),
    warnings: mapped(
      list(fields({ atMs: millis, text })),
      (all): ReadonlyArray<Warning> => all.slice(-MAX_WARNINGS),
      (all) => all
    )
  })),
  /** The open connections of web clients to the node's program. */
  webConnections: omissible(count)
})

export type SentCondition = ValueOf<typeof condition>

// ---- processes

const STATUSES: ReadonlyArray<Child["status"]> = ["starting", "moving", "running", "restarting", "passive"]

/** The status of a process. Later releases may add statuses, which this release decodes as missing. */
const status = maybe(format("status", (value) => STATUSES.find((known) => known === value)))

const account = fields({ epoch: count, section: text, isEnd: flag, rank: count, atMs: millis, what: text })
const latestHistoryReports = (accounts: ReadonlyArray<HistoryReport>): ReadonlyArray<HistoryReport> =>
  accounts.slice(-MAX_HISTORY_ENTRIES)

export const processReport = fields({
  waiting: count,
  status,
  accounts: mapped(list(account), latestHistoryReports, latestHistoryReports),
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
  restart: oneOf("keeps state", "erases state", "deletes"),
  isRebalanced: flag,
  sends: omissible(fields({
    /** The number of pending sends. `oldest` lists the oldest of them. */
    pending: count,
    oldest: list(fields({ ...nameFields, message: text, ageMs: count, why: text })),
    /**
     * The number of processes whose sends this process has received and still tracks. `firstSenders` lists the first of
     * those processes.
     */
    senders: count,
    firstSenders: list(fields(nameFields)),
    /**
     * Whether the process has stopped, and remains only until its own sends are delivered and its senders have
     * confirmed that they are done.
     */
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

// ---- recorded metrics and events

const latencies = list(millis)

const point = fields({
  /** The start of the interval that this data point covers, in units of `SAMPLE_INTERVAL_MS` since 1970. */
  slot: count,
  calls: count,
  errors: count,
  latencies,
  processes: count,
  /** The numbers of processes that have moved to this node and away from it. */
  arrived: count,
  departed: count,
  memoryBytes: count,
  lagMs: millis,
  /**
   * The number of room connections whose sockets are on the node, and the number of events of its rooms. A program
   * without rooms omits both fields.
   */
  roomConnections: omissible(count),
  roomEvents: omissible(count)
})

const event = fields({
  /** The id of the entry in the node's event log. The ids of one node increase. */
  id: count,
  /**
   * The version of the event log at which this entry last changed. The version increases with each change of any entry.
   */
  version: count,
  /** A tag of `SupervisorEvent`, or one of those of `node/eventLog.ts`. */
  kind: text,
  atMs: millis,
  untilMs: millis,
  count,
  /** The sworm; empty for events of nodes. */
  sworm: text,
  /** For a move, the other node. For an event of a node, that node. */
  node: text,
  /** For a change of a member, the boot of that member, which is the same in the reports of all nodes. Otherwise 0. */
  boot: count,
  names: texts,
  detail: text
})

/**
 * A position in a node's recorded metrics and events: the node's section id, the time slot of its last data point, and
 * the version of its event log.
 */
export const recordPosition = { section: text, slot: count, version: count }

export const record = fields({ ...recordPosition, points: list(point), events: list(event) })
export type SentRecord = ValueOf<typeof record>

export const recordedMessage = fields({
  sworm: text,
  type: text,
  message: text,
  calls: count,
  errors: count,
  parts: phaseTimesFormat,
  latencies
})
