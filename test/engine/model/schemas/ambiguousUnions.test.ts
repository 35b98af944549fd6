// A union whose values would be misread stops the start, and its error strands no stored data.
import { assert, describe, it } from "@effect/vitest"
import { Cause, Effect, Exit, Layer, Option, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Collection, Fenced, Memory, Process, Sends, Sworm, SwormError, Versions, View } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { ambiguousUnions } from "../../../../src/model/schemas/ambiguousUnions.ts"
import { plainCodec } from "../../../../src/model/schemas/plainCodec.ts"
import { itVirtual } from "../../../support/virtualTime.ts"

const Price = Schema.Union([Schema.BigInt, Schema.String])
class Part extends Schema.Class<Part>("Part")({ id: Schema.Int }) {}
class Note extends Schema.Class<Note>("Note")({ id: Schema.Int }) {}

const unionsOf = (schema: Schema.Top) => ambiguousUnions(plainCodec(schema).schema)

/** Evaluates a suggested schema as a user would write it, with `Schema.Int` for the dots. */
const follow = (reader: string): Schema.Top =>
  new Function("Schema", `return ${reader.replace("…", "Schema.Int")}`)(Schema)

type Place = (schema: Schema.Top) => Schema.Top
const places: ReadonlyArray<readonly [string, Place, (value: unknown) => unknown]> = [
  ["the whole value", (schema) => schema, (value) => value],
  ["a field", (at) => Schema.Struct({ at }), (at) => ({ at })],
  ["an element", Schema.Array, (value) => [value]],
  ["a value of a record", (schema) => Schema.Record(Schema.String, schema), (at) => ({ at })],
  ["an Option", Schema.Option, Option.some]
]

/** Ambiguous unions, each with values, and with what the suggested schema reads for those values. */
const unions: ReadonlyArray<readonly [Schema.Top, written: ReadonlyArray<unknown>, read: ReadonlyArray<unknown>]> = [
  [Schema.NullishOr(Schema.Int), [5, null, undefined], [5, null, null]],
  [Schema.Union([Schema.Undefined, Schema.Null, Schema.Int]), [5, null, undefined], [5, null, null]],
  [Price, ["007", 7n], ["007", "7"]],
  [Schema.NullOr(Price), ["007", 7n, null], ["007", "7", null]],
  [Schema.NullishOr(Price), ["007", null, undefined], ["007", null, null]],
  [Schema.Union([Schema.Date, Schema.String, Schema.Int]), [new Date(0), 5], ["1970-01-01T00:00:00.000Z", 5]],
  [Schema.Union([Schema.Number, Schema.String]), [1.5, "NaN", Infinity], [1.5, "NaN", "Infinity"]],
  [Schema.Union([Schema.String, Schema.Number, Schema.Boolean]), [NaN, true], ["NaN", true]],
  [Schema.Union([Schema.Array(Schema.Number), Schema.Array(Schema.String)]), [[1, NaN]], [[1, "NaN"]]],
  [Schema.Union([Part, Note]), [new Note({ id: 5 })], [{ id: 5 }]]
]

/** Writes a value with one schema, passes it through JSON as a store would, and reads it with another. */
const reread = (before: Schema.Top, after: Schema.Top, value: unknown): unknown => {
  const stored = JSON.stringify(Effect.runSync(plainCodec(before).encode(value)))
  return Effect.runSync(plainCodec(after).decode(JSON.parse(stored)))
}

