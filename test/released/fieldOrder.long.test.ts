// Fields have no names on the wire, so a node of the latest release misreads every field whose position has changed.
import { assert, describe, it } from "@effect/vitest"
import { Exit, Predicate } from "effect"
import { Method, type RequestKind } from "../../src/messaging/requests/table.ts"
import { count, fields, omissible, text, type WireFormat } from "../../src/protocol/wire/formats.ts"
import { Dice } from "../simulation/programs/dice.ts"
import { importRequests, samplerOn, type TracedFormat } from "./requestSamples.ts"
import { latest } from "./version.ts"

const SAMPLES = 50

const releasedRequests = await importRequests(latest)

/** Copies a decoded value as plain data, with only the fields that the other version's value also has. */
const sharedFields = (value: unknown, other: unknown): unknown => {
  if (value instanceof Map || !Predicate.isObjectKeyword(value) || !Predicate.isObjectKeyword(other)) return value
  if (Exit.isExit(value) && Exit.isExit(other)) return sharedFields(value.toJSON(), other.toJSON())
  const shared = Object.entries(value).filter(([key]) => key in other)
  return Object.fromEntries(shared.map(([key, field]) => [key, sharedFields(field, Reflect.get(other, key))]))
}

/** Checks that this version reads what the release sends, and that the release reads the same value when it comes back. */
const assertCompatible = <A>(released: TracedFormat, current: WireFormat<A>): void => {
  const sample = samplerOn(new Dice(1))
  for (let round = 0; round < SAMPLES; round++) {
    const expected = released.decode(sample(released))
    const sent = released.encode(expected)
    const actual = current.decode(sent)
    assert.deepStrictEqual(sharedFields(actual, expected), sharedFields(expected, actual), "as this version reads it")
    const returned = current.encode(actual)
    assert.deepStrictEqual(released.encode(released.decode(returned)), sent, "as the release reads it")
    assert.notInclude([current.matches?.(sent), released.matches?.(returned)], false, "its constant fields")
  }
}

describe(`[U3] a request has the same number and order of fields as in ${latest}`, () => {
  it.each(Object.entries(releasedRequests))("%s", (name, released) => {
    assert.property(Method, name)
    const current = Method[name as keyof typeof Method] as RequestKind<unknown, unknown>
    assert.strictEqual(current.number, released.number)
    assertCompatible(released.body, current.body)
    assertCompatible(released.reply, current.reply)
  })
})

describe("the comparison with the release", () => {
  const { body } = releasedRequests["recall"]!
  const [sworm, name, epoch] = [text, text, count]

  it.each(Object.entries({
    "an optional field at the end": { sworm, name, epoch, added: omissible(count) },
    "a renamed field": { sworm, name, minEpoch: epoch }
  }))("accepts %s", (_, formats) => assertCompatible(body, fields(formats)))

  it.each(Object.entries({
    "an optional field in the middle": { sworm, name, added: omissible(count), epoch: omissible(epoch) },
    "a required field at the end": { sworm, name, epoch, added: count },
    "two swapped fields of one type": { name, sworm, epoch },
    "a removed field": { sworm, name }
  }))("rejects %s", (_, formats) => assert.throws(() => assertCompatible(body, fields(formats))))
})
