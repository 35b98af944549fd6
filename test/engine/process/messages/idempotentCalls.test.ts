// Messages with a key are executed once: what their handlers may do meanwhile, and which answers are remembered.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Fiber, Layer, Ref, Schema } from "effect"
import { Rpc, RpcClient, RpcMiddleware } from "effect/rpc"
import { TestClock } from "effect/testing"
import { Memory, Process, Sworm } from "@sworm/sworm"
import { itVirtual } from "../../../support/virtualTime.ts"
import { type NodeSettings, Stage, startCluster, steer, TIMEOUT_MS, until } from "../../support.ts"

class Denied extends Schema.TaggedError<Denied>()("Denied", {}) {}
class NoMoney extends Schema.TaggedError<NoMoney>()("NoMoney", { missing: Schema.Int }) {}
class Auth extends RpcMiddleware.Service<Auth>()("Auth", { error: Denied }) {}

const payment = {
  payload: { id: Schema.String, cents: Schema.Int },
  primaryKey: ({ id }: { readonly id: string }) => id
}

const Account = Process.make("Account", {
  state: Schema.Int,
  reentrant: true,
  protocol: [
    Rpc.make("Pay", { ...payment, success: Schema.Int }),
    Rpc.make("Draw", { ...payment, error: NoMoney }),
    Rpc.make("Guarded", { ...payment, success: Schema.Int }).middleware(Auth).annotate(Process.KeyPerCaller, false),
    /** Waits at the door "work", and adds what was paid before that. */
    Rpc.make("Work", { ...payment, success: Schema.Int }),
    /** Crashes once, after it has changed the state. */
    Rpc.make("Crash", { ...payment, success: Schema.Int }),
    /** Calls itself with the same key. */
    Rpc.make("Circle", { ...payment, success: Schema.String }),
    /** Answers as much text. */
    Rpc.make("Print", { ...payment, success: Schema.String }),
    /** Answers something that can't be sent. */
    Rpc.make("Open", { ...payment, success: Schema.Unknown }),
    Rpc.make("Arm", { payload: { cents: Schema.Int } }),
    Rpc.make("Total", { success: Schema.Int })
  ]
})
class Accounts extends Sworm.Service<Accounts>()("Accounts", {
  processes: [Account],
  placement: steer,
  redistribution: "passive",
  snapshot: false
}) {}

const app = (stage: Stage) => {
  let crashes = 0
  const AccountLayer = Accounts.toLayer(Account, {
    init: () => Effect.succeed(0),
    handlers: {
      Pay: ({ cents }, { state }) => Ref.updateAndGet(state, (n) => n + cents),
      Guarded: ({ cents }, { state }) => Ref.updateAndGet(state, (n) => n + cents),
      Draw: ({ cents }, { state }) =>
        Effect.flatMap(
          Ref.get(state),
          (n) => n < cents ? new NoMoney({ missing: cents - n }) : Ref.set(state, n - cents)
        ),
      Work: ({ cents }, { state }) => Effect.andThen(stage.pass("work"), Ref.updateAndGet(state, (n) => n + cents)),
      Crash: ({ cents }, { state }) =>
        Effect.andThen(
          Ref.updateAndGet(state, (n) => n + cents),
          Effect.suspend(() => crashes++ === 0 ? Effect.die("a crash") : Ref.get(state))
        ),
      Circle: (payment, { name }) =>
        Effect.gen(function* () {
          const accounts = yield* Accounts
          const again = yield* Effect.flip(accounts.client(Account, name).Circle(payment))
          return again.reason
        }).pipe(Effect.orDie),
      Print: ({ cents }, { state }) => Effect.as(Ref.update(state, (n) => n + 1), "x".repeat(cents)),
      Open: (_, { state }) => {
        const cycle: Record<string, unknown> = {}
        return Effect.as(Ref.update(state, (n) => n + 1), Object.assign(cycle, { cycle }))
      },
      Arm: ({ cents }, { timers }) =>
        Effect.andThen(
          timers.after("Pay", "1 millis", { id: "timer", cents }, { id: "one" }),
          timers.after("Pay", "2 millis", { id: "timer", cents }, { id: "two" })
        ),
      Total: (_, { state }) => Ref.get(state)
    }
  })
  const AuthLayer = Layer.succeed(Auth)((effect, { headers }) =>
    headers["authorization"] === "Bearer ada" ? effect : Effect.fail(new Denied())
  )
  return { service: Accounts, layer: Accounts.layer.pipe(Layer.provide(Layer.provide(AccountLayer, AuthLayer))) }
}

const start = (settings: NodeSettings = {}) =>
  Effect.gen(function* () {
    const stage = new Stage()
    const { a, b } = yield* startCluster(app(stage), ["a", "b"], { a: settings, b: settings })
    yield* a.things.register("ada@a", Account, {})
    const [here, there] = [a, b].map(({ things }) => things.client(Account, "ada@a", { timeout: "20 seconds" }))
    return { a, b, here: here!, there: there!, stage }
  })

