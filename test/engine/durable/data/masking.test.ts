import { assert, describe, it } from "@effect/vitest"
import { Chunk, Effect, HashMap, Option, Redacted, Result, Schema, SchemaTransformation } from "effect"
import { Log, Versions } from "@sworm/sworm"
import { mask, unmask } from "../../../../src/model/schemas/masking.ts"
import { plainCodec } from "../../../../src/model/schemas/plainCodec.ts"
import { versionedCodec } from "../../../../src/model/schemas/versionedCodec.ts"

const same = assert.deepStrictEqual
const TEXT = "hunter2"
const secret = Redacted.make(TEXT)
const Secret = Schema.Redacted(Schema.String)
const hidden = (at: number) => ({ "~redacted": at })

const Login = Schema.Struct({ user: Schema.String, password: Secret })
const login = { user: "ada", password: secret }
class Account extends Schema.Class<Account>("Account")(Login.fields) {}
class Vault {
  readonly #login: typeof login
  constructor(given: typeof login) {
    this.#login = given
  }
  open() {
    return this.#login
  }
}
const Either = Schema.Union([
  Schema.TaggedStruct("Closed", { text: Secret }),
  Schema.TaggedStruct("Open", { text: Schema.String })
])
const converted = <A, B>(
  from: Schema.Codec<A, unknown>,
  to: Schema.Codec<B, unknown>,
  decode: (a: A) => B,
  encode: (b: B) => A
) => from.pipe(Schema.decodeTo(Schema.toType(to), SchemaTransformation.transform({ decode, encode })))

const cases: Readonly<Record<string, readonly [Schema.Top, unknown]>> = {
  "Redacted": [Secret, secret],
  "RedactedFromValue": [Schema.RedactedFromValue(Schema.String), secret],
  "a redacted struct": [Schema.Redacted(Schema.Struct({ pin: Schema.String })), Redacted.make({ pin: TEXT })],
  "a class": [Account, new Account(login)],
  "an Option": [Schema.Option(Login), Option.some(login)],
  "an Option from null": [Schema.OptionFromNullOr(Schema.Struct({ value: Secret })), Option.some({ value: secret })],
  "a Result": [Schema.Result(Schema.Int, Secret), Result.fail(secret)],
  "the values of a Map": [Schema.ReadonlyMap(Schema.String, Secret), new Map([["ada", secret]])],
  "the keys of a Map": [Schema.ReadonlyMap(Secret, Schema.Int), new Map([[secret, 1]])],
  "a Set": [Schema.ReadonlySet(Secret), new Set([secret])],
  "a HashMap": [Schema.HashMap(Schema.String, Login), HashMap.make(["ada", login], ["bo", login])],
  "a Chunk": [Schema.Chunk(Secret), Chunk.of(secret)],
  "a record": [Schema.Record(Schema.String, Secret), { constructor: secret }],
  "a union": [Schema.Array(Either), [{ _tag: "Open", text: "hello" }, { _tag: "Closed", text: secret }]],
  "a suspended schema": [Schema.suspend(() => Login), login],
  "a renamed key": [Login.pipe(Schema.encodeKeys({ password: "pw" })), login],
  "swapped keys": [Login.pipe(Schema.encodeKeys({ password: "user", user: "password" })), login],
  "a text of JSON": [Schema.fromJsonString(Schema.toCodecJson(Login)), login],
  "a transformed text": [converted(Schema.String, Secret, Redacted.make, Redacted.value), secret],
  "a list that is stored in another order": [
    converted(Schema.Array(Either), Schema.Array(Either), (all) => all.toReversed(), (all) => all.toReversed()),
    [{ _tag: "Open", text: "hello" }, { _tag: "Closed", text: secret }]
  ],
  "a private field": [
    converted(Login, Schema.instanceOf(Vault), (one) => new Vault(one), (vault) => vault.open()),
    new Vault(login)
  ]
}

describe("a secret in a state is hidden from operators, and survives their correction of the state, if it is in", () => {
  for (const [title, [schema, value]] of Object.entries(cases)) {
    it(title, () => {
      const codec = plainCodec(Schema.Struct({ n: Schema.Int, value: schema }))
      const data = Effect.runSync(codec.encode({ n: 1, value })) as object
      assert.include(JSON.stringify(data), TEXT)
      for (const n of ["unreadable", 1]) {
        const { shown, unreadable } = mask(codec, { ...data, n })
        assert.notInclude(JSON.stringify([shown, unreadable]), TEXT, `with ${n}`)
        same([Object(shown).n, unreadable === undefined], [n, n === 1])
        same(Result.merge(unmask(codec, { ...data, n }, { ...JSON.parse(JSON.stringify(shown)), n: 2 })), {
          ...data,
          n: 2
        })
      }
    })
  }
})

