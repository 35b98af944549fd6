// Unions with similar members: values are decoded unchanged, and data of older nodes stays valid.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Layer, Option, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { isDeepStrictEqual } from "node:util"
import { Process, Sworm } from "@sworm/sworm"
import { makeKeys } from "../../../../src/messaging/calls/typedKeys.ts"
import { plainCodec } from "../../../../src/model/schemas/plainCodec.ts"
import { plainSchema } from "../../../../src/model/schemas/plainSchema.ts"
import { itVirtual } from "../../../support/virtualTime.ts"
import { startCluster, steer } from "../../support.ts"

const Id = Schema.Struct({ id: Schema.Int })
const Named = Schema.Struct({ id: Schema.Int, name: Schema.String })
const Noted = Schema.Struct({ id: Schema.Int, note: Schema.optional(Schema.String) })
const Mailed = Schema.Struct({ id: Schema.Int, mail: Schema.optional(Schema.String) })
const Titled = Schema.Struct({
  id: Schema.Int,
  title: Schema.String.pipe(Schema.withDecodingDefaultKey(Effect.succeed("none")))
})
const Dated = Schema.Struct({ at: Schema.Date, mail: Schema.optionalKey(Schema.String) })
const recordOrDated = Schema.Union([
  Schema.Record(Schema.String, Schema.Unknown),
  Dated,
  Schema.Struct({ at: Schema.Date, note: Schema.optionalKey(Schema.String) })
])
const Both = Schema.Struct({
  id: Schema.Int,
  name: Schema.String,
  note: Schema.optionalKey(Schema.NullOr(Schema.String))
})
class Part extends Schema.Class<Part>("Part")({ id: Schema.Int }) {}
class Note extends Schema.Class<Note>("Note")({ id: Schema.Int, text: Schema.optionalKey(Schema.String) }) {}
class Whole extends Part.extend<Whole>("Whole")({ name: Schema.String }) {}

interface Tree {
  readonly id: number
  readonly kids?: ReadonlyArray<Tree>
}
const Tree: Schema.Codec<Tree> = Schema.Union([
  Id,
  Schema.Struct({ id: Schema.Int, kids: Schema.Array(Schema.suspend((): Schema.Codec<Tree> => Tree)) })
])

const optional = <S extends Schema.Top>(schema: S) => Schema.Struct({ a: Schema.optional(schema) })
const nullable = optional(Schema.NullOr(Schema.String))

/** `written` is the encoded form, and `older` what a node of the released version decodes from it. */
const cases: ReadonlyArray<{
  readonly what: string
  readonly schema: Schema.Top
  readonly value: unknown
  readonly arrives?: unknown
  readonly written?: unknown
  readonly older?: unknown
}> = [
  { what: "a struct with fewer fields", schema: Schema.Union([Id, Named]), value: { id: 1 } },
  {
    what: "a struct with more fields",
    schema: Schema.Union([Id, Named]),
    value: { id: 1, name: "x" },
    older: { id: 1 }
  },
  {
    what: "a struct with an optional field",
    schema: Schema.Union([Id, Noted]),
    value: { id: 1, note: "x" },
    older: { id: 1 }
  },
  { what: "a struct without its optional field", schema: Schema.Union([Id, Noted]), value: { id: 1 } },
  {
    what: "the largest of three structs",
    schema: Schema.Union([Id, Named, Both]),
    value: { id: 1, name: "x", note: null },
    older: { id: 1 }
  },
  {
    what: "a union in a union",
    schema: Schema.Union([Schema.NullOr(Id), Named]),
    value: { id: 1, name: "x" },
    older: { id: 1 }
  },
  {
    what: "unions in fields and arrays",
    schema: Schema.Struct({ all: Schema.Array(Schema.Union([Id, Named])) }),
    value: { all: [{ id: 1, name: "x" }, { id: 2 }] },
    older: { all: [{ id: 1 }, { id: 2 }] }
  },
  {
    what: "a union in an Option",
    schema: Schema.Option(Schema.Union([Id, Named])),
    value: Option.some({ id: 1, name: "x" }),
    older: Option.some({ id: 1 })
  },
  {
    what: "recursive",
    schema: Tree,
    value: { id: 1, kids: [{ id: 2 }, { id: 3, kids: [{ id: 4 }] }] },
    older: { id: 1 }
  },
  { what: "a class", schema: Schema.Union([Part, Whole]), value: new Part({ id: 1 }) },
  {
    what: "a class with more fields",
    schema: Schema.Union([Part, Whole]),
    value: new Whole({ id: 1, name: "x" }),
    older: new Part({ id: 1 })
  },
  {
    what: "fields of one member",
    schema: Schema.Union([Noted, Mailed]),
    value: { id: 1, mail: "x" },
    older: { id: 1 }
  },
  { what: "fields of both members", schema: Schema.Union([Noted, Mailed]), value: { id: 1 } },
  { what: "a record beside structs", schema: recordOrDated, value: { at: "2020-01-01T00:00:00.000Z" } },
  { what: "a struct without a field that has a default", schema: Schema.Union([Id, Titled]), value: { id: 1 } },
  {
    what: "a struct with a field that has a default",
    schema: Schema.Union([Id, Titled]),
    value: { id: 1, title: "x" },
    older: { id: 1 }
  },
  {
    what: "a class with an optional field",
    schema: Schema.Union([Part, Note]),
    value: new Note({ id: 1, text: "x" }),
    older: new Part({ id: 1 })
  },
  { what: "undefined beside null", schema: nullable, value: { a: undefined }, arrives: {}, written: {}, older: {} },
  { what: "null", schema: nullable, value: { a: null }, written: { a: null } },
  {
    what: "undefined beside null, twice",
    schema: optional(Schema.NullishOr(Schema.Int)),
    value: { a: undefined },
    arrives: {},
    written: {},
    older: {}
  },
  {
    what: "undefined beside anything",
    schema: optional(Schema.Unknown),
    value: { a: undefined },
    arrives: {},
    written: {},
    older: {}
  },
  { what: "undefined alone", schema: optional(Schema.Int), value: { a: undefined }, written: { a: null } }
]

