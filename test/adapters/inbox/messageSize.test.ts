import { expect, it } from "@effect/vitest"
import { sizeErrorOf } from "../../../adapters/inbox/messageSize.ts"

it.each([[24_576, 0, true], [24_577, 0, false], [24_000, 576, true], [24_000, 577, false]])(
  "A payload of %i bytes with args of %i bytes fits: %s",
  (payloadBytes, startBytes, fits) => {
    const message = { tag: "Book", payload: new Uint8Array(payloadBytes), start: new Uint8Array(startBytes) }
    expect(sizeErrorOf(message as never)?._tag).toBe(fits ? undefined : "InvalidInput")
  }
)
