// Nightly only.
/** Tests faults at each moment of a move on a strict backend, whose target may serve before the store has its live claim. */
import { describe, expect, it } from "@effect/vitest"
import { Handoff, Placement, Process, Sworm } from "@sworm/sworm"
import { Effect, Exit, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { EngineCluster } from "../engineCluster.ts"

interface Setup {
  readonly seed?: number
  readonly snapshot?: { readonly every: number }
  readonly placement?: Placement.Placement
  readonly durable?: boolean
  /** Runs in each `init` on the node with this id. */
  readonly onInit?: (id: string) => Effect.Effect<void>
}

/** The moments of a move, in ms. */
const MOMENTS = Array.from({ length: 16 }, (_, at) => at * 40)

/** Begins to move a process whose count is 3. A periodic snapshot has a lower count, or is not due yet. */
const beginMove = async (setup: Setup) => {
  const { durable = false, onInit = () => Effect.void, placement = Placement.rendezvous, seed = 1, snapshot } = setup
  const Job = Process.make("Job", {
    state: Schema.Int,
    protocol: [Rpc.make("Increment", { success: Schema.Int })],
    snapshot: snapshot ?? (durable ? undefined : false)
  })
  class Jobs extends Sworm.Service<Jobs>()("Jobs", { processes: [Job], durable, placement }) {}
  const jobLiveOn = (id: string) =>
    Jobs.toLayer(Job, {
      init: () => Effect.as(onInit(id), 0),
      // The sum shows if a state is merged with its own past.
      resolveConflict: durable ? undefined : (mine, theirs) => mine + theirs,
      handlers: { Increment: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1) }
    })
  const cluster = new EngineCluster((id) => ({ service: Jobs, layer: Layer.provide(Jobs.layer, jobLiveOn(id)) }), {
    seed,
    database: durable,
    strict: () => ({})
  })
  await cluster.form("a", "b", "c")
  const { node: source } = await cluster.get("a", (jobs) => jobs.register("x", Job, {}))
  const target = source === "a" ? "b" : "a"
  const increment = (id = target) => cluster.ask(id, (jobs) => jobs.client(Job, "x").Increment())
  await increment()
  if (snapshot !== undefined) await cluster.pass(6000)
  await increment()
  await increment()
  cluster.world.stores.change({ delay: { minMs: 50, maxMs: 50 } })
  cluster.world.run(source, Handoff.Handoff.use((handoff) => handoff.move("Jobs", "x", target)))
  return { Job, cluster, increment, source, target }
}

const snapshot = { every: 5000 }
const SETUPS: ReadonlyArray<readonly [string, Setup]> = [
  ["without snapshots", {}],
  ["without snapshots, and with another seed", { seed: 3 }],
  ["with replicas", { snapshot }],
  ["with replicas and a quorum", { snapshot, placement: Placement.quorum(2) }],
  ["durable", { durable: true }]
]

describe.each(["for all nodes", "for the source", "for the target"])(
  "a database outage during a move (%s)",
  (victims) => {
    it.each(SETUPS)("loses no state change of the moving process (%s)", async (_, setup) => {
      for (const afterMs of MOMENTS) {
        const { cluster, increment, source, target } = await beginMove(setup)
        await cluster.pass(afterMs)
        const scope = victims === "for all nodes" ? {} : { node: victims === "for the source" ? source : target }
        cluster.world.stores.change({ away: "refusing" }, scope)
        const nextCounts = Effect.runSync(Effect.match(await increment(), {
          onSuccess: () => [5],
          onFailure: ({ mayHaveRun }) => mayHaveRun ? [4, 5] : [4]
        }))
        await cluster.pass(30_000)
        cluster.world.stores.heal()
        await cluster.pass(15_000)
        expect.soft(nextCounts, `after ${afterMs} ms`).toContain(Effect.runSync(await increment()))
      }
    })
  }
)

