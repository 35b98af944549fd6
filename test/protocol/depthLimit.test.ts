import { expect, it } from "@effect/vitest"
import { Chunk } from "effect"
import { nestingOf, nestingOfJson } from "../../src/protocol/wire/depthLimit.ts"
import { times } from "../support/stubs.ts"

it.each<[string, (inner: unknown) => unknown]>([["arrays", (inner) => [inner]], ["objects", (inner) => ({ inner })], [
  "maps",
  (inner) => new Map([[1, inner]])
], ["sets", (inner) => new Set([inner])]])("%s may be nested 500 deep", (_, wrap) => {
  const deepest = times(500, String).reduce<unknown>(wrap, null)
  expect(nestingOfJson(deepest, 1002)).toEqual(undefined)
  expect(nestingOfJson(wrap(deepest), 1002)).toEqual("is nested more than 500 deep")
})

it("A cycle adds no depth, so a process accepts a payload with a Chunk", () => {
  expect(nestingOf({ items: Chunk.make(1) })).toEqual(undefined)
})
