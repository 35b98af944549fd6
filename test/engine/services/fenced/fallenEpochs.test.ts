// A fenced value whose token is above the epoch of its process: the only copy rises above it, and no other does.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Fenced, Placement, Process, Sworm } from "@sworm/sworm"
import { EPOCH_MS } from "../../../../src/testing/simulation/Machine.ts"
import { EngineCluster, failureOf } from "../../engineCluster.ts"
import { steer, TIMEOUT_MS } from "../../support.ts"

const error = Schema.Union([Fenced.StaleToken, Fenced.FencedStoreError])
const Account = Process.make("Account", {
  protocol: [
    Rpc.make("Add", { success: Schema.Int, error }),
    Rpc.make("Set", { payload: { to: Schema.Int }, error }),
    Rpc.make("Get", { success: Schema.UndefinedOr(Schema.Int), error })
  ]
})

const NAME = "one@a"
const newStore = () =>
  Effect.runSync(Effect.provide(Effect.service(Fenced.FencedStore), Layer.fresh(Fenced.layerMemory)))
const valueOf = (self: Parameters<typeof Fenced.make>[0]) => Fenced.make(self, Schema.Int)
const add = (self: Parameters<typeof Fenced.make>[0]) =>
  Effect.flatMap(valueOf(self), ({ update }) => update((n = 0) => n + 1))

/** A cluster on this store. */
const clusterOn = (store: Fenced.FencedStore, placement = steer) => {
  class Accounts extends Sworm.Service<Accounts>()("Accounts", { processes: [Account], placement }) {}
  const implementation = Accounts.toLayer(Account, {
    init: () => Effect.void,
    handlers: {
      Add: (_, self) => add(self),
      Set: ({ to }, self) => Effect.flatMap(valueOf(self), ({ write }) => write(to)),
      Get: (_, self) => Effect.flatMap(valueOf(self), ({ read }) => read)
    }
  })
  const layer = Layer.provide(Accounts.layer, Layer.provide(implementation, Layer.succeed(Fenced.FencedStore)(store)))
  const cluster = new EngineCluster({ service: Accounts, layer })
  return {
    cluster,
    open: async (...ids: ReadonlyArray<string>) => {
      await cluster.form(...ids)
      return cluster.get(ids[0]!, (accounts) => accounts.register(NAME, Account, {}))
    },
    add: (id: string) => cluster.ask(id, (accounts) => accounts.client(Account, NAME).Add()),
    set: (id: string, to: number) => cluster.ask(id, (accounts) => accounts.client(Account, NAME).Set({ to })),
    get: (id: string) => cluster.get(id, (accounts) => accounts.client(Account, NAME).Get()),
    /** Adds 1 as a copy that ran on an earlier run of "b". */
    addAt: (epoch: number) => {
      const token = { epoch, node: "b", boot: EPOCH_MS - 60_000 }
      Effect.runSync(Effect.provideService(add({ sworm: "Accounts", name: NAME, token }), Fenced.FencedStore, store))
    }
  }
}

describe("with a fenced store, the only instance of a process", { timeout: TIMEOUT_MS }, () => {
  it.each([
    { what: "the same ids", ids: ["a", "b", "c"] },
    { what: "new ids", ids: ["x", "y", "z"] }
  ])("can write after a failover and a restart of all nodes ($what)", async ({ ids }) => {
    const { add, open, cluster } = clusterOn(newStore(), Placement.quorum(2))
    const { node } = await open("a", "b", "c")
    const survivor = node === "a" ? "b" : "a"
    cluster.world.crash(node)
    await cluster.until("it runs again", () => cluster.running().length === 1)
    assert.isTrue(Exit.isSuccess(await add(survivor)))
    const before = cluster.epoch(survivor, NAME)!
    for (const { id } of cluster.world.running) cluster.world.crash(id)
    await open(...ids)
    assert.deepStrictEqual(await add(ids[0]!), Exit.succeed(2))
    await cluster.until("all know its epoch", () => ids.every((id) => cluster.epoch(id, NAME)! > before))
  })

  it("can write while a member is dead, if its side is the only one with a quorum", async () => {
    const { add, addAt, open, cluster } = clusterOn(newStore(), Placement.quorum(2))
    const { epoch, node } = await open("a", "b", "c")
    addAt(epoch + 1_000_000)
    cluster.world.crash(node === "c" ? "b" : "c")
    await cluster.pass(15_000)
    assert.deepStrictEqual(await add("a"), Exit.succeed(2))
  })

  it("has to read what another instance has written before it replaces that", async () => {
    const { addAt, get, open, set } = clusterOn(newStore())
    const { epoch } = await open("a", "b")
    addAt(epoch + 1000)
    assert.isTrue(Exit.isSuccess(await set("a", 10)), "it has not used the value before")
    addAt(epoch + 2000)
    assert.strictEqual(failureOf(await set("a", 20)), "StaleToken")
    assert.strictEqual(await get("a"), 11)
    assert.isTrue(Exit.isSuccess(await set("a", 21)))
  })

  it("doesn't raise its epoch to overtake a stored fencing token that is impossibly high", async () => {
    const { add, addAt, open, cluster } = clusterOn(newStore())
    const { epoch } = await open("a", "b")
    addAt(Number.MAX_SAFE_INTEGER)
    assert.strictEqual(failureOf(await add("a")), "StaleToken")
    assert.strictEqual(cluster.epoch("a", NAME), epoch)
  })
})

describe("a fenced store keeps rejecting an outdated instance", { timeout: TIMEOUT_MS }, () => {
  it.each([
    ["without a quorum", steer],
    ["with a quorum that both sides have", Placement.quorum(1)]
  ])("on one side of a partition, %s", async (_, placement) => {
    const { add, open, cluster } = clusterOn(newStore(), placement)
    const { node } = await open("a", "b")
    await cluster.part(["a"], ["b"])
    await cluster.until("both run it", () => cluster.running().length === 2)
    await cluster.pass(10_000)
    assert.deepStrictEqual(await add(node === "a" ? "b" : "a"), Exit.succeed(1))
    assert.strictEqual(failureOf(await add(node)), "StaleToken")
  })

  it("on a node that has not noticed a partition", async () => {
    const { add, addAt, open, cluster } = clusterOn(newStore())
    const { epoch } = await open("a", "b")
    cluster.world.network.partition(["a"], ["b"])
    addAt(epoch + 1)
    assert.strictEqual(failureOf(await add("a")), "StaleToken")
    assert.notStrictEqual(cluster.status("a", "b"), "dead")
  })

  it.each(["a", "x"])("that belongs to the older of two clusters that share the store (its node is %s)", async (id) => {
    const store = newStore()
    const [earlier, later] = [clusterOn(store), clusterOn(store)]
    await earlier.open("a")
    await later.cluster.pass(10_000)
    await later.open(id)
    assert.deepStrictEqual(await later.add(id), Exit.succeed(1))
    assert.strictEqual(failureOf(await earlier.add("a")), "StaleToken")
  })
})
