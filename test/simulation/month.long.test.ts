// Nightly only.
// A cluster ages for a month, and stops growing. A quarter of an hour of each day is simulated; the wall clocks skip the rest.
import { assert } from "@effect/vitest"
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Activity, DurableClock, Workflow } from "effect/workflow"
import v8 from "node:v8"
import { Collection, Memory, Node, Process, Sends, SnapshotStore, Sworm } from "@sworm/sworm"
import { Engine } from "@sworm/sworm/backend"
import { Simulation } from "@sworm/sworm/testing"
import * as Workflows from "@sworm/sworm/workflow"
import { ITEMS } from "../../src/model/rows/transactions.ts"
import * as VirtualNetwork from "../../src/VirtualNetwork.ts"
import { usedBytes } from "../support/heap.ts"
import { needing, onNode } from "../support/needs.ts"
import { upTo } from "../engine/durable/data/shelves.ts"

const DAY_MS = 86_400_000
const SIMULATED_MS = 15 * 60_000
const CARTS_A_DAY = 10
const TILLS = 30

const Pay = Rpc.make("Pay", { payload: { id: Schema.String }, success: Schema.String, primaryKey: ({ id }) => id })
const Till = Process.make("Till", { state: Schema.Int, protocol: [Pay, Rpc.make("Add")] })
const Cart = Process.make("Cart", { state: Schema.Int, protocol: [Pay, Rpc.make("End")] })
const lines = Collection.of(Cart, "lines", Schema.String)
class Shop extends Sworm.Service<Shop>()("Shop", { processes: [Till, Cart], durable: true }) {}
const Order = Workflow.make("Order", { payload: { id: Schema.String }, idempotencyKey: ({ id }) => id })

const init = () => Effect.succeed(0)
const TillLayer = Shop.toLayer(Till, {
  init,
  handlers: { Pay: ({ id }) => Effect.succeed(id.padEnd(1000)), Add: (_, { state }) => Ref.update(state, (n) => n + 1) }
})
const CartLayer = Shop.toLayer(Sends.from(Cart, [Till]), {
  init,
  handlers: {
    Pay: Effect.fnUntraced(function* ({ id }, self) {
      yield* lines.set(self, id, "tea")
      yield* self.send(Till, "till 0", "Add", undefined)
      yield* self.timers.after("End", "3 minutes")
      return id
    }),
    End: (_, self) => self.stop
  },
  returned: ({ detail }) => Effect.die(detail)
})
const OrderLayer = Order.toLayer(() =>
  Effect.andThen(
    Activity.make({ name: "Pack", execute: Effect.void }),
    DurableClock.sleep({ name: "Ship", duration: "2 minutes" })
  )
)
const App = Layer.merge(
  Layer.provide(Shop.layer, [TillLayer, CartLayer]),
  Layer.provideMerge(OrderLayer, Workflows.layer())
)
type Services = Layer.Success<typeof App> | SnapshotStore.SnapshotStore

const idsOf = (day: number) => upTo(CARTS_A_DAY).map((n) => `${day}/${n}`)

/** Each day calls the same tills, and leaves answers in one that never wakes again. */
const workOf = Effect.fnUntraced(function* (day: number) {
  const shop = yield* Shop
  for (const n of upTo(TILLS)) yield* shop.ensure(Till, `till ${n}`, {}).Add()
  if (day === 1) { for (const n of upTo(30, 1)) yield* shop.ensure(Till, `day ${n}`, {}).Add() }
  for (const id of idsOf(day)) {
    yield* shop.ensure(Till, `day ${day}`, {}).Pay({ id })
    yield* shop.ensure(Cart, id, {}).Pay({ id })
    yield* Order.execute({ id }, { discard: true })
  }
})

const sizeOfStores = Effect.gen(function* () {
  const { names, range } = yield* SnapshotStore.SnapshotStore
  const rows = yield* Effect.forEach(
    [ITEMS, "Shop", "workflow/Order"],
    (sworm) => range({ sworm, from: "", to: undefined, limit: 1e6 })
  )
  // the records of ended names are in no list
  const ids = upTo(30, 1).flatMap(idsOf)
  const records = [
    ...yield* names.list("Shop", { limit: 1e6 }),
    ...yield* names.read("Shop", ids),
    ...yield* names.read("workflow/Order", yield* Effect.forEach(ids, (id) => Order.executionId({ id })))
  ]
  const sizes = [...rows.flat().map(([, data]) => data.length), ...records.flatMap((one) => one?.data.length ?? [])]
  return { rows: sizes.length, bytes: sizes.reduce((sum, size) => sum + size) }
})

/** The heap without compiled code, which grows as long as V8 optimizes. */
const sizeOfHeap = (): number => usedBytes() - v8.getHeapCodeStatistics().code_and_metadata_size

const age = async (backend: string): Promise<void> => {
  let skippedMs = 0
  const world = new Simulation.World<Services, unknown>({
    seed: 1,
    node: (id, seeds, machine, stores) => {
      machine.jump(skippedMs)
      const node = backend === "gossip"
        ? Memory.layerNode({ id, seeds, preset: "wan" })
        : Engine.layerOnStore(stores.strict, { leaseTtl: "10 seconds" }).pipe(
          Layer.provide(VirtualNetwork.layerTransportOn(id)),
          Layer.provide(Node.layer({ id }))
        )
      return App.pipe(Layer.provide(node), Layer.provideMerge(stores.layer))
    }
  })
  const pass = (ms: number, isDone?: () => boolean) => world.timeline.pass(world.timeline.nowMs + ms, isDone)
  const run = async <A>(id: string, effect: Effect.Effect<A, unknown, Services>): Promise<A> => {
    const running = world.run(id, effect)!
    await pass(60_000, () => running.exit !== undefined)
    return Effect.runSync(running.exit!)
  }

  // one node stays for the whole month, so that its heap ages; the other is deployed anew each day
  world.start("old", [])
  const sizes = []
  for (const day of upTo(30, 1)) {
    const id = `new${day}`
    const { machine } = world.start(id, ["old"])
    await pass(30_000)
    await run(id, workOf(day))
    await pass(5 * 60_000)
    day % 5 === 0 ? world.crash(id) : world.leave(id)
    await pass(SIMULATED_MS - 330_000)
    world.crash(id)
    world.nodes.delete(id)
    world.timeline.machines.splice(world.timeline.machines.indexOf(machine), 1)
    world.stores.compact()
    if (day === 20 || day === 30) sizes.push({ ...await run("old", sizeOfStores), heap: sizeOfHeap() })
    skippedMs += DAY_MS - SIMULATED_MS
    world.nodes.get("old")!.machine.jump(DAY_MS - SIMULATED_MS)
  }
  for (const what of ["rows", "bytes", "heap"] as const) assert.isAtMost(sizes[1]![what], 1.1 * sizes[0]![what], what)
  // most of the heap is modules, a tenth of which would hide a leak. Runs differ by a megabyte
  assert.isBelow(sizes[1]!.heap - sizes[0]!.heap, 3_000_000)
}

for (const backend of ["a strict backend", "gossip"]) {
  needing(onNode).it(
    `rows, bytes and heap don't grow after day 20 of a simulated month, on ${backend}`,
    () => age(backend),
    600_000
  )
}
