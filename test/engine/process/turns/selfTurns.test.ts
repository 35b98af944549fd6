// `Process.commit`, the busy mark and logs: long work in `run` that is stored step by step.
import { assert, describe, it } from "@effect/vitest"
import { Cause, Effect, Exit, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Log, Process, type SnapshotStore, Sworm, type SwormError } from "@sworm/sworm"
import { Stores } from "../../durable/names/rooms.ts"
import type { ItemWrite } from "../../../../src/model/rows/transactions.ts"
import { EngineCluster } from "../../engineCluster.ts"
import { steer } from "../../support.ts"

const State = Schema.Struct({ count: Schema.Int, lines: Log.schema })
const protocol = [
  Rpc.make("Run"),
  Rpc.make("Count", { success: Schema.Int }).annotate(Process.Reads, true),
  Rpc.make("Lines", { payload: { from: Schema.Int }, success: Schema.Array(Schema.String), error: Schema.String })
    .annotate(Process.Reads, true)
] as const
const Worker = Process.make("Worker", { state: State, snapshot: "eachCall", protocol, idleTimeout: "1 second" })
const Lines = Log.of(Worker, "lines")
class Workers extends Sworm.Service<Workers>()("Workers", { processes: [Worker], placement: steer, durable: true }) {}

type Self = Process.Self<typeof State.Type, typeof protocol[number]>
const NAME = "worker@a"

const increment = ({ state }: Self): Effect.Effect<number> =>
  Effect.map(Ref.updateAndGet(state, (now) => ({ ...now, count: now.count + 1 })), ({ count }) => count)

const reasonOf = (exit: Exit.Exit<unknown, unknown>): string | undefined =>
  Exit.isFailure(exit) ? (Cause.squash(exit.cause) as SwormError.CallError).reason : undefined

class Workshop {
  readonly stores = new Stores()
  readonly cluster: EngineCluster<Workers, Workers["Service"]>
  /** The copies whose `run` is active. */
  readonly running = new Set<Self>()
  /** The keys of the parts of logs in the store. */
  readonly parts = new Set<string>()
  handler: (self: Self) => Effect.Effect<unknown> = () => Effect.void

  constructor() {
    const run = (self: Self) =>
      Effect.ensuring(
        Effect.andThen(Effect.sync(() => this.running.add(self)), Effect.never),
        Effect.sync(() => this.running.delete(self))
      )
    const worker = Workers.toLayer(Worker, {
      init: () => Effect.succeed({ count: 0, lines: Log.empty }),
      run,
      handlers: {
        Run: (_, self) => Effect.asVoid(this.handler(self)),
        Count: (_, { state }) => Effect.map(Ref.get(state), ({ count }) => count),
        Lines: ({ from }, self) => Effect.mapError(Lines.read(self, from), ({ message }) => message)
      }
    })
    const note = (items: ReadonlyArray<ItemWrite>) =>
      Effect.sync(() => {
        for (const [key, value] of items.filter(([key]) => key.startsWith("log "))) {
          if (value === undefined) this.parts.delete(key)
          else this.parts.add(key)
        }
      })
    const storeOf = (id: string): SnapshotStore.SnapshotStore => {
      const store = this.stores.storeFor(id)
      return {
        ...store,
        commit: (commit) => Effect.tap(store.commit(commit), (isWritten) => note(isWritten ? commit.items : [])),
        remove: (sworm, key) => Effect.andThen(store.remove(sworm, key), note([[key, undefined]]))
      }
    }
    const app = { service: Workers, layer: Layer.provide(Workers.layer, worker) }
    this.cluster = new EngineCluster(app, { store: storeOf })
  }

  async open(...ids: ReadonlyArray<string>): Promise<this> {
    await this.cluster.form("a", ...ids)
    await this.cluster.get("a", (workers) => workers.register(NAME, Worker, {}))
    return this
  }

  get self(): Self {
    return [...this.running][0]!
  }

  commit<A, E>(change: (self: Self) => Effect.Effect<A, E>, options?: Process.CommitOptions) {
    const { self } = this
    return this.cluster.begin(self.node, () => Process.commit(self, change(self), options))
  }

  committed<A, E>(change: (self: Self) => Effect.Effect<A, E>) {
    return this.cluster.ended(this.commit(change))
  }

  async restart(): Promise<void> {
    for (const { id } of [...this.cluster.world.running]) this.cluster.world.crash(id)
    this.running.clear()
    await this.cluster.form("a")
  }

  count(): Promise<number> {
    return this.cluster.get("a", (workers) => workers.client(Worker, NAME).Count())
  }

  lines(from = 0): Promise<ReadonlyArray<string>> {
    return this.cluster.get("a", (workers) => workers.client(Worker, NAME).Lines({ from }))
  }

  run() {
    return this.cluster.begin("a", (workers) => workers.client(Worker, NAME).Run())
  }
}

