import { expect, it } from "@effect/vitest"
import { Contacts } from "../../../../src/node/placement/contacts.ts"
import { stub } from "../../../support/stubs.ts"

it("a member's latest contact counts until the cached list of members expires without that member", () => {
  let nowMs = 0
  const [view, everyone] = [{}, [{ id: "a", boot: 1, status: "alive", address: "a", labels: {} }]]
  const contacts = new Contacts(
    stub({ nowMs: () => nowMs, members: { view: () => view, everyone: () => [...everyone] } })
  )
  for (const sentMs of [5, 3]) contacts.recordContact("a", sentMs)
  expect([contacts.notEnded().length, contacts.inContactSince(5).size, contacts.inContactSince(6).size]).toEqual([
    1,
    1,
    0
  ])
  everyone.pop()
  nowMs = 249
  expect(contacts.notEnded().length).toEqual(1)
  nowMs = 250
  expect([contacts.notEnded().length, contacts.inContactSince(0).size]).toEqual([0, 0])
})

it("a member that joins counts immediately, although the list of members is cached", () => {
  const memberOf = (id: string) => ({ id, boot: 1, status: "alive", address: id, labels: {} })
  let everyone = [memberOf("a")]
  const contacts = new Contacts(stub({ nowMs: () => 0, members: { view: () => everyone, everyone: () => everyone } }))
  expect(contacts.notEnded().map(({ id }) => id)).toEqual(["a"])
  everyone = [...everyone, memberOf("b")]
  expect(contacts.notEnded().map(({ id }) => id)).toEqual(["a", "b"])
})
