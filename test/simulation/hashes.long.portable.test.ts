/** A seed has one history, on every runtime. */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Metric } from "effect"
import { readFileSync } from "node:fs"
import { planOf, simulate } from "./simulate.ts"

const hashes = JSON.parse(readFileSync(new URL("hashes.json", import.meta.url), "utf8")) as Record<string, string>

describe("a simulation seed", () => {
  it("has the same history when it runs again in the same program", async () => {
    const plan = planOf(7)
    assert.strictEqual((await simulate(plan)).hash, (await simulate(plan)).hash)
  })

  it("has the same history if an earlier simulation has left connections of a room open", async ({ onTestFinished }) => {
    const connections = Metric.gauge("sworm_room_connections", { attributes: { type: "Abandoned" } })
    Effect.runSync(Metric.update(connections, 3))
    onTestFinished(() => Effect.runSync(Metric.update(connections, 0)))
    assert.strictEqual((await simulate(planOf(8))).hash, hashes[8])
  })

  // after a change in what nodes send each other, `npm run sim -- --hashes` updates the file
  it.each(Object.entries(hashes))("%s has the trace %s on every runtime", async (seed, hash) => {
    assert.strictEqual((await simulate(planOf(Number(seed)))).hash, hash)
  })
})