describe("Process.commit", () => {
  it("returns only when its change is stored", async () => {
    const shop = await new Workshop().open()
    shop.stores.cut.add("all")
    const commit = shop.commit(increment)
    await shop.cluster.always("it waits", () => commit.exit === undefined, 3000)
    shop.stores.cut.clear()
    assert.deepStrictEqual(await shop.cluster.ended(commit), Exit.succeed(1))
    await shop.restart()
    assert.strictEqual(await shop.count(), 1)
  })

  it("has an unknown outcome after its timeout, and is rolled back if it was still running", async () => {
    const shop = await new Workshop().open()
    const hanging = shop.commit((self) => Effect.andThen(increment(self), Effect.never), { timeout: 100 })
    assert.deepStrictEqual([reasonOf(await shop.cluster.ended(hanging)), await shop.count()], ["OutcomeUnknown", 0])
  })

  it("waits for the running handler, and is rejected inside a handler", async () => {
    const shop = await new Workshop().open()
    let inner: Exit.Exit<unknown, unknown> | undefined
    shop.handler = Effect.fnUntraced(function* (self) {
      inner = yield* Effect.exit(Process.commit(self, Effect.void))
      yield* Effect.delay(increment(self), 500)
    })
    shop.run()
    await shop.cluster.until("the handler runs", () => inner !== undefined)
    assert.deepStrictEqual([reasonOf(inner!), await shop.committed(increment)], ["Reentrant", Exit.succeed(2)])
  })

  it("fails with Stopped if its process moves while it waits", async () => {
    const shop = await new Workshop().open("b")
    let isHandled = false
    shop.handler = (self) => Effect.andThen(Effect.sync(() => isHandled = true), Effect.delay(increment(self), 500))
    shop.run()
    await shop.cluster.until("the handler runs", () => isHandled)
    const queued = shop.commit(increment)
    assert.strictEqual((await shop.cluster.ended(shop.cluster.moving(NAME, "b", "a")))._tag, "Success")
    assert.deepStrictEqual([reasonOf(await shop.cluster.ended(queued)), await shop.count()], ["Stopped", 1])
  })
})

describe("a process that is marked as busy", () => {
  it("stays awake, starts by itself after the loss of all nodes, and sleeps once the mark is gone", async () => {
    const shop = await new Workshop().open()
    await shop.committed((self) => Process.markBusy(self, true))
    await shop.cluster.always("it runs", () => shop.running.size === 1, 5000)
    await shop.restart()
    await shop.cluster.until("it runs again", () => shop.running.size === 1)
    await shop.cluster.always("it runs", () => shop.running.size === 1, 5000)
    await shop.committed((self) => Process.markBusy(self, false))
    await shop.cluster.until("it has left memory", () => shop.cluster.running().length === 0)
    await shop.restart()
    await shop.cluster.always("it sleeps", () => shop.running.size === 0, 5000)
  })

  it("loses the mark if the turn that set it is rolled back", async () => {
    const shop = await new Workshop().open()
    await shop.committed((self) => Effect.andThen(Process.markBusy(self, true), Effect.interrupt))
    await shop.cluster.until("it is passive", () => shop.running.size === 0)
  })
})

describe("an append-only log of a process", () => {
  const lineOf = (n: number): string => `${n} \ud800\n`.padEnd(3000, "é")
  const first = (count: number): ReadonlyArray<string> => Array.from({ length: count }, (_, n) => lineOf(n))
  const fill = async (shop: Workshop, from: number, to: number): Promise<void> => {
    for (let n = from; n < to; n++) await shop.committed((self) => Lines.append(self, [lineOf(n)]))
  }

  it("keeps its entries through a restart, and reads them from any index", async () => {
    const shop = await new Workshop().open()
    await fill(shop, 0, 11)
    await shop.restart()
    assert.strictEqual(shop.parts.size, 3)
    for (const from of [0, 4, 9, 11]) assert.deepStrictEqual(await shop.lines(from), first(11).slice(from))
  })

  it("is read in full and in order if it has more parts than one request reads", async () => {
    const shop = await new Workshop().open()
    // Each of these lines fills a part.
    const lines = Array.from({ length: 66 }, (_, n) => `${n}`.padEnd(8192))
    await shop.committed((self) => Lines.append(self, lines))
    await shop.committed((self) => Lines.append(self, ["66"]))
    assert.deepStrictEqual((await shop.lines()).map(Number), Array.from({ length: 67 }, (_, n) => n))
  })

  it("rejects a string in place of an array, since its characters would become entries", async () => {
    const shop = await new Workshop().open()
    const exit = await shop.committed((self) => Lines.append(self, "hello" as never))
    assert.deepStrictEqual([Exit.isFailure(exit), await shop.lines()], [true, []])
  })

  it("stores no entry of a turn that is rolled back", async () => {
    const shop = await new Workshop().open()
    await fill(shop, 0, 2)
    const twice = (self: Self) =>
      Effect.andThen(Lines.append(self, ["undone".repeat(2000)]), Lines.append(self, ["too"]))
    await shop.committed((self) => Effect.andThen(twice(self), Effect.interrupt))
    assert.strictEqual(shop.parts.size, 0)
    await fill(shop, 2, 5)
    assert.deepStrictEqual(await shop.lines(), first(5))
  })

  it("reports a segment that is missing from the store", async () => {
    const shop = await new Workshop().open()
    await fill(shop, 0, 5)
    Effect.runSync(shop.stores.snapshots.remove("", [...shop.parts][0]!))
    const read = await shop.cluster.get("a", (workers) => Effect.flip(workers.client(Worker, NAME).Lines({ from: 0 })))
    assert.include(String(read), "is missing or damaged")
  })

  it("deletes its stored segments when it is cleared, including one that no state refers to", async () => {
    const shop = await new Workshop().open()
    await fill(shop, 0, 6)
    await shop.committed((self) => Effect.andThen(Lines.append(self, ["undone"]), Effect.interrupt))
    assert.strictEqual(shop.parts.size, 2)
    await shop.cluster.get("a", () => Lines.clear(shop.self))
    assert.deepStrictEqual([await shop.lines(), shop.parts.size], [[], 0])
  })
})
