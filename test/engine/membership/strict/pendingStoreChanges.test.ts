import { expect, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { PendingStoreChanges } from "../../../../src/membership/strict/pendingStoreChanges.ts"
import { times } from "../../../support/stubs.ts"

it.effect("a lost lease cancels and fails only the changes that still wait, once", () =>
  Effect.gen(function* () {
    const changes = new PendingStoreChanges()
    const cancelled: Array<string> = []
    const send = (name: string) =>
      Effect.forkChild(changes.send(() => "lost", () => () => cancelled.push(name)), { startImmediately: true })
    const waiting = yield* send("waiting")
    yield* Fiber.interrupt(yield* send("interrupted"))
    changes.onEnd(() => cancelled.push("unsubscribed"))()
    times(2, () => changes.failAll())
    expect([yield* Effect.flip(Fiber.join(waiting)), cancelled]).toEqual(["lost", ["interrupted", "waiting"]])
  }))
