// Thousands of tombstones are due together.
import { assert, describe, it } from "@effect/vitest"
import { Thing, TIMEOUT_MS } from "../support.ts"
import { clusterOf, tombsAt } from "./tombstoneRemovalFixtures.ts"

describe("the deletion record (tombstone) of a name", () => {
  it("[R10] is dropped even if thousands are due together, and dropping them takes several time slices", async () => {
    const cluster = clusterOf()
    await cluster.form("a", "b")
    const names = Array.from({ length: 2000 }, (_, at) => `thing-${at}@a`)
    await cluster.get("a", (things) => things.registerAll(Thing, names.map((name) => ({ name, args: { start: 0 } }))))
    await cluster.get("a", (things) => things.unregisterAll(names))
    assert.strictEqual(tombsAt(cluster, "a"), names.length)
    await cluster.until("none is left", () => ["a", "b"].every((id) => tombsAt(cluster, id) === 0))
    assert.deepStrictEqual(cluster.running(), [])
  }, TIMEOUT_MS)
})
