// Each excuse of an operator's week ends where it should.
import { describe, expect, it } from "@effect/vitest"
import { FAILOVER_MS } from "../groundTruth.ts"
import {
  excusesOf,
  FEW_VOTERS,
  type Incident,
  isFragile,
  isLastWitness,
  type Life,
  mayLoseStates,
  ONLY_HOST,
  TWO_FAULTS,
  VOTE_MS
} from "./excuses.ts"
import { WITNESS_AGE_MS } from "./plan.ts"

const NOW_MS = 2 * WITNESS_AGE_MS

/** Returns a node that has been ready for `ageMs`. */
const member = (ageMs: number, changes: Partial<Life> = {}): Life => ({
  node: `aged ${ageMs}`,
  parts: [],
  startedMs: NOW_MS - ageMs - 1,
  readyMs: NOW_MS - ageMs,
  retiringMs: Infinity,
  retiredMs: Infinity,
  endedMs: Infinity,
  names: new Set(["kept-0"]),
  ...changes
})
const host = (ageMs: number, changes: Partial<Life> = {}): Life => member(ageMs, { parts: ["Lists"], ...changes })
const leavingFor = (forMs: number): Partial<Life> => ({ retiringMs: NOW_MS - forMs, retiredMs: NOW_MS - forMs })
const killOf = (victim: Life, changes: Partial<Incident> = {}): Incident => ({
  sinceMs: victim.endedMs,
  untilMs: victim.endedMs,
  victim,
  fragileSworms: [],
  ...changes
})

describe("a sworm with fewer than three voters", () => {
  const [a, b] = [host(60_000), host(50_000)]
  const isExcused = (...others: ReadonlyArray<Life>): boolean =>
    isFragile([a, b, ...others], "Lists", [a, b], a, NOW_MS)

  it("is excused, unlike one with three running voters", () => {
    const [young, ended] = [host(1), host(1, { endedMs: NOW_MS })]
    expect(isExcused(young)).toBe(true)
    expect(isFragile([a, b, young], "Lists", [a, b, young], a, NOW_MS)).toBe(false)
    expect(isFragile([a, b, ended], "Lists", [a, b, ended], a, NOW_MS)).toBe(true)
  })

  it.each<[who: string, third: Life, isExcused: boolean]>([
    ["a host that has had the time for a vote", host(VOTE_MS), false],
    ["a member that has joined before the oldest host", member(70_000), false],
    ["a member that has joined after it", member(55_000), true],
    ["an old member that leaves", member(70_000, leavingFor(1)), true],
    ["a host that leaves", host(70_000, leavingFor(VOTE_MS)), false]
  ])("beside %s", (_, third, expected) => expect(isExcused(third)).toBe(expected))

  it("lacks the witnesses that have joined ten minutes ago", () => {
    const oldest = host(NOW_MS - 1)
    const isExcusedAt = (ageMs: number): boolean =>
      isFragile([oldest, member(ageMs), member(ageMs)], "Lists", [oldest], oldest, NOW_MS)
    expect([isExcusedAt(WITNESS_AGE_MS - 1), isExcusedAt(WITNESS_AGE_MS + VOTE_MS)]).toEqual([true, false])
  })

  it("is not excused for a victim that has had the time to give up its vote", () => {
    const isExcusedAfter = (forMs: number): boolean => {
      const victim = host(70_000, leavingFor(forMs))
      return isFragile([victim, b], "Lists", [victim, b], victim, NOW_MS)
    }
    expect([isExcusedAfter(VOTE_MS - 1), isExcusedAfter(VOTE_MS)]).toEqual([true, false])
  })
})

it("takes a drained node for a witness only beside exactly two staying voters", () => {
  const [drained, other, a, b, c] = [host(9, leavingFor(1)), host(8, leavingFor(1)), host(7), host(6), host(5)]
  const lists = [[drained, a, b], [drained, a], [drained, a, b, c], [drained, other, a], [a, b, c]]
  expect(lists.map((voters) => isLastWitness(drained, voters, NOW_MS))).toEqual([true, false, false, false, false])
})

describe("the states of a node", () => {
  const killed = host(60_000, { endedMs: NOW_MS })
  const mayLose = (ended: Life, other: Life, ...incidents: ReadonlyArray<Incident>): boolean =>
    mayLoseStates(ended, "Lists", [ended, other], incidents, () => true)

  it.each<[who: string, other: Life, mayLose: boolean]>([
    ["a host that stays", host(1), false],
    ["a host that leaves", host(1, leavingFor(0)), true],
    ["a host that is not ready", host(1, { readyMs: Infinity }), true],
    ["a member that hosts nothing", member(1), true]
  ])("that is killed beside %s", (_, other, expected) => expect(mayLose(killed, other, killOf(killed))).toBe(expected))

  it("that leaves are lost with a stalled heir, but not if that node alone is cut off", () => {
    const [left, heir] = [host(60_000, { ...leavingFor(20_000), endedMs: NOW_MS }), host(50_000)]
    const silenceOf = (victim: Life, forMs: number): Incident =>
      killOf(victim, { sinceMs: NOW_MS - forMs, untilMs: NOW_MS })
    expect(mayLose(left, heir, silenceOf(heir, 20_000))).toBe(true)
    expect(mayLose(left, heir, silenceOf(heir, 3000))).toBe(false)
    expect(mayLose(left, heir, silenceOf(left, 20_000))).toBe(false)
  })
})

describe("an operator", () => {
  const killed = host(60_000, { endedMs: NOW_MS })
  const reasonsOf = (name: string, incidents: ReadonlyArray<Incident>, lostAtMs?: number): ReadonlyArray<string> => {
    const stateLosses = lostAtMs === undefined ? [] : [{ node: "", sinceMs: lostAtMs, untilMs: lostAtMs }]
    return excusesOf({ name, stateLosses }, [killed], incidents).map(({ why }) => why)
  }

  it("is accepted after two faults within a failover, and not after one", () => {
    const earlier = (byMs: number): Incident => killOf(host(1, { endedMs: NOW_MS - byMs }))
    expect(reasonsOf("kept-0", [killOf(killed)])).toEqual([])
    expect(reasonsOf("kept-0", [earlier(FAILOVER_MS), killOf(killed)])).toEqual([TWO_FAULTS])
    expect(reasonsOf("kept-0", [earlier(FAILOVER_MS + 1), killOf(killed)])).toEqual([])
  })

  it("is accepted only for the sworm that had too few voters", () => {
    const incidents = [killOf(killed, { fragileSworms: ["Extras"] })]
    expect([reasonsOf("extra-0", incidents), reasonsOf("kept-0", incidents)]).toEqual([[FEW_VOTERS], []])
  })

  it("is accepted only for the states that a lost host had, if no host stayed during the failover", () => {
    expect(reasonsOf("kept-0", [killOf(killed)], NOW_MS + FAILOVER_MS)).toEqual([ONLY_HOST])
    expect(reasonsOf("kept-0", [killOf(killed)], NOW_MS + FAILOVER_MS + 1)).toEqual([])
    expect(reasonsOf("kept-1", [killOf(killed)], NOW_MS)).toEqual([])
  })
})
