// Callers and fingerprints of payloads, as answers to messages with a key store them.
import { assert, describe, it } from "@effect/vitest"
import { ResponseCache } from "../../src/protocol/rules/responseCache.ts"
import { msgpack } from "../../src/protocol/wire/codec.ts"
import { payloadFingerprint } from "../../src/protocol/rules/payloadFingerprint.ts"
import { concatBytes } from "../../src/protocol/wire/concatBytes.ts"

const now = { nowMs: 0, wallMs: 5 }

const entriesOf = (bytes: Uint8Array): ReadonlyArray<Uint8Array> => {
  if (bytes.byteLength === 0) return []
  const [, end] = msgpack.decodePart(bytes, 0)
  return [bytes.subarray(0, end), ...entriesOf(bytes.subarray(end))]
}

describe("the caller and payload fingerprint of a stored response", () => {
  it("are left out of the encoding if none are given", () => {
    const answers = new ResponseCache()
    answers.add("Pay\n1", [0, "paid"], now)
    assert.deepStrictEqual(msgpack.decode(answers.encode()), ["Pay\n1", 5, 0, "paid"])
  })

  it("are ignored if they follow a different response", () => {
    const answers = new ResponseCache()
    for (const id of ["1", "2"]) answers.add(`Pay\n${id}`, [0, id], now, 100, { caller: id, fingerprint: id })
    const [second, , , ofFirst] = entriesOf(answers.encode())
    const read = ResponseCache.decode(concatBytes([second!, ofFirst!], second!.byteLength + ofFirst!.byteLength), now)
    assert.deepStrictEqual(read.get("Pay\n2", 0, "2"), [0, "2"])
    assert.isUndefined(read.fingerprintsOf("Pay\n2", 0, "2"))
    assert.strictEqual(read.size, 1)
  })

  it("distinguish callers whose name and key concatenate alike, and expire with the response", () => {
    const answers = new ResponseCache()
    answers.add("b\nc", [0, 1], now, 100, { caller: "a" })
    assert.isUndefined(answers.get("\nc", 0, "ab"))
    assert.deepStrictEqual(answers.get("b\nc", 99), [0, 1])
    assert.isUndefined(answers.get("b\nc", 100))
    answers.expire(100)
    assert.deepStrictEqual([answers.size, answers.bytes], [0, 0])
  })
})

describe("the fingerprint of a payload", () => {
  it("stays the same in every release", () => {
    assert.strictEqual(payloadFingerprint({ order: "7ü", cents: 500, to: [null, true, { a: 1.5 }] }), "5picwr-1rq5kyx")
  })

  it("differs for payloads that differ", () => {
    const all = [1, "1", [1], [[1]], ["1"], [1, 2], [2, 1], ["1,2"], { a: 1 }, { b: 1 }, {}, [], null, "null", ""]
    const more = [new Date(0), new Date(1), new Uint8Array([3]), new Map([[1, 2]]), NaN]
    assert.strictEqual(new Set([...all, ...more].map(payloadFingerprint)).size, all.length + more.length)
  })
})
