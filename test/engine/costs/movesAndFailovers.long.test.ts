// The writes to the stores for each process that moves or fails over don't grow with the number of processes.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { steer, TIMEOUT_MS } from "../support.ts"
import { EngineCluster } from "../engineCluster.ts"
import { backends, isWrite, namesOf } from "./meters.ts"

const FEW = 5
/** By then, every scheduled snapshot has been written. */
const SETTLE_MS = 3000

const Tally = Process.make("Tally", { state: Schema.Int, protocol: [Rpc.make("Add", { success: Schema.Int })] })
class Tallies extends Sworm.Service<Tallies>()("Tallies", { processes: [Tally], placement: steer, durable: true }) {}

const increment = (state: Ref.Ref<number>) => Ref.updateAndGet(state, (n) => n + 1)

/** `commits` limits the snapshots for each process, including that of its first call on the new node. */
const CASES = [
  { what: "a move", event: "leave", run: "idle", commits: 2 },
  { what: "a move with an unstored change outside a turn", event: "leave", run: "changing", commits: 3 },
  { what: "a failover", event: "kill", run: "none", commits: 2 },
  { what: "a failover with run", event: "kill", run: "idle", commits: 2 }
] as const

const writesPerProcess = async (backend: string, { event, run }: typeof CASES[number], count: number) => {
  const code = Tallies.toLayer(Tally, {
    init: () => Effect.succeed(0),
    run: run === "none"
      ? undefined
      : ({ state }) => Effect.ensuring(Effect.never, run === "changing" ? increment(state) : Effect.void),
    handlers: { Add: (_, { state }) => increment(state) }
  })
  const cluster = new EngineCluster({ service: Tallies, layer: Layer.provide(Tallies.layer, code) }, {
    database: true,
    settings: { callTimeout: "60 seconds" },
    strict: () => backend === "strict" ? {} : undefined
  })
  await cluster.form("a", "b")
  const addToAll = async (expected: number): Promise<void> => {
    const sums = await cluster.get("a", (tallies) => {
      const add = (name: string) => tallies.ensure(Tally, `${name}@b`, {}).Add()
      return Effect.forEach(namesOf("tally", count), add, { concurrency: "unbounded" })
    })
    assert.deepStrictEqual(sums, Array(count).fill(expected))
    await cluster.pass(SETTLE_MS)
  }
  await addToAll(1)
  let [commits, all] = [0, 0]
  cluster.world.stores.observe(({ method, store }) => {
    if (isWrite(method)) all++
    if (store === "snapshots" && method.endsWith("commit")) commits++
  })
  if (event === "leave") await cluster.leave("b")
  else cluster.world.crash("b")
  await addToAll(run === "changing" ? 3 : 2)
  return { commits: commits / count, all: all / count }
}

describe.each(backends)("on the %s backend", { timeout: TIMEOUT_MS }, (backend) => {
  it.each(CASES)(
    "the number of writes per process doesn't grow with ten times as many processes (scenario: $what)",
    async (testCase) => {
      const few = await writesPerProcess(backend, testCase, FEW)
      const many = await writesPerProcess(backend, testCase, 10 * FEW)
      for (const { commits } of [few, many]) assert.isAtMost(commits, testCase.commits)
      assert.isAtMost(many.all, few.all)
    }
  )
})
