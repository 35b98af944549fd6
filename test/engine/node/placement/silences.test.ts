/** Tests how long a member counts as silent, and how long a confirmation of that silence is valid. */
import { expect, it } from "vitest"
import { Silences } from "../../../../src/node/placement/silences.ts"
import { stub } from "../../../support/stubs.ts"
import { alive, rosterOf, type Status } from "./roster.ts"

const [STOP_WITHIN_MS, LONG_SILENCE_MS, CONFIRMATION_MS, BAN_MS] = [4000, 5000, 6400, 8000]
const [STARTED_MS, FIRST_SEEN_MS] = [1000, 3000]

/** Returns the silences on the node "a", which has first seen the current boot of each member at `FIRST_SEEN_MS`. */
const silencesOf = (statusOfC: Status, { wasStopped = false } = {}) => {
  const clock = { nowMs: STARTED_MS }
  const { members, notEnded, statuses } = rosterOf("a", { ...alive("b"), c: statusOfC })
  const silences = new Silences({
    members,
    contacts: stub({ notEnded, firstSeenMs: () => FIRST_SEEN_MS }),
    stopWithinMs: STOP_WITHIN_MS,
    wasStopped: () => wasStopped,
    nowMs: () => clock.nowMs
  })
  const at = (nowMs: number): Silences => {
    clock.nowMs = nowMs
    return silences
  }
  return { at, silences, statuses }
}

it.each<[string, Status, number | undefined, number]>([
  ["a dead member is silent since its last request", "dead", 2000, 2000],
  ["a dead member without a request is silent only since this node has started", "dead", undefined, STARTED_MS],
  ["a living member is silent since its last request", "alive", 4000, 4000],
  ["the silence of an earlier boot doesn't count against a living one", "restarted", 2000, FIRST_SEEN_MS]
])("%s", (_, status, requestMs, sinceMs) => {
  const { at } = silencesOf(status)
  if (requestMs !== undefined) at(requestMs).recordRequest("c")
  at(9000).dropStaleEntries()
  expect(at(10_000).confirm("c")).toBe(10_000 - sinceMs)
})

it("a node bans a member for twice stopWithin when it confirms a silence that allows a takeover", () => {
  const { at } = silencesOf("dead")
  const confirmedMs = STARTED_MS + LONG_SILENCE_MS
  const isBannedAt = (nowMs: number): boolean => at(nowMs).bans.covers("c", 1)
  at(confirmedMs - 1).confirm("c")
  expect(isBannedAt(confirmedMs - 1)).toBe(false)
  at(confirmedMs).confirm("c")
  expect([0, BAN_MS - 1, BAN_MS].map((afterMs) => isBannedAt(confirmedMs + afterMs))).toEqual([true, true, false])
})

it("a ban spares a later boot once a quorum has confirmed that the silent boot has stopped", () => {
  const { at, silences } = silencesOf("dead", { wasStopped: true })
  at(STARTED_MS + LONG_SILENCE_MS).confirm("c")
  expect([1, 2].map((boot) => silences.bans.covers("c", boot))).toEqual([true, false])
})

it("only a silence of 1.25 times stopWithin is a confirmation", () => {
  const { silences } = silencesOf("dead")
  silences.recordResponse("1/c", "1/a", LONG_SILENCE_MS - 1, STARTED_MS)
  silences.recordResponse("1/c", "1/b", LONG_SILENCE_MS, STARTED_MS)
  expect(["1/c", "2/c"].map((dead) => [...silences.confirmers(dead, STARTED_MS)])).toEqual([["1/b"], []])
})

it("a confirmation counts from the latest request, and expires before the ban that backs it", () => {
  const { at, silences } = silencesOf("dead")
  for (const sentMs of [2000, 4000, 3000]) at(5000).recordResponse("1/c", "1/b", LONG_SILENCE_MS, sentMs)
  const confirmersAfter = (afterMs: number) => [...silences.confirmers("1/c", 4000 + afterMs)]
  expect([CONFIRMATION_MS - 1, CONFIRMATION_MS].map(confirmersAfter)).toEqual([["1/b"], []])
})

it("an expired confirmation is remembered for the length of a ban", () => {
  const { at, silences } = silencesOf("dead")
  silences.recordResponse("1/c", "1/b", LONG_SILENCE_MS, STARTED_MS)
  const isRememberedAfter = (afterMs: number): boolean => {
    at(STARTED_MS + CONFIRMATION_MS + afterMs).dropStaleEntries()
    return silences.confirmers("1/c", STARTED_MS).has("1/b")
  }
  expect([BAN_MS - 1, BAN_MS].map(isRememberedAfter)).toEqual([true, false])
})

it("a member that returns loses the confirmations of its silence", () => {
  const { silences, statuses } = silencesOf("dead")
  silences.recordResponse("1/c", "1/b", LONG_SILENCE_MS, STARTED_MS)
  statuses["c"] = "alive"
  silences.dropStaleEntries()
  expect(silences.confirmers("1/c", STARTED_MS).size).toBe(0)
})
