// Nightly only.
// The cron jobs that a node remembers, so that it can wake them after a deploy.
import { assert, describe, it } from "@effect/vitest"
import { Cron, Effect, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { MAX_CRON_JOBS } from "../../../../src/durable/names/cronJobs.ts"
import { TIMEOUT_MS } from "../../support.ts"
import { EngineCluster } from "../../engineCluster.ts"
import { namesOf } from "./crowds.ts"

const Job = Process.make("Job", { state: Schema.Int, idleTimeout: "1 second", protocol: [Rpc.make("Run")] })
class Jobs extends Sworm.Service<Jobs>()("Jobs", { processes: [Job], durable: true }) {}
const YEARLY = Cron.parseUnsafe("0 0 1 1 *")

/** The process "plain" has no cron timer, and "slow" takes so long to start that the others fall asleep meanwhile. */
const startJobs = async (...ids: ReadonlyArray<string>) => {
  const started: Array<string> = []
  const layer = Jobs.toLayer(Job, {
    init: Effect.fnUntraced(function* (context) {
      started.push(context.name)
      if (context.name === "slow") yield* Effect.sleep("8 seconds")
      if (context.name !== "plain") yield* context.timers.cron("Run", YEARLY)
      return 0
    }),
    handlers: { Run: () => Effect.void }
  })
  const cluster = new EngineCluster({ service: Jobs, layer: Layer.provide(Jobs.layer, layer) }, {
    database: true,
    strict: () => ({})
  })
  await cluster.form(...ids)
  const ensureAll = (names: ReadonlyArray<string>) =>
    cluster.get("a", (jobs) => jobs.ensureAll(Job, names.map((name) => ({ name, args: {} }))))
  return { cluster, ensureAll, started }
}

describe("processes with cron timers that ensureAll has registered", { timeout: TIMEOUT_MS }, () => {
  it.each([
    ["are woken when a host leaves, and no other process is", ["one", "two"]],
    ["include those that have fallen asleep before their batch was complete", ["one", "two", "slow"]]
  ])("are woken when a host leaves (case: they %s)", async (_, jobs) => {
    const { cluster, ensureAll, started } = await startJobs("a", "b")
    await ensureAll([...jobs, "plain"])
    await cluster.untilLasting("all processes sleep", () => cluster.names("a").length === 0)
    started.length = 0
    await cluster.leave("b")
    await cluster.pass(30_000)
    assert.sameMembers([...new Set(started)], jobs)
  })

  it("cause one warning if there are more of them than a node can track", async () => {
    const { cluster, ensureAll } = await startJobs("a")
    const warnings = () => cluster.world.nodes.get("a")!.machine.warnings.filter((line) => line.includes("cron jobs"))
    const names = namesOf(MAX_CRON_JOBS)
    await ensureAll(names)
    await ensureAll([names[0]!, "plain"])
    await cluster.pass(100)
    assert.deepStrictEqual(warnings(), [])
    await ensureAll(["first too many", "second too many"])
    await cluster.pass(6000)
    assert.lengthOf(warnings(), 1)
    assert.include(warnings()[0], '"first too many" and all further jobs keep the old schedule')
  })
})
