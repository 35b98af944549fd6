// The example of a process with a storage of its own: two copies after a split, and one database.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, ManagedRuntime } from "effect"
import { Fenced, Handoff } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { AccountLayer, Accounts } from "../../examples/fenced/account.ts"
import { deposit, homeOf, open, read, refOf } from "../../examples/fenced/bank.ts"
import { layerSqlite } from "../../examples/fenced/sqlite.ts"

const names = ["ada", "ben", "cyd", "dot"]

/** Runs a test on two nodes that share a new database. */
const withAccounts = async (test: TestCluster.TestBody<Accounts>): Promise<void> => {
  const database = ManagedRuntime.make(layerSqlite(":memory:"))
  const Store = Layer.succeed(Fenced.FencedStore)(await database.runPromise(Fenced.FencedStore))
  const App = Accounts.layer.pipe(Layer.provide(AccountLayer), Layer.provide(Store))
  await TestCluster.run(App, { nodes: ["a", "b"] }, test).finally(() => database.dispose())
}

const balance = (cents: number, deposits: number) => ({ cents, deposits })

describe("examples/fenced", () => {
  it("keeps every deposit from any node, also after a move and the loss of a node", () =>
    withAccounts(function* (cluster) {
      for (const name of names) {
        yield* cluster.on("a", open(name))
        yield* cluster.on("a", deposit(name, 1))
        assert.deepStrictEqual(yield* cluster.on("b", deposit(name, 20)), balance(21, 2))
        const to = (yield* cluster.on("a", homeOf(name))) === "a" ? "b" : "a"
        yield* cluster.on("a", Handoff.Handoff.use((handoff) => handoff.move("Accounts", name, to)))
        assert.deepStrictEqual(yield* cluster.on(to, deposit(name, 4000)), balance(4021, 3))
        assert.strictEqual(yield* cluster.on(to, homeOf(name)), to)
      }
      yield* cluster.kill("b")
      for (const name of names) {
        yield* cluster.eventually(cluster.on("a", homeOf(name)), (home) => home === "a")
        yield* cluster.eventually(cluster.on("a", read(name)))
        assert.deepStrictEqual(yield* cluster.on("a", deposit(name, 300)), balance(4321, 4))
      }
    }))

  it("keeps acknowledged deposits of both instances during a partition, and no rejected ones", () =>
    withAccounts(function* (cluster) {
      for (const name of names) {
        const { node } = yield* cluster.on("a", open(name))
        yield* cluster.on("a", deposit(name, 1))
        assert.include(["a", "b"], node)
      }
      const homes = new Map<string, string | undefined>()
      for (const name of names) homes.set(name, yield* cluster.on("a", homeOf(name)))
      yield* cluster.partition(["a"], ["b"])
      for (const node of cluster.nodes) {
        for (const name of names) {
          yield* cluster.eventually(cluster.on(node, homeOf(name)), (home) => home === node)
        }
      }
      for (const name of names) {
        const [old, late] = homes.get(name) === "a" ? ["a", "b"] : ["b", "a"]
        assert.deepStrictEqual(yield* cluster.on(old, deposit(name, 10)), balance(11, 2))
        assert.deepStrictEqual(yield* cluster.on(late, deposit(name, 100)), balance(111, 3))
        const refused = yield* Effect.flip(cluster.on(old, deposit(name, 1000)))
        assert.strictEqual(refused._tag, "StaleToken")
        assert.include(refused.message, name)
        assert.deepStrictEqual(yield* cluster.on(late, deposit(name, 10_000)), balance(10_111, 4))
      }
      yield* cluster.heal
      for (const name of names) {
        const refs = Effect.all([cluster.on("a", refOf(name)), cluster.on("b", refOf(name))])
        yield* cluster.eventually(
          refs,
          ([one, other]) => one !== undefined && one.node === other?.node && one.epoch === other.epoch
        )
        for (const node of cluster.nodes) yield* cluster.on(node, deposit(name, 100_000))
        assert.deepStrictEqual(yield* cluster.on("a", read(name)), balance(210_111, 6))
      }
    }))
})
