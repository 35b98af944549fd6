// Foreign text fits its place in logs and headers, and can't inject anything.
import { assert, describe, it } from "@effect/vitest"
import { Schema } from "effect"
import { asLine, firstBytes } from "../../src/protocol/wire/sanitizeText.ts"
import { int, text } from "./support.ts"

const sizeOf = (value: string): number => new TextEncoder().encode(value).length

describe("a string that is truncated to a number of bytes", () => {
  const cases: ReadonlyArray<readonly [string, number, string]> = [
    ["", 0, ""],
    ["abc", 0, ""],
    ["abc", 2, "ab"],
    ["abc", 3, "abc"],
    ["абв", 3, "а"],
    ["€€", 5, "€"],
    ["🜁🜂", 7, "🜁"],
    ["a\ud83d", 3, "a"],
    ["a\ud83d", 4, "a\ud83d"]
  ]
  for (const [whole, bytes, first] of cases) {
    it(`${JSON.stringify(whole)} in ${bytes} bytes is ${JSON.stringify(first)}`, () =>
      assert.strictEqual(firstBytes(whole, bytes), first))
  }

  it.prop("keeps as many whole characters as fit", [text, int(0, 40)], ([whole, bytes]) => {
    const first = firstBytes(whole, bytes)
    assert.isTrue(whole.startsWith(first))
    assert.isAtMost(sizeOf(first), bytes)
    const [next = ""] = whole.slice(first.length)
    if (next !== "") assert.isAbove(sizeOf(first + next), bytes)
  })
})

describe("text in a log line", () => {
  it("keeps readable characters, and escapes the others", () => {
    assert.strictEqual(asLine('"naïve" 東京 👩‍🚀 a\\b'), '"naïve" 東京 👩‍🚀 a\\b')
    assert.strictEqual(
      asLine("a\nWARN b\r\u001b[2Jc\u009b\u2028\u202e\ud83d"),
      "a\\nWARN b\\u000d\\u001b[2Jc\\u009b\\u2028\\u202e\\ud83d"
    )
  })

  it("has a maximum length", () => {
    const line = asLine("x".repeat(1_000_000))
    assert.isBelow(line.length, 5000)
    assert.include(line, "1000000")
  })

  it("joins the lines of a schema error", () =>
    assert.strictEqual(
      asLine('Missing key\n  at ["a"]\nExpected string\n  at ["b"][0]. It waits'),
      'Missing key at ["a"]; Expected string at ["b"][0]. It waits'
    ))

  it.prop("has no control characters", [Schema.String], ([value]) => assert.notMatch(asLine(value), /[\p{Cc}\p{Cs}]/u))
})
