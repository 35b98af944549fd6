/** Tests the state that a move stores in a strict backend, after both nodes of the move have died. */
import { expect, it } from "@effect/vitest"
import { Process, Sworm } from "@sworm/sworm"
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { steer } from "../support.ts"
import { TestCluster } from "../testCluster.ts"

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
  const cluster = new TestCluster(appOf, { strict: () => ({}) })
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

it("the next instance continues from the state and the answers, and deletes both with its claim", async () => {
  const { add, storedKeys } = await killInMove(true)
  expect([await add("second"), await add("first"), await storedKeys()]).toEqual([2, 1, 0])
})

it("the end of the name deletes the state and the answers", async () => {
  const { cluster, storedKeys } = await killInMove(false)
  expect(await storedKeys()).toBe(2)
  await cluster.get("c", (jobs) => jobs.unregister(NAME))
  expect(await storedKeys()).toBe(0)
})
