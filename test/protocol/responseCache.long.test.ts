// Nightly only.
// The answers that a process remembers, against a plain model of them; and their encoding, which changes little with each.
import { assert, describe, it } from "@effect/vitest"
import { Schema } from "effect"
import { packImage } from "../../src/process/image/formats.ts"
import {
  type ClockReading,
  MAX_ANSWERS,
  RESPONSE_RETENTION_MS,
  ResponseCache
} from "../../src/protocol/rules/responseCache.ts"
import { checkSplitPatch, splitFormat, type SplitPatch } from "../../src/protocol/wire/patches.ts"
import { msgpack } from "../../src/protocol/wire/codec.ts"
import { PatchedBytes } from "../../src/protocol/wire/patchedBytes.ts"
import {
  arePackedStatesEqual,
  bytesOf,
  diffOf,
  pack,
  packWithReferences,
  responseBlockReferences,
  StateWithResponses,
  unpack,
  withBlocksInlined
} from "../../src/process/image/packedState.ts"
import { int, list, text } from "./support.ts"

/** A wall clock that is ahead of the steady one. */
const at = (nowMs: number): ClockReading => ({ nowMs, wallMs: nowMs + 1_000_000 })

/** Adds answers, lets time pass, or passes all on to another node. */
const Step = Schema.Union([
  Schema.Struct({ add: text, bytes: int(0, 3000) }),
  Schema.Struct({ passMs: int(0, RESPONSE_RETENTION_MS / 2) }),
  Schema.Struct({ moves: Schema.Boolean })
])

const idOf = (key: string): string => `Pay\n${key}`

const valueOf = (bytes: number, nth: number): string => `${nth} ${"x".repeat(bytes)}`

describe("stored responses for idempotency keys", () => {
  it.prop("are kept for ten minutes, across any number of moves", [list(Step, 0, 60)], ([steps]) => {
    let answers = new ResponseCache()
    const model = new Map<string, readonly [value: string, untilMs: number]>()
    let nowMs = 0
    for (const [nth, step] of steps.entries()) {
      if ("passMs" in step) nowMs += step.passMs
      else if ("moves" in step) answers = ResponseCache.decode(answers.encode(), at(nowMs))
      else if (answers.get(idOf(step.add), nowMs) === undefined) {
        const value = valueOf(step.bytes, nth)
        answers.add(idOf(step.add), [0, value], at(nowMs))
        model.set(idOf(step.add), [value, nowMs + RESPONSE_RETENTION_MS])
      }
      for (const [id, [value, untilMs]] of model) {
        assert.deepStrictEqual(answers.get(id, nowMs), untilMs > nowMs ? [0, value] : undefined)
      }
      assert.strictEqual(answers.encode().byteLength, answers.bytes)
    }
    answers.expire(nowMs)
    assert.strictEqual(answers.size, [...model.values()].filter(([, untilMs]) => untilMs > nowMs).length)
  })

  it.prop(
    "of two instances are merged, and the local response wins for a shared key",
    [list(text, 0, 20), list(text, 0, 20)],
    ([mine, theirs]) => {
      const of = (ids: ReadonlyArray<string>, whose: string): ResponseCache => {
        const answers = new ResponseCache()
        for (const [nth, id] of ids.entries()) answers.add(id, [0, whose], at(nth))
        return answers
      }
      const merged = ResponseCache.merge(of(mine, "mine"), of(theirs, "theirs"))!
      for (const id of mine) assert.deepStrictEqual(merged.get(id, 100), [0, "mine"])
      for (const id of theirs) assert.deepStrictEqual(merged.get(id, 100), [0, mine.includes(id) ? "mine" : "theirs"])
      assert.strictEqual(merged.size, new Set([...mine, ...theirs]).size)
    }
  )

  it("are limited in number, and expired ones make room", () => {
    const answers = new ResponseCache()
    for (let nth = 0; nth < MAX_ANSWERS; nth++) {
      assert.isFalse(answers.isFull(nth, Infinity))
      answers.add(String(nth), [0, nth], at(nth))
    }
    assert.isTrue(answers.isFull(RESPONSE_RETENTION_MS - 1, Infinity))
    assert.isFalse(answers.isFull(RESPONSE_RETENTION_MS, Infinity))
    assert.strictEqual(answers.size, MAX_ANSWERS - 1)
    answers.expire(2 * RESPONSE_RETENTION_MS)
    assert.deepStrictEqual([answers.size, answers.bytes], [0, 0])
  })

  it("have a limit for their bytes", () => {
    const answers = new ResponseCache()
    let count = 0
    for (; !answers.isFull(count, 4_000_000); count++) answers.add(String(count), [0, "x".repeat(100_000)], at(count))
    assert.isBelow(count, 50)
    assert.isFalse(answers.isFull(RESPONSE_RETENTION_MS + count / 2, 4_000_000))
  })

  it("are kept for ten more minutes, and no longer, after the clock was set back", () => {
    const answers = new ResponseCache()
    answers.add("a", [0, 1], { nowMs: 0, wallMs: 10 * RESPONSE_RETENTION_MS })
    const later = ResponseCache.decode(answers.encode(), { nowMs: 5, wallMs: 0 })
    assert.deepStrictEqual(later.get("a", RESPONSE_RETENTION_MS + 4), [0, 1])
    assert.isUndefined(later.get("a", RESPONSE_RETENTION_MS + 5))
  })
})

