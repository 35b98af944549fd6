// Fenced storage of processes: copies that have lost their name can't change it, and no acknowledged write is lost.
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Exit, Layer, Option, Ref, Schema } from "effect"
import { KeyValueStore } from "effect/persistence"
import { Rpc } from "effect/rpc"
import { Fenced, Process, Sworm, SwormError } from "@sworm/sworm"
import { seededRandom } from "../../../../src/protocol/rules/random.ts"
import { variants } from "../../../support/variants.ts"
import { EngineCluster, failureOf } from "../../engineCluster.ts"
import { steer, TIMEOUT_MS } from "../../support.ts"

const error = Schema.Union([Fenced.StaleToken, Fenced.FencedStoreError])
const Ops = Schema.Array(Schema.String)

const Account = Process.make("Account", {
  protocol: [
    Rpc.make("Add", { payload: { op: Schema.String }, success: Schema.Int, error }),
    Rpc.make("Set", { payload: { ops: Ops }, error }),
    Rpc.make("Get", { success: Ops, error }),
    Rpc.make("Token", { success: Schema.Struct({ epoch: Schema.Number, node: Schema.String, boot: Schema.Number }) })
  ]
})

type Store = Fenced.FencedStore

const accountsOf = (store: Store) => {
  class Accounts extends Sworm.Service<Accounts>()("Accounts", {
    processes: [Account],
    placement: steer,
    redistribution: "passive"
  }) {}
  const implementation = Accounts.toLayer(Account, {
    init: () => Effect.void,
    handlers: {
      Add: Effect.fnUntraced(function* ({ op }, self) {
        const ops = yield* Fenced.make(self, Ops)
        return (yield* ops.update((before = []) => [...before, op])).length
      }),
      Set: Effect.fnUntraced(function* ({ ops }, self) {
        yield* (yield* Fenced.make(self, Ops)).write(ops)
      }),
      Get: Effect.fnUntraced(function* (_, self) {
        return (yield* (yield* Fenced.make(self, Ops)).read) ?? []
      }),
      Token: (_, { token }) => Effect.succeed(token)
    }
  })
  const layer = Layer.provide(Accounts.layer, Layer.provide(implementation, Layer.succeed(Fenced.FencedStore)(store)))
  return { service: Accounts, layer }
}

type Client = Sworm.SwormClient<typeof Account>

const memory = (): Store => {
  const built = Effect.runSync(Effect.scoped(Layer.build(Layer.fresh(Fenced.layerMemory))))
  return Context.get(built, Fenced.FencedStore)
}

const form = async (name: string, ...ids: ReadonlyArray<string>) => {
  const cluster = new EngineCluster(accountsOf(memory()))
  await cluster.form(...ids)
  await cluster.get(ids[0]!, (accounts) => accounts.register(name, Account, {}))
  const client = (accounts: Client) => accounts.client(Account, name, { timeout: "20 seconds" })
  return {
    cluster,
    add: (id: string, op: string) => cluster.ask(id, (accounts) => client(accounts).Add({ op })),
    set: (id: string, ops: ReadonlyArray<string>) => cluster.ask(id, (accounts) => client(accounts).Set({ ops })),
    ops: (id: string) => cluster.get(id, (accounts) => client(accounts).Get()),
    token: (id: string) => cluster.get(id, (accounts) => client(accounts).Token())
  }
}

const isDone = (exit: Exit.Exit<unknown, { readonly _tag: string }>): boolean => {
  if (Exit.isSuccess(exit)) return true
  assert.strictEqual(failureOf(exit), "StaleToken")
  return false
}

