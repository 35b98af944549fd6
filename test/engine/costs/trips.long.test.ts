// Nightly only.
// The round trips to the stores, one after the other, and the writes of stored operations on three nodes.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Schema } from "effect"
import { Activity, Workflow } from "effect/workflow"
import * as Workflows from "@sworm/sworm/workflow"
import { layerInstantHash } from "../../adapters/workflow/support.ts"
import { backends, namesOf, openMeters, Sleeper } from "./meters.ts"

const TRIP_MS = 20
const SAMPLES = 5
/** By then both ends of a send have cleaned up, and sleepers have left the memory. */
const PAUSE_MS = 20_000

type Cost = readonly [trips: number, writes: number]

const COSTS = {
  "a read": { gossip: [0, 0], strict: [0, 0] },
  "a call": { gossip: [1, 1], strict: [1, 1] },
  "a keyed call": { gossip: [1, 1], strict: [1, 1] },
  "calls to five names, begun during each other's writes": { gossip: [1, 5], strict: [1, 5] },
  "a call that sets a timer": { gossip: [1, 1], strict: [1, 1] },
  "a call that postpones it": { gossip: [1, 1], strict: [1, 1] },
  "a new name and its first call": { gossip: [2, 2], strict: [2, 3] },
  "the same on another node": { gossip: [3, 3], strict: [5, 4] },
  "a call that wakes a name": { gossip: [2, 2], strict: [2, 3] },
  "a call that wakes a name on another node": { gossip: [3, 4], strict: [4, 5] },
  "a send after a pause": { gossip: [2, 2], strict: [4, 6] },
  "a workflow of three steps": { gossip: [9, 9], strict: [10, 11] }
} satisfies Record<string, Record<typeof backends[number], Cost>>

const Order = Workflow.make("Order", { payload: { id: Schema.Int }, idempotencyKey: ({ id }) => `${id}` })
const orders = Order.toLayer(() =>
  Effect.forEach(["reserve", "charge", "ship"], (name) => Activity.make({ name, execute: Effect.void }), {
    discard: true
  })
).pipe(Layer.provideMerge(Workflows.layer()), Layer.provideMerge(layerInstantHash))

const median = (values: ReadonlyArray<number>): number => values.toSorted((a, b) => a - b)[values.length >> 1]!

describe.each(backends)("on the %s backend", (backend) => {
  it("each operation takes the expected number of round trips and writes", async () => {
    const { counts, meter, reset, run, sworm, cluster } = await openMeters({ backend, tripMs: TRIP_MS, more: orders })
    const send = Effect.fnUntraced(function* (n: number) {
      const before = counts.taken
      yield* meter(`from-${n}`).Post({ to: [`to-${n}`] })
      while (counts.taken === before) yield* Effect.sleep(1)
      // waits until the receiver has stored it
      yield* meter(`to-${n}`).Get()
    })
    const nameAt = (id: string, what: string, n: number): string => cluster.nameAt(id, (at) => `${what}-${n}-${at}`)
    for (let n = 0; n < SAMPLES; n++) {
      for (const id of "ab") await run(sworm.ensure(Sleeper, nameAt(id, "sleeper", n), {}).Add())
      await run(Effect.all([meter(`own-${n}`).Add(), send(n)]))
    }
    const operations: Record<keyof typeof COSTS, (n: number) => Effect.Effect<unknown, unknown>> = {
      "a read": (n) => meter(`own-${n}`).Read(),
      "a call": (n) => meter(`own-${n}`).Add(),
      "a keyed call": (n) => meter(`own-${n}`).Pay({ order: "first" }),
      "calls to five names, begun during each other's writes": () =>
        Effect.forEach(namesOf("own", 5), (name, at) => Effect.delay(meter(name).Add(), at), { concurrency: 5 }),
      "a call that sets a timer": (n) => meter(`own-${n}`).Remind(),
      "a call that postpones it": (n) => meter(`own-${n}`).Remind(),
      "a new name and its first call": (n) => meter(nameAt("a", "new", n)).Add(),
      "the same on another node": (n) => meter(nameAt("b", "new", n)).Add(),
      "a call that wakes a name": (n) => sworm.client(Sleeper, nameAt("a", "sleeper", n)).Add(),
      "a call that wakes a name on another node": (n) => sworm.client(Sleeper, nameAt("b", "sleeper", n)).Add(),
      "a send after a pause": send,
      "a workflow of three steps": (id) => Order.execute({ id }) as Effect.Effect<void>
    }
    const measured: Record<string, Cost> = {}
    for (const [what, operation] of Object.entries(operations)) {
      const [trips, writes]: [Array<number>, Array<number>] = [[], []]
      await cluster.pass(PAUSE_MS)
      for (let n = 0; n < SAMPLES; n++) {
        reset()
        const sinceMs = cluster.nowMs
        await run(operation(n))
        trips.push(Math.round((cluster.nowMs - sinceMs) / TRIP_MS))
        await cluster.pass(3 * TRIP_MS)
        writes.push(counts.writes)
      }
      // work in the background can only add writes
      measured[what] = [median(trips), Math.min(...writes)]
    }
    assert.deepStrictEqual(
      measured,
      Object.fromEntries(Object.entries(COSTS).map(([what, cost]) => [what, cost[backend]]))
    )
  })

  it("100 callers of one process with groupCommit need at most one write per 20 calls", async () => {
    const { counts, meter, reset, run, cluster } = await openMeters({ backend, tripMs: 2, groupCommit: true })
    const hot = meter(cluster.nameAt("b", (n) => `hot-${n}`))
    await run(hot.Add())
    reset()
    const answers = await run(Effect.forEach(Array(500).keys(), () => hot.Add(), { concurrency: 100 }))
    assert.strictEqual(new Set(answers).size, 500)
    assert.isAtMost(counts.writes / 500, 0.05)
  })

  it("an idle node reads the record of a name once in five minutes at most", async () => {
    const { counts, meter, reset, run, cluster } = await openMeters({ backend, tripMs: 2, ids: ["a"] })
    await run(Effect.forEach(namesOf("idle", 100), (name) => meter(name).Add(), { concurrency: 100 }))
    await cluster.pass(90_000)
    reset()
    await cluster.pass(30 * 60_000)
    assert.isAtMost(counts.records / 100, 6)
    if (backend === "gossip") assert.isAtLeast(counts.records / 100, 1)
  })
})
