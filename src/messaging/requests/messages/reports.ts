/** The data of requests for the page and the command. Its fields are explained at the types that these show. */
import { type Account, MAX_HAPPENED } from "../../../protocol/rules/history.ts"
import { asArray, asMillis } from "../../../protocol/wire/reading.ts"
import type { Parts } from "../../../process/callLatency.ts"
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
  cpuMs: count,
  memoryBytes: count,
  processes: count,
  waiting: count,
  busiest: list(fields({ ...named, waiting: count })),
  sees: mapped(
    list(pair(text, text)),
    (all): Readonly<Record<string, string>> => Object.fromEntries(all),
    Object.entries
  ),
  memoryFull: omissible(millis),
  times: omissible(nodeTimes),
  problems: omissible(fields({
    obstacles: list(fields({ kind: text, count, text })),
    warnings: mapped(texts, (all): ReadonlyArray<string> => all.slice(-MAX_WARNINGS), (all) => all)
  }))
})

// ---- processes

const STATUSES: ReadonlyArray<Child["status"]> = ["starting", "moving", "running", "restarting", "passive"]

/** Later releases may add statuses, which count as missing. */
const status = maybe(format("status", (u) => STATUSES.find((known) => known === u)))

const account = fields({ epoch: count, section: text, isEnd: flag, rank: count, atMs: millis, what: text })
const latest = (accounts: ReadonlyArray<Account>): ReadonlyArray<Account> => accounts.slice(-MAX_HAPPENED)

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
    pending: count,
    oldest: list(fields({ ...named, message: text, ageMs: count, why: text })),
    senders: count,
    firstSenders: list(fields(named)),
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
  slot: count,
  calls: count,
  errors: count,
  latencies,
  processes: count,
  arrived: count,
  departed: count,
  memoryBytes: count,
  lagMs: millis
})

const event = fields({
  id: count,
  version: count,
  kind: text,
  atMs: millis,
  untilMs: millis,
  count,
  sworm: text,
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