const ONE = { id: "one", cents: 10 }

describe("a message with an idempotency key", () => {
  itVirtual("is executed once, whoever retries it, and gets the same response", () =>
    Effect.gen(function* () {
      const { here, there } = yield* start()
      for (const client of [here, there, here]) assert.strictEqual(yield* client.Pay(ONE), 10)
      assert.strictEqual(yield* there.Pay({ id: "two", cents: 5 }), 15)
      assert.propertyVal(yield* Effect.flip(there.Pay({ id: "one", cents: 77 })), "code", "KeyReused")
      assert.strictEqual(yield* here.Total(), 15)
      // another message with the same key is another one
      yield* here.Draw({ id: "one", cents: 15 })
      assert.strictEqual(yield* here.Total(), 0)
    }).pipe(Effect.scoped))

  itVirtual("gets the same error again, if its handler has failed with one", () =>
    Effect.gen(function* () {
      const { here, there } = yield* start()
      for (const client of [here, there]) {
        assert.deepStrictEqual(yield* Effect.flip(client.Draw(ONE)), new NoMoney({ missing: 10 }))
        yield* client.Pay({ id: "later", cents: 100 })
      }
      yield* there.Draw({ id: "another", cents: 10 })
      assert.strictEqual(yield* here.Total(), 90)
    }).pipe(Effect.scoped))

  itVirtual("is executed once if two nodes send it concurrently", () =>
    Effect.gen(function* () {
      const { here, stage, there } = yield* start()
      const calls = yield* Effect.forkScoped(
        Effect.all([here.Work(ONE), there.Work(ONE)], { concurrency: "unbounded" })
      )
      yield* stage.happened("at work")
      yield* stage.open("work")
      assert.deepStrictEqual(yield* Fiber.join(calls), [10, 10])
      assert.strictEqual(stage.count("at work"), 1)
    }).pipe(Effect.scoped))

  itVirtual("is executed by the second call, if the first is cancelled", () =>
    Effect.gen(function* () {
      const { here, stage, there } = yield* start()
      const first = yield* Effect.forkScoped(there.Work(ONE))
      yield* stage.happened("at work")
      const second = yield* Effect.forkScoped(here.Work(ONE))
      yield* Fiber.interrupt(first)
      yield* until("the second one works", Effect.sync(() => stage.count("at work") === 2))
      yield* stage.open("work")
      assert.strictEqual(yield* Fiber.join(second), 10)
    }).pipe(Effect.scoped))

  itVirtual("can be retried if its outcome is unknown, and the error says so", () =>
    Effect.gen(function* () {
      const { a, b, here, stage } = yield* start()
      for (const { things } of [a, b]) {
        const hurried = things.client(Account, "ada@a", { timeout: "50 millis" })
        const error = yield* Effect.flip(hurried.Work(ONE))
        assert.propertyVal(error, "isRepeatable", true)
        const text = "no answer within 50 ms. Its message has a primary key: repeat it, and it is executed once"
        assert.strictEqual(error.message, `Call to "ada@a" failed (Timeout): ${text}`)
      }
      yield* stage.open("work")
      assert.strictEqual(yield* here.Work(ONE), 10)
    }).pipe(Effect.scoped))

  itVirtual("is executed again after a crash of its handler", () =>
    Effect.gen(function* () {
      const { here, there } = yield* start()
      assert.strictEqual((yield* Effect.flip(there.Crash(ONE))).reason, "Crashed")
      for (const client of [there, here]) assert.strictEqual(yield* client.Crash(ONE), 10)
    }).pipe(Effect.scoped))

  itVirtual("is executed again after a crash that has lost its change", () =>
    Effect.gen(function* () {
      const { here } = yield* start()
      assert.strictEqual(yield* here.Pay(ONE), 10)
      yield* Effect.flip(here.Crash({ id: "two", cents: 0 }))
      assert.strictEqual(yield* here.Total(), 0)
      assert.strictEqual(yield* here.Pay(ONE), 10)
      assert.strictEqual(yield* here.Total(), 10)
    }).pipe(Effect.scoped))

  itVirtual(
    "neither stores nor gets a remembered response if its middleware rejects it",
    () =>
      Effect.gen(function* () {
        const { here, there } = yield* start()
        const asAda = RpcClient.withHeaders({ authorization: "Bearer ada" })
        for (const client of [there, here]) {
          assert.strictEqual((yield* Effect.flip(client.Guarded(ONE)))._tag, "Denied")
          assert.strictEqual(yield* asAda(client.Guarded(ONE)), 10)
        }
        assert.strictEqual((yield* Effect.flip(there.Guarded(ONE)))._tag, "Denied")
      }).pipe(Effect.scoped)
  )

  itVirtual(
    "is deduplicated if it is sent as a cast, but runs each time if a timer sends it",
    () =>
      Effect.gen(function* () {
        const { a, b, here } = yield* start()
        for (const { things } of [a, b, a]) yield* things.cast(Account, "ada@a", "Pay", ONE)
        yield* until("a cast is there", Effect.map(here.Total(), (total) => total === 10))
        assert.strictEqual(yield* here.Pay(ONE), 10)
        yield* here.Arm({ cents: 100 })
        yield* until("both timers have fired", Effect.map(here.Total(), (total) => total === 210))
      }).pipe(Effect.scoped)
  )

  itVirtual("fails with Reentrant if its own handler sends it again with the same key", () =>
    Effect.gen(function* () {
      const { there } = yield* start()
      assert.strictEqual(yield* there.Circle(ONE), "Reentrant")
    }).pipe(Effect.scoped))

  itVirtual(
    "doesn't have a large response remembered, and is rejected before the remembered responses get too large to move",
    () =>
      Effect.gen(function* () {
        const { a, here, there } = yield* start({ maxStateBytes: 40_000 })
        const print = (client: typeof here, id: string, cents: number) => client.Print({ id, cents })
        assert.lengthOf(yield* print(there, "large", 20_000), 20_000)
        const again = yield* Effect.flip(print(here, "large", 20_000))
        assert.match(again.message, /Encoding.*it was executed before, and its answer is too large to be remembered/)
        for (let page = 0; page < 4; page++) assert.lengthOf(yield* print(there, `page ${page}`, 3000), 3000)
        for (const client of [here, there]) {
          const refused = yield* Effect.flip(print(client, "page 4", 1))
          assert.propertyVal(refused, "code", "Overloaded")
          assert.match(refused.message, /it remembers 5 answers to messages with a key \(13 KB\)/)
        }
        yield* a.handoff.move(Accounts.key, "ada@a", "b")
        assert.lengthOf(yield* print(here, "page 0", 3000), 3000)
        assert.strictEqual(yield* there.Total(), 5)
      }).pipe(Effect.scoped)
  )

  itVirtual("is executed once even if its response can't be encoded", () =>
    Effect.gen(function* () {
      const { here, there } = yield* start()
      assert.isObject(yield* here.Open(ONE))
      for (const client of [here, there]) {
        assert.match(
          (yield* Effect.flip(client.Open(ONE))).message,
          /Encoding.*it was executed before, and its answer can't/
        )
      }
      assert.strictEqual(yield* there.Total(), 1)
    }).pipe(Effect.scoped))

  itVirtual("is still deduplicated after its process has moved", () =>
    Effect.gen(function* () {
      const { a, b, here, there } = yield* start()
      assert.strictEqual(yield* here.Pay(ONE), 10)
      yield* here.Pay({ id: "two", cents: 10 })
      for (const [node, to] of [[a, "b"], [b, "a"]] as const) {
        yield* node.handoff.move(Accounts.key, "ada@a", to)
        for (const client of [here, there]) assert.strictEqual(yield* client.Pay(ONE), 10)
      }
      assert.strictEqual(yield* there.Total(), 20)
    }).pipe(Effect.scoped))
})

