// A timer whose turns fail neither stops for good nor spins.
import { assert, describe, it } from "@effect/vitest"
import { Clock, Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Collection, Process, Sends, Sworm } from "@sworm/sworm"
import { countFailure } from "../../../../src/process/timers/retries.ts"
import { wakeAt } from "../../../../src/protocol/rules/timers.ts"
import { steer } from "../../support.ts"
import { EngineCluster } from "../../engineCluster.ts"

const NAME = "report@a"
const PERIOD_MS = 100_000

const Report = Process.make("Report", {
  state: Schema.Int,
  protocol: [Rpc.make("Send"), Rpc.make("Runs", { success: Schema.Int })]
})
const texts = Collection.of(Report, "texts", Schema.String)
class Reports extends Sworm.Service<Reports>()("Reports", {
  processes: [Report],
  durable: true,
  placement: steer,
  idleTimeout: "1 second"
}) {}

const faults = [
  "dies",
  "writes too large a value",
  "makes too many sends",
  "interrupts itself",
  "leaves an invalid state"
] as const

/** A cron job on the strict backend, whose first run is due in half a second. */
const openCron = async (fault: typeof faults[number] | "reads" | undefined) => {
  const job = { fault, triesMs: [] as Array<number> }
  const layer = Reports.toLayer(Sends.from(Report, [Report]), {
    init: ({ handoff, timers }) => Effect.as(timers.after("Send", handoff === undefined ? 500 : PERIOD_MS), 0),
    handlers: {
      Send: Effect.fnUntraced(function* (_, self) {
        job.triesMs.push(yield* Clock.currentTimeMillis)
        yield* self.timers.after("Send", PERIOD_MS)
        yield* Ref.update(self.state, (runs) => job.fault === "leaves an invalid state" ? 0.5 : runs + 1)
        if (job.fault === "dies") yield* Effect.die("the mail server is down")
        if (job.fault === "interrupts itself") yield* Effect.interrupt
        if (job.fault === "reads") yield* texts.get(self, "unknown")
        if (job.fault === "writes too large a value") yield* texts.set(self, "1", "x".repeat(200_000))
        if (job.fault === "makes too many sends") {
          yield* Effect.replicateEffect(self.send(Report, "other", "Send"), 1001)
        }
      }),
      Runs: (_, self) => Effect.andThen(texts.set(self, "1", "asked"), Ref.get(self.state))
    },
    returned: () => Effect.void
  })
  const cluster = new EngineCluster({ service: Reports, layer: Layer.provide(Reports.layer, layer) }, {
    database: true,
    strict: () => ({})
  })
  const runs = (id = "a") => cluster.get(id, (reports) => reports.ensure(Report, NAME, {}).Runs())
  const reports = () => cluster.world.nodes.get("a")!.machine.warnings.filter((line) => line.includes('Timer "Send"'))
  await cluster.form("a")
  await runs()
  return { cluster, job, reports, runs }
}

describe("a one-shot timer of a durable sworm", () => {
  it.each(faults)(
    "whose handler never succeeds (it %s) is reported after seven tries, and then retried slowly",
    async (fault) => {
      const { cluster, job, reports, runs } = await openCron(fault)
      await cluster.pass(130_000)
      assert.match(reports().join(), /7 times. It is kept, and fires again after 1m\./)
      job.fault = undefined
      await cluster.pass(120_000 + PERIOD_MS)
      const pauses = job.triesMs.slice(1).map((ms, at) => Math.floor((ms - job.triesMs[at]!) / 1000))
      assert.deepStrictEqual([pauses, await runs()], [[1, 2, 4, 8, 16, 32, 60, 120, 100], 2])
    }
  )

  it.each(["leave", "crash"] as const)("that keeps failing is retried on the next node (after a %s)", async (how) => {
    const { cluster, job, runs } = await openCron("dies")
    await cluster.pass(70_000)
    await cluster.form("b")
    cluster.world[how]("a")
    await cluster.until("it has had its quick tries again", () => job.triesMs.length === 14, 120_000)
    job.fault = undefined
    await cluster.pass(65_000)
    assert.deepStrictEqual([job.triesMs.length, await runs("b")], [15, 1])
  })

  it("doesn't count failures towards its retry limit while the store is unavailable", async () => {
    const { cluster, reports, runs } = await openCron("reads")
    cluster.world.stores.change({ away: "refusing" }, { store: "snapshots" })
    await cluster.pass(140_000)
    cluster.world.stores.heal()
    await cluster.pass(15_000)
    assert.deepStrictEqual([reports(), await runs()], [[], 1])
  })

  it("waits at most a day between two retries", () => {
    const process = {}
    const minutes = Array.from({ length: 2000 }, () => countFailure(process, wakeAt(0), 0).untilMs / 60_000)
    assert.deepStrictEqual([...new Set(minutes.slice(6))], [1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1024, 1440])
  })
})
