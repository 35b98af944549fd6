import { expect, it } from "@effect/vitest"
import { rejectIfTooLarge } from "../../../adapters/web/messageSize.ts"

it.each([["x".repeat(30), false], ["x".repeat(31), true], ["€".repeat(10), false], ["€".repeat(11), true]])(
  "The frame %s exceeds 30 bytes: %s",
  (frame, isTooLarge) => {
    for (const id of [0, "a"]) {
      expect(rejectIfTooLarge(frame, { _tag: "Request", id }, 30)).toEqual(
        isTooLarge ? expect.objectContaining({ requestId: id }) : undefined
      )
    }
  }
)

it.each([null, { _tag: "Ack", id: 1 }, { _tag: "Request" }])(
  "Only a request with an id gets a response, not %j",
  (message) => {
    expect(rejectIfTooLarge("xx", message, 1)).toBeUndefined()
  }
)
