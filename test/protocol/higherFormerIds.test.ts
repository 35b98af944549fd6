/** Tests by which higher id a member that has missed a graceful replacement may still know a voter. */
import { expect, it } from "vitest"
import { higherFormerIds } from "../../src/protocol/rules/endedMembers.ts"
import type { MemberRecord } from "../../src/protocol/rules/members.ts"

/** A member is written as its id, its address and its status. The members are listed in the order of their boots. */
type Member = readonly [id: string, address: string, status?: MemberRecord["status"]]

it.each<[string, ReadonlyArray<Member>, Record<string, string>, knownBoot?: number]>([
  ["a higher id has left its address", [["p", "x", "left"], ["a", "x"]], { a: "p" }],
  ["a lower id has left its address", [["a", "x", "left"], ["p", "x"]], {}],
  ["a higher id has left another address", [["p", "y", "left"], ["a", "x"]], {}],
  ["a higher id has died at its address", [["p", "x", "dead"], ["a", "x"]], {}],
  ["a higher id has come and gone after it", [["a", "x"], ["p", "x", "left"]], {}],
  ["neither member listens", [["p", "", "left"], ["a", ""]], {}],
  ["the first of two predecessors is the highest", [["q", "x", "left"], ["p", "x", "left"], ["a", "x"]], { a: "q" }],
  ["the second of two predecessors is the highest", [["p", "x", "left"], ["q", "x", "left"], ["a", "x"]], { a: "q" }],
  ["all members have seen it", [["p", "x", "left"], ["a", "x"]], {}, 1],
  ["all members have seen its predecessor", [["q", "x", "left"], ["p", "x", "left"], ["a", "x"]], { a: "p" }, 1],
  ["two voters are replacements", [["p", "x", "left"], ["q", "y", "left"], ["a", "x"], ["b", "y"]], { a: "p", b: "q" }]
])("the former id of a voter if %s", (_, members, expected, knownBoot = -Infinity) => {
  const everyone = members.map(([id, address, status = "alive"], boot) =>
    ({ id, address, status, boot }) as MemberRecord
  )
  const voters = everyone.filter(({ status }) => status === "alive")
  for (const order of [everyone, everyone.toReversed()]) {
    expect(Object.fromEntries(higherFormerIds(voters, order, () => knownBoot))).toEqual(expected)
  }
})