const valueOf = (exit: Exit.Exit<unknown, unknown>): unknown =>
  Exit.isSuccess(exit) ? exit.value : assert.fail(String(exit.cause))

describe("unions with similar members", () => {
  it("decode to the value that was encoded", () => {
    for (const { arrives, older, schema, value, what, written } of cases) {
      const codec = plainCodec(schema)
      const data = valueOf(codec.encode(value))
      if (written !== undefined) assert.deepStrictEqual(data, written, what)
      assert.deepStrictEqual(valueOf(codec.decode(data)), arrives ?? value, what)
      // the released version reads and writes as Effect does
      const released = Schema.toCodecJson(schema) as unknown as Schema.Codec<unknown>
      assert.deepStrictEqual(valueOf(Schema.decodeUnknownExit(released)(data)), older ?? value, `${what}: older nodes`)
      const old = valueOf(Schema.encodeUnknownExit(released)(value))
      const read = valueOf(codec.decode(old))
      if (isDeepStrictEqual(read, arrives ?? value)) continue
      assert.deepStrictEqual(read, valueOf(Schema.decodeUnknownExit(released)(old)), `${what}: from older nodes`)
    }
  })

  it("reject a value that fits no member, with one reason", () => {
    const refused = plainCodec(Schema.Union([Noted, Mailed]), "payload: ").encode({ id: "x", mail: "x" })
    assert.deepStrictEqual(refused, Exit.fail(`payload: Expected number\n  at ["id"]`))
  })

  it("are encoded as Effect encodes them if that is unambiguous", () => {
    const tagged = Schema.Union([
      Schema.TaggedStruct("A", { id: Schema.Int }),
      Schema.TaggedStruct("B", { id: Schema.Int })
    ])
    for (const schema of [tagged, Schema.NullOr(Schema.Date), Schema.Literals(["a", "b"]), Schema.Option(Id), Whole]) {
      assert.strictEqual(plainSchema(schema).ast, Schema.toCodecJson(schema).ast)
    }
  })

  itVirtual("work in calls, on the same node and to another", () => {
    const Part = Schema.Union([Id, Named])
    const Bench = Process.make("Bench", {
      args: { first: Part },
      state: Schema.Array(Part),
      protocol: [
        Rpc.make("Add", { payload: { part: Part }, success: Schema.Array(Part), error: Part }),
        Rpc.make("Each", { success: Part, stream: true })
      ]
    })
    class Benches extends Sworm.Service<Benches>()("Benches", { placement: steer, processes: [Bench] }) {}
    const implementation = Benches.toLayer(Bench, {
      init: ({ args }) => Effect.succeed([args.first]),
      handlers: {
        Add: ({ part }, { state }) =>
          part.id === 0 ? Effect.fail(part) : Ref.updateAndGet(state, (parts) => [...parts, part]),
        Each: (_, { state }) => Stream.unwrap(Effect.map(Ref.get(state), Stream.fromIterable))
      }
    })
    const app = { service: Benches, layer: Layer.provide(Benches.layer, implementation) }
    const named = (id: number) => ({ id, name: `part ${id}` })
    const test = Effect.gen(function* () {
      const { a, b } = yield* startCluster(app, ["a", "b"])
      yield* a.things.register("bench@b", Bench, { first: named(1) })
      const there = a.things.client(Bench, "bench@b")
      const here = b.things.client(Bench, "bench@b")
      assert.deepStrictEqual(yield* there.Add({ part: named(2) }), [named(1), named(2)])
      assert.deepStrictEqual(yield* here.Add({ part: named(3) }), [named(1), named(2), named(3)])
      for (const bench of [here, there]) {
        assert.deepStrictEqual(yield* Effect.flip(bench.Add({ part: named(0) })), named(0))
        assert.deepStrictEqual(yield* Stream.runCollect(bench.Each()), [named(1), named(2), named(3)])
      }
      yield* a.handoff.move("Benches", "bench@b", "a")
      assert.deepStrictEqual(yield* there.Add({ part: { id: 4 } }), [named(1), named(2), named(3), { id: 4 }])
    })
    return Effect.scoped(test)
  })

  it("don't change the process names that keys encode to", () => {
    const keys = makeKeys(Schema.Union([Id, Named, nullable]))
    assert.strictEqual(keys.nameOf({ id: 1, name: "x" }), `{"id":1}`)
    assert.strictEqual(keys.nameOf({ a: undefined }), `{"a":null}`)
  })
})
