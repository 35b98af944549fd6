// What a workflow reads when it wakes, and a loop that continues as a new execution.
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { DurableClock, DurableDeferred } from "effect/workflow"
import { KEY, Notes, workflowOf } from "./support.ts"
import { Cluster } from "./world.ts"

const Watch = workflowOf("Watch")
const Go = DurableDeferred.make("Go")
const AS_SQL = { backend: "strict" } as const
/** A result of 8 KiB or more fills one part of the journal. */
const resultOf = (kib: number) => Effect.succeed("x".repeat(kib * 1024))

const pause = (name: string) => DurableClock.sleep({ name, duration: "30 seconds", inMemoryThreshold: 0 })

/** Collects the number of parts that each read asks for. */
const readsOf = ({ world }: Cluster): Array<number> => {
  const reads: Array<number> = []
  world.stores.observe(({ args, method }) => {
    const parts = /^(get|items)$/.test(method) ? JSON.stringify(args).match(/"log \d/g) : null
    if (parts !== null) reads.push(parts.length)
  })
  return reads
}

it.each([[10, 8, 1], [100, 8, 2], [12, 500, 2]])(
  "an execution that wakes reads %i results of %i KiB in %i requests",
  async (parts, kib, requests) => {
    const notes = new Notes()
    const body = Effect.fnUntraced(function* () {
      for (let at = 0; at < parts; at++) yield* notes.step(`poll ${at}`, resultOf(kib))
      yield* Effect.andThen(pause("pause"), notes.step("rung"))
      return yield* Effect.andThen(DurableDeferred.await(Go), notes.step("signalled"))
    })
    const cluster = await new Cluster(() => Watch.toLayer(body), AS_SQL).form("a")
    const reads = readsOf(cluster)
    const executionId = await cluster.get("a", Watch.execute(KEY, { discard: true }))
    await cluster.until("its clock rings", () => notes.count("rung") > 0)
    assert.lengthOf(reads.splice(0), requests)
    await cluster.pass(30_000)
    const token = DurableDeferred.tokenFromExecutionId(Go, { workflow: Watch, executionId })
    await cluster.get("a", DurableDeferred.succeed(Go, { token, value: undefined }))
    await cluster.until("it has its signal", () => notes.count("signalled") > 0)
    assert.isAtMost(reads.length, 2 * requests)
    assert.lengthOf(notes.lines, parts + 2)
  }
)

it("a loop that continues as a new execution doesn't read more in later rounds", async () => {
  const notes = new Notes()
  const body = Effect.fnUntraced(function* ({ key }: typeof KEY) {
    const next = Number(key) + 3
    for (let at = Number(key); at < next; at++) yield* Effect.andThen(notes.step(`${at}`, resultOf(8)), pause(`${at}`))
    return yield* Watch.execute({ key: `${next}` }, { discard: true, detached: true })
  })
  const cluster = await new Cluster(() => Watch.toLayer(body), AS_SQL).form("a")
  const reads = readsOf(cluster)
  await cluster.get("a", Watch.execute({ key: "0" }, { discard: true }))
  await cluster.until("ten rounds have begun", () => notes.count("9") > 0, 400_000)
  assert.deepStrictEqual([notes.lines.join(""), Math.max(...reads)], ["0123456789", 3])
})