describe("the schema that is suggested for an ambiguous union", () => {
  it.each(places)("is accepted, and reads what the union has stored as %s", (_, place, wrap) => {
    for (const [union, written, read] of unions) {
      const [finding, ...others] = unionsOf(place(union))
      const replacement = place(follow(finding!.reader))
      assert.isEmpty([...others, ...unionsOf(replacement)])
      assert.deepStrictEqual(written.map((value) => reread(place(union), replacement, wrap(value))), read.map(wrap))
    }
  })

  it("keeps undefined and null apart in a field", () => {
    const { reader } = unionsOf(Schema.Struct({ at: Schema.NullishOr(Schema.Int) }))[0]!
    assert.strictEqual(reader, "Schema.optional(Schema.NullOr(…))")
    const schema = Schema.Struct({ at: follow(reader) })
    assert.deepStrictEqual([{ at: undefined }, { at: null }].map((value) => reread(schema, schema, value)), [{}, {
      at: null
    }])
  })

  it.each([Schema.optional, Schema.optionalKey])("reads a field that was left out", (optional) => {
    for (const union of [Price, Schema.NullishOr(Price)]) {
      const before = Schema.Struct({ at: optional(union) })
      const after = Schema.Struct({ at: follow(unionsOf(before)[0]!.reader) })
      assert.deepStrictEqual([{}, { at: "007" }].map((value) => reread(before, after, value)), [{}, { at: "007" }])
    }
  })
})

it("a transformation that gives the confused members one meaning is accepted, and others are not", () => {
  assert.isEmpty(unionsOf(Schema.Struct({ at: Schema.OptionFromNullishOr(Schema.Int) })))
  assert.isEmpty(unionsOf(Schema.Struct({ at: Schema.OptionFromOptionalNullOr(Schema.Int) })))
  assert.strictEqual(unionsOf(Schema.OptionFromNullOr(Price))[0]?.reader, "Schema.NullOr(Schema.String)")
})

it("recursive containers are checked to an end", () => {
  const Tree: Schema.Top = Schema.Option(
    Schema.Struct({ left: Schema.suspend(() => Tree), right: Schema.suspend(() => Tree) })
  )
  assert.isEmpty(unionsOf(Tree))
  assert.lengthOf(unionsOf(Schema.Struct({ tree: Tree, price: Price })), 1)
})

const refusalOf = <A, E>(effect: Effect.Effect<A, E>): Effect.Effect<string> =>
  Effect.map(Effect.exit(effect), (exit) => {
    const error = Exit.isFailure(exit) ? Cause.squash(exit.cause) : undefined
    assert.instanceOf(error, SwormError.InvalidInput)
    return String(error)
  })

const start = (type: Process.Any, metadata?: Schema.Top) => {
  class Shops extends Sworm.Service<Shops>()("Shops", { processes: [type], ...metadata && { metadata } }) {}
  return Effect.scoped(Layer.build(Layer.provide(Shops.layerClient, Memory.layerTest)))
}

itVirtual("an ambiguous union stops the start of a node, wherever the sworm has it", () =>
  Effect.gen(function* () {
    const shop = (definition: object) => Process.make("Shop", { state: Schema.Int, protocol: [], ...definition })
    const [withCollection, withView] = [shop({}), shop({})]
    Collection.of(withCollection, "prices", Price)
    View.of(withView, "Last", Price, String)
    const starts = {
      'args of "Shop", at "price"': start(shop({ args: { price: Price } })),
      'state of "Shop"': start(shop({ state: Price })),
      'collection "prices" of "Shop"': start(withCollection),
      'view "Last" of "Shop"': start(withView),
      'payload of "Buy" of "Shop", at "price"': start(
        shop({ protocol: [Rpc.make("Buy", { payload: { price: Price } })] })
      ),
      'reply to "Buy" of "Shop"': start(shop({ protocol: [Rpc.make("Buy", { success: Price })] })),
      'elements of "Buy" of "Shop"': start(shop({ protocol: [Rpc.make("Buy", { success: Price, stream: true })] })),
      'errors of "Buy" of "Shop"': start(shop({ protocol: [Rpc.make("Buy", { error: Price })] })),
      metadata: start(shop({}), Price),
      value: Effect.provide(
        Fenced.make({ sworm: "Shops", name: "a", token: undefined as never }, Price),
        Fenced.layerMemory
      )
    }
    for (const [place, started] of Object.entries(starts)) {
      assert.include(
        yield* refusalOf(started as Effect.Effect<unknown>),
        `In the ${place}, "5" is read as 5n: use Schema.String.`
      )
    }
  }))

