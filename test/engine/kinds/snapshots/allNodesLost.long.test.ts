// Nightly only.
// [H23] Durable sworms: what is restored after the loss of all nodes, and failures of the store.
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Exit, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, SnapshotStore, Sworm, SwormError } from "@sworm/sworm"
import { EngineCluster, failureOf } from "../../engineCluster.ts"
import { steer, TIMEOUT_MS } from "../../support.ts"
import { account, accounting } from "../../../support/account.ts"

const { protocol, state } = account

const Ledger = Process.make("Ledger", { state, protocol })
const Sketch = Process.make("Sketch", { state, protocol })
/** As Ledger, of a later version of the program. */
const Changed = Process.make("Ledger", {
  state: Schema.Struct({ ops: state }),
  protocol: [Rpc.make("Add", { payload: { op: Schema.String }, success: Schema.Int })]
})

class Books extends Sworm.Service<Books>()("Books", {
  processes: [Ledger, Sketch],
  durable: true,
  placement: steer,
  restart: "permanent"
}) {}

class NewBooks extends Sworm.Service<NewBooks>()("Books", { processes: [Changed], durable: true, placement: steer }) {}

const layer = Layer.provide(Books.layer, [Books.toLayer(Ledger, accounting), Books.toLayer(Sketch, accounting)])

const newLayer = NewBooks.layer.pipe(
  Layer.provide(NewBooks.toLayer(Changed, {
    init: () => Effect.succeed({ ops: [] }),
    handlers: { Add: ({ op }, { state }) => Ref.modify(state, ({ ops }) => [ops.length + 1, { ops: [...ops, op] }]) }
  }))
)

type Client = Context.Service.Shape<typeof Books>
type Store = SnapshotStore.SnapshotStore

/** A store whose reads or writes of rows fail on demand. */
const memory = () => {
  const store = SnapshotStore.makeMemory()
  const faults = { failing: undefined as "read" | "write" | undefined, throws: false }
  const fickle = <Args extends Array<unknown>, A>(
    what: "read" | "write",
    request: (...args: Args) => Effect.Effect<A, SwormError.SnapshotStoreError>
  ) =>
  (...args: Args) => {
    if (faults.failing !== what) return request(...args)
    if (faults.throws) throw new Error("no such thing")
    return Effect.fail(new SwormError.SnapshotStoreError({ detail: "the plug was pulled" }))
  }
  const reads = {
    get: fickle("read", store.get),
    fence: fickle("read", store.fence),
    lookUp: fickle("read", store.lookUp),
    acquire: fickle("read", store.acquire)
  }
  return Object.assign(faults, store, reads, { commit: fickle("write", store.commit) })
}

/** Removes the record of a name, so that only its row is left, as an import of snapshots leaves it. */
const removeRecord = ({ names }: Store, name: string): Promise<void> =>
  Effect.runPromise(
    names.read("Books", [name]).pipe(
      Effect.flatMap(([record]) => names.write([{ ...record!, revision: record!.revision + 1, endedMs: 0 }])),
      Effect.andThen(names.forget(Infinity))
    )
  )

const form = async (store: Store, ...ids: ReadonlyArray<string>): Promise<EngineCluster<Books, Client>> => {
  const cluster = new EngineCluster<Books, Client>({ service: Books, layer }, { store })
  await cluster.form(...ids)
  return cluster
}

const ONE = "one@a"
type TestCluster_ = EngineCluster<Books, Client>
type Type = typeof Ledger | typeof Sketch

const register = (cluster: TestCluster_, id: string, type: Type = Ledger) =>
  cluster.ask(id, (books) => books.register(ONE, type as typeof Ledger, {}))
const add = (cluster: TestCluster_, id: string, op: string, type: Type = Ledger) =>
  cluster.ask(id, (books) => books.client(type as typeof Ledger, ONE).Add({ op }))
const get = (cluster: TestCluster_, id: string, type: Type = Ledger) =>
  cluster.get(id, (books) => books.client(type as typeof Ledger, ONE).Get())

const added = async (cluster: TestCluster_, id: string, op: string, type?: Type): Promise<void> => {
  const exit = await add(cluster, id, op, type)
  assert.isTrue(Exit.isSuccess(exit), `${op}: ${JSON.stringify(exit)}`)
}

/** Starts the nodes an hour later, with clocks that are set an hour back: new epochs would begin below the old ones. */
const setBack = <S, C>(cluster: EngineCluster<S, C>, ...ids: ReadonlyArray<string>): Promise<void> => {
  cluster.start(...ids)
  for (const id of ids) cluster.world.nodes.get(id)!.machine.jump(-3_600_000)
  return cluster.together().then(() => {})
}