describe("responses to messages with an idempotency key", () => {
  it.effect("are remembered for ten minutes, up to ten thousand of them", () =>
    Effect.gen(function* () {
      const accounts = yield* Accounts
      yield* accounts.register("ada", Account, {})
      const ada = accounts.client(Account, "ada")
      const pay = (id: number) => ada.Pay({ id: String(id), cents: 1 })
      assert.strictEqual(yield* pay(0), 1)
      yield* TestClock.adjust("5 minutes")
      for (let id = 1; id < 10_000; id++) yield* pay(id)
      const refused = yield* Effect.flip(pay(10_000))
      assert.propertyVal(refused, "code", "Overloaded")
      assert.strictEqual(refused.reason, "MailboxFull")
      assert.match(
        refused.message,
        /^Call to "ada" failed \(Overloaded\): it remembers 10000 answers .* KB.* ten minutes/
      )
      // known ones are answered all the same, until they expire
      yield* TestClock.adjust("299 seconds")
      assert.deepStrictEqual([yield* pay(0), yield* pay(9999)], [1, 10_000])
      yield* TestClock.adjust("1 second")
      assert.deepStrictEqual([yield* pay(0), yield* pay(9999)], [10_001, 10_000])
      assert.isTrue(Exit.isFailure(yield* Effect.exit(pay(10_000))))
      yield* TestClock.adjust("5 minutes")
      assert.strictEqual(yield* pay(9999), 10_002)
      assert.strictEqual(yield* pay(10_000), 10_003)
    }).pipe(Effect.provide(app(new Stage()).layer.pipe(Layer.provide(Memory.layer)))), TIMEOUT_MS)
})
