// The parts of the HTTP client that etcd, discovery and the command share.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Redacted, Stream } from "effect"
import * as ResponseBody from "../../../adapters/internal/httpClient/responseBody.ts"
import { isValidInHeader, tokenOf } from "../../../adapters/internal/httpClient/token.ts"

const tooLarge = (maxBytes: number): string => `over ${maxBytes}`

describe.for([1, 3, 100])("a response body in chunks of %i bytes", (chunkBytes) => {
  const bodyOf = (text: string): Stream.Stream<Uint8Array> =>
    Stream.fromIterable(new TextEncoder().encode(text)).pipe(
      Stream.grouped(chunkBytes),
      Stream.map((bytes) => Uint8Array.from(bytes))
    )
  const linesOf = (text: string) => Stream.runCollect(ResponseBody.linesOf(bodyOf(text), 4, tooLarge))

  it.effect("is read up to exactly its limit", () =>
    Effect.gen(function* () {
      assert.strictEqual(yield* ResponseBody.textOf(bodyOf("héllo"), 6, tooLarge), "héllo")
      assert.strictEqual(yield* Effect.flip(ResponseBody.textOf(bodyOf("héllo"), 5, tooLarge)), "over 5")
    }))

  it.effect("yields its complete, non-empty lines", () =>
    Effect.map(linesOf("four\n\né\nfive\ncut"), (lines) => assert.deepStrictEqual(lines, ["four", "é", "five"])))

  it.effect("fails if a line exceeds the limit, even if the line never ends", () =>
    Effect.gen(function* () {
      for (const text of ["a\nthree\n", "a\nthree"]) assert.strictEqual(yield* Effect.flip(linesOf(text)), "over 4")
    }))
})

it("a failed request is described by its innermost cause", () => {
  const error = new TypeError("fetch failed", { cause: { code: "ECONNREFUSED", message: "" } })
  assert.strictEqual(ResponseBody.detailOf(error), "ECONNREFUSED")
  assert.strictEqual(ResponseBody.detailOf(null), "the connection failed")
})

describe("a token", () => {
  it("is trimmed", () => {
    assert.deepStrictEqual([" a\n", Redacted.make("b\r\n"), "\n"].map(tokenOf), ["a", "b", ""])
  })

  it("is valid in a header only if it is one trimmed line of single-byte characters", () => {
    assert.deepStrictEqual(["a b", "é", "a\nb", " a", "€"].filter(isValidInHeader), ["a b", "é"])
  })
})
