// A healthy execution needs no operator after kills of its node.
import { assert, it } from "@effect/vitest"
import { KEY, untilResult } from "./support.ts"
import { Load, open } from "./suspects.ts"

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
