import { expect, it } from "@effect/vitest"
import { decodeFile, keyOf } from "../../../adapters/snapshots/format.ts"
import { encodeFile } from "./folders.ts"

it("a file is valid only if it is whole, unchanged, and belongs to the process", () => {
  const snapshot = Uint8Array.of(10, 1, 10)
  const file = encodeFile("s", "a\n", snapshot)
  expect(decodeFile("s", "a\n", file)).toEqual(snapshot)
  expect([decodeFile("s", "b", file), decodeFile("t", "a\n", file)]).toEqual([undefined, undefined])
  for (const damaged of [file.slice(1), file.slice(0, -1), file.slice(0, 5), file.with(-1, 0)]) {
    expect(decodeFile("s", "a\n", damaged)).toEqual(undefined)
  }
})

it("similar and malformed names get different files", () => {
  expect(new Set([keyOf("a", "bc"), keyOf("ab", "c"), keyOf("a", "\ud800"), keyOf("a", "\ud801")]).size).toEqual(4)
})
