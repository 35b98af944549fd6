// Nightly only.
// [H23] Clusters with a snapshot store: what is restored after the loss of all nodes, and failures of the store.
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Exit, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { mkdtemp, readdir, rm } from "node:fs/promises"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { Process, SnapshotStore, Sworm, SwormError } from "@sworm/sworm"
import * as Snapshots from "@sworm/sworm/snapshots"
import { inSimulatedTime } from "../../disk.ts"
import { EngineCluster, failureOf } from "../../engineCluster.ts"
import { steer, TIMEOUT_MS } from "../../support.ts"
import { account, accounting } from "../../../support/account.ts"

const { protocol, state } = account

const Ledger = Process.make("Ledger", { state, protocol, snapshot: "eachCall" })
const Sketch = Process.make("Sketch", { state, protocol, snapshot: { every: "1 second" } })
const Plain = Process.make("Plain", { state, protocol })
/** As Ledger, of a later version of the program. */
const Changed = Process.make("Ledger", {
  state: Schema.Struct({ ops: state }),
  protocol: [Rpc.make("Add", { payload: { op: Schema.String }, success: Schema.Int })],
  snapshot: "eachCall"
})

class Books extends Sworm.Service<Books>()("Books", {
  processes: [Ledger, Sketch, Plain],
  placement: steer,
  restart: "permanent"
}) {}

class NewBooks extends Sworm.Service<NewBooks>()("Books", { processes: [Changed], placement: steer }) {}

const implementation = {
  ...accounting,
  resolveConflict: (mine: ReadonlyArray<string>, theirs: ReadonlyArray<string>) => [...new Set([...mine, ...theirs])]
}

const layer = Books.layer.pipe(
  Layer.provide([
    Books.toLayer(Ledger, implementation),
    Books.toLayer(Sketch, implementation),
    Books.toLayer(Plain, implementation)
  ])
)

const newLayer = NewBooks.layer.pipe(
  Layer.provide(NewBooks.toLayer(Changed, {
    init: () => Effect.succeed({ ops: [] }),
    handlers: { Add: ({ op }, { state }) => Ref.modify(state, ({ ops }) => [ops.length + 1, { ops: [...ops, op] }]) }
  }))
)

type Client = Context.Service.Shape<typeof Books>
type Store = SnapshotStore.SnapshotStore

const build = <E>(layer: Layer.Layer<Store, E>): Promise<Store> =>
  Effect.runPromise(Effect.map(
    Effect.scoped(Layer.build(Layer.fresh(layer))),
    (built) => Context.get(built, SnapshotStore.SnapshotStore)
  ))

/** A snapshot store that fails on demand. */
class Fickle implements Store {
  failing: ReadonlyArray<"put" | "get" | "remove"> = []
  /** An exception where an effect is due. */
  isRude = false
  readonly asked: Array<string> = []
  readonly #store: Store

  constructor(store: Store) {
    this.#store = store
  }

  #do<A>(what: "put" | "get" | "remove", sworm: string, work: Effect.Effect<A, SwormError.SnapshotStoreError>) {
    // without a sworm it is about the mark of the cluster
    if (sworm !== "") this.asked.push(what)
    if (!this.failing.includes(what)) return work
    if (this.isRude) throw new Error("no such thing")
    return Effect.fail(new SwormError.SnapshotStoreError({ detail: "the plug was pulled" }))
  }

  readonly put: Store["put"] = (sworm, name, snapshot) => this.#do("put", sworm, this.#store.put(sworm, name, snapshot))
  readonly get: Store["get"] = (sworm, name) => this.#do("get", sworm, this.#store.get(sworm, name))
  readonly remove: Store["remove"] = (sworm, name) => this.#do("remove", sworm, this.#store.remove(sworm, name))
}

const form = async (store: Store, ...ids: ReadonlyArray<string>): Promise<EngineCluster<Books, Client>> => {
  const cluster = new EngineCluster<Books, Client>({ service: Books, layer }, { store })
  await cluster.form(...ids)
  return cluster
}

const ONE = "one@a"
type TestCluster_ = EngineCluster<Books, Client>
type Type = typeof Ledger | typeof Sketch | typeof Plain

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

const memory = async () => new Fickle(await build(SnapshotStore.layerMemory))

