// A stored state that a node can't decode is not missing: it is kept until a node can, or until `reset`.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import type { Files } from "../../../../adapters/snapshots/SnapshotDirectory.ts"
import { makeFileSystem } from "../../../../adapters/snapshots/store.ts"
import { msgpack } from "../../../../src/protocol/wire/codec.ts"
import type { Snapshot } from "../../../../src/protocol/rules/snapshots.ts"
import { EngineCluster } from "../../engineCluster.ts"
import { steer } from "../../support.ts"
import { Account, AccountCluster, NAME, textOf } from "./accounts.ts"
import { decodeRow, encodeRow } from "../../../../src/protocol/wire/rows.ts"

const filesIn = (disk: Map<string, Uint8Array>): Files => {
  const done = () => Promise.resolve()
  const missing = () => Promise.reject(Object.assign(new Error("no such file"), { code: "ENOENT" }))
  return {
    mkdir: done,
    open: (path) =>
      Promise.resolve({
        close: done,
        sync: done,
        writeFile: (data) => Promise.resolve(void disk.set(path, data as Uint8Array))
      }),
    readFile: (path) => disk.has(path) ? Promise.resolve(disk.get(path)!) : missing(),
    readdir: () => Promise.resolve([]),
    rename: (from, to) => Promise.resolve(void disk.set(to, disk.get(from)!).delete(from)),
    stat: missing,
    unlink: (path) => disk.delete(path) ? done() : missing()
  }
}

describe("a file with a wrong checksum in a snapshot directory", () => {
  const damaged = async (ids: ReadonlyArray<string>, part = NAME) => {
    const disk = new Map<string, Uint8Array>()
    const store = await Effect.runPromise(makeFileSystem("/snapshots", filesIn(disk)))
    const books = await new AccountCluster({ store: () => store }).open(Account, ids)
    await books.done("a", "+kept")
    const [path, file] = [...disk].find(([, file]) => new TextDecoder().decode(file).includes(part))!
    disk.set(path, file.subarray(0, -1))
    return { books, disk, file, path, store }
  }

  it("is kept, and its process waits until the file is restored", async () => {
    const { books, disk, file, path } = await damaged(["a"])
    await books.restart()
    assert.match(textOf(await books.do("a", "+over")), /checksum/)
    assert.include(books.cluster.why("a", NAME), path)
    assert.match(books.told("StartFailed").join(), /backup.*reset/)
    assert.deepStrictEqual(disk.get(path), file.subarray(0, -1))
    disk.set(path, file)
    await books.cluster.pass(60_000)
    assert.deepStrictEqual(await books.lines("a"), ["kept"])
  })

  it("is replaced after a `reset` of its process", async () => {
    const { books } = await damaged(["a"])
    await books.restart()
    assert.notStrictEqual(textOf(await books.do("a", "+over")), "")
    await books.cluster.get("a", (bank) => bank.reset(NAME))
    await books.done("a", "+anew")
    await books.restart()
    assert.deepStrictEqual(await books.lines("a"), ["anew"])
  })

  it("is replaced by the state of a replica", async () => {
    const { books } = await damaged(["a", "b"])
    books.cluster.world.crash("a")
    await books.cluster.until("it runs again", () => books.cluster.whereis("b", NAME) === "b")
    await books.done("b", "+more")
    await books.restart()
    assert.deepStrictEqual(await books.lines("a"), ["kept", "more"])
  })

  it("is replaced if it only records which cluster owns the store", async () => {
    const { books, store } = await damaged(["a"], "used by cluster")
    await books.cluster.pass(11_000)
    assert.isDefined(await Effect.runPromise(store.get("", "used by cluster")))
  })
})

describe("a stored state that can't be decoded", () => {
  const change = async (books: AccountCluster, how: (stored: Snapshot) => Partial<Snapshot>): Promise<Uint8Array> => {
    const { fenced, get } = books.stores.snapshots
    const stored = decodeRow((await Effect.runPromise(get("Bank", NAME)))!)
    const head = { ...stored.head, version: stored.head.version + 1, id: "other.1" }
    const bytes = encodeRow({ ...stored, ...how(stored) }, head)
    await Effect.runPromise(fenced!.put("Bank", NAME, bytes, { epoch: head.version, copy: head.id }))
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
    assert.includeMembers([...await books.lines("a")], ["kept"])
    assert.deepStrictEqual([books.told("StateLost").length, books.told("StateDropped").length], [0, 1])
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
