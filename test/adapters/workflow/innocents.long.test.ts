// Repeated database outages don't count as crashes of an execution.
import { assert, it } from "@effect/vitest"
import { MINUTE, open } from "./suspects.ts"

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
