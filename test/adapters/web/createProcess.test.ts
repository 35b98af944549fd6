import { expect, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { TestClock } from "effect/testing"
import { createProcess } from "../../../adapters/web/createProcess.ts"
import { stub } from "../../support/stubs.ts"
import { forkNow } from "../../support/testClock.ts"

const failing = (_tag: string) => Effect.fail({ _tag, message: "secret" })

it.effect.each<[string, Effect.Effect<unknown, unknown>, object]>([
  ["returns true for a new name", Effect.void, { success: true }],
  ["returns false for a taken name", failing("NameTaken"), { success: false }],
  ["hides why a start has failed", failing("StartFailed"), { failure: { reason: "Crashed", detail: "" } }],
  ["has not run if the sworm is full", failing("TooManyProcesses"), {
    failure: { reason: "MailboxFull", mayHaveRun: false }
  }],
  ["may have run if the store is unavailable", failing("Unavailable"), {
    failure: { reason: "OutcomeUnknown", mayHaveRun: true }
  }],
  ["times out", Effect.sleep(5001), { failure: { reason: "Timeout" } }]
])("A client's creation %s", ([, registration, result]) =>
  Effect.gen(function* () {
    const create = createProcess(stub({ register: () => registration }), stub({}), "a", stub({ name: "a" }), {
      warnAbout: () => Effect.void
    })
    const fiber = yield* forkNow(Effect.result(create))
    yield* TestClock.adjust(9000)
    expect(yield* Fiber.join(fiber)).toMatchObject(result)
  }))
