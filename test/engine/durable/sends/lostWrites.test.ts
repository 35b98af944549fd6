/** After a failover to a standby that lags, a cluster with sends continues from its rows. Any other cluster stores its memory again. */
import { describe, expect, it } from "@effect/vitest"
import { Process, Sends, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { Effect, Fiber, Layer, Option, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { variants } from "../../../support/variants.ts"

const Credit = Rpc.make("Credit", { payload: { cents: Schema.Int } })
const Balance = Rpc.make("Balance", { success: Schema.Int }).annotate(Process.Reads, true)
const Payee = Process.make("Payee", { state: Schema.Int, protocol: [Credit, Balance] })
const Payer = Process.make("Payer", {
  state: Schema.Int,
  protocol: [Rpc.make("Pay", { payload: { cents: Schema.Int } }), Balance]
})
class Payees extends Sworm.Service<Payees>()("Payees", { processes: [Payee], durable: true }) {}
class Payers extends Sworm.Service<Payers>()("Payers", { processes: [Payer], durable: true }) {}

const payees = Layer.provide(
  Payees.layer,
  Payees.toLayer(Payee, {
    init: () => Effect.succeed(0),
    handlers: {
      Credit: ({ cents }, { state }) => Ref.update(state, (balance) => balance + cents),
      Balance: (_, { state }) => Ref.get(state)
    }
  })
)
const toPayee = Payees.receiver(Payee)
const payers = Layer.provide(
  Payers.layer,
  Payers.toLayer(Sends.from(Payer, [toPayee]), {
    init: () => Effect.succeed(0),
    handlers: {
      Pay: ({ cents }, self) =>
        Effect.andThen(
          Ref.update(self.state, (balance) => balance - cents),
          self.send(toPayee, "bo", "Credit", { cents })
        ),
      Balance: (_, { state }) => Ref.get(state)
    },
    returned: ({ payload }, { state }) => Ref.update(state, (balance) => balance + (payload?.cents ?? 0))
  })
)

const payee = Payees.use((all) => Effect.succeed(all.ensure(Payee, "bo", {})))
const payer = Payers.use((all) => Effect.succeed(all.ensure(Payer, "ada", {})))
const pay = (cents: number) => Effect.flatMap(payer, (ada) => ada.Pay({ cents }))
const balanceOfPayee = Effect.flatMap(payee, (bo) => bo.Balance())
const balanceOfPayer = Effect.flatMap(payer, (ada) => ada.Balance())

/** Starts the nodes on a database with a standby, and returns the function that fails over. */
const startNodes = Effect.fnUntraced(function* (cluster: Pick<TestCluster.Cluster<never>, "add" | "world">) {
  const failOver = cluster.world.stores.addStandby()
  for (const id of ["a", "b", "c"]) yield* cluster.add(id)
  return failOver
})

describe.each(variants(["gossip", "postgres"] as const))("on %s, after the last commits are lost,", (backend) => {
  const options = { backend, database: true, nodes: [] }

  it.each([["payee", balanceOfPayee, 10], ["payer", balanceOfPayer, -10]] as const)(
    "the first read of the %s shows the row, although the process never commits again",
    (_, firstRead, stored) =>
      TestCluster.run(Layer.provideMerge(payers, payees), options, function* (cluster) {
        const failOver = yield* startNodes(cluster)
        yield* cluster.on("a", Effect.andThen(balanceOfPayee, pay(10)))
        yield* cluster.advance("10 seconds")
        yield* cluster.on("a", pay(1000))
        yield* cluster.advance("1 second")
        expect(yield* cluster.on("b", balanceOfPayee)).toBe(1010)
        failOver(2000)
        // No standby is promoted more quickly.
        yield* cluster.advance("100 millis")
        expect(yield* cluster.on("b", firstRead as Effect.Effect<number, unknown, Payees | Payers>)).toBe(stored)

        yield* cluster.on("c", pay(1))
        yield* cluster.advance("30 seconds")
        expect(yield* cluster.on("b", Effect.all([balanceOfPayer, balanceOfPayee]))).toEqual([-11, 11])
        expect(cluster.warnings.join()).toMatch(/lost writes of "bo" of "Payees".* rolled back to its state of 20/)
      })
  )

  it("a read during the outage waits for the new server", () =>
    TestCluster.run(Layer.provideMerge(payers, payees), options, function* (cluster) {
      const failOver = yield* startNodes(cluster)
      yield* cluster.on("a", Effect.andThen(balanceOfPayee, pay(10)))
      yield* Effect.andThen(cluster.advance("10 seconds"), cluster.on("a", pay(1000)))
      yield* cluster.advance("1 second")
      cluster.world.stores.change({ away: "silent" })
      yield* cluster.advance("3 seconds")
      const read = yield* Effect.forkChild(cluster.on("b", balanceOfPayee))
      yield* cluster.advance("1 second")
      failOver(6000)
      cluster.world.stores.heal()
      expect([yield* cluster.on("b", balanceOfPayee), yield* Fiber.join(read)]).toEqual([10, 10])
    }))

  it("a process whose deletion was lost exists again", () =>
    TestCluster.run(Layer.provideMerge(payers, payees), options, function* (cluster) {
      const failOver = yield* startNodes(cluster)
      yield* cluster.on("a", Effect.andThen(balanceOfPayee, pay(10)))
      yield* cluster.advance("30 seconds")
      yield* cluster.on("a", Payers.use((all) => all.unregister("ada")))
      yield* cluster.advance("1 second")
      failOver(5000)
      yield* cluster.advance("5 seconds")
      expect(Option.isSome(yield* cluster.on("b", Payers.use((all) => all.whereis("ada"))))).toBe(true)
      expect(yield* cluster.on("b", Effect.all([balanceOfPayer, balanceOfPayee]))).toEqual([-10, 10])
      expect(cluster.warnings.join()).toMatch(/lost writes of "ada" of "Payers".* Its deletion is rolled back/)
    }))

  it("a cluster without sends keeps its acknowledged changes", () =>
    TestCluster.run(payees, options, function* (cluster) {
      const failOver = yield* startNodes(cluster)
      const credit = (cents: number) => cluster.on("a", Effect.flatMap(payee, (bo) => bo.Credit({ cents })))
      yield* Effect.andThen(credit(10), cluster.advance("10 seconds"))
      yield* credit(1000)
      failOver(2000)
      yield* credit(1)
      expect(yield* cluster.on("b", balanceOfPayee)).toBe(1011)
      expect(cluster.warnings.join()).toMatch(/lost writes of "bo".* stores them again/)
    }))
})

describe("in a cluster with sends whose database loses nothing,", () => {
  const run = (
    test: (
      cluster: TestCluster.Cluster<Payees | Payers>,
      failOver: (lagMs: number) => void
    ) => Effect.Effect<void, unknown>
  ) =>
    TestCluster.run(Layer.provideMerge(payers, payees), { database: true, nodes: [] }, function* (cluster) {
      const failOver = yield* startNodes(cluster)
      yield* cluster.on("a", Effect.andThen(balanceOfPayee, pay(10)))
      yield* cluster.advance("2300 millis")
      yield* test(cluster, failOver)
    })

  it("reads that wait for the check of the server need no room in the mailbox", () =>
    run((cluster) =>
      Effect.map(
        cluster.on("a", Effect.replicateEffect(balanceOfPayee, 1500, { concurrency: "unbounded" })),
        (balances) => expect(new Set(balances)).toEqual(new Set([10]))
      )
    ))

  it("a receiver keeps its instance when the server changes", () =>
    run(Effect.fnUntraced(function* (cluster, failOver) {
      failOver(0)
      yield* cluster.on("a", Effect.flatMap(payee, (bo) => bo.Credit({ cents: 1 })))
      expect(yield* cluster.on("a", balanceOfPayee)).toBe(11)
    })))
})