describe(
  "[T11] when two instances of a process write to a fenced store during a partition",
  { timeout: TIMEOUT_MS },
  () => {
    it("the older one can write until the newer one has written, and then gets StaleToken", async () => {
      const { add, ops, set, token, cluster } = await form("one@a", "a", "b")
      assert.isTrue(isDone(await add("b", "before")))
      await cluster.part(["a"], ["b"])
      await cluster.until("both run it", () => cluster.running().length === 2)
      assert.isTrue(isDone(await add("a", "early")))
      assert.isTrue(isDone(await add("b", "late")))
      const refused = await add("a", "too late")
      assert.strictEqual(failureOf(refused), "StaleToken")
      const stale = Option.getOrThrow(Exit.findErrorOption(refused)) as SwormError.StaleToken
      assert.deepStrictEqual([stale.name, stale.token, stale.newer], ["one@a", await token("a"), await token("b")])
      assert.isFalse(isDone(await set("a", [])))
      assert.deepStrictEqual(await ops("a"), ["before", "early", "late"], "what it reads is what there is")
      await cluster.heal()
      await cluster.until("one stays", () => cluster.running().length === 1 && cluster.isAgreed())
      for (const id of ["a", "b"]) assert.isTrue(isDone(await add(id, id)))
      assert.deepStrictEqual(await ops("a"), ["before", "early", "late", "a", "b"])
    })

    it("with equal epochs, the first that writes locks the other out until one of them has ended", async () => {
      const { add, ops, token, cluster } = await form("one@a", "a", "b", "c")
      assert.isTrue(isDone(await add("b", "before")))
      cluster.world.network.partition(["a"], ["b", "c"])
      cluster.world.network.partition(["b"], ["c"])
      await cluster.until("all run it", () => cluster.running().length === 3)
      const tokens = [await token("b"), await token("c")]
      assert.strictEqual(tokens[0]!.epoch, tokens[1]!.epoch)
      assert.isTrue(isDone(await add("c", "c")))
      assert.isFalse(isDone(await add("b", "b")))
      assert.isFalse(isDone(await add("a", "a")))
      assert.isTrue(isDone(await add("c", "c")))
      await cluster.heal()
      await cluster.until("one stays", () => cluster.running().length === 1 && cluster.isAgreed())
      for (const id of ["a", "b", "c"]) assert.isTrue(isDone(await add(id, id)))
      assert.deepStrictEqual(await ops("b"), ["before", "c", "c", "a", "b", "c"])
    })

    it.each(variants([1, 2, 3, 4, 5, 6, 7, 8]))(
      "whatever both write, the store has what was acknowledged (seed %i)",
      async (seed) => {
        const random = seededRandom(seed)
        const { add, ops, cluster } = await form("one@a", "a", "b")
        const acknowledged: Array<string> = []
        const some = async (count: number) => {
          for (let n = 0; n < count; n++) {
            const op = `op${acknowledged.length}.${n}`
            if (isDone(await add(random() < 0.5 ? "a" : "b", op))) acknowledged.push(op)
          }
        }
        for (let round = 0; round < 2; round++) {
          await some(4)
          await cluster.part(["a"], ["b"])
          await cluster.until("both run it", () => cluster.running().length === 2)
          await some(12)
          await cluster.heal()
          await cluster.until("one stays", () => cluster.running().length === 1 && cluster.isAgreed())
        }
        await some(2)
        assert.deepStrictEqual(await ops("a"), acknowledged)
        assert.isAtLeast(acknowledged.length, 10)
      }
    )
  }
)

// ---- without a cluster: copies as they see themselves

const copy = (epoch: number, node = "a") => ({ sworm: "s", name: "one", token: { epoch, node, boot: 1 } })

const run = <A, E>(store: Store, effect: Effect.Effect<A, E, Fenced.FencedStore>): Effect.Effect<A, E> =>
  Effect.provideService(effect, Fenced.FencedStore, store)

/** Runs an effect between the read and the write of the first `update`. */
const between = (store: Store, what: Effect.Effect<unknown>): Store => {
  let isFirst = true
  return {
    write: store.write,
    read: (key) =>
      Effect.tap(store.read(key), () => {
        if (!isFirst) return Effect.void
        isFirst = false
        return what
      })
  }
}

const addAs = (epoch: number, by: number, node?: string) =>
  Effect.flatMap(Fenced.make(copy(epoch, node), Schema.Int), (value) => value.update((before = 0) => before + by))

describe("an update of a fenced value", () => {
  for (const before of [[], [1]]) {
    const what = before.length === 0 ? "nothing" : "something"
    it.effect(`loses no write that another instance makes concurrently (initial content: ${what})`, () =>
      Effect.gen(function* () {
        const store = memory()
        for (const by of before) yield* run(store, addAs(1, by))
        const other = yield* Ref.make<Exit.Exit<number, unknown> | undefined>(undefined)
        const meddling = Effect.flatMap(Effect.exit(run(store, addAs(1, 10))), (exit) => Ref.set(other, exit))
        yield* run(between(store, meddling), addAs(2, 100, "b"))
        const done = (yield* Ref.get(other))!
        const expected = 100 + (Exit.isSuccess(done) ? 10 : 0) + before.length
        assert.strictEqual(
          yield* run(store, Effect.flatMap(Fenced.make(copy(3), Schema.Int), ({ read }) => read)),
          expected
        )
      }))
  }

  it.effect("by an older instance is rejected if a newer one writes in between, whose value stays", () =>
    Effect.gen(function* () {
      const store = memory()
      yield* run(store, addAs(1, 1))
      const later = Effect.orDie(run(store, addAs(2, 10, "b")))
      const refused = yield* Effect.flip(run(between(store, later), addAs(1, 100)))
      assert.strictEqual(refused._tag, "StaleToken")
      assert.strictEqual(yield* run(store, addAs(2, 0, "b")), 11)
    }))

  it.effect("uses the current fencing token, which can increase while the process runs", () =>
    Effect.gen(function* () {
      const store = memory()
      const self = { ...copy(1) }
      const value = yield* run(store, Fenced.make(self, Schema.Int))
      yield* value.write(1)
      yield* run(store, addAs(2, 10, "b"))
      assert.strictEqual((yield* Effect.flip(value.write(2)))._tag, "StaleToken")
      self.token = { ...self.token, epoch: 3 }
      assert.strictEqual(yield* value.update((before = 0) => before + 100), 111)
    }))
})

