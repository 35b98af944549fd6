// The fencing tokens of processes, in a storage that refuses all but the latest holder.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { EngineCluster } from "../../engineCluster.ts"
import { steer, TIMEOUT_MS } from "../../support.ts"

/** Takes a write if no later holder has written; a later boot or another node at one epoch is another holder. */
class Storage {
  #latest = 0
  readonly holders = new Map<number, string>()
  readonly accepted: Array<string> = []
  readonly refused: Array<string> = []

  write(node: string, { boot, epoch, node: of }: Process.FencingToken): boolean {
    const holder = `${of}/${boot}`
    const before = this.holders.get(epoch)
    assert.isTrue(before === undefined || before === holder, `epoch ${epoch} of ${before} and of ${holder}`)
    this.holders.set(epoch, holder)
    const isLatest = epoch >= this.#latest
    if (isLatest) this.#latest = epoch
    ;(isLatest ? this.accepted : this.refused).push(node)
    return isLatest
  }
}

const Account = Process.make("Account", { protocol: [Rpc.make("Write", { success: Schema.Boolean })] })

const accountsOf = (storage: Storage) => {
  class Accounts extends Sworm.Service<Accounts>()("Accounts", {
    processes: [Account],
    placement: steer,
    redistribution: "passive"
  }) {}
  const implementation = Accounts.toLayer(Account, {
    init: () => Effect.void,
    handlers: { Write: (_, { node, token }) => Effect.sync(() => storage.write(node, token)) }
  })
  return { service: Accounts, layer: Layer.provide(Accounts.layer, implementation) }
}

const clusterOf = (storage: Storage) => {
  const cluster = new EngineCluster(accountsOf(storage))
  const write = (asked: string): Promise<boolean> =>
    cluster.get(asked, (accounts) => accounts.client(Account, "one@a", { timeout: "20 seconds" }).Write())
  return { cluster, write }
}

describe("[T11] a storage that checks fencing tokens", () => {
  it("[T11] rejects the older instance during a partition once the newer one has written", async () => {
    const storage = new Storage()
    const { cluster, write } = clusterOf(storage)
    await cluster.form("a", "b")
    await cluster.get("a", (accounts) => accounts.register("one@a", Account, {}))
    assert.isTrue(await write("b"))
    await cluster.part(["a"], ["b"])
    await cluster.until("both run it", () => cluster.running().length === 2)
    assert.isTrue(await write("b"), "the later copy")
    assert.isFalse(await write("a"), "the earlier one, which doesn't know")
    assert.isTrue(await write("b"))
    await cluster.heal()
    await cluster.until("one is left", () => cluster.running().length === 1 && cluster.isAgreed())
    assert.isTrue(await write("a"), "whichever it is, it is above both")
    assert.isTrue(await write("b"))
  }, TIMEOUT_MS)

  it(
    "[T11] [H5] [H8] gets a higher token after each failover, move, node restart and new registration",
    async () => {
      const storage = new Storage()
      const { cluster, write } = clusterOf(storage)
      await cluster.form("a", "b")
      const register = () => cluster.get("b", (accounts) => accounts.register("one@a", Account, {}))
      await register()
      assert.isTrue(await write("b"))
      await cluster.ended(cluster.moving("one@a", "b", "a"))
      assert.isTrue(await write("a"))
      cluster.world.crash("b")
      await cluster.until("a has it", () => cluster.running("a").length === 1)
      assert.isTrue(await write("a"))
      await cluster.form("b")
      cluster.world.crash("a")
      await cluster.form("a")
      await cluster.until("it runs", () => cluster.running().length === 1 && cluster.isAgreed())
      assert.isTrue(await write("b"))
      await cluster.get("b", (accounts) => accounts.unregister("one@a"))
      await register()
      assert.isTrue(await write("b"))
      assert.deepStrictEqual(storage.refused, [])
      assert.isAtLeast(storage.holders.size, 5)
    },
    TIMEOUT_MS
  )
})
