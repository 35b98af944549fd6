import { expect, it } from "@effect/vitest"
import { NameWaiters } from "../../../../src/node/directory/nameWaiters.ts"
import { times } from "../../../support/stubs.ts"

it("a waiter is called once, and a cancellation removes only its own waiter", () => {
  const waiters = new NameWaiters()
  const called: Array<string> = []
  const add = (label: string) => waiters.add("s", "a", () => called.push(label))
  const cancelFirst = add("first")
  add("cancelled")()
  waiters.wake("s", "a")
  add("second")
  cancelFirst()
  times(2, () => waiters.wake("s", "a"))
  add("cancelled")()
  expect([called, waiters.isEmpty]).toEqual([["first", "second"], true])
})
