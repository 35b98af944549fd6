/** Tests the state that a move stores in a strict backend, after both nodes of the move have died. */
import { expect, it } from "@effect/vitest"
import { Process, Sworm } from "@sworm/sworm"
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { steer } from "../support.ts"
import { EngineCluster } from "../engineCluster.ts"

const NAME = "job@a"
const Add = Rpc.make("Add", { payload: { id: Schema.String }, primaryKey: ({ id }) => id, success: Schema.Int })
const Job = Process.make("Job", { state: Schema.Int, protocol: [Add] })
class Jobs extends Sworm.Service<Jobs>()("Jobs", { processes: [Job], placement: steer, redistribution: "passive" }) {}

/** Kills both nodes of a move once the store has its state. `init` on the third node waits for `isStartable`. */
const killInMove = async (isStartable: boolean) => {
  let isStopping = false
  const appOf = (id: string) => ({
    service: Jobs,
    layer: Layer.provide(
      Jobs.layer,
      Jobs.toLayer(Job, {
        init: () => id === "c" && !isStartable ? Effect.die("it can't start here") : Effect.succeed(0),
        stop: (reason) => reason === "Moved" ? (isStopping = true, Effect.sleep(1000)) : Effect.void,
        handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1) }
      })
    )
  })
  const cluster = new EngineCluster(appOf, { strict: () => ({}) })
  await cluster.form("a", "b", "c")
  const { strict } = cluster.world.stores.of(cluster.world.nodes.get("c")!.machine)
  const storedKeys = async (): Promise<number> => {
    const { kvs } = await cluster.get("c", () => strict.range({ from: "!", to: "~" }, { limit: 1000 }))
    return kvs.filter(({ key }) => /\/[xy]\//.test(key)).length
  }
  const add = (id: string) => cluster.get("c", (jobs) => jobs.client(Job, NAME).Add({ id }))
  await cluster.get("a", (jobs) => jobs.register(NAME, Job, {}))
  await add("first")
  cluster.moving(NAME, "b", "a")
  await cluster.until("the source closes its instance", () => isStopping)
  for (const id of ["a", "b"]) cluster.world.crash(id)
  expect(await storedKeys()).toBe(2)
  await cluster.pass(15_000)
  return { add, cluster, storedKeys }
}

it("after a kill during a move, the next instance restores the stored state and responses, and deletes them", async () => {
  const { add, storedKeys } = await killInMove(true)
  expect([await add("second"), await add("first"), await storedKeys()]).toEqual([2, 1, 0])
})

it("deleting a process also deletes the state and responses that were stored for its move", async () => {
  const { cluster, storedKeys } = await killInMove(false)
  expect(await storedKeys()).toBe(2)
  await cluster.get("c", (jobs) => jobs.unregister(NAME))
  expect(await storedKeys()).toBe(0)
})

it("a new instance doesn't merge an outdated snapshot that was stored before an earlier move", async () => {
  const snapshot = { every: 500, replicas: 4 }
  const Replicated = Process.make("Replicated", { state: Schema.Int, protocol: [Add], snapshot })
  class Counters extends Sworm.Service<Counters>()("Counters", {
    processes: [Replicated],
    placement: steer,
    redistribution: "passive"
  }) {}
  let stops = 0
  const ReplicatedLive = Counters.toLayer(Replicated, {
    init: () => Effect.succeed(0),
    stop: () => (stops++, Effect.sleep(1000)),
    // The sum shows if a state is merged with its own past.
    resolveConflict: (mine, theirs) => mine + theirs,
    handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1) }
  })
  const app = { service: Counters, layer: Layer.provide(Counters.layer, ReplicatedLive) }
  const cluster = new EngineCluster(app, { strict: () => ({}) })
  await cluster.form("a", "b", "c", "d", "e")
  const add = (id: string) => cluster.get("e", (counters) => counters.client(Replicated, NAME).Add({ id }))
  await cluster.get("a", (counters) => counters.register(NAME, Replicated, {}))
  await add("first")
  await cluster.pass(1000)
  // Node "d" misses both moves, so it still has the snapshot of "a" when it returns.
  cluster.world.stores.change({ away: "refusing" }, { node: "d" })
  await cluster.until("the replica has lost its lease", () => cluster.status("e", "d") === "dead")
  await cluster.ended(cluster.moving(NAME, "b", "a"))
  await add("second")
  await cluster.pass(1000)
  cluster.moving(NAME, "c", "b")
  await cluster.until("the second source closes its instance", () => stops === 2)
  for (const id of ["a", "b", "c"]) cluster.world.crash(id)
  await cluster.pass(20_000)
  expect(await add("third")).toBe(3)
  cluster.world.stores.heal()
  await cluster.pass(15_000)
  expect(await add("fourth")).toBe(4)
})
