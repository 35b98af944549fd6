// A durable sworm while none of its hosts is there.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Memory, Process, Registry, SnapshotStore, Sworm } from "@sworm/sworm"
import { itVirtual } from "../../../support/virtualTime.ts"
import { EngineCluster, failureOf } from "../../engineCluster.ts"
import { TIMEOUT_MS } from "../../support.ts"

const Lamp = Process.make("Lamp", {
  state: Schema.Int,
  idleTimeout: "5 seconds",
  protocol: [Rpc.make("Add", { success: Schema.Int })]
})
class Lamps extends Sworm.Service<Lamps>()("Lamps", { processes: [Lamp], durable: true }) {}
const host = Layer.provide(
  Lamps.layer,
  Lamps.toLayer(Lamp, {
    init: () => Effect.succeed(0),
    handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1) }
  })
)

const CALL_TIMEOUT_MS = 20_000
const add = (name: string) => (lamps: Lamps["Service"]) => lamps.client(Lamp, name, { timeout: CALL_TIMEOUT_MS }).Add()

/** Starts the host "a", and the node "caller", which has the database but only the sworm's client. */
const open = async (backend: string) => {
  const cluster = new EngineCluster((id) => ({ service: Lamps, layer: id === "caller" ? Lamps.layerClient : host }), {
    database: true,
    strict: () => backend === "strict" ? {} : undefined
  })
  cluster.start("a", "caller")
  await cluster.until("the caller knows the host", () => cluster.candidates("caller").length > 0)
  await cluster.get("caller", (lamps) => lamps.register("hall", Lamp, {}))
  return cluster
}

type Cluster = Awaited<ReturnType<typeof open>>

const kill = async (cluster: Cluster): Promise<void> => {
  cluster.world.crash("a")
  await cluster.until("the host is gone", () => cluster.candidates("caller").length === 0)
}

const waysToLoseHost: Record<string, (cluster: Cluster) => Promise<void>> = {
  "has left": (cluster) => cluster.leave("a"),
  "was killed": kill,
  "has left while the process slept": async (cluster) => {
    await cluster.until("it sleeps", () => cluster.names("caller").length === 0)
    await cluster.leave("a")
  },
  "has never met the caller": async (cluster) => {
    for (const id of ["a", "caller"]) cluster.world.crash(id)
    cluster.start("caller")
    await cluster.until("the caller is alone", () => cluster.syncedOn("caller").join() === "caller")
  }
}

describe.each(["gossip", "strict"])("on %s", { timeout: TIMEOUT_MS }, (backend) => {
  describe.each(Object.entries(waysToLoseHost))("if the only host %s, a call", (_, loseHost) => {
    const withoutHost = async () => {
      const cluster = await open(backend)
      await cluster.get("caller", add("hall"))
      await loseHost(cluster)
      const fail = async (name: string) => {
        const sinceMs = cluster.nowMs
        const error = await cluster.get("caller", (lamps) => Effect.flip(add(name)(lamps)))
        return { error, tookMs: cluster.nowMs - sinceMs }
      }
      return { cluster, fail }
    }

    it("to a name that the store lacks fails immediately with NotRegistered", async () => {
      const { error, tookMs } = await (await withoutHost()).fail("unknown")
      assert.deepInclude(error, { code: "NotRegistered", mayHaveRun: false })
      assert.isBelow(tookMs, 100)
    })

    it("to a stored name times out without having run, and succeeds if a host comes in time", async () => {
      const { cluster, fail } = await withoutHost()
      const { error, tookMs } = await fail("hall")
      assert.deepInclude(error, { code: "Timeout", mayHaveRun: false })
      assert.match(error.message, /no node .*hosts "Lamps"/)
      assert.closeTo(tookMs, CALL_TIMEOUT_MS, 100)
      const call = cluster.begin("caller", add("hall"))
      await cluster.always("it waits", () => call.exit === undefined, 5000)
      cluster.start("b")
      assert.deepStrictEqual(await cluster.ended(call), Exit.succeed(2))
    })
  })

  it("a call that was under way when the only host was killed times out with mayHaveRun: true", async () => {
    const cluster = await open(backend)
    cluster.world.stores.change({ delay: { minMs: 500, maxMs: 500 } }, { store: "snapshots", node: "a" })
    const call = cluster.begin("caller", (lamps) => Effect.flip(add("hall")(lamps)))
    await cluster.pass(100)
    await kill(cluster)
    assert.deepInclude(Effect.runSync(await cluster.ended(call)), { code: "Timeout", mayHaveRun: true })
  })
})

itVirtual(
  "unregistering a durable name fails, and deletes nothing, until a host can store the deletion",
  () =>
    Effect.gen(function* () {
      yield* Effect.provide(Effect.flatMap(Lamps, (lamps) => lamps.register("hall", Lamp, {})), host)
      const unregister = (yield* Registry.Registry).unregister("Lamps", "hall")
      assert.include((yield* Effect.flip(unregister)).message, 'no node that hosts "Lamps" is available')
      const stored = (yield* SnapshotStore.SnapshotStore).names.list("Lamps", { limit: 1 })
      assert.lengthOf(yield* stored, 1)
      yield* Effect.provide(unregister, host)
      assert.isEmpty(yield* stored)
    }).pipe(Effect.provide(Layer.provideMerge(Memory.layer, SnapshotStore.layerMemory)))
)

it("unregistering a durable name fails, and deletes nothing, while all hosts are dead", async () => {
  const cluster = await open("gossip")
  await kill(cluster)
  assert.strictEqual(failureOf(await cluster.ask("caller", (lamps) => lamps.unregister("hall"))), "Unavailable")
  cluster.start("b")
  await cluster.until("it runs again", () => cluster.whereis("caller", "hall") === "b")
})
