// Acquired resources: opened before the process serves, and closed before another copy opens them.
import { assert } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { itVirtual } from "../../support/virtualTime.ts"
import { Camera, CameraRack, type Client, cluster } from "../cameras.ts"
import { steerOnAllSides, type TestNode, until } from "../support.ts"

const holder = (node: TestNode<Client>) =>
  Effect.map(node.things.running().whereis("cam@a"), (ref) => ref._tag === "Some" ? ref.value.node : "")

itVirtual("`init`, handlers and the stop hook get the args and the acquired resource", () =>
  Effect.gen(function* () {
    const rack = new CameraRack()
    const { a, b } = yield* cluster(rack, ["a", "b"])
    yield* a.things.register("cam@a", Camera, { address: "garden" })
    const camera = b.things.client(Camera, "cam@a")
    assert.strictEqual(yield* camera.Snap(), "garden by a")
    assert.strictEqual(yield* camera.Args(), "garden")
    assert.deepStrictEqual(rack.inits, ["garden: garden by a"])
    yield* a.things.unregister("cam@a")
    assert.deepStrictEqual(rack.stage.lines, [
      "garden open on a",
      "garden Unregistered: garden by a",
      "garden closed on a"
    ])
  }).pipe(Effect.scoped))

itVirtual(
  "a move closes the resource on the old node before it opens on the new one, and keeps the state, while callers wait",
  () =>
    Effect.gen(function* () {
      const rack = new CameraRack()
      const { a, b } = yield* cluster(rack, ["a", "b"])
      yield* a.things.register("cam@a", Camera, { address: "garden" })
      const camera = a.things.client(Camera, "cam@a")
      yield* camera.Snap()
      rack.slowMs.set("b", 500)
      const moving = yield* Effect.forkChild(a.handoff.move("Cameras", "cam@a", "b"))
      yield* rack.stage.happened("garden closed on a")
      assert.notInclude(rack.stage.lines, "garden open on b")
      const pictures = yield* Effect.all([camera.Snap(), b.things.client(Camera, "cam@a").Snap()], { concurrency: 2 })
      assert.deepStrictEqual(pictures, ["garden by b", "garden by b"])
      yield* Fiber.join(moving)
      assert.strictEqual(yield* b.things.client(Camera, "cam@a").Count(), 3)
      assert.deepStrictEqual(rack.stage.lines, [
        "garden open on a",
        "garden Moved: garden by a",
        "garden closed on a",
        "garden open on b"
      ])
    }).pipe(Effect.scoped)
)

itVirtual(
  "a process whose resource can't be acquired on the new node continues on the old one with its state",
  () =>
    Effect.gen(function* () {
      const rack = new CameraRack()
      const { a, b } = yield* cluster(rack, ["a", "b"])
      rack.shut.add("b")
      yield* a.things.register("cam@a", Camera, { address: "garden" })
      const camera = b.things.client(Camera, "cam@a")
      yield* camera.Snap()
      yield* a.handoff.move("Cameras", "cam@a", "b")
      assert.strictEqual(yield* camera.Snap(), "garden by a")
      assert.strictEqual(yield* camera.Count(), 2)
      yield* until("all know where it is", Effect.map(holder(b), (node) => node === "a"))
    }).pipe(Effect.scoped)
)

itVirtual(
  "a process whose resource can be acquired on neither the old nor the new node continues on a third node",
  () =>
    Effect.gen(function* () {
      const rack = new CameraRack()
      const { a, b, c } = yield* cluster(rack, ["a", "b", "c"])
      yield* a.things.register("cam@a", Camera, { address: "garden" })
      yield* a.things.client(Camera, "cam@a").Snap()
      rack.shut.add("a").add("b")
      yield* a.handoff.move("Cameras", "cam@a", "b")
      assert.strictEqual(yield* b.things.client(Camera, "cam@a").Snap(), "garden by c")
      assert.strictEqual(yield* c.things.client(Camera, "cam@a").Count(), 2)
    }).pipe(Effect.scoped)
)

itVirtual(
  "a process whose resource no node can acquire after a move restarts up to its limit, pauses, and keeps its state",
  () =>
    Effect.gen(function* () {
      const rack = new CameraRack()
      const { a, b } = yield* cluster(rack, ["a", "b"])
      yield* a.things.register("cam@a", Camera, { address: "garden" })
      yield* a.things.client(Camera, "cam@a").Snap()
      rack.shut.add("a").add("b")
      yield* a.handoff.move("Cameras", "cam@a", "b")
      yield* until(
        "it is given up",
        Effect.map(b.things.givenUp, ([first]) => first?.detail.includes("no way from a") === true)
      )
      // The limit is two restarts, and the first pause lasts a second.
      yield* Effect.sleep(500)
      assert.deepStrictEqual([rack.stage.count("garden shut to b"), rack.stage.count("garden shut to a")], [1, 3])
      rack.shut.clear()
      yield* until("it runs again", Effect.map(b.things.givenUp, ({ length }) => length === 0))
      assert.strictEqual(yield* b.things.client(Camera, "cam@a").Count(), 1)
    }).pipe(Effect.scoped)
)

itVirtual(
  "a start fails if it can't acquire the resource, and a restart acquires it again",
  () =>
    Effect.gen(function* () {
      const rack = new CameraRack()
      const { a } = yield* cluster(rack, ["a"])
      rack.shut.add("a")
      const failed = yield* Effect.flip(a.things.register("cam@a", Camera, { address: "garden" }))
      assert.strictEqual(failed._tag, "StartFailed")
      assert.include(failed.message, "no way from a")
      rack.shut.clear()
      yield* a.things.register("cam@a", Camera, { address: "garden" })
      yield* Effect.ignore(a.things.client(Camera, "cam@a").Break())
      assert.strictEqual(yield* a.things.client(Camera, "cam@a").Snap(), "garden by a")
      assert.strictEqual(rack.stage.count("garden open on a"), 2)
      assert.strictEqual(rack.stage.count("garden closed on a"), 1)
    }).pipe(Effect.scoped)
)

itVirtual(
  "[D1] a partition deletes no process: the side that can't acquire the resource waits",
  () =>
    Effect.gen(function* () {
      const rack = new CameraRack()
      const { a, b, network } = yield* cluster(rack, ["a", "b"], steerOnAllSides)
      yield* a.things.register("cam@a", Camera, { address: "garden" })
      const camera = a.things.client(Camera, "cam@a")
      yield* camera.Snap()
      network.partition(["a"], ["b"])
      yield* until("b is alone", Effect.map(b.statusOf("a"), (status) => status === "dead"))
      yield* until("b has tried again", Effect.sync(() => rack.stage.count("garden busy for b") > 1))
      assert.strictEqual(yield* camera.Snap(), "garden by a")
      network.heal()
      yield* until("they meet", Effect.map(b.statusOf("a"), (status) => status === "alive"))
      yield* until("b knows where it is", Effect.map(holder(b), (node) => node === "a"))
      assert.strictEqual(yield* camera.Snap(), "garden by a")
      assert.strictEqual(yield* b.things.client(Camera, "cam@a").Count(), 3)
    }).pipe(Effect.scoped)
)