describe("the masking of secrets in a state that an operator reads or corrects", () => {
  const stored = { user: "ada", password: TEXT }
  const corrected = (schema: Schema.Top, data: unknown, given: unknown) =>
    Result.merge(unmask(plainCodec(schema), data, given))

  it("leaves the fields next to a secret visible", () => {
    for (const title of ["a class", "an Option", "the values of a Map", "a suspended schema"]) {
      const codec = plainCodec(cases[title]![0])
      assert.include(JSON.stringify(mask(codec, Effect.runSync(codec.encode(cases[title]![1]))).shown), "ada", title)
    }
  })

  it("reveals no secret that is invalid, is undeclared, or has an unknown version", () => {
    const Long = Schema.Struct({
      user: Schema.String,
      password: Schema.RedactedFromValue(Schema.String.check(Schema.isMinLength(20)))
    })
    for (const data of [stored, { user: "ada", former: TEXT }, [TEXT], ["~version", 2, stored]]) {
      const { shown, unreadable } = mask(plainCodec(Long), data)
      assert.isString(unreadable)
      assert.notInclude(JSON.stringify([shown, unreadable, corrected(Long, data, shown)]), TEXT)
    }
  })

  it("lets secrets be replaced, removed and reordered", () => {
    const all = [stored, { user: "bo", password: "b" }, { user: "cy", password: "c" }]
    const given = [{ user: "cy", password: hidden(2) }, { user: "ada", password: "new" }]
    same(corrected(Schema.Array(Login), all, given), [all[2], given[1]])
  })

  it("rejects a correction that would show a secret, or doesn't fit the schema", () => {
    assert.match(`${corrected(Login, stored, { user: hidden(0), password: "" })}`, /can't move/)
    assert.match(
      `${corrected(Either, { _tag: "Closed", text: TEXT }, { _tag: "Open", text: hidden(0) })}`,
      /can't move/
    )
    assert.match(`${corrected(Login, stored, { user: "ada", password: hidden(7) })}`, /doesn't fit/)
    assert.match(`${corrected(Login, stored, { user: "ada", usr: "bo", password: hidden(0) })}`, /no such field[^]*usr/)
  })

  it("preserves non-JSON values, and ordinary data that looks like their JSON notation", () => {
    const Open = Schema.Struct({ n: Schema.Int, password: Secret, any: Schema.Any })
    const lookalikes = [{ "~bigint": "5" }, { "~~date": 1 }, hidden(0), { "~log": 1 }]
    const any = [5n, Uint8Array.of(1, 2), new Date(7), NaN, -Infinity, undefined, { a: undefined }, ...lookalikes]
    for (const n of [1, "unreadable"]) {
      const data = { n, password: TEXT, any }
      const shown = JSON.parse(JSON.stringify(mask(plainCodec(Open), data).shown))
      same(shown.any.slice(0, 2), [{ "~bigint": "5" }, { "~bytes": "AQI=" }])
      same(corrected(Open, data, { ...shown, n: 2 }), { ...data, n: 2 })
    }
  })

  it("rejects the JSON notation of a non-JSON value if its string is invalid", () => {
    const mistakes = [{ "~bigint": "x" }, { "~bytes": "?" }, { "~date": "4.3.2026" }, { "~number": "" }, {
      "~bigint": "1",
      a: 1
    }]
    for (const given of mistakes) {
      assert.isTrue(Result.isFailure(unmask(plainCodec(Schema.Any), 1, given)), JSON.stringify(given))
    }
  })

  it("accepts an unambiguous date, and rejects others", () => {
    const due = "2026-03-04T00:00:00.000Z"
    for (const date of [Schema.Date, Schema.DateFromString, Schema.DateTimeUtc, Schema.Redacted(Schema.Date)]) {
      const set = (text: string) => corrected(Schema.Struct({ due: date }), { due }, { due: text })
      for (const text of [due, "2026-03-04", "2026-03-04T00:00:00Z", "2026-03-04T01:00+01:00"]) same(set(text), { due })
      for (
        const text of ["04.03.2026", "2026-02-30", "2026-02-30T00:00:00.000Z", "2026-03-04 10:00", "2026-03-04T10:00"]
      ) {
        assert.match(`${set(text)}`, /(would be stored as|doesn't fit)[^]*due/, text)
      }
    }
  })

  it("reports a value that would be stored differently, but accepts a HashMap in any order", () => {
    assert.match(`${corrected(Schema.FiniteFromString, "1", "0x10")}`, /would be stored as "16"/)
    const pairs = [["a", 1], ["b", 2], ["c", 3]]
    for (const given of [pairs, pairs.toReversed()]) {
      assert.sameDeepMembers(corrected(Schema.HashMap(Schema.String, Schema.Int), [], given) as typeof pairs, pairs)
    }
  })

  it("keeps logs and undeclared fields", () => {
    const Diary = Schema.Struct({ n: Schema.Int, lines: Log.schema })
    const data = { n: 1, later: TEXT, lines: { ...Log.empty, id: "x", parts: 1, sealed: 5, tail: ["last"] } }
    same(mask(plainCodec(Diary), data).shown, { n: 1, lines: { "~log": 6 } })
    for (const lines of [{}, { lines: { "~log": 0 } }, { lines: Log.empty }]) {
      same(corrected(Diary, data, { n: 2, ...lines }), { ...data, n: 2 })
    }
  })

  describe("if a later state version has made a field secret", () => {
    const Plain = Schema.Struct({ user: Schema.String, password: Schema.String })
    const codec = versionedCodec(
      Login,
      Versions.from(Plain).to(Login, (old) => ({ ...old, password: Redacted.make(old.password) }))
    )

    it("hides the field, and stores a correction in the latest version", () => {
      same(mask(codec, stored).shown, { user: "ada", password: hidden(0) })
      same(Result.merge(unmask(codec, stored, { user: "bo", password: hidden(0) })), ["~version", 2, {
        ...stored,
        user: "bo"
      }])
    })

    it("hides the field even if the state can't be decoded", () =>
      assert.notInclude(JSON.stringify(mask(codec, { ...stored, user: 1 }).shown), TEXT))
  })
})