const crashAll = (cluster: EngineCluster<Books, Client>): void => {
  for (const { id } of [...cluster.world.running]) cluster.world.crash(id)
}

describe("[H23] a cluster that loses every node", { timeout: TIMEOUT_MS }, () => {
  it.each([1, 2, 3])("restores what was acknowledged, and revives no deleted process (seed %i)", async (seed) => {
    const cluster = new EngineCluster<Books, Client>({ service: Books, layer }, { seed, store: memory() })
    const names = ["one@a", "two/../@b", "drei@c", "x".repeat(510) + "@a", "gone@b"]
    const expected = new Map<string, Array<string>>(names.map((name) => [name, []]))
    for (let round = 1; round <= 3; round++) {
      await cluster.form("a", "b", "c")
      for (const name of names) {
        await cluster.get("b", (books) => books.whereisOrRegister(name, Ledger, {}))
        const ledger = (books: Client) => books.client(Ledger, name)
        assert.deepStrictEqual(await cluster.get("c", (books) => ledger(books).Get()), expected.get(name)!)
        for (const id of ["a", "b", "c"]) {
          const op = `${round}${id}`
          await cluster.get(id, (books) => ledger(books).Add({ op }))
          expected.get(name)!.push(op)
        }
      }
      await cluster.get("a", (books) => books.unregister("gone@b"))
      expected.set("gone@b", [])
      crashAll(cluster)
    }
  })
})

describe("[H23] if the snapshot store fails", { timeout: TIMEOUT_MS }, () => {
  for (const throws of [false, true]) {
    const how = throws ? "with an exception" : "with an error"
    it(`during a write (${how}), no change is acknowledged that isn't stored`, async () => {
      const store = memory()
      const cluster = await form(store, "a", "b")
      await register(cluster, "a")
      await added(cluster, "b", "x")
      store.throws = throws
      store.failing = "write"
      assert.strictEqual(failureOf(await add(cluster, "b", "y")), "CallError")
      store.failing = undefined
      await added(cluster, "b", "z")
      crashAll(cluster)
      await cluster.form("a", "b")
      const ops = await get(cluster, "a")
      assert.includeMembers([...ops], ["x", "z"])
    })

    it(`during a read (${how}), an outdated instance doesn't overwrite a newer stored state`, async () => {
      const store = memory()
      const cluster = await form(store, "a", "b")
      await register(cluster, "a")
      await added(cluster, "b", "x")
      await cluster.part(["a"], ["b"])
      await added(cluster, "b", "newer")
      store.throws = throws
      store.failing = "read"
      const outdated = await add(cluster, "a", "outdated")
      crashAll(cluster)
      store.failing = undefined
      cluster.world.network.heal()
      await cluster.form("a", "b")
      assert.deepStrictEqual(await get(cluster, "a"), ["x", "newer"])
      assert.strictEqual(failureOf(outdated), "CallError")
    })

    it(`during a registration (${how}), the registration fails, and succeeds once the store works again`, async () => {
      const store = memory()
      const cluster = await form(store, "a", "b")
      await register(cluster, "a")
      await added(cluster, "b", "x")
      crashAll(cluster)
      await removeRecord(store, ONE)
      store.throws = throws
      store.failing = "read"
      await cluster.form("a", "b")
      assert.strictEqual(failureOf(await register(cluster, "b")), "Unavailable")
      store.failing = undefined
      await register(cluster, "b")
      assert.deepStrictEqual(await get(cluster, "a"), ["x"])
    })
  }

  it("after all nodes that had a state were lost, the process waits until the store works again", async () => {
    const store = memory()
    const cluster = await form(store, "a", "b", "c")
    await register(cluster, "a")
    await added(cluster, "b", "x")
    store.failing = "read"
    cluster.world.crash("a")
    const kept = ["b", "c"]
    for (const id of kept) {
      cluster.world.crash(id)
      await cluster.form(id)
      await cluster.until("it has forgotten nothing of the name", () => cluster.isRegistered(id, ONE))
    }
    await cluster.pass(3000)
    store.failing = undefined
    await cluster.until("it runs", () => cluster.running().length === 1)
    assert.deepStrictEqual(await get(cluster, "b"), ["x"])
  })
})

