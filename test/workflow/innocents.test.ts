// A healthy execution needs no operator after kills of its node, or outages of the store.
import { assert, it } from "@effect/vitest"
import { KEY, untilResult } from "./support.ts"
import { Load, MINUTE, open } from "./suspects.ts"

it("a healthy execution continues 5 seconds into a quarantine for five kills, and a failed one isn't rerun", async () => {
  const { cluster, logs, notes, start } = await open("strict")
  await start("fails")
  const id = await start(KEY.key)
  for (let kills = 0; kills < 5; kills++) {
    await cluster.until("it runs", () => notes.count(KEY.key) > kills)
    await cluster.pass(1000)
    await cluster.restart("a")
  }
  await logs(/in quarantine: it is suspected.* wait for 5 seconds/)
  const sinceMs = cluster.nowMs
  await cluster.until("it runs again", () => notes.count(KEY.key) > 5)
  assert.closeTo(cluster.nowMs - sinceMs, 5000, 500)
  await cluster.get("a", untilResult(Load, id, "Complete"))
  assert.deepStrictEqual([notes.count("one is done"), notes.count("fails")], [1, 1])
})

it.each([["refusing", 6000], ["silent", 6000], ["silent", 10_000]] as const)(
  "database outages put no execution in quarantine: %s for %i ms",
  async (away, ms) => {
    const { cluster, notes, start } = await open("strict", "abc")
    await start("x")
    for (let outages = 0; outages < 8; outages++) {
      await cluster.until("it runs", () => notes.count("x") > outages || notes.count("x is done") > 0)
      assert.notMatch(cluster.warnings.join("\n"), /quarantine|is suspected/)
      cluster.world.stores.change({ away })
      await cluster.pass(ms)
      cluster.world.stores.heal()
    }
    await cluster.until("it ends", () => notes.count("x is done") > 0, MINUTE)
  }
)
