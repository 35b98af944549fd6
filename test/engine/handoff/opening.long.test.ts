// Processes that have moved, and are still opening their resource on the new node.
import { assert, it } from "@effect/vitest"
import { Effect, Layer, Ref } from "effect"
import { type Process, Sworm } from "@sworm/sworm"
import { itVirtual } from "../../support/virtualTime.ts"
import { Camera, CameraRack, type Client, cluster, KeptCamera } from "../cameras.ts"
import { EngineCluster } from "../engineCluster.ts"
import { type App, Stage, startCluster, steer, TIMEOUT_MS, until } from "../support.ts"

const handlers = {
  Count: (_: unknown, { state }: Process.Self<number>) => Ref.get(state),
  Args: () => Effect.succeed(""),
  Break: () => Effect.die("dropped")
}

/** Cameras that move to the node in their name as soon as it joins. */
class Roaming extends Sworm.Service<Roaming>()("Cameras", { processes: [Camera], placement: steer }) {}

const roamingOn = (rack: CameraRack, node: string): App<Roaming, Client> => {
  const implementation = Roaming.toLayer(Camera, ({ args }) => rack.connect(args.address, node), {
    init: ({ handoff }) => Effect.succeed(handoff ?? 0),
    handlers: { ...handlers, Snap: (_, { held }) => held.snap }
  })
  return { service: Roaming, layer: Layer.provide(Roaming.layer, implementation) }
}

itVirtual(
  "a process whose resource can't be opened on its new node continues on a third one",
  () =>
    Effect.gen(function* () {
      const rack = new CameraRack()
      const { a, b, c } = yield* cluster(rack, ["a", "b", "c"])
      yield* a.things.register("cam@a", Camera, { address: "garden" })
      yield* a.things.client(Camera, "cam@a").Snap()
      rack.shut.add("b")
      yield* a.handoff.cordon("a")
      yield* a.handoff.move("Cameras", "cam@a", "b")
      assert.strictEqual(yield* b.things.client(Camera, "cam@a").Snap(), "garden by c")
      assert.strictEqual(yield* c.things.client(Camera, "cam@a").Count(), 2)
      // once more after the first has refused it
      assert.strictEqual(rack.stage.count("garden shut to b"), 2)
    }).pipe(Effect.scoped)
)

itVirtual(
  "a node that leaves hands over a process that is still opening its resource, with its state",
  () =>
    Effect.gen(function* () {
      const rack = new CameraRack()
      const { a, b } = yield* cluster(rack, ["a", "b"])
      yield* a.things.register("cam@a", Camera, { address: "garden" })
      yield* a.things.client(Camera, "cam@a").Snap()
      rack.slowMs.set("b", 1500)
      yield* a.handoff.move("Cameras", "cam@a", "b")
      yield* b.stop
      assert.strictEqual(yield* a.things.client(Camera, "cam@a").Count(), 1)
    }).pipe(Effect.scoped)
)

itVirtual(
  "a process that is deleted while it opens its resource closes before its successor opens",
  () =>
    Effect.gen(function* () {
      const rack = new CameraRack()
      const { a } = yield* cluster(rack, ["a", "b"])
      yield* a.things.register("cam@a", Camera, { address: "garden" })
      rack.slowMs.set("b", 300)
      yield* a.handoff.move("Cameras", "cam@a", "b")
      yield* a.things.unregister("cam@a")
      yield* a.things.register("cam@a", Camera, { address: "garden" })
      assert.deepStrictEqual(rack.stage.lines, [
        "garden open on a",
        "garden Moved: garden by a",
        "garden closed on a",
        "garden open on b",
        "garden closed on b",
        "garden open on a"
      ])
    }).pipe(Effect.scoped)
)

