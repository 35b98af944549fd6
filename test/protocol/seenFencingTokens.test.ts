import { expect, it } from "@effect/vitest"
import { SeenFencingTokens } from "../../src/protocol/rules/seenFencingTokens.ts"
import { times } from "../support/stubs.ts"

it("an unknown key counts as current until one of more than 100 keys has been evicted", () => {
  const tokens = new SeenFencingTokens<number>()
  const areCurrent = () => ["unknown", "5", "6"].map((key) => tokens.isCurrent(key, (token) => token === 2))
  times(100, (key) => tokens.note(`${key}`, 1))
  tokens.note("5", 2)
  expect(areCurrent()).toEqual([true, true, false])
  tokens.note("100", 1)
  expect(areCurrent()).toEqual([false, true, false])
})
