// Nightly only.
// Decoders of external data accept or refuse any input at once, without exceptions, and without changing it. `npm run
// soak -- decoders` tries a million inputs for each.
import { assert, describe, it } from "@effect/vitest"
import { decoders } from "./table.ts"
import { tryOut } from "./spoil.ts"

const TIMES = 3000

describe("a decoder accepts or rejects nearly valid input, and never throws", () => {
  for (const [seed, [what, decoder]] of Object.entries(decoders).entries()) {
    it(what, () => {
      const { refused, taken } = tryOut(decoder, TIMES, seed + 1)
      // else nothing of it was nearly right
      assert.isAbove(taken, 0)
      if (decoder.of !== "text") assert.isAbove(refused, 0)
    })
  }
})
