// Projections on one node. The `TestClock` is never adjusted, so `caughtUp` must work without the passing of time.
import { assert, it } from "@effect/vitest"
import { Cause, Effect, Latch, Layer, Schema, Stream } from "effect"
import { Index, Memory, Process, Sworm } from "@sworm/sworm"
import * as Projection from "@sworm/sworm/projection"
import * as Setup from "@sworm/sworm/setup"
import { billing, MemoryTable, namesOf, plainProgram, projectedProgram } from "./billing.ts"

const same = assert.deepStrictEqual
const { Billing, Report, add, caughtUp, end, rebuild } = billing
const Node = Setup.layer({ database: ":memory:" })

const withTable = <A, E>(
  use: (table: MemoryTable) => Effect.Effect<A, E, Layer.Success<typeof billing.layer>>,
  table = new MemoryTable(),
  program = billing
) => Effect.provide(use(table), Layer.provide(program.writingTo(table), Node))

it.effect("a table has each change and each deletion when caughtUp returns", () =>
  withTable(Effect.fnUntraced(function* (table) {
    yield* Effect.all([add("ada", "bo", "bo"), caughtUp])
    same(table.totals, { ada: 1, bo: 2 })
    yield* Effect.all([end("ada"), caughtUp])
    same(table.totals, { bo: 2 })
  })))

it.effect("a process for which the function returns undefined loses its row", () =>
  withTable(
    Effect.fnUntraced(function* (table) {
      yield* Effect.all([add("ada", "bo"), caughtUp, add("bo"), caughtUp])
      same(table.totals, { ada: 1 })
    }),
    undefined,
    projectedProgram((total) => total > 1 ? undefined : { total })
  ))

it.effect("a rebuild fills an emptied table from more than one page of processes", () =>
  withTable(Effect.fnUntraced(function* (table) {
    yield* Effect.all([add(...namesOf(110)), caughtUp])
    table.rows.clear()
    yield* rebuild()
    same(table.rows.size, 110)
  })))

it.effect("a row that was in the table before the projection stays, until an operator has it deleted", () =>
  withTable(
    Effect.fnUntraced(function* (table) {
      yield* add(...namesOf(20))
      for (const wait of [caughtUp, rebuild()]) {
        assert.match((yield* Effect.flip(wait)).message, /has not deleted 1 row .* --delete-unknown/)
        same(table.rows.size, 21)
      }
      yield* rebuild({ deleteUnknown: true })
      same([table.rows.size, table.rows.has("foreign")], [20, false])
      // The permission was for one comparison.
      for (const name of ["x", "y", "z"]) table.rows.set(name, { total: 0, version: 0 })
      assert.match((yield* Effect.flip(rebuild())).message, /has not deleted 3 rows/)
    }),
    new MemoryTable(["foreign"])
  ))

it.effect("a plain rebuild withdraws the permission to delete unknown rows, even during the comparison", () => {
  const [table, isListing, mayList] = [new MemoryTable(["foreign"]), Latch.makeUnsafe(), Latch.makeUnsafe(true)]
  const names = Stream.unwrap(Effect.as(Effect.andThen(isListing.open, mayList.await), table.names))
  return withTable(
    Effect.fnUntraced(function* () {
      yield* Effect.all([Effect.flip(caughtUp), isListing.close, mayList.close])
      yield* Effect.raceFirst(rebuild({ deleteUnknown: true }), isListing.await)
      yield* Effect.all([Projection.rebuild(Billing, Report), mayList.open, Effect.ignore(caughtUp)])
      same([...table.rows.keys()], ["foreign"])
    }),
    Object.assign(table, { names })
  )
})

it.effect("a change has the typed key of its process, and other process types cause no change", () => {
  const [Seat, Door] = [
    Process.make("Seat", { state: Schema.Int, protocol: [] }),
    Process.make("Door", { state: Schema.Int, protocol: [] })
  ]
  const Price = Projection.of(Seat, "price", Schema.Int, (price) => price)
  const key = Schema.Struct({ row: Schema.Int })
  class Hall extends Sworm.Service<Hall>()("Hall", { processes: [Seat, Door], key, durable: true }) {}
  const seen = new Map<number | undefined, unknown>()
  const implementation = { init: () => Effect.succeed(9), handlers: {} }
  const App = Projection.layer(Hall, Price, {
    write: (changes) => Effect.sync(() => changes.forEach(({ key, name, row }) => seen.set(key?.row, [name, row]))),
    names: Stream.empty
  }).pipe(
    Layer.provideMerge(Hall.layer),
    Layer.provide([Hall.toLayer(Seat, implementation), Hall.toLayer(Door, implementation)]),
    Layer.provide(Node)
  )
  // @ts-expect-error: the sworm lacks this projection's process type
  Projection.caughtUp(Hall, Report)
  return Effect.gen(function* () {
    yield* Hall.use((hall) => Effect.all([hall.register({ row: 1 }, Seat, {}), hall.register({ row: 2 }, Door, {})]))
    yield* Projection.caughtUp(Hall, Price)
    same([...seen], [[1, ['{"row":1}', 9]]])
  }).pipe(Effect.provide(App))
})

it("a projection needs a name of its own, which an index may share", () => {
  const { Account } = projectedProgram()
  for (const name of ["report", "", "a\nb"]) {
    assert.throws(() => Projection.of(Account, name, Schema.Int, () => 1), /no other projection/)
  }
  Index.of(Account, "report", () => [])
})

it("sqlTable rejects a schema or options that don't describe a table", () => {
  const List = Projection.of(plainProgram().Account, "list", Schema.Array(Schema.Int), () => [])
  assert.throws(() => Projection.sqlTable(List, { table: "t" }), /must be a struct/)
  assert.throws(() => Projection.sqlTable(Report, "t" as never), /option table/)
  assert.throws(() => Projection.sqlTable(Report, { table: "t", nameColumn: "total" }), /"total" is used twice/)
  assert.throws(() => Projection.sqlTable(Report, { table: "t", tombstones: "t" }), /of their own/)
})

it.effect("Projection.layer fails at the start on a layerClient or without `write`, and says why", () =>
  Effect.gen(function* () {
    const reasonOf = (layer: Layer.Layer<never, unknown>) =>
      Effect.map(Effect.flip(Effect.sandbox(Layer.build(layer))), Cause.pretty)
    const onClient = Layer.provide(Projection.layer(Billing, Report, new MemoryTable()), Billing.layerClient)
    assert.match(yield* reasonOf(Layer.provide(onClient, Memory.layer)), /not its layerClient/)
    assert.match(yield* reasonOf(Layer.provide(billing.writingTo({} as never), Node)), /needs the function write/)
  }))
