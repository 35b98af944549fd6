// A fenced value whose token is above the epoch of its process: the only copy rises above it, and no other does.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Fenced, Placement, Process, Sworm } from "@sworm/sworm"
import { EPOCH_MS } from "../../../../src/testing/simulation/Machine.ts"
import { failureOf, Town } from "../../testCluster.ts"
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
  const town = new Town({ service: Accounts, layer })
  return {
    town,
    open: async (...ids: ReadonlyArray<string>) => {
      await town.form(...ids)
      return town.get(ids[0]!, (accounts) => accounts.register(NAME, Account, {}))
    },
    add: (id: string) => town.ask(id, (accounts) => accounts.client(Account, NAME).Add()),
    set: (id: string, to: number) => town.ask(id, (accounts) => accounts.client(Account, NAME).Set({ to })),
    get: (id: string) => town.get(id, (accounts) => accounts.client(Account, NAME).Get()),
    /** Adds 1 as a copy that ran on an earlier run of "b". */
    addAt: (epoch: number) => {
      const token = { epoch, node: "b", boot: EPOCH_MS - 60_000 }
      Effect.runSync(Effect.provideService(add({ sworm: "Accounts", name: NAME, token }), Fenced.FencedStore, store))
    }
  }
}

describe("the only copy of a process", { timeout: TIMEOUT_MS }, () => {
  it.each([
    { what: "the same ids", ids: ["a", "b", "c"] },
    { what: "new ids", ids: ["x", "y", "z"] }
  ])("writes after a failover and a restart of all nodes, with $what", async ({ ids }) => {
    const { add, open, town } = clusterOn(newStore(), Placement.quorum(2))
    const { node } = await open("a", "b", "c")
    const survivor = node === "a" ? "b" : "a"
    town.world.crash(node)
    await town.until("it runs again", () => town.running().length === 1)
    assert.isTrue(Exit.isSuccess(await add(survivor)))
    const before = town.epoch(survivor, NAME)!
    for (const { id } of town.world.running) town.world.crash(id)
    await open(...ids)
    assert.deepStrictEqual(await add(ids[0]!), Exit.succeed(2))
    await town.until("all know its epoch", () => ids.every((id) => town.epoch(id, NAME)! > before))
  })

  it("writes while a member is dead, if its side is the only one with a quorum", async () => {
    const { add, addAt, open, town } = clusterOn(newStore(), Placement.quorum(2))
    const { epoch, node } = await open("a", "b", "c")
    addAt(epoch + 1_000_000)
    town.world.crash(node === "c" ? "b" : "c")
    await town.pass(15_000)
    assert.deepStrictEqual(await add("a"), Exit.succeed(2))
  })

  it("has to read what another copy has written before it replaces that", async () => {
    const { addAt, get, open, set } = clusterOn(newStore())
    const { epoch } = await open("a", "b")
    addAt(epoch + 1000)
    assert.isTrue(Exit.isSuccess(await set("a", 10)), "it has not used the value before")
    addAt(epoch + 2000)
    assert.strictEqual(failureOf(await set("a", 20)), "StaleToken")
    assert.strictEqual(await get("a"), 11)
    assert.isTrue(Exit.isSuccess(await set("a", 21)))
  })

  it("stays below a token that no cluster can have issued", async () => {
    const { add, addAt, open, town } = clusterOn(newStore())
    const { epoch } = await open("a", "b")
    addAt(Number.MAX_SAFE_INTEGER)
    assert.strictEqual(failureOf(await add("a")), "StaleToken")
    assert.strictEqual(town.epoch("a", NAME), epoch)
  })
})

describe("an outdated copy stays refused", { timeout: TIMEOUT_MS }, () => {
  it.each([
    ["without a quorum", steer],
    ["with a quorum that both sides have", Placement.quorum(1)]
  ])("on one side of a split, %s", async (_, placement) => {
    const { add, open, town } = clusterOn(newStore(), placement)
    const { node } = await open("a", "b")
    await town.part(["a"], ["b"])
    await town.until("both run it", () => town.running().length === 2)
    await town.pass(10_000)
    assert.deepStrictEqual(await add(node === "a" ? "b" : "a"), Exit.succeed(1))
    assert.strictEqual(failureOf(await add(node)), "StaleToken")
  })

  it("on a node that has not noticed a split", async () => {
    const { add, addAt, open, town } = clusterOn(newStore())
    const { epoch } = await open("a", "b")
    town.world.network.partition(["a"], ["b"])
    addAt(epoch + 1)
    assert.strictEqual(failureOf(await add("a")), "StaleToken")
    assert.notStrictEqual(town.status("a", "b"), "dead")
  })

  it.each(["a", "x"])("of the earlier of two clusters on one store, whose node is %s", async (id) => {
    const store = newStore()
    const [earlier, later] = [clusterOn(store), clusterOn(store)]
    await earlier.open("a")
    await later.town.pass(10_000)
    await later.open(id)
    assert.deepStrictEqual(await later.add(id), Exit.succeed(1))
    assert.strictEqual(failureOf(await earlier.add("a")), "StaleToken")
  })
})
