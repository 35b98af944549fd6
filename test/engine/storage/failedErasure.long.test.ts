// A node gives up erasing the state of a deleted process if the store keeps failing, and says so.
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { SnapshotStore, SwormError } from "@sworm/sworm"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, Thing, thingsOf, TIMEOUT_MS } from "../support.ts"

const MINUTE_MS = 60_000

it(
  "an erasure that fails for an hour ends with a warning that names the process",
  { timeout: TIMEOUT_MS },
  async () => {
    const [memory, outage] = [SnapshotStore.makeMemory(), { hasBegun: false, writeCount: 0 }]
    const fail = () => (outage.writeCount++, Effect.fail(new SwormError.SnapshotStoreError({ detail: "it is full" })))
    const put: SnapshotStore.FencedSnapshots["put"] = (...args) =>
      outage.hasBegun ? fail() : memory.fenced!.put(...args)
    const store = { ...memory, fenced: { ...memory.fenced!, put } }
    const cluster = new EngineCluster(thingsOf(new Stage(), { snapshot: "eachCall" }), { store })
    await cluster.form("a")
    await cluster.get("a", (things) => things.ensure(Thing, "x", { start: 0 }).Add({ by: 7 }))
    outage.hasBegun = true
    await cluster.get("a", (things) => things.unregister("x"))
    const warnings = () => cluster.world.nodes.get("a")!.machine.warnings.join()
    await cluster.pass(59 * MINUTE_MS)
    expect(warnings()).not.toContain("may still be in the snapshot store")
    await cluster.pass(2 * MINUTE_MS)
    expect(warnings()).toMatch(/"x" of "\w+" has ended, but its state may still be in the snapshot store/)
    const { writeCount } = outage
    await cluster.pass(2 * MINUTE_MS)
    expect(outage.writeCount).toBe(writeCount)
  }
)
