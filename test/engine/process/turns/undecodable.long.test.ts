// A stored state that a node can't decode is not missing: it is kept until a node can, or until `reset`.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { msgpack } from "../../../../src/protocol/wire/codec.ts"
import type { Snapshot } from "../../../../src/protocol/rules/snapshots.ts"
import { EngineCluster } from "../../engineCluster.ts"
import { steer } from "../../support.ts"
import { Account, AccountCluster, NAME, textOf } from "./accounts.ts"
import { decodeRow, encodeRow } from "../../../../src/protocol/wire/rows.ts"

describe("a stored state that can't be decoded", () => {
  const change = async (books: AccountCluster, how: (stored: Snapshot) => Partial<Snapshot>): Promise<Uint8Array> => {
    const { commit, get } = books.stores.snapshots
    const stored = decodeRow((await Effect.runPromise(get("Bank", NAME)))!)
    const head = { ...stored.head, version: stored.head.version + 1, id: "other.1" }
    const bytes = encodeRow({ ...stored, ...how(stored) }, head)
    const version = { version: head.version, id: head.id, over: stored.head.id }
    assert.isTrue(await Effect.runPromise(commit({ sworm: "Bank", name: NAME, ...version, data: bytes, items: [] })))
    return bytes
  }

  it("is not overwritten by an outdated instance", async () => {
    const books = await new AccountCluster().open(Account, ["a"])
    await books.done("a", "+kept")
    // written by a copy behind a partition, whose program has another schema
    const ahead = await change(books, () => ({ holder: "1/z", state: new Uint8Array(msgpack.encode(42)) }))
    await books.do("a", "die")
    assert.notStrictEqual(textOf(await books.do("a", "+over")), "")
    await books.cluster.pass(1000)
    assert.deepStrictEqual(await Effect.runPromise(books.stores.snapshots.get("Bank", NAME)), ahead)
    assert.match(books.cluster.why("a", NAME), /the state that "z" had can't be read here/)
    await books.cluster.get("a", (bank) => bank.reset(NAME))
    assert.deepStrictEqual(await books.lines("a"), [])
    assert.deepStrictEqual([books.told("StateLost").length, books.told("StateDropped").length], [1, 0])
  })

  it("makes its process wait if the responses stored with it are damaged", async () => {
    const books = await new AccountCluster().open(Account, ["a"])
    await books.done("a", "+kept")
    await change(books, () => ({ state: new Uint8Array(msgpack.encode([[], new Uint8Array(), "no references"])) }))
    await books.restart()
    assert.match(textOf(await books.do("a", "+over")), /unexpected data instead of/)
    await books.cluster.get("a", (bank) => bank.reset(NAME))
    assert.deepStrictEqual(await books.do("a", "+anew"), Exit.succeed(["anew"]))
  })

  it("is merged by a node that can decode it, if its instance has died during a partition", async () => {
    const Any = Schema.Union([Schema.String, Schema.Int])
    const protocol = [Rpc.make("Add", { payload: { line: Any }, success: Schema.Array(Any) })]
    let initMs = 0
    const appOf = (Line: typeof Any) => {
      const Ledger = Process.make("Ledger", { state: Schema.Array(Line), protocol, snapshot: "eachCall" })
      class Bank extends Sworm.Service<Bank>()("Bank", { processes: [Ledger], placement: steer }) {}
      const layer = Bank.layer.pipe(Layer.provide(Bank.toLayer(Ledger, {
        init: () => Effect.delay(Effect.succeed([]), initMs),
        handlers: { Add: ({ line }, { state }) => Ref.updateAndGet(state, (all) => [...all, line]) },
        resolveConflict: (mine, theirs) => [...new Set([...mine, ...theirs])]
      })))
      return { service: Bank, layer, Ledger }
    }
    const [earlier, later] = [appOf(Schema.String as never), appOf(Any)]
    const cluster = new EngineCluster((id) => id === "a" ? earlier : later)
    const add = (id: string, line: string | number) =>
      cluster.get(id, (bank) => bank.client(later.Ledger, NAME, { timeout: 20_000 }).Add({ line }))
    await cluster.form("a", "b", "c")
    await cluster.get("a", (bank) => bank.register(NAME, earlier.Ledger, {}))
    await add("b", "both")
    await cluster.part(["a"], ["b", "c"])
    await cluster.get("a", (bank) => bank.client(earlier.Ledger, NAME).Add({ line: "left" }))
    await add("b", 7)
    const [holder, replica] = cluster.whereis("b", NAME) === "b" ? ["b", "c"] as const : ["c", "b"] as const
    // the replica's node does not take the name over before it has met "a"
    initMs = 2500
    cluster.world.crash(holder)
    cluster.world.network.heal()
    await cluster.pass(30_000)
    assert.sameMembers([...await add(replica, "after")], ["both", "left", 7, "after"])
  })
})
