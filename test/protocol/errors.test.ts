// Errors print like any others, and their field `name` is the name of a process.
import { assert, describe, it } from "@effect/vitest"
import { inspect } from "node:util"
import { Cause, Effect, Layer, Logger, Schema } from "effect"
import { SwormError } from "@sworm/sworm"
import { EtcdError } from "@sworm/sworm/etcd"

const token = { epoch: 1, node: "a", boot: 1 }
const ref = { sworm: "Carts", name: "visits", node: "a", epoch: 1 }

const errors: ReadonlyArray<Error & { readonly _tag: string }> = [
  new SwormError.CallError({ name: "visits", reason: "Timeout", detail: "no answer" }),
  new SwormError.StartFailed({ name: "visits", node: "a", detail: "init died" }),
  new SwormError.NotRegistered({ sworm: "Carts", name: "visits" }),
  new SwormError.Unregistered({ sworm: "Carts", name: "visits" }),
  new SwormError.HandoffError({ name: "visits", node: "b", reason: "Busy", detail: "a message at hand" }),
  new SwormError.StaleToken({ name: "visits", token, newer: { ...token, epoch: 2 } }),
  new SwormError.NameTaken({ ref }),
  new SwormError.Unavailable({ operation: "register", detail: "no node" }),
  new EtcdError({ reason: "Timeout", operation: "put", endpoint: "a", detail: "no answer", isUnknown: false })
]
const named = errors.filter((error) => Object.hasOwn(error, "name"))

/** Returns what one of Effect's loggers writes for a message. */
const logged = (logger: Logger.Logger<unknown, string>, ...message: ReadonlyArray<unknown>): string => {
  const lines: Array<string> = []
  const layer = Logger.layer([Logger.map(logger, (line) => void lines.push(line))])
  Effect.runSync(Effect.provide(Effect.logError(...message), layer as Layer.Layer<never>))
  return lines.join()
}

describe("an error that is printed", () => {
  it.each(errors.map((error) => [error._tag, error] as const))("shows its tag and message: %s", (tag, error) => {
    const text = `${tag}: ${error.message}`
    assert.strictEqual(String(error), text)
    for (const shown of [error.stack ?? "", inspect(error), Cause.pretty(Cause.fail(error))]) {
      assert.strictEqual(shown.split("\n")[0], text)
      assert.include(shown, "errors.test.ts", "where it was made")
    }
    assert.include(logged(Logger.formatSimple, "failed", error), JSON.stringify(text).slice(1, -1))
    assert.include(logged(Logger.formatSimple, "failed", Cause.fail(error)), JSON.stringify(text).slice(1, -1))
    assert.include(inspect({ error }), text)
  })
})

describe("the error field `name`", () => {
  it.each(named.map((error) => [error._tag, error] as const))("of %s is the name of the process", (tag, error) => {
    assert.strictEqual(error.name, "visits")
    assert.strictEqual({ ...error }.name, "visits")
    assert.include(Object.keys(error), "name")
    assert.deepInclude(JSON.parse(JSON.stringify(error)), { _tag: tag, name: "visits" })
  })

  it("is kept when the program limits stack traces", () => {
    const limited = Error as { stackTraceLimit: number }
    const before = limited.stackTraceLimit
    limited.stackTraceLimit = 1
    try {
      for (const error of named) assert.strictEqual(error.name, "visits")
      assert.strictEqual(limited.stackTraceLimit, 1)
    } finally {
      limited.stackTraceLimit = before
    }
  })

  it("is kept between nodes", () => {
    const [error] = errors as [SwormError.CallError]
    const codec = Schema.toCodecJson(SwormError.CallError)
    const plain = Schema.encodeSync(codec)(error)
    assert.include(plain as object, { _tag: "CallError", name: "visits", code: "Timeout", detail: "no answer" })
    const read = Schema.decodeUnknownSync(codec)(plain)
    assert.instanceOf(read, SwormError.CallError)
    assert.deepStrictEqual([read.name, String(read)], ["visits", String(error)])
  })

  it("can be set like any field", () => {
    const error = new SwormError.NotRegistered({ sworm: "Carts", name: "visits" })
    Object.assign(error, { name: "other", stack: "elsewhere" })
    assert.deepStrictEqual([error.name, error.stack], ["other", "elsewhere"])
  })
})