describe("a packed state with responses", () => {
  const before = { total: 1, rows: Array.from({ length: 2000 }, (_, id) => ({ id, text: `row ${id}` })) }

  it("is read by earlier releases as the state", () => {
    const answers = new ResponseCache()
    assert.deepStrictEqual(bytesOf(packImage({ n: 1 }, { answers })), bytesOf(pack({ n: 1 })))
    answers.add("a", [0, 1], at(0))
    const packed = bytesOf(packImage({ n: 1 }, { answers }))
    assert.deepStrictEqual((msgpack.decode(packed) as [unknown])[0], { n: 1 })
    assert.deepStrictEqual(unpack(packed), { state: { n: 1 }, answers: answers.encode() })
  })

  it("differs little from its previous encoding, wherever the state has changed", () => {
    const answers = new ResponseCache()
    let last = packImage(before, { answers })
    let sent = 0
    for (let nth = 0; nth < 5000; nth++) {
      answers.add(`order ${nth}`, [0, nth], at(nth))
      const state = { ...before, rows: before.rows.toSpliced(nth % 2000, nth % 2, { id: nth, text: "new" }) }
      const packed = packImage(nth % 50 === 0 ? state : before, { answers })
      const whole = bytesOf(packed)
      const patch = diffOf(last, packed, whole.byteLength / 2)
      if (nth > 0) {
        const body = msgpack.encode(splitFormat.encode(patch as SplitPatch))
        sent += body.byteLength
        const old = bytesOf(last)
        const read = checkSplitPatch(splitFormat.decode(msgpack.decode(body)), old.byteLength, whole.byteLength)
        if (nth % 100 < 2) assert.deepStrictEqual(new PatchedBytes([old]).patchSplit(read).join(), whole)
      }
      last = packed
    }
    assert.isBelow(sent / 5000, 2000)
    assert.isTrue(arePackedStatesEqual(last, packImage(before, { answers })))
  })

  it("can refer to responses that are stored elsewhere", () => {
    const answers = new ResponseCache()
    for (let nth = 0; nth < 2000; nth++) answers.add(`order ${nth}`, [0, nth], at(nth))
    const packed = packImage(before, { answers }) as StateWithResponses
    const referring = packWithReferences(packed, [1, 2])
    assert.isBelow(referring.byteLength, packed.byteLength - answers.bytes + 10_000)
    assert.deepStrictEqual(unpack(referring).state, before)
    assert.deepStrictEqual([responseBlockReferences(referring), responseBlockReferences(bytesOf(packed))], [
      [1, 2],
      undefined
    ])
    assert.deepStrictEqual(withBlocksInlined(referring, packed.blocks.map(({ bytes }) => bytes)), bytesOf(packed))
  })
})
