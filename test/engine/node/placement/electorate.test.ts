/** Tests what one node concludes from a list of voters: its lease, the replaced lists, and the voters that have expired. */
import { expect, it } from "vitest"
import { Placement } from "@sworm/sworm"
import { Electorate } from "../../../../src/node/placement/electorate.ts"
import type { MemberRecord } from "../../../../src/protocol/rules/members.ts"
import { stub } from "../../../support/stubs.ts"

const [STOP_WITHIN_MS, OVERLAP_MS] = [6000, 7500]

const sectionsOf = (ids: string): Array<string> => [...ids].map((id) => `1/${id}`)

/** Returns the electorate of "a". A voter without a status is no member, and has expired if its status is `"expired"`. */
const electorateOf = (voters: string, statuses: Readonly<Record<string, MemberRecord["status"] | "expired">>) => {
  const clock = { nowMs: 0 }
  const members = Object.entries({ a: "alive", ...statuses })
    .flatMap(([id, status]) => status === "expired" ? [] : [stub<MemberRecord>({ id, boot: 1, status })])
  const electorate = new Electorate({
    members: {
      self: () => members[0]!,
      member: (id) => members.find((member) => member.id === id),
      isGone: (section) => ["dead", "left", "expired"].includes(statuses[section.slice(2)] ?? "")
    },
    notEnded: () => members.filter(({ status }) => status !== "left"),
    rule: () => Placement.keepMajority().survives,
    isFounder: () => true,
    stopWithinMs: STOP_WITHIN_MS,
    overlapMs: OVERLAP_MS,
    nowMs: () => clock.nowMs
  })
  electorate.advance({ version: 1, voters: sectionsOf(voters) })
  const hear = (id: string, sentMs: number): void => electorate.recordAttendance(`1/${id}`, { sentMs, isHost: true })
  const holdsAt = (nowMs: number): boolean => {
    clock.nowMs = nowMs
    return electorate.holds()
  }
  return { clock, electorate, hear, holdsAt }
}

it("the lease lasts for stopWithin from the latest contact with a quorum, whatever the order of the responses", () => {
  const { hear, holdsAt } = electorateOf("abc", { b: "alive", c: "alive" })
  hear("b", 100)
  hear("c", 3000)
  hear("c", 2000)
  expect([3000, 3000 + STOP_WITHIN_MS, 3001 + STOP_WITHIN_MS].map(holdsAt)).toEqual([true, true, false])
})

it("the latest contacts count first, so that an old one doesn't shorten the lease", () => {
  const { hear, holdsAt } = electorateOf("abc", { b: "alive", c: "alive" })
  hear("b", 100)
  hear("c", 3000)
  expect(holdsAt(2999 + STOP_WITHIN_MS)).toBe(true)
})

it("a change of the voters doesn't shorten the lease that the old voters have given", () => {
  const { electorate, hear, holdsAt } = electorateOf("ab", { b: "alive", c: "alive", d: "alive", e: "alive" })
  hear("b", 0)
  electorate.advance({ version: 2, voters: sectionsOf("abcde") })
  expect([STOP_WITHIN_MS, STOP_WITHIN_MS + 1].map(holdsAt)).toEqual([true, false])
})

it("a voter of a replaced list may run processes until the overlap has passed", () => {
  const { clock, electorate } = electorateOf("abc", { b: "alive", c: "dead" })
  electorate.advance({ version: 1, voters: sectionsOf("abc"), promised: { round: 1, proposer: "1/a" } })
  expect(electorate.report().former).toEqual([])
  electorate.advance({ version: 2, voters: sectionsOf("ab") })
  expect(electorate.mayRunProcesses("1/c")).toBe(true)
  clock.nowMs = OVERLAP_MS
  expect(["1/b", "1/c"].map((voter) => electorate.mayRunProcesses(voter))).toEqual([true, false])
})

it("a side needs a quorum of both lists while a proposal is open", () => {
  const { electorate } = electorateOf("abc", { b: "alive", c: "alive", d: "alive", e: "alive" })
  const ballot = { round: 1, proposer: "1/c" }
  electorate.advance({ ...electorate.list, promised: ballot, proposal: { ballot, voters: sectionsOf("abcde") } })
  const sides = ["ab", "cde", "abd"].map((side) => electorate.isQuorum(new Set(sectionsOf(side))))
  expect(sides).toEqual([false, false, true])
})

it("a report lists as expired only the voters that are gone and no longer members", () => {
  const { electorate } = electorateOf("abcde", { b: "left", c: "expired", d: "dead" })
  expect(electorate.report().expired).toEqual(["1/c"])
})

it("a voter on the other side counts, unless it has left", () => {
  const { electorate } = electorateOf("abc", { b: "alive", c: "left" })
  expect(["b", "c", "d"].map((id) => electorate.hasVoterElsewhere(new Set([id])))).toEqual([true, false, false])
})
