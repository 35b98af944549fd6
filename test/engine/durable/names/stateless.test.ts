// A durable process without a state has a life and a row like any other, and its row keeps its timers.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, SnapshotStore, Sworm } from "@sworm/sworm"
import { decodeDurableName } from "../../../../src/protocol/rules/durableNames.ts"
import { isTransactional } from "../../../../src/protocol/rules/lives.ts"
import { EngineCluster, failureOf } from "../../engineCluster.ts"
import { steer, TIMEOUT_MS } from "../../support.ts"

const Bell = Process.make("Bell", {
  idleTimeout: "1 second",
  protocol: [Rpc.make("Arm"), Rpc.make("Disarm"), Rpc.make("Ring")]
})
class Bells extends Sworm.Service<Bells>()("Bells", { processes: [Bell], placement: steer, durable: true }) {}

const NAME = "bell@a"
const ARMED_MS = 45_000

const open = async (backend: string) => {
  const rungMs: Array<number> = []
  const store = SnapshotStore.makeMemory()
  /** The commits of the process's row, each as whether it includes the name's record. */
  const commits: Array<boolean> = []
  const commit: typeof store.commit = (change) => {
    if (change.name === NAME) commits.push(change.record !== undefined)
    return store.commit(change)
  }
  const code = Bells.toLayer(Bell, {
    init: () => Effect.void,
    handlers: {
      Arm: (_, { timers }) => timers.after("Ring", ARMED_MS, undefined, { id: "ring" }),
      Disarm: (_, { timers }) => timers.cancel("ring"),
      Ring: () => Effect.sync(() => void rungMs.push(cluster.nowMs))
    }
  })
  const cluster: EngineCluster<Bells, Bells["Service"]> = new EngineCluster(
    { service: Bells, layer: Layer.provide(Bells.layer, code) },
    { store: { ...store, isInMemory: false, commit }, strict: () => backend === "strict" ? {} : undefined }
  )
  await cluster.form("a", "b")
  await cluster.get("b", (bells) => bells.register(NAME, Bell, {}))
  return {
    cluster,
    commits,
    rungMs,
    store,
    call: (tag: "Arm" | "Disarm") => cluster.get("b", (bells) => bells.client(Bell, NAME)[tag]()),
    restartAll: async (): Promise<void> => {
      for (const { id } of [...cluster.world.running]) cluster.world.crash(id)
      await cluster.form("a", "b")
    }
  }
}

describe.each(["gossip", "strict"])("on %s, a durable process without a state", { timeout: TIMEOUT_MS }, (backend) => {
  it("is registered and deleted by transactions on its row and its record", async () => {
    const { cluster, commits, restartAll, store } = await open(backend)
    const storedClaim = () => decodeDurableName(Effect.runSync(store.names.read("Bells", [NAME]))[0]!.data).claim
    assert.isTrue(isTransactional(storedClaim()))
    assert.isDefined(Effect.runSync(store.get("Bells", NAME)))
    await restartAll()
    assert.strictEqual(failureOf(await cluster.ask("b", (bells) => bells.register(NAME, Bell, {}))), "NameTaken")
    await cluster.get("b", (bells) => bells.unregister(NAME))
    assert.deepStrictEqual([commits.at(-1), storedClaim()], [true, undefined])
    await restartAll()
    assert.isFalse(await cluster.get("b", (bells) => bells.exists(NAME)))
  })

  it.each(["sleeps", "loses its node", "loses all nodes"])("keeps an acknowledged timer if it %s", async (what) => {
    const { call, cluster, restartAll, rungMs } = await open(backend)
    const armedMs = cluster.nowMs
    await call("Arm")
    if (what === "sleeps") await cluster.until("it sleeps", () => cluster.names("a").length === 0, 10_000)
    else if (what === "loses its node") cluster.world.crash("a")
    else await restartAll()
    await cluster.until("it rings", () => rungMs.length > 0)
    assert.closeTo(rungMs[0]! - armedMs, ARMED_MS, 1000)
    await cluster.pass(1000)
    await restartAll()
    await cluster.always("it rings only once", () => rungMs.length === 1, 15_000)
  })

  it("keeps the cancellation of a timer if it loses all nodes", async () => {
    const { call, cluster, restartAll, rungMs } = await open(backend)
    await call("Arm")
    await call("Disarm")
    await restartAll()
    await cluster.always("it is silent", () => rungMs.length === 0, ARMED_MS + 5000)
  })
})

it("a type without a state schema gets the value of its `init` again when it starts from its row", async () => {
  const Door = Process.make("Door", {
    state: undefined as never as typeof Schema.Int,
    protocol: [Rpc.make("Knock", { success: Schema.Int })]
  })
  class Doors extends Sworm.Service<Doors>()("Doors", { processes: [Door], durable: true }) {}
  const code = Doors.toLayer(Door, {
    init: () => Effect.succeed(10),
    handlers: { Knock: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1) }
  })
  const cluster = new EngineCluster({ service: Doors, layer: Layer.provide(Doors.layer, code) }, { database: true })
  const knock = (id: string) => cluster.get(id, (doors) => doors.ensure(Door, "front", {}).Knock())
  await cluster.form("a")
  assert.deepStrictEqual([await knock("a"), await knock("a")], [11, 12])
  await cluster.leave("a")
  await cluster.form("b")
  assert.strictEqual(await knock("b"), 11)
})
