import { expect, it } from "@effect/vitest"
import { decodeTimestamp, encodeTimestamp } from "../../src/protocol/wire/timestamps.ts"

it.each([[0, 4], [(2 ** 32 - 1) * 1000, 4], [1999, 8], [-1, 12], [2 ** 32 * 1000, 12], [NaN, 1]])(
  "the date %d takes %i bytes",
  (ms, length) => {
    const bytes = encodeTimestamp(new Date(ms))
    expect([bytes.length, decodeTimestamp(Uint8Array.of(0, ...bytes).subarray(1)).getTime()]).toEqual([length, ms])
  }
)
