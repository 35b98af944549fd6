// The condition `CallsFail` is computed from the totals of the program's own calls.
import { assert, it } from "@effect/vitest"
import { Exit } from "effect"
import { CallCounter } from "../../../adapters/observe/callCounter.ts"
import { IsDone } from "../../../src/messaging/calls/storedSendMessages.ts"
import { CallError } from "../../../src/SwormError.ts"
import { makeChat } from "../room/chat.ts"

it("the totals of calls leave out the internal calls of sends", () => {
  const counter = new CallCounter()
  const stopped = Exit.fail(new CallError({ name: "ada", reason: "Stopped", detail: "it is ending" }))
  assert(Exit.isFailure(stopped))
  for (const message of [IsDone, { ...IsDone, tag: "Credit", isStoredSendsMessage: undefined }]) {
    counter.countsOf("Bank", message).failed(stopped)
  }
  assert.deepStrictEqual(counter.totals.map(({ failures, message }) => [message, failures]), [["Credit", 1]])
})

it("the totals of calls leave out the calls that a web server makes for a room in the background", () => {
  const counter = new CallCounter()
  for (const { _tag: tag } of makeChat().Chat.protocol) {
    counter.countsOf("Chats", { ...IsDone, tag, isStoredSendsMessage: undefined })
  }
  const hiddenTags = counter.totals.map(({ message }) => message).filter((tag) => tag.startsWith("~"))
  // `~Sweep` comes from a timer, so no node ever counts a call of it.
  assert.deepStrictEqual(hiddenTags, ["~Join", "~Presence", "~Leave", "~Sweep"])
})
