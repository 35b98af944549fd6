// Nightly only.
// An execution with very many steps, in a simulated cluster.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { DurableDeferred } from "effect/workflow"
import { isEmptyRow } from "../../../src/protocol/rules/rows.ts"
import { decodeRow } from "../../../src/protocol/wire/rows.ts"
import { writesOf } from "../../simulation/bank/writes.ts"
import { Approval, approve, Flow, start } from "./clusterFixtures.ts"
import { KEY, Notes, untilResult } from "./support.ts"
import { Cluster } from "./world.ts"

describe("an execution of 1,000 steps of 1 KB", () => {
  it("writes as much for its last steps as for its first, replays them after a restart, and leaves only an empty row", async () => {
    const notes = new Notes()
    const body = Effect.gen(function* () {
      let total = 0
      for (let n = 0; n < 1000; n++) total += (yield* notes.step(`${n}`, Effect.succeed("x".repeat(1000)))).length
      return `${total} ${yield* DurableDeferred.await(Approval)}`
    })
    const cluster = await new Cluster(() => Flow.toLayer(() => body), { keepFor: "1 minute" }).form("a")
    const bytes = Array.from({ length: 10 }, () => 0)
    const stored = new Map<unknown, Uint8Array>()
    cluster.world.stores.observe((arrival) => {
      for (const [, name, data] of writesOf(arrival)) {
        if (name === "used by cluster") continue
        if (data === undefined) stored.delete(name)
        else stored.set(name, data)
        bytes[Math.min(9, Math.floor(notes.lines.length / 100))]! += data?.byteLength ?? 0
      }
    })
    await cluster.get("a", Effect.flatMap(start, (id) => untilResult(Flow, id, "Suspended")))
    assert.isBelow(bytes.reduce((a, b) => a + b), 8_000_000)
    assert.isBelow(bytes[9]!, 1.2 * bytes[0]!)
    await cluster.restart("a")
    assert.deepStrictEqual([await cluster.get("a", Effect.andThen(approve, Flow.execute(KEY))), notes.lines.length], [
      "1000000 yes",
      1000
    ])
    await cluster.until(
      "the store has no parts of it",
      () => ![...stored.keys()].some((name) => String(name).startsWith("log "))
    )
    const id = await cluster.get("a", Flow.executionId(KEY))
    await cluster.until("its row is empty", () => isEmptyRow(decodeRow(stored.get(id)!)))
    // The other key schedules the removal of the empty row.
    assert.deepStrictEqual([...stored.keys()].filter((name) => !String(name).startsWith("sweep ")), [id])
  })
})
