// Stored data doesn't grow with the number of names that have ended.
import { assert, describe, it } from "@effect/vitest"
import { Registry } from "@sworm/sworm"
import { Effect } from "effect"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, Thing, type Things, type ThingsClient, thingsOf, TIMEOUT_MS } from "../support.ts"
import { assertNoGrowth, counting } from "./growth.ts"

describe("[D14] the registry's data", () => {
  it("[D14] doesn't grow while new names keep being registered and unregistered", async () => {
    await assertNoGrowth(async (cluster, round) => {
      const others = Array.from({ length: 10 }, (_, i) => `gone ${round} ${i}@b`)
      for (const name of others) await cluster.get("a", (things) => things.register(name, Thing, { start: 0 }))
      for (const name of others) await cluster.get("b", (things) => things.unregister(name))
    }, 15)
  }, TIMEOUT_MS)
})

describe("[D14] a single name that is registered and unregistered for ever", () => {
  const comeAndGo = (cluster: EngineCluster<Things>, name: string) =>
    cluster.get("a", (things) => Effect.andThen(things.register(name, Thing, { start: 0 }), things.unregister(name)))

  it("leaves deletion records that are dropped one after the other", async () => {
    const cluster = new EngineCluster(thingsOf(new Stage(), { redistribution: "passive" }), {
      settings: { tombAge: "1 minute", syncInterval: "5 seconds" }
    })
    await cluster.form("a", "b", "c")
    const largest = async (): Promise<number> => {
      const counted = counting(cluster, "c")
      for (let i = 0; i < 60; i++) {
        await comeAndGo(cluster, "one@b")
        await cluster.pass(10_000)
      }
      return counted.largest
    }
    const before = await largest()
    await largest()
    assert.isAtMost(await largest(), before * 1.2)
  }, TIMEOUT_MS)
})

it("[D14] the deletion record of a name is dropped, however long it takes to reach all nodes", async () => {
  // as in a cluster of a hundred, where each is asked every hundred seconds
  const cluster = new EngineCluster<Things>(thingsOf(new Stage(), { redistribution: "passive" }), {
    settings: { tombAge: "1 second", syncInterval: "35 seconds" }
  })
  await cluster.form("a", "b", "c")
  const tombs = (id: string): number =>
    cluster.look(id, Effect.flatMap(Registry.Registry, ({ tables }) => Effect.map(tables, (all) => all.tombs)), NaN)
  const comeAndGo = (things: ThingsClient) =>
    Effect.andThen(things.register("one@b", Thing, { start: 0 }), things.unregister("one@b"))
  await cluster.get("a", comeAndGo)
  assert.strictEqual(tombs("b"), 1)
  await cluster.until("it is forgotten", () => tombs("b") === 0, 600_000)
}, TIMEOUT_MS)
