// Nightly only.
// Executions that wait for more clocks, children and jobs than a state lists reach their end across versions. In virtual time.
import { assert, describe, it } from "@effect/vitest"
import { Notes, untilResult } from "../adapters/workflow/support.ts"
import { kinds, layerWide, Wide } from "../adapters/workflow/wide.ts"
import { Cluster, type Library } from "../adapters/workflow/world.ts"
import { importReleased, latest, releasesSince } from "./version.ts"

const COUNT = 24

/** In `changes`, `+` starts a node, `-` stops one, and `!` kills one. */
type Upgrade = readonly [title: string, first: string, changes: string]

const restarts: ReadonlyArray<Upgrade> = [
  ["a restart", "old1", "!old1 +new1"],
  ["a graceful stop of all nodes", "old1 old2", "-old1 -old2 +new1 +new2"]
]
const rollingUpgrades: ReadonlyArray<Upgrade> = [
  ["a rolling upgrade", "old1 old2", "+new1 -old1 +new2 -old2"],
  ["an upgrade that is rolled back for a while", "old1", "+new1 -old1 +old2 -new1 +new2 -old2"],
  ["an upgrade that is rolled back", "old1", "+new1 -old1 +old2 -new1"]
]

describe.each(releasesSince("9e2a6c6"))("workflows with many parallel steps that release %s has begun", (release) => {
  it.each(release === latest ? [...restarts, ...rollingUpgrades] : restarts)(
    "finish after %s",
    async (_, first, changes) => {
      const released: Library = {
        Gossip: await importReleased(release, "adapters/gossip/mod.js"),
        Workflows: await importReleased(release, "adapters/workflow/mod.js")
      }
      const notes = new Notes()
      const libraryOf = (id: string) => id.startsWith("old") ? released : undefined
      const cluster = await new Cluster(() => layerWide(notes, COUNT, 1500), { libraryOf }).form(...first.split(" "))
      for (const key of kinds) {
        const id = await cluster.get("old1", Wide.execute({ key }, { discard: true }))
        await cluster.get("old1", untilResult(Wide, id, "Suspended"))
      }
      for (const change of changes.split(" ")) {
        const id = change.slice(1)
        if (change[0] === "+") await cluster.form(id)
        else if (change[0] === "!") cluster.world.crash(id)
        else await cluster.leave(id)
        await cluster.pass(1500)
      }
      const open = () => kinds.filter((key) => notes.count(key) === 0)
      assert.deepStrictEqual(open(), [...kinds])
      await cluster.world.timeline.pass(cluster.nowMs + 900_000, () => open().length === 0)
      assert.deepStrictEqual(open(), [])
      assert.strictEqual(new Set(notes.lines).size, 2 * COUNT + kinds.length)
    }
  )
})
