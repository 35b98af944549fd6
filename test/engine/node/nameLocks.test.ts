import { expect, it } from "@effect/vitest"
import { Effect, Exit, Fiber } from "effect"
import { TestClock } from "effect/testing"
import { NameLocks } from "../../../src/node/nameLocks.ts"
import { times } from "../../support/stubs.ts"

it("a nested operation leaves the outer name locked, and an exception unlocks the name", () => {
  const events: Array<unknown> = []
  const locks = new NameLocks((_, name) => events.push(name))
  locks.run("s", "outer", () => {
    locks.run("s", "inner", () => Exit.succeed(events.push(locks.isLocked("s", "inner"))))
    events.push([locks.isLocked("s", "outer"), locks.isLocked("s", "inner"), locks.isLocked("t", "outer")])
    throw new Error("failed")
  })
  expect(events).toEqual([true, "inner", [true, false, false], "outer"])
  expect(times(2, () => locks.begin("s", "outer"))).toEqual([true, false])
})

it.effect("an interrupted operation unlocks its name, and wakes the waiters", () =>
  Effect.gen(function* () {
    const locks = new NameLocks(() => {})
    const operation = yield* Effect.forkChild(locks.run("s", "a", () => Effect.never)!)
    const waiter = yield* Effect.forkChild(locks.unlocked("s", "a"))
    yield* TestClock.adjust(0)
    expect(locks.run("s", "a", () => Effect.void)).toEqual(undefined)
    yield* Fiber.interrupt(operation)
    expect([waiter.pollUnsafe(), locks.isLocked("s", "a")]).toEqual([Exit.void, false])
  }))
