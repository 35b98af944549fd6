/**
 * A process with a storage of its own, during a network split: a copy of it runs on each side, both want to write, and
 * no cent is lost or created. Two nodes in a `TestCluster` share a database in SQLite.
 *
 *     node examples/fenced/main.ts
 *     deno run -A examples/fenced/main.ts
 *     bun examples/fenced/main.ts
 */
import { Console, Effect, Layer, ManagedRuntime } from "effect"
import { Fenced } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { AccountLayer, Accounts } from "./account.ts"
import { deposit, homeOf, open, read, refOf } from "./bank.ts"
import { layerSqlite } from "./sqlite.ts"

// The database is opened once, so that both nodes share it. Its driver is synchronous, and therefore works in virtual time.
const database = ManagedRuntime.make(layerSqlite(":memory:"))
const Store = Layer.succeed(Fenced.FencedStore)(await database.runPromise(Fenced.FencedStore))
const App = Accounts.layer.pipe(Layer.provide(AccountLayer), Layer.provide(Store))
const ADA = "ada"

await TestCluster.run(App, { nodes: ["a", "b"] }, function* (cluster) {
  /** The sum of all acknowledged deposits. */
  let acknowledged = 0
  const pay = (node: string, who: string, cents: number) =>
    cluster.on(node, deposit(ADA, cents)).pipe(
      Effect.map((after) => {
        acknowledged += cents
        return `done, there are ${after.cents}`
      }),
      Effect.catchTag("StaleToken", () => Effect.succeed("refused: a later copy has written")),
      Effect.flatMap((outcome) => Console.log(`  ${who}: ${cents} cents, ${outcome}`))
    )

  yield* Console.log("An account is opened, and both nodes pay in:")
  const { node: old } = yield* cluster.on("a", open(ADA))
  const late = old === "a" ? "b" : "a"
  yield* pay("a", "the copy", 100)
  yield* pay("b", "the copy", 100)

  yield* Console.log("The network splits. The other node thinks the first is dead, and starts the account again:")
  yield* cluster.partition([old], [late])
  yield* cluster.eventually(cluster.on(late, homeOf(ADA)), (home) => home === late)
  yield* pay(old, "old copy", 10)
  yield* Console.log("The new copy has not written yet, so that was fine; and it is not lost:")
  yield* pay(late, "new copy", 200)
  yield* Console.log("From now on the old copy is too late, though it knows of no other:")
  yield* pay(old, "old copy", 3000)
  yield* pay(late, "new copy", 200)
  yield* pay(old, "old copy", 3000)

  yield* Console.log("The network heals: one copy stays, and whoever was refused pays again:")
  yield* cluster.heal
  // Equal epochs mean the same instance. Its node may still change, because the account moves to where it belongs.
  const refs = Effect.all([cluster.on(old, refOf(ADA)), cluster.on(late, refOf(ADA))])
  yield* cluster.eventually(refs, ([one, other]) => one?.epoch === other?.epoch)
  yield* pay(old, "the copy", 3000)

  const { cents, deposits } = yield* cluster.on("a", read(ADA))
  yield* Console.log(`${deposits} deposits were acknowledged, ${acknowledged} cents; stored are ${cents}.`)
})
await database.dispose()
