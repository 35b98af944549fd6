import { expect, it } from "@effect/vitest"
import { hasDataOfEvictedNode, mustRejoinAfterPartition } from "../../../adapters/gossip/swim/partitionHealing.ts"
import type { Roster } from "../../../adapters/gossip/swim/roster.ts"
import { stub } from "../../support/stubs.ts"

type Update = Parameters<typeof mustRejoinAfterPartition>[1]

/** Each letter of `ids` is a member. */
const membersOf = (ids: string, fields: Partial<Update> = {}) =>
  [...ids].map((id) => stub<Update>({ id, boot: 1, incarnation: 0, status: "alive", synced: true, ...fields }))
const rosterOf = (alive: string, evicted = "", hasStayedAlive = false) => {
  const living = (id: string) => membersOf(alive).find((member) => member.id === id)
  return stub<Roster>({
    self: { id: alive[0] },
    present: () => membersOf(alive),
    living,
    lastKnown: living,
    forgotten: (id: string) => membersOf(evicted, { status: "dead" }).find((member) => member.id === id),
    hasStayedAlive: () => hasStayedAlive,
    reportsLaterDeath: () => false
  })
}
const rejoins = (roster: Roster, alive: string, evicted = "", voters = "") =>
  mustRejoinAfterPartition(
    roster,
    membersOf(alive)[0]!,
    [
      ...membersOf(alive),
      ...membersOf(evicted, { status: "dead", forgotten: true })
    ],
    0,
    (otherSide) => [...voters].some((id) => otherSide.has(id))
  )

it.each([["bc", "a"], ["da", "bc"], ["ab", "ba"]])("both sides agree that %s wins against %s", (winner, loser) => {
  expect([rejoins(rosterOf(winner), loser), rejoins(rosterOf(loser), winner)]).toEqual([false, true])
})

it("a larger side rejoins if it saw the peer alive all along, or if only the peer has evicted members", () => {
  expect(rejoins(rosterOf("ab", "", true), "c")).toEqual(true)
  expect(rejoins(rosterOf("ab"), "c", "ab")).toEqual(true)
  expect(rejoins(rosterOf("ab", "c"), "c", "ab")).toEqual(false)
})

it("a larger side rejoins if the other side has one of its voters", () => {
  expect(rejoins(rosterOf("abde"), "c", "a", "abd")).toEqual(false)
  expect(rejoins(rosterOf("abde"), "c", "a", "ac")).toEqual(true)
})

it("votes decide nothing if each side has evicted members of the other, since both sides would rejoin", () => {
  expect([rejoins(rosterOf("ab", "d"), "cd", "b", "ac"), rejoins(rosterOf("cd", "b"), "ab", "d", "ac")])
    .toEqual([false, true])
})

it("a new peer has stale data if it lists the evicted boot of a member as alive", () => {
  const isStale = (peer: string, fields = {}) =>
    hasDataOfEvictedNode(rosterOf("ab", "x"), membersOf(peer)[0]!, membersOf("x", fields), 0)
  expect([isStale("n"), isStale("b"), isStale("n", { boot: 2 }), isStale("n", { status: "dead" })]).toEqual([
    true,
    false,
    false,
    false
  ])
})
