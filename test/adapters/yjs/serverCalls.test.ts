import { expect, it } from "@effect/vitest"
import { Effect, Fiber, Stream } from "effect"
import { TestClock } from "effect/testing"
import { edit } from "../../../adapters/yjs/serverCalls.ts"
import { CallError } from "../../../src/SwormError.ts"
import { forkNow } from "../../support/testClock.ts"

it.effect("An edit retries eight times, and then reports the attempt that may have run", () =>
  Effect.gen(function* () {
    const [lost, full] = (["Timeout", "MailboxFull"] as const).map((reason) =>
      new CallError({ name: "doc", reason, detail: "", mayHaveRun: reason === "Timeout" })
    )
    let attempts = 0
    const client = {
      Read: () => Stream.empty,
      "~Open": () => Stream.suspend(() => Stream.fail(++attempts === 2 ? lost : full))
    }
    const fiber = yield* forkNow(Effect.flip(edit(client, () => {})))
    yield* TestClock.adjust(60_000)
    expect(yield* Fiber.join(fiber)).toBe(lost)
    expect(attempts).toBe(9)
  }))
