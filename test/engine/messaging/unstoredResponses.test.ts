import { expect, it } from "@effect/vitest"
import { UnstoredResponses } from "../../../src/messaging/calls/unstoredResponses.ts"
import { times } from "../../support/stubs.ts"

it.each([[true, true, "result"], [true, false, undefined], [false, true, "OutcomeUnknown"], [
  false,
  false,
  "OutcomeUnknown"
]])("a held response (stored: %s, retried: %s) is released as %s", (isStored, isRetried, response) => {
  const released: Array<unknown> = []
  const commits: Array<(isStored: boolean) => void> = []
  const responses = new UnstoredResponses(({ reply }, isAwaited) => released.push([String(reply), isAwaited]))
  times(
    2,
    () => responses.hold([{ caller: "a", seq: 1, deadlineMs: 9, reply: "result" }], (settle) => commits.push(settle))
  )
  if (isRetried) expect([responses.defers("a", 1), responses.defers("a", 2)]).toEqual([true, false])
  for (const settle of commits) settle(isStored)
  expect(released).toEqual(response === undefined ? [] : [[expect.stringContaining(response), isRetried]])
  expect(responses.defers("a", 1)).toEqual(false)
})
