// `args` takes fields or a `Schema.Struct`, with the same types and the same behaviour.
import { assert, it } from "@effect/vitest"
import { Effect, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { expectTypeOf } from "vitest"
import { Memory, Process, Sworm } from "@sworm/sworm"

const protocol = [Rpc.make("Width", { success: Schema.Int })] as const
const fields = { from: Schema.Int, to: Schema.Int }
const ByFields = Process.make("Range", { args: fields, protocol })
const ByStruct = Process.make("Range", { args: Schema.Struct(fields), protocol })

const widthOf = (Range: typeof ByFields, args: typeof ByFields.args.Type): Effect.Effect<number, Error> => {
  class Ranges extends Sworm.Service<Ranges>()("Ranges", { processes: [Range] }) {}
  const RangeLayer = Ranges.toLayer(Range, {
    init: () => Effect.void,
    handlers: { Width: (_, { args }) => Effect.succeed(args.to - args.from) }
  })
  return Effect.provide(
    Effect.flatMap(Ranges, (ranges) => ranges.ensure(Range, "one", args).Width()),
    Ranges.layer.pipe(Layer.provide(RangeLayer), Layer.provide(Memory.layer))
  )
}

it.effect("args accept a Schema.Struct as well as its fields", () =>
  Effect.gen(function* () {
    expectTypeOf(ByStruct).toEqualTypeOf(ByFields)
    for (const Range of [ByFields, ByStruct]) {
      assert.strictEqual(yield* widthOf(Range, { from: 2, to: 9 }), 7)
      assert.include((yield* Effect.flip(widthOf(Range, { from: 2, to: 2.5 }))).message, "integer")
    }
  }))

it.effect("the checks of a Schema.Struct are applied when it is used as the args of a process type", () =>
  Effect.gen(function* () {
    const args = Schema.Struct(fields).check(Schema.makeFilter(({ from, to }) => from <= to || "the range is reversed"))
    const Range = Process.make("Range", { args, protocol })
    assert.strictEqual(yield* widthOf(Range, { from: 2, to: 9 }), 7)
    assert.include((yield* Effect.flip(widthOf(Range, { from: 9, to: 2 }))).message, "the range is reversed")
  }))

it("fields of args may have the same names as the members of Schema.Struct", () => {
  const args = { fields: Schema.Struct(fields), ast: Schema.String, Type: Schema.Int }
  const Form = Process.make("Form", { args, protocol })
  expectTypeOf(Form.args).toEqualTypeOf<Schema.Struct<typeof args>>()
  assert.deepStrictEqual(Form.args.fields, args)
})

it("args that aren't a struct are rejected, and the error names the option and the type", () => {
  class Bounds extends Schema.Class<Bounds>("Bounds")(fields) {}
  const message = 'option args of "Range": give a Schema.Struct, or fields'
  // @ts-expect-error: a number has no fields
  assert.throws(() => Process.make("Range", { args: Schema.Int, protocol }), message)
  // @ts-expect-error: a class is not a struct
  assert.throws(() => Process.make("Range", { args: Bounds, protocol }), message)
})

it("a generic function can pass fields or a whole definition to Process.make", () => {
  const byFields = <Args extends Schema.Struct.Fields>(args: Args) => Process.make("Range", { args, protocol })
  const byDefinition = <Args extends Schema.Struct.Fields>(
    definition: Process.Definition<Args, Schema.Void, typeof protocol>
  ) => Process.make("Range", definition)
  expectTypeOf(byFields(fields)).toEqualTypeOf(ByFields)
  expectTypeOf(byDefinition({ args: fields, protocol })).toEqualTypeOf(ByFields)
})