describe.each([
  ["the source", false],
  ["the source and the target", true]
])("if nodes reconnect late after a database outage during a move (%s)", (_, isTargetLate) => {
  it.each([["reachable", false], ["cut off", true]])(
    "the old node's outdated state is not merged into the newer state (the old node is %s meanwhile)",
    async (_, isCutOff) => {
      for (const afterMs of MOMENTS) {
        const { cluster, increment, source, target } = await beginMove({ snapshot: { every: 60_000 } })
        const { network, stores } = cluster.world
        const third = ["a", "b", "c"].find((id) => id !== source && id !== target)!
        await cluster.pass(afterMs)
        stores.change({ away: "refusing" })
        await cluster.pass(20_000)
        stores.heal()
        for (const node of isTargetLate ? [source, target] : [source]) stores.change({ away: "refusing" }, { node })
        if (isCutOff) network.partition([source], [target, third])
        await cluster.pass(15_000)
        const count = Effect.runSync(await increment(third))
        stores.heal()
        network.heal()
        await cluster.pass(15_000)
        expect.soft(await increment(), `after ${afterMs} ms`).toEqual(Exit.succeed(count + 1))
      }
    }
  )
})

it("changes made on a move's target node survive if it reconnects during a failover to a node that then dies", async () => {
  let interruptedFailovers = 0
  for (const afterMs of MOMENTS) {
    let isInitHanging = false
    let failoverNode: string | undefined
    const onInit = (id: string) => isInitHanging ? (failoverNode = id, Effect.never) : Effect.void
    const { cluster, increment, target } = await beginMove({ onInit })
    const { stores } = cluster.world
    await cluster.pass(afterMs)
    // The source must lose its lease, too. Otherwise its claim still names the target, which responds with a new claim.
    stores.change({ away: "refusing" })
    if (Exit.isFailure(await increment()) || cluster.whereis(target, "x") !== target) continue
    await cluster.pass(20_000)
    isInitHanging = true
    stores.heal()
    stores.change({ away: "refusing" }, { node: target })
    await cluster.until("another node has acquired the name", () => failoverNode !== undefined)
    isInitHanging = false
    stores.heal()
    await cluster.pass(5000)
    cluster.world.crash(failoverNode!)
    interruptedFailovers++
    await cluster.pass(30_000)
    expect.soft(await increment(), `after ${afterMs} ms`).toEqual(Exit.succeed(5))
  }
  expect(interruptedFailovers).toBeGreaterThan(0)
})

it("if the old node is killed during a move, the transferred state does not reappear after all nodes have left", async () => {
  for (const afterMs of MOMENTS) {
    const { cluster, increment, source, target } = await beginMove({})
    await cluster.pass(afterMs)
    cluster.world.crash(source)
    await cluster.pass(30_000)
    await increment()
    const host = cluster.whereis(target, "x")!
    for (const { id } of cluster.world.running) if (id !== host) await cluster.leave(id)
    await cluster.leave(host)
    await cluster.form("d")
    expect.soft(await increment("d"), `after ${afterMs} ms`).toEqual(Exit.succeed(1))
  }
})

it("the state of a moving process survives if the death of its old node ends the quorum", async () => {
  for (const afterMs of [160, 200, 240]) {
    const { cluster, increment, source } = await beginMove({ placement: Placement.quorum(3) })
    await cluster.pass(afterMs)
    cluster.world.crash(source)
    await cluster.pass(30_000)
    cluster.start("d")
    await cluster.pass(10_000)
    expect.soft(await increment("d"), `after ${afterMs} ms`).toEqual(Exit.succeed(4))
  }
})

it("ten times as many moves take less than three times as many transactions", async () => {
  const transactionsFor = async (names: number): Promise<number> => {
    const { Job, cluster, source } = await beginMove({})
    const register = (at: number) => cluster.begin("a", (jobs) => jobs.register(`job-${at}`, Job, {}))
    for (const running of Array.from({ length: names }, (_, at) => register(at))) await cluster.ended(running)
    let transactions = 0
    cluster.world.stores.observe(({ method }) => void (method.endsWith("txn") && transactions++))
    await cluster.leave(source)
    return transactions
  }
  const [few, many] = [await transactionsFor(30), await transactionsFor(300)]
  expect(many).toBeLessThan(3 * few)
})