itVirtual(
  "the state of a process that was opening its resource survives its node, even after its previous node has left",
  () =>
    Effect.gen(function* () {
      const rack = new CameraRack()
      const { a, b, c } = yield* cluster(rack, ["a", "b", "c", "d"])
      yield* a.things.register("cam@a", KeptCamera, { address: "garden" })
      yield* a.things.client(KeptCamera, "cam@a").Snap()
      rack.slowMs.set("b", 5000)
      yield* a.handoff.move("Cameras", "cam@a", "b")
      yield* a.stop
      const keptBy = Effect.map(c.supervisor.explain("Cameras", "cam@a"), (explained) => explained.keptBy.join())
      yield* until("the third node keeps it", Effect.map(keptBy, (nodes) => nodes === "c"))
      yield* b.kill
      assert.strictEqual(yield* c.things.client(KeptCamera, "cam@a").Count(), 1)
    }).pipe(Effect.scoped)
)

itVirtual(
  "a process that failed to open its resource on its home stays in place when nodes join",
  () =>
    Effect.gen(function* () {
      const rack = new CameraRack()
      rack.shut.add("b")
      const { add, nodes, together } = yield* startCluster(roamingOn(rack, "a"), ["a"])
      const { things } = nodes[0]!
      yield* things.register("cam@b", Camera, { address: "garden" })
      yield* things.register("cam@c", Camera, { address: "street" })
      yield* add("b", roamingOn(rack, "b"))
      yield* until("it is back", Effect.sync(() => rack.stage.count("garden open on a") === 2))
      yield* add("c", roamingOn(rack, "c"))
      yield* together
      yield* until("the other has moved", Effect.sync(() => rack.stage.count("street open on c") === 1))
      assert.strictEqual(yield* things.client(Camera, "cam@b").Snap(), "garden by a")
      assert.strictEqual(rack.stage.count("garden shut to b"), 1)
    }).pipe(Effect.scoped)
)

itVirtual("`stop` isn't called for a process that is still opening its resource", () =>
  Effect.gen(function* () {
    const stage = new Stage()
    class Slow extends Sworm.Service<Slow>()("Cameras", { processes: [Camera], placement: steer }) {}
    const implementation = Slow.toLayer(Camera, () => Effect.uninterruptible(stage.pass("opening")), {
      init: () => Effect.succeed(0),
      handlers: { ...handlers, Snap: () => Effect.succeed("") },
      stop: (reason) => stage.note(`stop ${reason}`)
    })
    const app: App<Slow, Client> = { service: Slow, layer: Layer.provide(Slow.layer, implementation) }
    const { a } = yield* startCluster(app, ["a"])
    yield* Effect.forkScoped(Effect.ignore(a.things.register("cam@a", Camera, { address: "garden" })))
    yield* stage.happened("at opening")
    // the node doesn't wait for ever
    yield* a.stop
    assert.deepStrictEqual(stage.lines, ["at opening"])
    yield* stage.open("opening")
  }).pipe(Effect.scoped))

it("a resource that opens immediately is open when the moved process serves, without a warning", async () => {
  for (let seed = 1; seed <= 20; seed++) {
    let opened = 0
    const implementation = Roaming.toLayer(Camera, () => Effect.sync(() => ++opened), {
      init: ({ handoff }) => Effect.succeed(handoff ?? 0),
      handlers: { ...handlers, Snap: (_, { held }) => Effect.succeed(`resource ${held}`) }
    })
    const cluster = new EngineCluster<Roaming, Client>({
      service: Roaming,
      layer: Layer.provide(Roaming.layer, implementation)
    }, {
      seed,
      weather: { delay: { minMs: 0, maxMs: 5 }, loss: 0.02 }
    })
    await cluster.form("a", "b")
    await cluster.get("a", (cameras) => cameras.register("cam@a", Camera, { address: "garden" }))
    await cluster.ended(cluster.moving("cam@a", "b", "a"))
    // Rebalancing may already have moved the process back, so the latest resource is the one that counts.
    const picture = await cluster.get("b", (cameras) => cameras.client(Camera, "cam@a").Snap())
    assert.deepStrictEqual([picture, opened > 1], [`resource ${opened}`, true])
    assert.deepStrictEqual([...cluster.world.nodes.values()].flatMap(({ machine }) => machine.warnings), [])
  }
}, TIMEOUT_MS)
