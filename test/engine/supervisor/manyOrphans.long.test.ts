// Nightly only.
// Thousands of names lose their node at once (PROTOCOL R4).
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"

it("all processes of a dead node start elsewhere, even if there are many", async () => {
  const cluster = new EngineCluster<Things>(thingsOf(new Stage()))
  const names = Array.from({ length: 3000 }, (_, i) => `n${i}@a`)
  await cluster.form("a", "b", "c")
  await cluster.get(
    "a",
    (things) =>
      Effect.forEach(names, (name) => things.register(name, Thing, { start: 0 }), { concurrency: 100, discard: true })
  )
  assert.strictEqual(cluster.running("a").length, names.length)
  cluster.world.crash("a")
  await cluster.until("all run elsewhere", () => cluster.running("b", "c").length === names.length)
}, TIMEOUT_MS)
