// Nightly only.
// An execution that kills its nodes is tried again ever more rarely.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Option, Stream } from "effect"
import { DurableDeferred } from "effect/workflow"
import * as Workflows from "@sworm/sworm/workflow"
import { untilResult } from "./support.ts"
import { Load, MINUTE, open } from "./suspects.ts"
import { backends } from "./world.ts"

it.each([["x", 5], ["xy", 7]])(
  "the node-killing executions %s are identified after %i crashes, and each causes four more in an hour",
  async (keys, found) => {
    const { cluster, deadly, deaths, notes, start } = await open("strict")
    for (const key of keys) deadly.add(key)
    for (const key of ["fails", ...keys, "healthy"]) await start(key)
    await cluster.pass(60 * MINUTE)
    assert.lengthOf(deaths, found + 4 * keys.length)
    assert.deepStrictEqual([notes.count("healthy is done"), notes.count("fails")], [1, 1])
  },
  120_000
)

describe.each(backends)("on %s", { timeout: 120_000 }, (backend) => {
  it("signals don't release an execution from quarantine", async () => {
    const { cluster, deadly, deaths, logs, start } = await open(backend)
    deadly.add("x")
    const executionId = await start("x")
    await logs(/wait for 5 minutes/)
    const Note = DurableDeferred.make("Note")
    const token = DurableDeferred.tokenFromExecutionId(Note, { workflow: Load, executionId })
    await cluster.get("a", DurableDeferred.succeed(Note, { token, value: undefined }))
    await logs(/wait for 10 minutes/)
    assert.lengthOf(deaths, 7)
  })

  it.each(["resume", "interrupt"] as const)("a quarantined execution is stuck, but obeys %s", async (poke) => {
    const { cluster, deadly, deaths, logs, notes, start } = await open(backend)
    deadly.add("x")
    const id = await start("x")
    await logs(/wait for 5 minutes/)
    await cluster.pass(MINUTE)
    const { describe, list } = await cluster.get("a", Workflows.Executions)
    const [listed] = await cluster.get("a", Stream.runCollect(list(Load)))
    for (const { reason, status } of [listed!, Option.getOrThrow(await cluster.get("a", describe(Load, id)))]) {
      assert.match(`${status}: ${reason}`, /^Stuck: it is suspected.*by itself/)
    }
    assert.isTrue((await cluster.get("a", untilResult(Load, id, "Suspended"))).failed)
    if (poke === "resume") deadly.clear()
    await cluster.get("a", Effect.andThen(Load[poke](id), untilResult(Load, id, "Complete")), 15_000)
    assert.deepStrictEqual([deaths.length, notes.lines.at(-1)], [6, poke === "resume" ? "x is done" : "undo first"])
  })
})

it("the log says that a suspected execution waits while other suspects are tried", async () => {
  const { deadly, logs, start } = await open("strict")
  deadly.add("x")
  for (const key of "xyz") await start(key)
  await logs(/is suspected.*waits while other suspects are tried/)
})
