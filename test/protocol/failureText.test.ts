// Describes anything that was thrown, without failing, hanging, or producing long text.
import process from "node:process"
import { assert, describe, it } from "@effect/vitest"
import { Cause, Data, Effect, Exit } from "effect"
import { textOf } from "../../src/protocol/wire/failureText.ts"

class Refusal {
  readonly code = "E42"
}
class Declined extends Data.TaggedError("Declined")<{ readonly code: string }> {}
const circular: Record<string, unknown> = { code: "E42" }
circular.self = circular
const tried = Effect.runSyncExit(
  Effect.try({ try: () => JSON.parse("{"), catch: (cause) => new Error("unread", { cause }) })
)

const cases: ReadonlyArray<readonly [what: string, failure: unknown, text: string]> = [
  ["a text", "card refused", "card refused"],
  ["an error", new TypeError("no number"), "TypeError: no number"],
  ["an error without a message", new RangeError(), "RangeError"],
  ["an object", { code: "E42", detail: "card refused" }, `{"code":"E42","detail":"card refused"}`],
  ["an object without a prototype", Object.assign(Object.create(null), { code: 1 }), `{"code":1}`],
  ["an instance of a class", new Refusal(), `Refusal {"code":"E42"}`],
  ["an error that says all in its fields", new Declined({ code: "E42" }), `Declined: {"code":"E42"}`],
  [
    "an error with a cause",
    new Error("fetch failed", { cause: { code: "E42" } }),
    `Error: fetch failed (cause: {"code":"E42"})`
  ],
  [
    "an array with values that JSON can't express",
    [1n, undefined, Symbol("s"), NaN, null],
    "[1n,undefined,Symbol(s),NaN,null]"
  ],
  ["a map", new Map([["a", 1]]), `Map [["a",1]]`],
  ["a function", function refuse() {}, "function refuse"],
  ["an object with its own toString", new URL("http://a.test/"), "http://a.test/"],
  ["an object that contains itself", circular, `{"code":"E42","self":(itself)}`],
  ["a getter that throws", {
    get code() {
      throw new Error()
    },
    other: 1
  }, `{"code":(unreadable),"other":1}`],
  [
    "a proxy that refuses everything",
    new Proxy({}, {
      ownKeys: () => {
        throw new Error()
      }
    }),
    "something that has no text"
  ],
  ["a toString that throws", {
    toString: () => {
      throw new Error()
    }
  }, "something that has no text"],
  ["control characters as escapes", "a\u001b[2Jb\u202ec\nd", "a\\u001b[2Jb\\u202ec\nd"]
]

describe("the text of a failure", () => {
  it.each(cases)("shows %s", (_, failure, text) => assert.strictEqual(textOf(failure), text))

  it("names the cause of an error", () => {
    const error = Exit.isFailure(tried) ? Cause.squash(tried.cause) : undefined
    assert.match(textOf(error), /^Error: unread \(cause: SyntaxError: .+\)$/)
  })

  it("is short, and computed immediately, also for a huge value", () => {
    // each refers to all others
    const crowd = Array.from({ length: 1000 }, (_, id): Record<string, unknown> => ({ id }))
    for (const one of crowd) one.others = crowd
    for (
      const failure of [
        crowd,
        "x".repeat(1e7),
        { text: "\u0000".repeat(1e7) },
        new Set(crowd),
        new Error("y".repeat(1e7))
      ]
    ) {
      const before = process.cpuUsage()
      assert.isAtMost(textOf(failure).length, 2000)
      // the time that it took, not that of others on this machine
      const { system, user } = process.cpuUsage(before)
      assert.isBelow((user + system) / 1000, 2000)
    }
  })
})
