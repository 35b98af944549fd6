// H21: refused calls are remembered for late copies, in a table of limited size.
import { assert, describe, it } from "@effect/vitest"
import { Schema } from "effect"
import { RejectedCalls } from "../../src/protocol/rules/rejectedCalls.ts"
import { int, list } from "./support.ts"

describe("RejectedCalls", () => {
  it("remembers each call for one to three minutes", () => {
    const refused = new RejectedCalls()
    const seconds = (from: number, to: number): void => {
      for (let at = from; at < to; at++) refused.expire(at * 1000)
    }
    seconds(0, 50)
    refused.add("1/a", 7)
    seconds(50, 110)
    assert.isTrue(refused.has("1/a", 7))
    seconds(110, 230)
    assert.isFalse(refused.has("1/a", 7))
    assert.isTrue(refused.isEmpty)
  })

  it.prop(
    "remembers the latest calls of all callers, and never more than twice its limit",
    [list(Schema.Struct({ caller: int(1, 3), seq: int(1, 30) }), 0, 100)],
    ([calls]) => {
      const refused = new RejectedCalls(10)
      const latest: Array<string> = []
      for (const { caller, seq } of calls) {
        refused.add(`${caller}/a`, seq)
        if (latest.at(-1) !== `${caller} ${seq}`) latest.push(`${caller} ${seq}`)
      }
      const known = [1, 2, 3].flatMap((caller) =>
        Array.from({ length: 30 }, (_, at) => at + 1).filter((seq) => refused.has(`${caller}/a`, seq))
          .map((seq) => `${caller} ${seq}`)
      )
      assert.isAtMost(known.length, 20)
      for (const one of known) assert.include(latest, one)
      // a call that is refused again keeps the time of its first refusal
      const distinct = new Set(latest.slice(-10))
      const isNew = (one: string): boolean => latest.indexOf(one) >= latest.length - 10
      for (const one of distinct) if (isNew(one)) assert.include(known, one)
    }
  )
})
