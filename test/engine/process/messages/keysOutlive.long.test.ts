// Answers to messages with a key are as durable as the state that they belong to: over a takeover, a split, the loss of all
// nodes, and the sleep of a durable process.
import { assert, describe, it } from "@effect/vitest"
import { type Context, Effect, Exit, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { EngineCluster, type EngineClusterOptions } from "../../engineCluster.ts"
import { type App, steer, steerOnAllSides, TIMEOUT_MS } from "../../support.ts"

const state = Schema.Array(Schema.String)
const protocol = [
  Rpc.make("Pay", { payload: { id: Schema.String }, primaryKey: ({ id }) => id, success: Schema.Int }),
  Rpc.make("All", { success: state }),
  Rpc.make("Crash")
] as const

const Kept = Process.make("Kept", { state, protocol, snapshot: "eachCall", idleTimeout: "1 second" })
const Lost = Process.make("Lost", { state, protocol })
/** Without a state: what was paid is known elsewhere. */
const Gate = Process.make("Gate", { protocol, snapshot: "eachCall", idleTimeout: "1 second" })
const Forgetful = Process.make("Forgetful", { protocol, idleTimeout: "1 second" })
/** Whose states are merged after a split; those of the others are not. */
const Merged = Process.make("Merged", { state, protocol, snapshot: "eachCall" })

const options = { processes: [Kept, Lost, Gate, Forgetful, Merged], placement: steer, restart: "permanent" } as const
class Books extends Sworm.Service<Books>()("Books", { ...options, snapshot: false }) {}
class BooksOnAllSides
  extends Sworm.Service<Books>()("Books", { ...options, snapshot: false, placement: steerOnAllSides }) {}
class DurableBooks extends Sworm.Service<Books>()("Books", { ...options, durable: true }) {}
type Client = Context.Service.Shape<typeof Books>
type Self = Process.Self<ReadonlyArray<string>>

/** What processes without a state have been paid. */
const till: Array<string> = []
const stateless = {
  init: () => Effect.void,
  handlers: {
    Pay: ({ id }: { readonly id: string }) => Effect.sync(() => till.push(id)),
    All: () => Effect.sync(() => [...till]),
    Crash: () => Effect.die("asked to")
  }
}

const implementation = {
  init: () => Effect.succeed([]),
  handlers: {
    Pay: ({ id }: { readonly id: string }, { state }: Self) =>
      Ref.modify(state, (all) => [all.length + 1, [...all, id]]),
    All: (_: unknown, { state }: Self) => Ref.get(state),
    Crash: () => Effect.die("asked to")
  }
}
const appOf = (service: typeof Books): App<Books, Client> => ({
  service,
  layer: service.layer.pipe(Layer.provide([
    service.toLayer(Kept, implementation),
    service.toLayer(Lost, implementation),
    service.toLayer(Gate, stateless),
    service.toLayer(Forgetful, stateless),
    service.toLayer(Merged, {
      ...implementation,
      resolveConflict: service === DurableBooks
        ? undefined
        : (mine, theirs) => [...mine, ...theirs.filter((id) => !mine.includes(id))]
    })
  ]))
})

const ONE = "one@a"
type Type = typeof Kept | typeof Lost | typeof Merged | typeof Gate | typeof Forgetful

/** A cluster with one process. */
const form = async (type: Type, options: EngineClusterOptions = {}, inMemory: typeof Books = Books) => {
  till.length = 0
  const cluster = new EngineCluster<Books, Client>(appOf(options.database ? DurableBooks : inMemory), options)
  await cluster.form("a", "b", "c")
  await cluster.get("b", (books) => books.register(ONE, type as typeof Kept, {}))
  const client = (books: Client) => books.client(type as typeof Kept, ONE, { timeout: "20 seconds" })
  return {
    cluster,
    pay: (on: string, id: string) => cluster.get(on, (books) => client(books).Pay({ id })),
    crash: (on: string) => cluster.ask(on, (books) => client(books).Crash()),
    all: (on: string) => cluster.get(on, (books) => client(books).All())
  }
}

describe("responses to messages with an idempotency key", { timeout: TIMEOUT_MS }, () => {
  it("survive a failover together with the state", async () => {
    const { all, pay, cluster } = await form(Kept)
    assert.deepStrictEqual([await pay("b", "x"), await pay("a", "y")], [1, 2])
    cluster.world.crash("a")
    assert.deepStrictEqual([await pay("b", "x"), await pay("c", "y"), await pay("c", "z")], [1, 2, 3])
    assert.deepStrictEqual(await all("b"), ["x", "y", "z"])
  })

  it("are lost if the state of their process is lost", async () => {
    const { all, pay, cluster } = await form(Lost)
    assert.deepStrictEqual([await pay("b", "x"), await pay("b", "y")], [1, 2])
    cluster.world.crash("a")
    await cluster.until("it runs again", () => cluster.running().length === 1)
    assert.deepStrictEqual([await pay("b", "y"), await pay("c", "x"), await pay("c", "y")], [1, 2, 1])
    assert.deepStrictEqual(await all("b"), ["y", "x"])
  })

  it("survive a crash, failovers and a move even if the process has no state, as long as it has snapshots", async () => {
    const { all, crash, pay, cluster } = await form(Gate)
    assert.deepStrictEqual([await pay("b", "x"), await pay("a", "y")], [1, 2])
    assert.isTrue(Exit.isFailure(await crash("b")))
    assert.deepStrictEqual([await pay("a", "x"), await pay("b", "y")], [1, 2])
    cluster.world.crash("a")
    assert.deepStrictEqual([await pay("b", "x"), await pay("c", "y")], [1, 2])
    const [from, to] = cluster.whereis("b", ONE) === "b" ? ["b", "c"] : ["c", "b"]
    await cluster.ended(cluster.moving(ONE, to!, from!))
    assert.deepStrictEqual([await pay("b", "x"), await pay("c", "z")], [1, 3])
    cluster.world.crash(to!)
    assert.deepStrictEqual([await pay(from!, "x"), await pay(from!, "z")], [1, 3])
    assert.deepStrictEqual(await all(from!), ["x", "y", "z"])
  })

  it("survive the loss of all nodes if their process is durable", async () => {
    const { all, pay, cluster } = await form(Kept, { database: true })
    for (const round of [1, 2, 3]) {
      assert.strictEqual(await pay("b", "x"), 1)
      assert.strictEqual(await pay("c", `in round ${round}`), round + 1)
      assert.strictEqual((await all("a")).length, round + 1)
      for (const { id } of [...cluster.world.running]) cluster.world.crash(id)
      await cluster.form("a", "b", "c")
    }
  })

  it("survive the sleep of a durable process", async () => {
    const { all, pay, cluster } = await form(Kept, { database: true })
    assert.strictEqual(await pay("b", "x"), 1)
    await cluster.until("it has left memory", () => cluster.running().length === 0 && cluster.names("b").length === 0)
    assert.deepStrictEqual([await pay("b", "x"), await pay("c", "y")], [1, 2])
    assert.deepStrictEqual(await all("b"), ["x", "y"])
  })

  it("survive the sleep of a durable process that has no state, until they expire", async () => {
    const { pay, cluster } = await form(Forgetful, { database: true })
    assert.strictEqual(await pay("b", "x"), 1)
    await cluster.until("it has left memory", () => cluster.names("b").length === 0)
    await cluster.pass(9 * 60_000)
    assert.strictEqual(await pay("c", "x"), 1)
    for (const { machine } of cluster.world.running) machine.jump(24 * 3_600_000)
    await cluster.until("it has left memory again", () => cluster.names("b").length === 0)
    assert.strictEqual(await pay("c", "x"), 2)
  })

  for (const type of [Kept, Merged, Lost] as const) {
    const how = type === Merged ? "of both copies are merged with their states" : "stay with the state that survives"
    it(`still prevent a second execution after a partition heals (responses ${how}, ${type.name})`, async () => {
      const { all, pay, cluster } = await form(type, {}, BooksOnAllSides)
      await pay("b", "before")
      await cluster.part(["a"], ["b", "c"])
      await cluster.until("both sides run it", () => cluster.running().length === 2)
      await Promise.all([pay("a", "on a"), pay("b", "on b")])
      await cluster.heal()
      await cluster.until("one copy is left", () => cluster.running().length === 1 && cluster.isAgreed())
      const paid = await all("c")
      if (type === Merged) assert.sameMembers([...paid], ["before", "on a", "on b"])
      for (const id of paid) assert.isAtMost(await pay("c", id), 3)
      assert.deepStrictEqual(await all("c"), paid, "no key was executed again")
      for (const id of ["on a", "on b"]) await pay("b", id)
      assert.sameMembers([...new Set(await all("c"))], [...await all("b")], "each key was executed once")
      assert.includeMembers([...await all("c")], ["on a", "on b"])
    })
  }

  it("are not sent by an instance whose changes the store rejects", async () => {
    const { all, pay, cluster } = await form(Kept, { database: true })
    await pay("b", "before")
    await cluster.part(["a"], ["b", "c"])
    await cluster.until("both sides run it", () => cluster.running().length === 2)
    await pay("b", "on b")
    // The repeated call waits in vain for a new instance, while the other side has the process.
    for (const error of [/OutcomeUnknown/, /Timeout/]) {
      const exit = await cluster.ask("a", (books) => books.client(Kept, ONE).Pay({ id: "on a" }))
      assert.match(String(exit), error)
    }
    await cluster.heal()
    await cluster.until("one copy is left", () => cluster.running().length === 1 && cluster.isAgreed())
    assert.strictEqual(await pay("a", "on a"), 3)
    assert.deepStrictEqual(await all("c"), ["before", "on b", "on a"])
  })

  it("make a retry take effect once after a call has timed out on a hanging store", async () => {
    const { all, pay, cluster } = await form(Kept, { database: true })
    assert.strictEqual(await pay("b", "x"), 1)
    cluster.world.stores.change({ away: "silent" })
    const late = await cluster.ask("b", (books) => books.client(Kept, ONE, { timeout: "1 second" }).Pay({ id: "y" }))
    assert.isTrue(Exit.isFailure(late))
    cluster.world.stores.heal()
    // the next write waits until the hanging one is given up
    await cluster.pass(30_000)
    assert.strictEqual(await pay("b", "y"), 2)
    assert.deepStrictEqual(await all("c"), ["x", "y"])
  })
})
