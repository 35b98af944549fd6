// [H24] A node returns that was cut off for longer than others remember it (PROTOCOL R11).
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Exit, Stream } from "effect"
import { Placement, Supervisor } from "@sworm/sworm"
import { variants } from "../../support/variants.ts"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, steerOnAllSides, Thing, thingsOf, TIMEOUT_MS } from "../support.ts"

const settings = { forgetAfter: "5 seconds", tombAge: "2 seconds" } as const

/** c holds three names and is cut off; the others take them over, and unregister one, long before c is back. */
const away = async (onReturn: "register" | "stop", seed: number) => {
  const cluster = new EngineCluster(thingsOf(new Stage(), { placement: steerOnAllSides, redistribution: "passive" }), {
    seed,
    settings: { ...settings, onReturn }
  })
  await cluster.form("a", "b", "c")
  for (const name of ["kept@c", "ended@c"]) {
    await cluster.get("a", (things) => things.register(name, Thing, { start: 1 }))
  }
  await cluster.until("all know", () => ["a", "b", "c"].every((id) => cluster.names(id).length === 2))
  const returned: Array<unknown> = []
  const { services } = cluster.world.nodes.get("c")!
  cluster.world.run(
    "c",
    Stream.runForEach(Context.get(services!, Supervisor.Supervisor).events, (event) =>
      Effect.sync(() => {
        if (event._tag === "Returned") returned.push({ kept: event.kept, stopped: event.stopped })
      }))
  )
  cluster.world.network.partition(["a", "b"], ["c"])
  await cluster.until("taken over", () => cluster.running("a", "b").length === 2)
  await cluster.get("a", (things) => things.unregister("ended@c"))
  await cluster.get("c", (things) => things.register("made@c", Thing, { start: 7 }))
  await cluster.pass(30_000)
  assert.deepStrictEqual(cluster.status("a", "c"), undefined, "c is forgotten")
  cluster.world.network.heal()
  await cluster.until("all see the same", () => cluster.isAgreed())
  await cluster.pass(10_000)
  assert.isTrue(cluster.isAgreed())
  return { cluster, returned }
}

describe("[H24] a node that returns after all others have evicted it", () => {
  it.each(variants([1, 2, 3]))(
    "keeps the processes that no other node has, and stops the rest, if `onReturn` is `register` (seed %i)",
    async (seed) => {
      const { returned, cluster } = await away("register", seed)
      // the name that was unregistered meanwhile runs again, because no node remembers its end
      assert.sameMembers([...cluster.names("a")], ["ended@c", "kept@c", "made@c"])
      assert.strictEqual(cluster.running().filter((line) => line.startsWith("kept@c")).length, 1)
      assert.deepStrictEqual(
        await cluster.get("b", (things) => Effect.exit(things.client(Thing, "made@c").Get())),
        Exit.succeed(7)
      )
      assert.deepStrictEqual(returned, [{ kept: 2, stopped: 1 }])
    },
    TIMEOUT_MS
  )

  it.each(variants([1, 2]))("stops all its processes if `onReturn` is `stop` (seed %i)", async (seed) => {
    const { returned, cluster } = await away("stop", seed)
    assert.sameMembers([...cluster.names("a")], ["kept@c"])
    assert.deepStrictEqual(cluster.running("c"), [])
    assert.deepStrictEqual(returned, [{ kept: 0, stopped: 3 }])
  }, TIMEOUT_MS)
})

it.each(variants([1, 2, 3]))(
  "[R11] [H25] processes that an evicted node left waiting for a host are started by the next host (seed %i)",
  async (seed) => {
    const settingsOf = (id: string) => ({ ...settings, labels: { role: id.startsWith("w") ? "worker" : "asker" } })
    const app = thingsOf(new Stage(), { placement: Placement.labels({ role: "worker" }) })
    const cluster = new EngineCluster(app, { seed, settings: settingsOf })
    await cluster.form("a", "b", "w1")
    for (const name of ["one", "two"]) await cluster.get("a", (things) => things.register(name, Thing, { start: 1 }))
    cluster.world.crash("w1")
    await cluster.until("nobody remembers it", () => ["a", "b"].every((id) => cluster.status(id, "w1") === undefined))
    await cluster.get("a", (things) => things.unregister("two"))
    cluster.start("w2")
    await cluster.until("it runs there", () => cluster.running("w2").length === 1 && cluster.names("b").length === 1)
  },
  TIMEOUT_MS
)
