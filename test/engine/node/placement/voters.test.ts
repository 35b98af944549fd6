import { expect, it } from "@effect/vitest"
import { Voters } from "../../../../src/node/placement/voters.ts"
import { stub } from "../../../support/stubs.ts"

it("a member's latest contact counts until the cached list of members expires without that member", () => {
  let nowMs = 0
  const [view, everyone] = [{}, [{ id: "a", boot: 1, status: "alive", address: "a", labels: {} }]]
  const voters = new Voters(stub({ nowMs: () => nowMs, members: { view: () => view, everyone: () => [...everyone] } }))
  for (const sentMs of [5, 3]) voters.recordContact("a", sentMs)
  expect([voters.all().length, voters.inContactSince(5).size, voters.inContactSince(6).size]).toEqual([1, 1, 0])
  everyone.pop()
  nowMs = 249
  expect(voters.all().length).toEqual(1)
  nowMs = 250
  expect([voters.all().length, voters.inContactSince(0).size]).toEqual([0, 0])
})

it("a member that joins has a vote immediately, although the list of members is cached", () => {
  const memberOf = (id: string) => ({ id, boot: 1, status: "alive", address: id, labels: {} })
  let everyone = [memberOf("a")]
  const voters = new Voters(stub({ nowMs: () => 0, members: { view: () => everyone, everyone: () => everyone } }))
  expect(voters.all().map(({ id }) => id)).toEqual(["a"])
  everyone = [...everyone, memberOf("b")]
  expect(voters.all().map(({ id }) => id)).toEqual(["a", "b"])
})
