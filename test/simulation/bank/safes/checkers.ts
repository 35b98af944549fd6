/**
 * Each acknowledged put must follow from the previous put, and must stay until its safe is deleted or reset. Committed
 * changes of metadata, groups, aliases and leases must stay too. An acknowledged deletion or reset is final, and 75 s
 * after the last deletion, the store must have no state, responses or log lines of the safe.
 *
 * A change or a renewal counts as committed once the same instance has acknowledged a later put.
 */
import type { Judge } from "../../tally.ts"
import { type Field, LEASE_MS, LEASED } from "./plan.ts"
import type { Audit, Put, SafeRecord, Stop } from "./records.ts"

export interface Checker {
  readonly name: string
  readonly check: (safe: SafeRecord, judge: Judge) => ReadonlyArray<string>
}

const ENDED = "an order, its run or its lease may have ended the safe"

const at = (ms: number): string => `at ${Math.round(ms)} ms`
const first = (violations: ReadonlyArray<string>): ReadonlyArray<string> => violations.slice(0, 1)

const contentsOf = ({ audits }: SafeRecord) =>
  audits.flatMap(({ content, ...audit }) => content === undefined ? [] : [{ ...audit, ...content }])

/** A `stop` in `run` is void if its copy lacked a put that had been acknowledged. */
const isVoid = ({ puts }: SafeRecord, stop: Stop, life: string): boolean =>
  (stop.life !== life && stop.life !== "") ||
  puts.some((put) => put.life === life && put.count > stop.count && put.doneMs < stop.atMs)

const stopsBefore = ({ stops }: SafeRecord, { atMs }: Audit) => stops.filter((stop) => stop.atMs < atMs)

/** An order without an acknowledgement can take effect at any later time. */
const mayHaveEnded = (safe: SafeRecord, { life, sentMs }: Put, audit: Audit): boolean =>
  audit.content?.life !== life && (
    safe.name === LEASED ||
    safe.ends.some(({ by, doneMs }) =>
      doneMs >= sentMs && (by !== "reset" || audit.content !== undefined || stopsBefore(safe, audit).length > 0)
    ) ||
    stopsBefore(safe, audit).some((stop) => !isVoid(safe, stop, life))
  )

/** After the faults a safe answers, also by its alias and with its log, and can be ended. */
const safes: Checker = {
  name: "safes",
  check: ({ failures, name }, judge) => judge({ unit: "safes", id: name, violations: failures })
}

/** An acknowledged put is stored, follows from the one before, and is there once until its safe ends. */
const puts: Checker = {
  name: "puts",
  check: (safe, judge) =>
    safe.puts.flatMap((put) => {
      const { count, doneMs, id, life } = put
      const what = `put ${id} to safe ${safe.name}, acknowledged ${at(doneMs)},`
      const rival = safe.puts.find((other) => other.id < id && other.life === life && other.count === count)
      const wrong = [
        ...safe.erasedMs.has(life) ? [] : [`unstored: ${what} belongs to ${life}, which no row has had`],
        ...rival === undefined ? [] : [`forked: ${what} follows the same state as put ${rival.id}`],
        ...safe.audits.filter(({ content }) => content?.puts.indexOf(id) !== content?.puts.lastIndexOf(id))
          .map(({ when }) => `put twice: ${what} is there twice ${when}`)
      ]
      const lacking = safe.audits.filter(({ atMs, content }) => atMs >= doneMs && !content?.puts.includes(id))
      const unexcused = lacking.find((audit) => !mayHaveEnded(safe, put, audit))
      const lost = (unexcused === undefined ? lacking : [unexcused]).map((audit) => {
        const isStopped = audit.content?.life !== life && stopsBefore(safe, audit).length > 0
        return `${isStopped ? "stale stop" : "put lost"}: ${what} is missing ${audit.when}`
      })
      const excuse = lacking.length > 0 && unexcused === undefined ? ENDED : undefined
      return [
        ...judge({ unit: "puts", id, violations: first(wrong) }),
        ...judge({ unit: "puts in the end", id, violations: first(lost), excuse })
      ]
    })
}

