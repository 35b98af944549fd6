// Readiness: every living member knows the node and its sworms, so that the next leaving node can hand over to it.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Layer } from "effect"
import { Membership, Memory } from "@sworm/sworm"
import * as Observe from "@sworm/sworm/observe"
import { itVirtual } from "../../../support/virtualTime.ts"
import { Town } from "../../testCluster.ts"
import { Stage, Thing, type Things, thingsOf, TIMEOUT_MS } from "../../support.ts"

/** Delays that differ so much that updates overtake each other. */
const SLOW = { delay: { minMs: 1, maxMs: 150 } }

const ready = Effect.flatMap(Membership.Membership, ({ awaitSynced }) => awaitSynced)

/** Starts a node; time stands at the moment in which it is ready. */
const join = async (town: Town<Things>, id: string): Promise<void> => {
  town.start(id)
  await town.until("it has services", () => town.world.ready.some((node) => node.id === id))
  assert.deepStrictEqual(await town.ask(id, () => ready), Exit.void)
}

describe("a node that is ready", { timeout: TIMEOUT_MS }, () => {
  it("can take processes from every other node", async () => {
    for (let seed = 1; seed <= 4; seed++) {
      const town = new Town(thingsOf(new Stage()), { seed, weather: SLOW })
      await town.form("a", "b", "c")
      await join(town, "d")
      for (const id of ["a", "b", "c"]) {
        assert.deepStrictEqual(town.candidates(id), ["a", "b", "c", "d"], `seed ${seed}, as "${id}" knows`)
      }
    }
  })

  it("has waited 2 s at most for a silent member, and not for a dead one", async () => {
    const town = new Town(thingsOf(new Stage()), { settings: { preset: "wan" } })
    await town.form("a", "b")
    town.world.hold("b", true)
    const since = town.nowMs
    await join(town, "c")
    assert.strictEqual(town.status("a", "b"), "alive", "or this shows nothing")
    assert.isAbove(town.nowMs - since, 2000)
    assert.isBelow(town.nowMs - since, 2500)
    await town.until("b is dead", () => town.status("a", "b") === "dead" && town.status("c", "b") === "dead")
    const sinceDead = town.nowMs
    await join(town, "d")
    assert.isBelow(town.nowMs - sinceDead, 500)
  })

  it("is ready for health checks, too, and not earlier", async () => {
    const town = new Town(thingsOf(new Stage()), { weather: SLOW })
    await town.form("a", "b")
    town.start("c")
    const isReady = () => town.look("c", Effect.map(Observe.ready, ({ isWell }) => isWell), false)
    await town.until("it is ready", isReady)
    for (const id of ["a", "b"]) assert.deepStrictEqual(town.candidates(id), ["a", "b", "c"])
  })
})

describe("the first check of a healthy node", { timeout: TIMEOUT_MS }, () => {
  const isReady = Effect.map(Observe.ready, ({ isWell }) => isWell)

  /** Node c rejoins after the others have evicted it. */
  const afterReturn = async (app: ReturnType<typeof thingsOf>): Promise<Town<Things>> => {
    const town = new Town(app, { settings: { forgetAfter: "5 seconds", tombAge: "2 seconds" } })
    await town.form("a", "b", "c")
    town.world.network.partition(["a", "b"], ["c"])
    await town.until("c is forgotten", () => town.status("a", "c") === undefined && town.status("b", "c") === undefined)
    town.world.network.heal()
    await town.until("c is back", () => ["a", "b", "c"].every((id) => town.syncedOn(id).length === 3))
    await town.pass(500)
    return town
  }

  itVirtual(
    "passes on a node that nothing else has announced",
    () => Effect.provide(Effect.map(Effect.delay(isReady, "1 minute"), (is) => assert.isTrue(is)), Memory.layer)
  )

  it("passes after a return", async () => {
    const town = await afterReturn(thingsOf(new Stage()))
    assert.deepStrictEqual(await town.ask("c", () => isReady), Exit.succeed(true))
  })

  it("needn't wait for the others with a layer of Observe", async () => {
    const app = thingsOf(new Stage())
    // a town provides all services of a node
    const town = await afterReturn({ ...app, layer: Layer.merge(app.layer, Observe.metrics) as typeof app.layer })
    assert.isTrue(town.look("c", isReady, false))
  })
})

describe("a node that is stopped as soon as its successor is ready", { timeout: TIMEOUT_MS }, () => {
  const names = Array.from({ length: 20 }, (_, i) => `n${i}`)
  it.each([1, 3])("hands over everything, in a cluster of %i", async (count) => {
    for (let seed = 1; seed <= 2; seed++) {
      const town = new Town(thingsOf(new Stage()), { seed, weather: SLOW })
      const nodes = Array.from({ length: count }, (_, i) => `old${i}`)
      await town.form(...nodes)
      await town.get(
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
        await join(town, next)
        await town.leave(old)
        const states = await town.get(
          next,
          (things) => Effect.forEach(names, (name) => things.client(Thing, name).Get())
        )
        assert.deepStrictEqual(states, names.map(() => 7), `seed ${seed}, after "${old}"`)
      }
    }
  })

  it("hands over everything also if all nodes stop at once when all successors are ready", async () => {
    for (let seed = 1; seed <= 2; seed++) {
      const town = new Town(thingsOf(new Stage()), { seed, weather: SLOW })
      const [old, next] = [["old0", "old1", "old2"], ["new0", "new1", "new2"]] as const
      await town.form(...old)
      await town.get("old0", (things) => Effect.forEach(names, (name) => things.register(name, Thing, { start: 0 })))
      await town.get("old0", (things) => Effect.forEach(names, (name) => things.client(Thing, name).Add({ by: 7 })))
      for (const id of next) await join(town, id)
      const leaving = old.map((id) => town.world.leave(id)!)
      await town.until("all have left", () => leaving.every(({ exit }) => exit !== undefined))
      const states = await town.get(
        "new0",
        (things) => Effect.forEach(names, (name) => things.client(Thing, name).Get())
      )
      assert.deepStrictEqual(states, names.map(() => 7), `seed ${seed}`)
    }
  })
})
