// Nightly only.
// Readiness: every living member knows the node and its sworms, so that the next leaving node can hand over to it.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Layer } from "effect"
import { Membership, Memory } from "@sworm/sworm"
import * as Observe from "@sworm/sworm/observe"
import { itVirtual } from "../../support/virtualTime.ts"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"

/** Delays that differ so much that updates overtake each other. */
const SLOW = { delay: { minMs: 1, maxMs: 150 } }

const ready = Effect.flatMap(Membership.Membership, ({ awaitSynced }) => awaitSynced)

/** Starts a node; time stands at the moment in which it is ready. */
const join = async (cluster: EngineCluster<Things>, id: string): Promise<void> => {
  cluster.start(id)
  await cluster.until("it has services", () => cluster.world.ready.some((node) => node.id === id))
  assert.deepStrictEqual(await cluster.ask(id, () => ready), Exit.void)
}

describe("a node that is ready", { timeout: TIMEOUT_MS }, () => {
  it("can take processes from every other node", async () => {
    for (let seed = 1; seed <= 4; seed++) {
      const cluster = new EngineCluster(thingsOf(new Stage()), { seed, weather: SLOW })
      await cluster.form("a", "b", "c")
      await join(cluster, "d")
      for (const id of ["a", "b", "c"]) {
        assert.deepStrictEqual(cluster.candidates(id), ["a", "b", "c", "d"], `seed ${seed}, as "${id}" knows`)
      }
    }
  })

  it("has waited for an unresponsive member until its death, and not for a dead one", async () => {
    const cluster = new EngineCluster(thingsOf(new Stage()), { settings: { preset: "wan" } })
    await cluster.form("a", "b")
    cluster.world.hold("b", true)
    const since = cluster.nowMs
    await join(cluster, "c")
    assert.strictEqual(cluster.status("c", "b"), "dead")
    assert.isBelow(cluster.nowMs - since, 12_000, "the death has ended the wait, and not the backstop")
    await cluster.until("b is dead", () => cluster.status("a", "b") === "dead")
    const sinceDead = cluster.nowMs
    await join(cluster, "d")
    assert.isBelow(cluster.nowMs - sinceDead, 500)
  })

  it("passes health checks from then on, and not earlier", async () => {
    const cluster = new EngineCluster(thingsOf(new Stage()), { weather: SLOW })
    await cluster.form("a", "b")
    cluster.start("c")
    const isReady = () => cluster.look("c", Effect.map(Observe.ready, ({ isWell }) => isWell), false)
    await cluster.until("it is ready", isReady)
    for (const id of ["a", "b"]) assert.deepStrictEqual(cluster.candidates(id), ["a", "b", "c"])
  })
})

describe("the first readiness check of a healthy node", { timeout: TIMEOUT_MS }, () => {
  const isReady = Effect.map(Observe.ready, ({ isWell }) => isWell)

  /** Node c rejoins after the others have evicted it. */
  const afterReturn = async (app: ReturnType<typeof thingsOf>): Promise<EngineCluster<Things>> => {
    const cluster = new EngineCluster(app, { settings: { forgetAfter: "5 seconds", tombAge: "2 seconds" } })
    await cluster.form("a", "b", "c")
    cluster.world.network.partition(["a", "b"], ["c"])
    await cluster.until(
      "c is forgotten",
      () => cluster.status("a", "c") === undefined && cluster.status("b", "c") === undefined
    )
    cluster.world.network.heal()
    await cluster.until("c is back", () => ["a", "b", "c"].every((id) => cluster.syncedOn(id).length === 3))
    await cluster.pass(500)
    return cluster
  }

  itVirtual(
    "passes even if nothing else has announced the node to the cluster",
    () => Effect.provide(Effect.map(Effect.delay(isReady, "1 minute"), (is) => assert.isTrue(is)), Memory.layer)
  )

  it("passes after the node has rejoined", async () => {
    const cluster = await afterReturn(thingsOf(new Stage()))
    assert.deepStrictEqual(await cluster.ask("c", () => isReady), Exit.succeed(true))
  })

  it("passes without waiting for other nodes if an Observe layer is provided", async () => {
    const app = thingsOf(new Stage())
    // a cluster provides all services of a node
    const cluster = await afterReturn({ ...app, layer: Layer.merge(app.layer, Observe.metrics) as typeof app.layer })
    assert.isTrue(cluster.look("c", isReady, false))
  })
})

describe("a node that is stopped as soon as its successor is ready", { timeout: TIMEOUT_MS }, () => {
  const names = Array.from({ length: 20 }, (_, i) => `n${i}`)
  it.each([1, 3])("hands over all its processes, in a cluster of %i nodes", async (count) => {
    for (let seed = 1; seed <= 2; seed++) {
      const cluster = new EngineCluster(thingsOf(new Stage()), { seed, weather: SLOW })
      const nodes = Array.from({ length: count }, (_, i) => `old${i}`)
      await cluster.form(...nodes)
      await cluster.get(
        nodes[0]!,
        (things) =>
          Effect.forEach(
            names,
            (name) =>
              Effect.andThen(things.register(name, Thing, { start: 0 }), things.client(Thing, name).Add({ by: 7 }))
          )
      )
      for (const old of nodes) {
        const next = old.replace("old", "new")
        await join(cluster, next)
        await cluster.leave(old)
        const states = await cluster.get(
          next,
          (things) => Effect.forEach(names, (name) => things.client(Thing, name).Get())
        )
        assert.deepStrictEqual(states, names.map(() => 7), `seed ${seed}, after "${old}"`)
      }
    }
  })

  it("hands over all its processes even if all old nodes stop together", async () => {
    for (let seed = 1; seed <= 2; seed++) {
      const cluster = new EngineCluster(thingsOf(new Stage()), { seed, weather: SLOW })
      const [old, next] = [["old0", "old1", "old2"], ["new0", "new1", "new2"]] as const
      await cluster.form(...old)
      await cluster.get("old0", (things) => Effect.forEach(names, (name) => things.register(name, Thing, { start: 0 })))
      await cluster.get("old0", (things) => Effect.forEach(names, (name) => things.client(Thing, name).Add({ by: 7 })))
      for (const id of next) await join(cluster, id)
      const leaving = old.map((id) => cluster.world.leave(id)!)
      await cluster.until("all have left", () => leaving.every(({ exit }) => exit !== undefined))
      const states = await cluster.get(
        "new0",
        (things) => Effect.forEach(names, (name) => things.client(Thing, name).Get())
      )
      assert.deepStrictEqual(states, names.map(() => 7), `seed ${seed}`)
    }
  })
})
