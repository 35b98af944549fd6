// The condition `CallsFail` is computed from the totals of the program's own calls.
import { assert, it } from "@effect/vitest"
import { Exit } from "effect"
import { CallCounter } from "../../adapters/observe/calls.ts"
import { IsDone } from "../../src/messaging/calls/sendMessages.ts"
import { CallError } from "../../src/SwormError.ts"

it("the totals of calls leave out the internal calls of sends", () => {
  const counter = new CallCounter()
  const stopped = Exit.fail(new CallError({ name: "ada", reason: "Stopped", detail: "it is ending" }))
  assert(Exit.isFailure(stopped))
  for (const message of [IsDone, { ...IsDone, tag: "Credit", isStoredSendsMessage: undefined }]) {
    counter.countsOf("Bank", message).failed(stopped)
  }
  assert.deepStrictEqual(counter.totals.map(({ failures, message }) => [message, failures]), [["Credit", 1]])
})
