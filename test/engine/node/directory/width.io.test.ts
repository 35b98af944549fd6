/** An operation on a few names reads only those, and an operation on all names lets other work run. */
import { describe, expect, it, vi } from "@effect/vitest"
import { Memory, Process, Sworm } from "@sworm/sworm"
import { Effect, Fiber, Layer, Option, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Directory } from "../../../../src/node/directory/directory.ts"
import { WatcherIndex } from "../../../../src/node/directory/watcherIndex.ts"
import { LocalProcesses } from "../../../../src/process/localProcesses.ts"
import { times } from "../../../support/stubs.ts"
import { inside } from "../../load/plant.ts"

const Item = Process.make("Item", { protocol: [Rpc.make("Hang")] })
class Items extends Sworm.Service<Items>()("Items", { processes: [Item] }) {}
const Live = Items.layer.pipe(
  Layer.provide(Items.toLayer(Item, { init: () => Effect.void, handlers: { Hang: () => Effect.never } })),
  Layer.provideMerge(Memory.layer)
)

const withNames = Effect.fnUntraced(function* (count: number) {
  const items = yield* Items
  yield* items.registerAll(Item, times(count, (index) => ({ name: `name-${index}-`, args: {} })))
  yield* items.join("one", "name-7-")
  yield* items.alias("seventh", "name-7-")
  return items
})

describe.each([200, 2000])("with %i names", (count) => {
  it.live("a query by name, alias, group or prefix reads one name", () =>
    Effect.gen(function* () {
      const items = yield* withNames(count)
      const present = (target: Parameters<typeof items.watch>[0]) =>
        Effect.map(Stream.runCollect(Stream.take(items.watch(target), 1)), ([event]) =>
          event?._tag === "Present" ? event.entries : [])
      const [scans, reads] = [vi.spyOn(Directory.prototype, "slots"), vi.spyOn(Directory.prototype, "readSlot")]
      const results = yield* Effect.all([
        ...[{ name: "name-7-" }, { name: "seventh" }, { prefix: "name-7-" }].map(present),
        ...[{ group: "one" }, { prefix: "name-7-" }].flatMap((
          query
        ) => [items.select(query), items.running().select(query)])
      ])
      expect(results.map((entries) =>
        entries.map(({ ref }) => ref.name)
      )).toEqual(times(7, () => ["name-7-"]))
      expect([scans.mock.calls.length, new Set(reads.mock.calls.map(([, name]) => name))]).toEqual([
        0,
        new Set(["name-7-", "seventh"])
      ])
    }).pipe(Effect.ensuring(Effect.sync(vi.restoreAllMocks)), Effect.provide(Live)))

  it.live("the totals and the diagnosis visit no process", () =>
    Effect.gen(function* () {
      const [items, node] = [yield* withNames(count), yield* inside]
      yield* Effect.replicateEffect(items.cast(Item, "name-3-", "Hang"), 3)
      yield* items.unregister("name-5-")
      const scans = (["of", "all"] as const).map((method) => vi.spyOn(LocalProcesses.prototype, method))
      expect(node.processes()).toEqual([{
        sworm: "Items",
        type: "Item",
        status: "running",
        count: count - 1,
        waiting: 2
      }])
      expect(node.obstacles()).toEqual([])
      expect(yield* node.conditions).toMatchObject([{
        processes: count - 1,
        busiest: [{ name: "name-3-", waiting: 2 }]
      }])
      expect(scans.map(({ mock }) => mock.calls.length)).toEqual([0, 0])
    }).pipe(Effect.ensuring(Effect.sync(vi.restoreAllMocks)), Effect.provide(Live)))
})

it.live("a watch of many names lets changes happen while it reads, and reports each of them once", () =>
  Effect.gen(function* () {
    const items = yield* withNames(5000)
    const names = new Set<string>()
    let presentCount = 0
    const watching = yield* Effect.forkChild(
      Stream.runForEach(
        Stream.takeUntil(items.watch("everything"), (event) => "entry" in event && event.entry.ref.name === "last"),
        (event) =>
          Effect.sync(() => {
            if (event._tag === "Present") presentCount = event.entries.map(({ ref }) => names.add(ref.name)).length
            else if (event._tag === "Unregistered") expect(names.delete(event.before.ref.name)).toBe(true)
            else expect(names.size + 1).toBe(names.add(event.entry.ref.name).size)
          })
      ),
      { startImmediately: true }
    )
    let changeCount = 0
    for (; presentCount === 0; changeCount++) {
      yield* items.register(`added-${changeCount}`, Item, {})
      yield* Effect.andThen(items.unregister(`name-${100 + changeCount}-`), Effect.yieldNow)
    }
    yield* Effect.andThen(items.register("last", Item, {}), Fiber.join(watching))
    expect(changeCount).toBeGreaterThan(1)
    expect(names).toEqual(new Set((yield* items.registered).map(({ name }) => name)))
  }).pipe(Effect.provide(Live)))

it.live("a plan for many names lets other work run, and begins from the loads of that moment", () =>
  Effect.gen(function* () {
    const items = yield* withNames(5000)
    const planning = yield* Effect.forkChild(items.plan({ with: [{ id: "other" }] }), { startImmediately: true })
    expect(planning.pollUnsafe()).toBeUndefined()
    yield* items.register("late", Item, {})
    const { loads } = Option.getOrThrow(yield* Fiber.join(planning))
    expect([...loads.values()].reduce((sum, load) => sum + load)).toBe(5000)
  }).pipe(Effect.provide(Live)))

it("the index of watchers finds those of a name, its aliases and its prefixes", () => {
  const index = new WatcherIndex<string>()
  for (const name of ["ab", "abc", "x"]) index.add({ name }, `name ${name}`)
  for (const prefix of ["a", "ab", "b", "abc"]) index.add({ prefix }, `prefix ${prefix}`)
  expect(index.of("ab", ["x"])).toEqual(new Set(["name ab", "name x", "prefix a", "prefix ab"]))
  index.delete({ prefix: "a" }, "prefix a")
  expect(["a", "b1", "x", "x1"].map((name) => index.covers(name))).toEqual([false, true, true, false])
})