describe("[H23] a cluster that loses every node, with snapshots in files", { timeout: TIMEOUT_MS }, () => {
  it.each([1, 2, 3])("restores what was acknowledged, and revives no deleted process (seed %i)", async (seed) => {
    const directory = await mkdtemp(join(tmpdir(), "sworm-storing-"))
    try {
      const names = ["one@a", "two/../@b", "drei@c", "x".repeat(510) + "@a", "gone@b"]
      const expected = new Map<string, Array<string>>(names.map((name) => [name, []]))
      for (let round = 1; round <= 3; round++) {
        // a new cluster in each round, which has only the files of the last one
        const cluster: EngineCluster<Books, Client> = new EngineCluster<Books, Client>({ service: Books, layer }, {
          seed: seed * 10 + round,
          store: {
            put: (...args) => store.put(...args),
            get: (...args) => store.get(...args),
            remove: (...args) => store.remove(...args)
          }
        })
        const store = inSimulatedTime(await build(Snapshots.layerFileSystem({ directory })), cluster.world.timeline)
        await cluster.form("a", "b", "c")
        for (const name of names) {
          await cluster.get("b", (books) => books.register(name, Ledger, {}))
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
        await cluster.until("its file is gone", () => cluster.names("a").length === names.length - 1)
        await cluster.pass(1000)
        crashAll(cluster)
      }
      const left = await readdir(directory, { recursive: true })
      // a file for each name, and the mark of the cluster
      assert.lengthOf(left.filter((path) => path.endsWith(".snapshot")), names.length - 1 + 1)
      assert.lengthOf(left.filter((path) => path.endsWith(".tmp")), 0)
    } finally {
      await rm(directory, { recursive: true, force: true })
    }
  })
})

describe("[H23] if the snapshot store fails", { timeout: TIMEOUT_MS }, () => {
  for (const isRude of [false, true]) {
    const how = isRude ? "with an exception" : "with an error"
    it(`during a write (${how}), no change is acknowledged that isn't stored`, async () => {
      const store = await memory()
      const cluster = await form(store, "a", "b")
      await register(cluster, "a")
      await added(cluster, "b", "x")
      store.isRude = isRude
      store.failing = ["put"]
      assert.strictEqual(failureOf(await add(cluster, "b", "y")), "CallError")
      store.failing = []
      await added(cluster, "b", "z")
      crashAll(cluster)
      await cluster.form("a", "b")
      await register(cluster, "b")
      const ops = await get(cluster, "a")
      assert.includeMembers([...ops], ["x", "z"])
    })

    it(`during a read (${how}), a call that changes the state fails, and the next succeeds once the store works again`, async () => {
      const store = await memory()
      const cluster = await form(store, "a", "b")
      await register(cluster, "a")
      await added(cluster, "b", "x")
      store.isRude = isRude
      store.failing = ["get"]
      assert.strictEqual(failureOf(await add(cluster, "b", "y")), "CallError")
      store.failing = []
      await added(cluster, "b", "z")
    })

    it(`during a read (${how}), an outdated instance doesn't overwrite a newer stored state`, async () => {
      const store = await memory()
      const cluster = await form(store, "a", "b")
      await register(cluster, "a")
      await added(cluster, "b", "x")
      await cluster.part(["a"], ["b"])
      await added(cluster, "b", "newer")
      store.isRude = isRude
      store.failing = ["get"]
      const outdated = await add(cluster, "a", "outdated")
      crashAll(cluster)
      store.failing = []
      cluster.world.network.heal()
      await cluster.form("a", "b")
      await register(cluster, "b")
      assert.deepStrictEqual(await get(cluster, "a"), ["x", "newer"])
      assert.strictEqual(failureOf(outdated), "CallError")
    })

    it(`during a registration (${how}), the registration fails, and succeeds once the store works again`, async () => {
      const store = await memory()
      const cluster = await form(store, "a", "b")
      await register(cluster, "a")
      await added(cluster, "b", "x")
      crashAll(cluster)
      store.isRude = isRude
      store.failing = ["get"]
      await cluster.form("a", "b")
      assert.strictEqual(failureOf(await register(cluster, "b")), "Unavailable")
      assert.isTrue(Exit.isSuccess(await cluster.ask("b", (books) => books.register("other@b", Plain, {}))))
      store.failing = []
      await register(cluster, "b")
      assert.deepStrictEqual(await get(cluster, "a"), ["x"])
    })
  }

  it("after all nodes that had a state were lost, the process waits until the store works again", async () => {
    const store = await memory()
    const cluster = await form(store, "a", "b", "c")
    await register(cluster, "a")
    await added(cluster, "b", "x")
    store.failing = ["get"]
    cluster.world.crash("a")
    const kept = ["b", "c"]
    for (const id of kept) {
      cluster.world.crash(id)
      await cluster.form(id)
      await cluster.until("it has forgotten nothing of the name", () => cluster.isRegistered(id, ONE))
    }
    await cluster.pass(3000)
    store.failing = []
    await cluster.until("it runs", () => cluster.running().length === 1)
    assert.deepStrictEqual(await get(cluster, "b"), ["x"])
  })

  it("to delete a state, a new registration of the name doesn't restore that state", async () => {
    const store = await memory()
    const cluster = await form(store, "a", "b")
    await register(cluster, "a")
    await added(cluster, "b", "x")
    store.failing = ["remove"]
    await cluster.get("b", (books) => books.unregister(ONE))
    await register(cluster, "b")
    assert.deepStrictEqual(await get(cluster, "a"), [])
    await added(cluster, "a", "new")
    crashAll(cluster)
    await cluster.form("a", "b")
    await register(cluster, "b")
    assert.deepStrictEqual(await get(cluster, "a"), ["new"])
  })
})

describe("[H23] a state in a snapshot store", { timeout: TIMEOUT_MS }, () => {
  it("is deleted with its process, even before anything new was stored", async () => {
    const store = await memory()
    const cluster = await form(store, "a", "b")
    await register(cluster, "a", Sketch)
    await added(cluster, "b", "x", Sketch)
    await cluster.until("it is stored", () => store.asked.includes("put"))
    crashAll(cluster)
    await cluster.form("a", "b")
    await register(cluster, "b", Sketch)
    assert.deepStrictEqual(await get(cluster, "a", Sketch), ["x"])
    await cluster.get("b", (books) => books.unregister(ONE))
    await cluster.until("it is forgotten", () => store.asked.includes("remove"))
    await cluster.pass(100)
    crashAll(cluster)
    await cluster.form("a", "b")
    await register(cluster, "b", Sketch)
    assert.deepStrictEqual(await get(cluster, "a", Sketch), [])
  })

  it("isn't requested for processes without snapshots", async () => {
    const store = await memory()
    const cluster = await form(store, "a", "b")
    await register(cluster, "a", Plain)
    await added(cluster, "b", "x", Plain)
    await cluster.get("b", (books) => books.unregister(ONE))
    await cluster.pass(1000)
    assert.deepStrictEqual(store.asked, [])
  })

  it("that belongs to another process type is ignored: the process starts from its args, and stores its own states", async () => {
    const store = await memory()
    const cluster = await form(store, "a", "b")
    await register(cluster, "a", Sketch)
    await added(cluster, "b", "x", Sketch)
    await cluster.until("it is stored", () => store.asked.includes("put"))
    await cluster.pass(100)
    crashAll(cluster)
    await setBack(cluster, "a", "b")
    await register(cluster, "b")
    assert.deepStrictEqual(await get(cluster, "a"), [])
    await added(cluster, "a", "y")
    crashAll(cluster)
    await cluster.form("a", "b")
    await register(cluster, "b")
    assert.deepStrictEqual(await get(cluster, "a"), ["y"])
  })

  it.each([[[1, 2, 3]], [[]]])(
    "that isn't a valid snapshot (%j) is kept, and a registration fails with the reason",
    async (bytes) => {
      const store = await memory()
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
    const store = await memory()
    const before = await form(store, "a", "b")
    await register(before, "a")
    await added(before, "b", "x")
    const cluster = new EngineCluster({ service: NewBooks, layer: newLayer }, { store })
    await setBack(cluster, "a", "b")
    const refused = await cluster.ask("a", (books) => books.register(ONE, Changed, {}))
    assert.strictEqual(failureOf(refused), "Unavailable")
    assert.match(String(refused), /can't be read here.*Expected object.*remove it/s)
    await Effect.runPromise(store.remove("Books", ONE))
    await cluster.get("a", (books) => books.register(ONE, Changed, {}))
    assert.strictEqual(await cluster.get("b", (books) => books.client(Changed, ONE).Add({ op: "y" })), 1)
  })

  it("whose epoch is ahead of all clocks is restored by a registration with a higher epoch", async () => {
    const store = await memory()
    const cluster = await form(store, "a", "b")
    await register(cluster, "a")
    await added(cluster, "b", "x")
    const epoch = cluster.epoch("a", ONE)!
    crashAll(cluster)
    await setBack(cluster, "a", "b")
    await register(cluster, "b")
    assert.isAbove(cluster.epoch("a", ONE)!, epoch)
    assert.deepStrictEqual(await get(cluster, "b"), ["x"])
    await added(cluster, "b", "y")
  })

  it("is changed by no other instance once the newest one has written during a partition, and survives the loss of all nodes", async () => {
    const store = await memory()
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
    await register(cluster, "b")
    assert.deepStrictEqual(await get(cluster, "a"), ["x", "1", "2"])
  })
})
