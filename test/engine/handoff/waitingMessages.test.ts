import { expect, it } from "@effect/vitest"
import { fromMovedMessage, splitIntoParts, toMovedMessage } from "../../../src/handoff/waitingMessages.ts"
import { stub } from "../../support/stubs.ts"

it.each([[[], [0]], [[300, 300, 300, 300, 300], [2, 2, 1]], [[5000, 1], [1, 1]]])(
  "payloads of %j bytes move in parts of %j messages",
  (sizes, counts) => {
    const parts = splitIntoParts(sizes.map((size) => stub({ payload: new Uint8Array(size) })), 1000)
    expect(parts.map(({ messages }) => messages.length)).toEqual(counts)
    expect(parts.findIndex(({ isLast }) => isLast)).toEqual(counts.length - 1)
  }
)

it.each([[150.2, 9051], [20, 9000]])(
  "a deadline of %d ms becomes %i ms on the target's clock",
  (before, deadlineMs) => {
    const moved = toMovedMessage(stub({ deadlineMs: before, cast: {}, wasDelivered: true }), 100)
    expect(fromMovedMessage(moved, 9000)).toMatchObject({ deadlineMs, wasDelivered: true })
  }
)
