/** Tests which members count as certainly ended. */
import { expect, it } from "vitest"
import { withoutEndedMembers } from "../../src/protocol/rules/endedMembers.ts"
import type { MemberRecord } from "../../src/protocol/rules/members.ts"

type Member = Partial<MemberRecord> & { readonly seenMs?: number; readonly aliveMs?: number }

const dead = { status: "dead" } as const

it.each<[string, ReadonlyArray<Member>, ReadonlyArray<number>]>([
  ["a member has left", [{ status: "left" }, {}], [1]],
  ["a member is dead", [dead, {}], [0, 1]],
  ["a member was evicted automatically", [{ ...dead, forgotten: true }], [0]],
  ["an operator has evicted a member", [{ ...dead, forgotten: true, confirmedStopped: true }], []],
  ["a later node has the address of a dead member", [{ ...dead, address: "x" }, { address: "x" }], [1]],
  ["a later node has the address of a suspect", [{ status: "suspect", address: "x" }, { address: "x" }], [1]],
  ["a later node has the address of a live member", [{ address: "x" }, { address: "x" }], [0, 1]],
  ["the later node has died, too", [{ ...dead, address: "x" }, { ...dead, address: "x" }], [1]],
  ["the later node has left", [{ ...dead, address: "x" }, { status: "left", address: "x" }], []],
  ["an earlier node has the address of a dead member", [{ address: "x" }, { ...dead, address: "x" }], [0, 1]],
  ["the members don't listen", [{ ...dead, address: "" }, { address: "" }], [0, 1]],
  ["a member last responded before its successor appeared", [{ ...dead, address: "x", aliveMs: 9 }, {
    address: "x",
    seenMs: 10
  }], [1]],
  ["two members of one address have run together", [
    { ...dead, address: "x", aliveMs: 10 },
    { ...dead, address: "x", seenMs: 10 },
    { address: "x", seenMs: 20 }
  ], [0, 1, 2]]
])("the members that keep their votes if %s", (_, members, expectedIndexes) => {
  const records = members.map((member, index) => ({ boot: index, status: "alive", address: `${index}`, ...member }))
  const remaining = withoutEndedMembers(records.toReversed() as Array<MemberRecord>, {
    firstSeenMs: (member: Member) => member.seenMs ?? 0,
    lastAliveMs: (member: Member) => member.aliveMs ?? -Infinity
  })
  expect(remaining.map(({ boot }) => boot).sort()).toEqual(expectedIndexes)
})
