// Nightly only.
// The summaries of executions that the dashboard and the metrics read.
import { assert, it } from "@effect/vitest"
import { Clock, Effect, Scope, Stream } from "effect"
import { Workflow } from "effect/workflow"
import { Registry, SwormError } from "@sworm/sworm"
import { makeExecutionScan } from "../../../adapters/observe/executionScan.ts"
import { ExecutionTally, MAX_NEWEST } from "../../../adapters/observe/executionTally.ts"
import { executionEntryOf } from "../../../adapters/workflow/Executions.ts"
import { workflowOf } from "./support.ts"
import { backends, Cluster } from "./world.ts"

const Flow = workflowOf("Flow").annotate(Workflow.SuspendOnFailure, true)
const FlowLive = Flow.toLayer(({ key }) => key.startsWith("bad") ? Effect.fail(key) : Effect.succeed(key))
const startScan = Effect.suspend(() => Scope.provide(makeExecutionScan, Scope.makeUnsafe()))
const present = (counts: object) => Object.fromEntries(Object.entries(counts).filter(([, count]) => count > 0))

it.each(backends)("a scan finds sleeping executions, and follows changes immediately: %s", async (backend) => {
  const cluster = await new Cluster(() => FlowLive, { backend, keepFor: "10 minutes" })
    .form("a", "b")
  const start = (key: string) => cluster.get("a", Effect.delay(Flow.execute({ key }, { discard: true }), 10))
  const ids = [await start("good"), await start("bad")]
  await cluster.pass(120_000)
  const scan = await cluster.get("b", startScan)
  const has = async (counts: object, afterMs = 2000): Promise<void> => {
    await cluster.pass(afterMs)
    assert.deepStrictEqual(present(scan.summaries()[0]!.counts), counts)
  }
  await has({ Succeeded: 1, Stuck: 1 })
  ids.push(await start("bad, too"))
  await has({ Succeeded: 1, Stuck: 2 })
  await cluster.get("a", Flow.interrupt(ids[1]!))
  for (let look = 0; look < 20; look++) await has({ Succeeded: 1, Stuck: 1, Failed: 1 }, 4000)
  assert.deepStrictEqual(scan.summaries()[0]!.newest().map(({ id }) => id), ids.toReversed())
  await has({ Stuck: 1 }, 600_000)
})

it("a scan of 100,000 executions is throttled, continues after an outage, and pauses when it is complete", async () => {
  const cluster = await new Cluster(() => FlowLive).form("a")
  const reads: Array<number> = []
  const stored = (at: number): Registry.DurableEntry => ({
    name: `${at}`.padStart(6, "0"),
    metadata: { status: at === 70_000 ? "Stuck" : "Succeeded", startedMs: at, sinceMs: at },
    isAsleep: true,
    type: "Execution",
    groups: [],
    names: []
  })
  const readPage = (page: number) =>
    Effect.flatMap(
      Clock.currentTimeMillis,
      (nowMs) =>
        reads.push(nowMs) === 100
          ? Effect.fail(new SwormError.Unavailable({ operation: "list", detail: "the store is away" }))
          : Effect.succeed(Array.from({ length: 200 }, (_, at) => stored(200 * page + at)))
    )
  const all: Registry.StoredNames["all"] = (_, { after = "-1" } = {}) =>
    Stream.flatMap(Stream.range((Number(after) + 1) / 200, 499), (page) => Stream.fromIterableEffect(readPage(page)))
  const scan = await cluster.get(
    "a",
    Effect.updateService(startScan, Registry.Registry, (real) => ({ ...real, stored: { ...real.stored!, all } }))
  )
  await cluster.until("it says why it waits", () => scan.summaries()[0]?.error?.includes("is away") === true)
  assert.isFalse(scan.summaries()[0]!.isComplete)
  await cluster.pass(600_000)
  const { counts, error, isComplete, newest } = scan.summaries()[0]!
  assert.deepStrictEqual([present(counts), isComplete, error], [{ Succeeded: 99_999, Stuck: 1 }, true, undefined])
  assert.deepStrictEqual([newest().length, newest()[0]!.id, newest("Stuck")[0]!.id], [MAX_NEWEST, "099999", "070000"])
  assert.strictEqual(reads.length, 501)
  assert.isAtLeast(reads.at(-1)! - reads[0]!, 50_000)
})

it("an execution that is too old for the list of the newest is counted once when it wakes or ends", () => {
  const tally = new ExecutionTally()
  const entry = (at: number, status: "Suspended" | "Failed" = "Suspended") =>
    executionEntryOf(`${at}`, { status, startedMs: at, sinceMs: at })
  for (let at = 0; at < 5000; at++) tally.add(entry(at))
  tally.change(entry(1), entry(1))
  tally.change(entry(2), entry(2, "Failed"))
  tally.change(entry(5000), entry(5000))
  assert.deepStrictEqual(present(tally.counts), { Suspended: 5000, Failed: 1 })
})
