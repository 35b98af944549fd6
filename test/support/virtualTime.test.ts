// Virtual time can fail a test, and ends one that hangs.
import { Clock, Effect, Fiber } from "effect"
import { describe, expect, it } from "vitest"
import { inVirtualTime } from "./virtualTime.ts"

describe("an effect in virtual time", () => {
  it("sleeps ten minutes without a real delay, and closes its scope", async () => {
    let isClosed = false
    const waited = await inVirtualTime(Effect.gen(function* () {
      yield* Effect.addFinalizer(() => Effect.delay(Effect.sync(() => isClosed = true), "1 second"))
      const since = yield* Clock.currentTimeMillis
      yield* Effect.sleep("10 minutes")
      return (yield* Clock.currentTimeMillis) - since
    }))
    expect([waited, isClosed]).toEqual([600_000, true])
  })

  it("has timers that fire beside a fiber that is always busy", async () => {
    const busy = Effect.forkChild(Effect.forever(Effect.yieldNow))
    await inVirtualTime(Effect.flatMap(busy, (fiber) => Effect.delay(Fiber.interrupt(fiber), "100 millis")))
  })

  it.each<[string, Effect.Effect<unknown, unknown>, string]>([
    ["an error", Effect.fail(new Error("refused")), "refused"],
    ["a failed assertion", Effect.sync(() => expect(1).toBe(2)), "expected 1 to be 2"],
    ["an interruption", Effect.interrupt, "interrupt"],
    ["no end", Effect.never, "has not ended"],
    ["no end of its polling", Effect.forever(Effect.sleep("1 second")), "has not ended"]
  ])("fails with %s", (_, effect, text) => expect(inVirtualTime(effect)).rejects.toThrow(text))
})