describe("a fenced value", () => {
  it.effect("is separate for each sworm, name and key, whatever these are", () =>
    Effect.gen(function* () {
      const store = memory()
      const places = [["a", "b", ""], ["a/b", "", ""], ["a", "", "b"], ["a", "b/", ""], ["a", "\ud800", ""], [
        "a",
        "%",
        ""
      ]]
      for (const [at, [sworm, name, key]] of places.entries()) {
        yield* (yield* run(store, Fenced.make({ ...copy(1), sworm: sworm!, name: name! }, Schema.Int, key!))).write(at)
      }
      for (const [at, [sworm, name, key]] of places.entries()) {
        const value = yield* run(store, Fenced.make({ ...copy(1), sworm: sworm!, name: name! }, Schema.Int, key!))
        assert.strictEqual(yield* value.read, at)
      }
    }))

  it.effect("is encoded by its schema, even if it is undefined", () =>
    Effect.gen(function* () {
      const store = memory()
      const schema = Schema.Struct({ at: Schema.Date, note: Schema.UndefinedOr(Schema.String) })
      const dated = yield* run(store, Fenced.make(copy(1), schema, "dated"))
      assert.isUndefined(yield* dated.read)
      yield* dated.write({ at: new Date(5), note: undefined })
      assert.deepStrictEqual(yield* dated.read, { at: new Date(5), note: undefined })
      const maybe = yield* run(store, Fenced.make(copy(1), Schema.UndefinedOr(Schema.Int), "maybe"))
      yield* maybe.write(7)
      yield* maybe.write(undefined)
      assert.isUndefined(yield* maybe.read)
    }))

  it.effect("is kept if a read can't decode it, and isn't written if it can't be encoded", () =>
    Effect.gen(function* () {
      const store = memory()
      const text = yield* run(store, Fenced.make(copy(1), Schema.String))
      yield* text.write("what an earlier version wrote")
      const number = yield* run(store, Fenced.make(copy(2), Schema.Int))
      assert.strictEqual((yield* Effect.flip(number.read))._tag, "FencedStoreError")
      assert.strictEqual((yield* Effect.flip(number.update(() => 1)))._tag, "FencedStoreError")
      assert.strictEqual(yield* text.read, "what an earlier version wrote")
      yield* number.write(1)
      const unfit = yield* Effect.flip(number.write(1.5))
      assert.strictEqual(unfit._tag, "FencedStoreError")
      assert.strictEqual(yield* number.read, 1)
    }))
})

describe("a fenced store that fails", () => {
  const broken = new Fenced.FencedStoreError({ detail: "the plug was pulled" })

  it.effect("makes each operation fail with its message", () =>
    Effect.gen(function* () {
      const store: Store = { read: () => Effect.fail(broken), write: () => Effect.fail(broken) }
      const value = yield* run(store, Fenced.make(copy(1), Schema.Int))
      for (const attempt of [value.read, value.write(1), value.update(() => 1)]) {
        const failure = yield* Effect.flip(attempt as Effect.Effect<unknown, Fenced.FencedStoreError>)
        assert.strictEqual(failure.message, "The fenced store failed: the plug was pulled")
      }
    }))

  it("fails the call, and the process continues once the store works again", async () => {
    const store = memory()
    let isBroken = false
    const failing = <A>(effect: Effect.Effect<A, Fenced.FencedStoreError>) =>
      Effect.suspend(() => isBroken ? Effect.fail(broken) : effect)
    const cluster = new EngineCluster(accountsOf({
      read: (key) => failing(store.read(key)),
      write: (key, written) => failing(store.write(key, written))
    }))
    await cluster.form("a", "b")
    await cluster.get("a", (accounts) => accounts.register("one@a", Account, {}))
    const add = (op: string) => cluster.ask("b", (accounts) => accounts.client(Account, "one@a").Add({ op }))
    assert.isTrue(Exit.isSuccess(await add("x")))
    const epoch = cluster.epoch("a", "one@a")
    isBroken = true
    assert.strictEqual(failureOf(await add("y")), "FencedStoreError")
    isBroken = false
    assert.deepStrictEqual(await add("z"), Exit.succeed(2))
    assert.strictEqual(cluster.epoch("a", "one@a"), epoch, "it has not crashed")
  }, TIMEOUT_MS)

  it.effect("reports the errors of its underlying KeyValueStore, and entries that it didn't write", () =>
    Effect.gen(function* () {
      const entries = yield* KeyValueStore.KeyValueStore
      const store = yield* Fenced.FencedStore
      yield* entries.set("k", "{ no JSON")
      assert.strictEqual((yield* Effect.flip(store.read("k")))._tag, "FencedStoreError")
      const written = { token: copy(1).token, value: 1 }
      assert.strictEqual((yield* Effect.flip(store.write("k", written)))._tag, "FencedStoreError")
      assert.strictEqual(yield* entries.get("k"), "{ no JSON")
      assert.deepStrictEqual(yield* store.write("other", written), written)
    }).pipe(
      Effect.provide(Layer.provideMerge(Fenced.layerKeyValueStore, KeyValueStore.layerMemory))
    ))
})
