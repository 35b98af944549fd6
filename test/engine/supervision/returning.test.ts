// [H24] A node returns that was cut off for longer than others remember it (PROTOCOL R11).
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Exit, Stream } from "effect"
import { Placement, Supervisor } from "@sworm/sworm"
import { Town } from "../testCluster.ts"
import { Stage, Thing, thingsOf, TIMEOUT_MS } from "../support.ts"

const settings = { forgetAfter: "5 seconds", tombAge: "2 seconds" } as const

/** c holds three names and is cut off; the others take them over, and unregister one, long before c is back. */
const away = async (onReturn: "register" | "stop", seed: number) => {
  const town = new Town(thingsOf(new Stage(), { redistribution: "passive" }), {
    seed,
    settings: { ...settings, onReturn }
  })
  await town.form("a", "b", "c")
  for (const name of ["kept@c", "ended@c"]) await town.get("a", (things) => things.register(name, Thing, { start: 1 }))
  await town.until("all know", () => ["a", "b", "c"].every((id) => town.names(id).length === 2))
  const returned: Array<unknown> = []
  const { services } = town.world.nodes.get("c")!
  town.world.run(
    "c",
    Stream.runForEach(Context.get(services!, Supervisor.Supervisor).events, (event) =>
      Effect.sync(() => {
        if (event._tag === "Returned") returned.push({ kept: event.kept, stopped: event.stopped })
      }))
  )
  town.world.network.partition(["a", "b"], ["c"])
  await town.until("taken over", () => town.running("a", "b").length === 2)
  await town.get("a", (things) => things.unregister("ended@c"))
  await town.get("c", (things) => things.register("made@c", Thing, { start: 7 }))
  await town.pass(30_000)
  assert.deepStrictEqual(town.status("a", "c"), undefined, "c is forgotten")
  town.world.network.heal()
  await town.until("all see the same", () => town.isAgreed())
  await town.pass(10_000)
  assert.isTrue(town.isAgreed())
  return { town, returned }
}

describe("[H24] a node that returns after all others have forgotten it", () => {
  it.each([1, 2, 3])("registers again what nobody else has, and stops the rest (seed %i)", async (seed) => {
    const { returned, town } = await away("register", seed)
    // the name that was unregistered meanwhile runs again, because no node remembers its end
    assert.sameMembers([...town.names("a")], ["ended@c", "kept@c", "made@c"])
    assert.strictEqual(town.running().filter((line) => line.startsWith("kept@c")).length, 1)
    assert.deepStrictEqual(
      await town.get("b", (things) => Effect.exit(things.client(Thing, "made@c").Get())),
      Exit.succeed(7)
    )
    assert.deepStrictEqual(returned, [{ kept: 2, stopped: 1 }])
  }, TIMEOUT_MS)

  it.each([1, 2])("stops all its processes if configured so (seed %i)", async (seed) => {
    const { returned, town } = await away("stop", seed)
    assert.sameMembers([...town.names("a")], ["kept@c"])
    assert.deepStrictEqual(town.running("c"), [])
    assert.deepStrictEqual(returned, [{ kept: 0, stopped: 3 }])
  }, TIMEOUT_MS)
})

it.each([1, 2, 3])(
  "[R11] [H25] names that a forgotten node left waiting for a host are started by the next host (seed %i)",
  async (seed) => {
    const settingsOf = (id: string) => ({ ...settings, labels: { role: id.startsWith("w") ? "worker" : "asker" } })
    const app = thingsOf(new Stage(), { placement: Placement.labels({ role: "worker" }) })
    const town = new Town(app, { seed, settings: settingsOf })
    await town.form("a", "b", "w1")
    for (const name of ["one", "two"]) await town.get("a", (things) => things.register(name, Thing, { start: 1 }))
    town.world.crash("w1")
    await town.until("nobody remembers it", () => ["a", "b"].every((id) => town.status(id, "w1") === undefined))
    await town.get("a", (things) => things.unregister("two"))
    town.start("w2")
    await town.until("it runs there", () => town.running("w2").length === 1 && town.names("b").length === 1)
  },
  TIMEOUT_MS
)