it("a state whose earlier version is ambiguous starts, and is read", () => {
  const protocol = [Rpc.make("Show", { success: Schema.String })] as const
  const program = <S extends Schema.Codec<unknown, unknown>>(
    definition: { readonly state: S; readonly versions?: Versions.VersionList<S["Type"]> },
    initial: S["Type"]
  ) => {
    const Box = Process.make("Box", { ...definition, protocol })
    class Boxes extends Sworm.Service<Boxes>()("Boxes", { processes: [Box], durable: true }) {}
    const layer = Boxes.toLayer(Box, {
      init: () => Effect.succeed(initial),
      handlers: { Show: (_, { state }) => Effect.map(Ref.get(state), (value) => JSON.stringify(value)) }
    })
    return { Box, Boxes, Live: Layer.provide(Boxes.layer, layer) }
  }
  // A string is stored just as the ambiguous union has stored it.
  const before = program({ state: Schema.String }, "cheap")
  const Tagged = Schema.TaggedUnion({ Cents: { value: Schema.BigInt }, Text: { value: Schema.String } })
  const versions = Versions.from(Price).to(
    Tagged,
    (value) => typeof value === "string" ? { _tag: "Text" as const, value } : { _tag: "Cents" as const, value }
  )
  const after = program({ state: Tagged, versions }, { _tag: "Text", value: "lost" })
  return TestCluster.run(before.Live, { nodes: ["a"] }, function* (cluster) {
    const box = cluster.client(before.Boxes).ensure(before.Box, "one", {})
    yield* box.Show()
    yield* cluster.restart("a", { program: after.Live })
    assert.strictEqual(yield* box.Show(), '{"_tag":"Text","value":"cheap"}')
  })
})

it("args, a timer and a send that were stored as NullishOr are read with optional(NullOr)", () => {
  /** Builds a program whose process notes each value that it reads. Its `Begin` stores `value` in a timer and in a send. */
  const program = (at: Schema.Codec<unknown, unknown>, value: unknown, read: Array<unknown>) => {
    const protocol = [Rpc.make("Begin"), Rpc.make("Note", { payload: { at } })] as const
    const Clerk = Process.make("Clerk", { args: { at }, state: Schema.Int, protocol })
    const Archive = Process.make("Archive", { state: Schema.Int, protocol: [protocol[1]] })
    class Clerks extends Sworm.Service<Clerks>()("Clerks", { processes: [Clerk], durable: true }) {}
    class Archives extends Sworm.Service<Archives>()("Archives", { processes: [Archive], durable: true }) {}
    const note = (place: string, { at }: { readonly at: unknown }) => Effect.sync(() => void read.push([place, at]))
    const archive = Archives.receiver(Archive)
    const ClerkLayer = Clerks.toLayer(Sends.from(Clerk, [archive]), {
      init: ({ args }) => Effect.as(note("args", args), 0),
      handlers: {
        Begin: (_, self) =>
          Effect.andThen(
            self.timers.after("Note", "1 minute", { at: value }),
            self.send(archive, "a", "Note", { at: value }, { start: {} })
          ),
        Note: (payload) => note("timer", payload)
      },
      returned: () => Effect.void
    })
    const ArchiveLayer = Archives.toLayer(Archive, {
      init: () => Effect.succeed(0),
      handlers: { Note: (payload) => note("send", payload) }
    })
    const clerks = Layer.provide(Clerks.layer, ClerkLayer)
    return { Clerk, Clerks, clerks, all: Layer.merge(clerks, Layer.provide(Archives.layer, ArchiveLayer)) }
  }
  // This schema starts, and stores `None` exactly as `NullishOr` stores `undefined`. The send waits for a host of its receiver.
  const before = program(Schema.OptionFromNullishOr(Schema.Int), Option.none(), [])
  const read: Array<unknown> = []
  const after = program(Schema.optional(Schema.NullOr(Schema.Int)), undefined, read)
  return TestCluster.run(before.clerks, { nodes: ["a"] }, function* (cluster) {
    yield* cluster.client(before.Clerks).ensure(before.Clerk, "one", { at: Option.none() }).Begin()
    yield* cluster.restart("a", { program: after.all })
    yield* cluster.advance("2 minutes")
    assert.includeDeepMembers(read, [["args", null], ["timer", null], ["send", null]])
  })
})
