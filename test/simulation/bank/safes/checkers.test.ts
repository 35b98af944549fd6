/** Each checker of safes can fail, and excuses no more than it says. */
import { assert, describe, it } from "@effect/vitest"
import { kindOf } from "../../report.ts"
import { Tally } from "../../tally.ts"
import { safeCheckers } from "./checkers.ts"
import { LEASE_MS, LEASED } from "./plan.ts"
import { type Content, type Put, SafeRecord } from "./records.ts"

const life = "first"
const putOf = (id: number): Put => ({ id, key: "", life, count: id, sentMs: id * 100, doneMs: id * 100 + 10 })
const [ONE, TWO] = [putOf(1), putOf(2)]
const GONE = undefined

type Facts = Partial<SafeRecord>

const ended = (sentMs: number, doneMs: number): Facts => ({ ends: [{ by: "stop", sentMs, doneMs }] })
const stopped = (count: number): Facts => ({ stops: [{ life, count, atMs: 300 }] })
const change = { field: "metadata", value: 1, sentMs: 150 } as const
const expiredAt = (ms: number): Facts => ({
  name: LEASED,
  changes: [{ ...change, field: "lease", confirmedBy: TWO }],
  erasedMs: new Map([[life, ms]])
})
const left = (isPart: boolean): Facts => ({ remnants: [{ key: "", isPart, writtenMs: 0 }] })

const cases: ReadonlyArray<readonly [what: string, kind: string | undefined, Partial<Content> | undefined, Facts]> = [
  ["a correct history", undefined, { logged: [1, 2] }, {}],
  ["a failed audit", "stuck", {}, { failures: ["stuck: no answer"] }],
  ["a registration that no row has had", "unstored", {}, { erasedMs: new Map() }],
  ["two puts on one state", "forked", {}, { puts: [ONE, { ...TWO, count: 1 }] }],
  ["a forgotten key", "put twice", { puts: [1, 2, 1] }, {}],
  ["a missing put, though a deletion was tried", "put lost", { puts: [1] }, ended(300, Infinity)],
  ["a loss after an earlier deletion", "put lost", GONE, ended(10, 20)],
  ["a loss after an unacknowledged deletion", undefined, GONE, ended(10, Infinity)],
  ["a stop of an outdated run", "stale stop", GONE, stopped(1)],
  ["a stop of a current run", undefined, GONE, stopped(2)],
  ["a deletion without effect", "revived", {}, ended(300, 310)],
  ["a committed change that is undone", "old metadata", {}, { changes: [{ ...change, confirmedBy: TWO }] }],
  ["an uncommitted change that is undone", undefined, {}, { changes: [change] }],
  ["an early expiry", "expired", GONE, expiredAt(LEASE_MS + 100)],
  ["a timely expiry", undefined, GONE, expiredAt(LEASE_MS + 150)],
  ["a missing line", "wrong log", { logged: [2] }, {}],
  ["a cleared line that is back", "wrong log", { logged: [1, 2] }, { clears: [{ life, count: 1, doneMs: 150 }] }],
  ["a state after the deletion", "state left", {}, left(false)],
  ["a part after the deletion", "part left", {}, left(true)]
]

describe("the checkers of safes", () => {
  it.each(cases)("given %s, report %s", (_, kind, found, facts) => {
    const content = found && { life, puts: [1, 2], logged: null, metadata: 0, group: 0, alias: 0, ...found }
    const audits = [{ when: "in the end", atMs: 60_000, content }]
    const usual: Facts = { opensMs: [0], puts: [ONE, TWO], erasedMs: new Map([[life, Infinity]]), audits }
    const safe = Object.assign(new SafeRecord("mixed"), usual, facts)
    const violations = safeCheckers.flatMap(({ check, name }) => check(safe, new Tally().judgeOf(name)))
    assert.deepStrictEqual([...new Set(violations.map(kindOf))], kind === undefined ? [] : [kind])
  })
})
