// Thousands of names lose their node at once (PROTOCOL R4).
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { Town } from "../testCluster.ts"
import { Stage, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"

it("all names of a dead node start elsewhere, also if there are many", async () => {
  const town = new Town<Things>(thingsOf(new Stage()))
  const names = Array.from({ length: 3000 }, (_, i) => `n${i}@a`)
  await town.form("a", "b", "c")
  await town.get(
    "a",
    (things) =>
      Effect.forEach(names, (name) => things.register(name, Thing, { start: 0 }), { concurrency: 100, discard: true })
  )
  assert.strictEqual(town.running("a").length, names.length)
  town.world.crash("a")
  await town.until("all run elsewhere", () => town.running("b", "c").length === names.length)
}, TIMEOUT_MS)