/** A field has the value of a change that no committed one has followed. It begins as 0. */
const fieldChecker = (field: Field): Checker => ({
  name: field,
  check: (safe, judge) => {
    const changes = safe.changes.filter((change) => change.field === field)
    return (changes.length === 0 ? [] : contentsOf(safe)).flatMap(({ atMs, life, when, [field]: found }) => {
      const last = changes.findLast(({ confirmedBy: put }) => put?.life === life && put.doneMs <= atMs)
      const possible = changes.filter(({ confirmedBy }) => (confirmedBy?.doneMs ?? Infinity) >= (last?.sentMs ?? 0))
      const values = [...last === undefined ? [0] : [], ...possible.map(({ value }) => value)]
      const violations = values.includes(found)
        ? []
        : [`old ${field}: safe ${safe.name} has ${found} ${when}, and not ${[...new Set(values)].join(" or ")}`]
      return judge({ unit: "audits", id: `${safe.name} ${when}`, violations })
    })
  }
})

/** Nodes count whole ms. */
const ROUNDING_MS = 2

/** A state stays for a whole lease after the registration, and after each committed renewal. */
const leases: Checker = {
  name: "leases",
  check: ({ changes, erasedMs, name, opensMs, puts }, judge) =>
    name !== LEASED ? [] : puts.flatMap((put) => {
      const sinceMs = changes.find(({ confirmedBy }) => confirmedBy === put)?.sentMs ?? opensMs[0]!
      const endMs = erasedMs.get(put.life) ?? Infinity
      const violations = endMs + ROUNDING_MS < sinceMs + LEASE_MS
        ? [`expired: safe ${name} was renewed ${at(sinceMs)} for ${LEASE_MS} ms, and lost its state ${at(endMs)}`]
        : []
      return judge({ unit: "renewals", id: put.id, violations })
    })
}

/**
 * After an acknowledged end or reset, nobody sees the safe's first life again. Later lives are not judged, since an order may
 * have reached a copy of an earlier one.
 */
const ends: Checker = {
  name: "ends",
  check: (safe, judge) => {
    const firstMs = Math.min(...safe.ends.map(({ sentMs }) => sentMs), ...safe.stops.map(({ atMs }) => atMs))
    const life = safe.puts.find(({ doneMs }) => doneMs < firstMs)?.life
    return safe.ends.filter(({ doneMs }) => life !== undefined && doneMs < Infinity).flatMap(({ by, doneMs }) => {
      const seen = [
        ...safe.puts.filter((put) => put.life === life && put.sentMs > doneMs).map((put) => at(put.doneMs)),
        ...contentsOf(safe).filter((audit) => audit.life === life && audit.atMs > doneMs).map(({ when }) => when)
      ]
      const violations = first(seen).map((when) =>
        `revived: safe ${safe.name} has ${life} ${when}, despite ${by} ${at(doneMs)}`
      )
      return judge({ unit: "ends", id: `${safe.name} ${doneMs}`, violations })
    })
  }
}

/** A log has a line for each put since it was cleared, in order. */
const logs: Checker = {
  name: "logs",
  check: (safe, judge) =>
    contentsOf(safe).flatMap(({ atMs, life, logged, puts, when }) => {
      if (logged === null) return []
      const cleared = puts.length - logged.length
      const isRight = `${puts.slice(cleared)}` === `${logged}` && (cleared === 0 || safe.clears.length > 0) &&
        safe.clears.every((clear) => clear.life !== life || clear.doneMs > atMs || clear.count <= cleared)
      const violations = isRight ? [] : [`wrong log: safe ${safe.name} has the lines [${logged}] for [${puts}] ${when}`]
      return judge({ unit: "audits", id: `${safe.name} ${when}`, violations })
    })
}

/** The store has no state, answers or lines of a name that has ended. */
const erased: Checker = {
  name: "erased",
  check: ({ name, remnants }, judge) => {
    if (remnants === undefined) return []
    const violations = remnants.map(({ isPart, key, writtenMs }) =>
      `${isPart ? "part" : "state"} left: safe ${name} has ended, and the store has ${key}, written ${at(writtenMs)}`
    )
    return judge({ unit: "ended safes", id: name, violations })
  }
}

export const safeCheckers: ReadonlyArray<Checker> = [
  ...[safes, puts, ...(["metadata", "group", "alias"] as const).map(fieldChecker)],
  ...[leases, ends, logs, erased]
]