describe("[H23] a state in a snapshot store", { timeout: TIMEOUT_MS }, () => {
  it("is deleted with its process, even before anything new was stored", async () => {
    const cluster = await form(memory(), "a", "b")
    await register(cluster, "a")
    await added(cluster, "b", "x")
    crashAll(cluster)
    await cluster.form("a", "b")
    await cluster.get("b", (books) => books.unregister(ONE))
    crashAll(cluster)
    await cluster.form("a", "b")
    await register(cluster, "b")
    assert.deepStrictEqual(await get(cluster, "a"), [])
  })

  it("that belongs to another process type is ignored: the process starts from its args, and stores its own states", async () => {
    const store = memory()
    const cluster = await form(store, "a", "b")
    await register(cluster, "a", Sketch)
    await added(cluster, "b", "x", Sketch)
    crashAll(cluster)
    await removeRecord(store, ONE)
    await setBack(cluster, "a", "b")
    await register(cluster, "b")
    assert.deepStrictEqual(await get(cluster, "a"), [])
    await added(cluster, "a", "y")
    crashAll(cluster)
    await cluster.form("a", "b")
    assert.deepStrictEqual(await get(cluster, "a"), ["y"])
  })

  it.each([[[1, 2, 3]], [[]]])(
    "that isn't a valid snapshot (%j) is kept, and a registration fails with the reason",
    async (bytes) => {
      const store = memory()
      await Effect.runPromise(store.put("Books", ONE, Uint8Array.from(bytes)))
      const cluster = await form(store, "a", "b")
      const refused = await cluster.ask("b", (books) => books.register(ONE, Ledger, {}))
      assert.match(
        String(Exit.isFailure(refused) && refused.cause),
        /unexpected data instead of a snapshot.*remove it/s
      )
      assert.deepStrictEqual(await Effect.runPromise(store.get("Books", ONE)), Uint8Array.from(bytes))
    }
  )

  it("that can't be decoded is kept, and a registration fails with the reason until it is deleted", async () => {
    const store = memory()
    const before = await form(store, "a", "b")
    await register(before, "a")
    await added(before, "b", "x")
    await removeRecord(store, ONE)
    const cluster = new EngineCluster({ service: NewBooks, layer: newLayer }, { store })
    await setBack(cluster, "a", "b")
    const refused = await cluster.ask("a", (books) => books.register(ONE, Changed, {}))
    assert.strictEqual(failureOf(refused), "Unavailable")
    assert.match(String(refused), /can't be read here.*Expected object.*remove it/s)
    await Effect.runPromise(store.remove("Books", ONE))
    await cluster.get("a", (books) => books.register(ONE, Changed, {}))
    assert.strictEqual(await cluster.get("b", (books) => books.client(Changed, ONE).Add({ op: "y" })), 1)
  })

  it.each([true, false])(
    "whose epoch is ahead of all clocks continues at a higher epoch (record: %s)",
    async (hasRecord) => {
      const store = memory()
      const cluster = await form(store, "a", "b")
      await register(cluster, "a")
      await added(cluster, "b", "x")
      const epoch = cluster.epoch("a", ONE)!
      crashAll(cluster)
      if (!hasRecord) await removeRecord(store, ONE)
      await setBack(cluster, "a", "b")
      await cluster.get("b", (books) => books.whereisOrRegister(ONE, Ledger, {}))
      assert.deepStrictEqual(await get(cluster, "b"), ["x"])
      assert.isAbove(cluster.epoch("a", ONE)!, epoch)
      await added(cluster, "b", "y")
    }
  )

  it("is changed by no other instance once the newest one has written during a partition, and survives the loss of all nodes", async () => {
    const store = memory()
    const cluster = await form(store, "a", "b", "c")
    await register(cluster, "a")
    await added(cluster, "b", "x")
    // The nodes take over in turn. If two read the row at the same moment, the first to write is the one that continues.
    cluster.world.network.partition(["b"], ["a", "c"])
    await cluster.until("two run it", () => cluster.running().length === 2)
    cluster.world.network.partition(["a"], ["c"])
    await cluster.until("all run it", () => cluster.running().length === 3)
    // Of two instances with the same epoch, the one on the node with the higher id counts as newer.
    const [newest, ...outdated] = ["c", "b", "a"].sort((x, y) => cluster.epoch(y, ONE)! - cluster.epoch(x, ONE)!)
    for (const op of ["1", "2"]) {
      await added(cluster, newest!, op)
      for (const id of outdated) assert.strictEqual(failureOf(await add(cluster, id, op + id)), "CallError", op + id)
    }
    crashAll(cluster)
    cluster.world.network.heal()
    await cluster.form("a", "b", "c")
    assert.deepStrictEqual(await get(cluster, "a"), ["x", "1", "2"])
  })
})
