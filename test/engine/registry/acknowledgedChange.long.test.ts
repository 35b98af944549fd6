// Nightly only.
// An acknowledged change is stored on a second node, however many changes there are.
import { assert, it } from "@effect/vitest"
import { Effect, Exit, Option } from "effect"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, Thing, thingsOf } from "../support.ts"

it.each([1, 2, 3, 4, 5, 6, 7, 8])("an acknowledged metadata change survives its node (seed %i)", async (seed) => {
  const cluster = new EngineCluster(thingsOf(new Stage(), { redistribution: "passive" }), { seed })
  await cluster.form("a", "b", "c")
  await cluster.get("b", (things) => things.register("one@a", Thing, { start: 0 }, { metadata: "first" }))
  await cluster.pass(5000)
  await cluster.get("c", (things) => things.setMetadata("one@a", "second"))
  cluster.world.crash("a")
  await cluster.until("it runs elsewhere", () => cluster.running("b", "c").length === 1)
  await cluster.pass(5000)
  for (const id of ["b", "c"]) {
    assert.strictEqual(
      Option.getOrThrow(await cluster.get(id, (things) => things.running().entry("one@a"))).metadata,
      "second",
      id
    )
  }
})

it("many large registrations over a slow link all succeed, and send less than three times their size", async () => {
  const weather = { delay: { minMs: 300, maxMs: 300 } }
  const cluster = new EngineCluster(thingsOf(new Stage(), { redistribution: "passive" }), {
    weather,
    settings: { preset: "wan" }
  })
  await cluster.form("a", "b")
  let bytes = 0
  cluster.world.network.trace(({ body, from }) => {
    if (from === "a") bytes += body.byteLength
  })
  const names = Array.from({ length: 250 }, (_, i) => `${i}@a`)
  const options = { metadata: "x".repeat(100_000) }
  const registered = await cluster.ask(
    "a",
    (things) =>
      Effect.forEach(names, (name) => things.register(name, Thing, { start: 0 }, options), { concurrency: "unbounded" })
  )
  assert.isTrue(Exit.isSuccess(registered), String(registered))
  assert.isBelow(bytes, 3 * names.length * options.metadata.length)
})
