/** A bank with sends and a collection on two nodes, whose customers keep transferring money. */
import { assert } from "@effect/vitest"
import { Collection, Process, Sends, Sworm } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import { Context, Effect, Fiber, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { waitUntil } from "../../cluster/wait.ts"

const Account = Process.make("Account", {
  state: Schema.Int,
  protocol: [
    Rpc.make("Transfer", { payload: { to: Schema.String, cents: Schema.Int } }),
    Rpc.make("Credit", { payload: { cents: Schema.Int } }),
    Rpc.make("Balance", { success: Schema.Int }).annotate(Process.Reads, true)
  ]
})
const statement = Collection.of(Account, "statement", Schema.Int)
class Bank extends Sworm.Service<Bank>()("Bank", { processes: [Account], durable: true }) {}

const accounts = Bank.toLayer(Sends.from(Account, [Account]), {
  init: () => Effect.succeed(0),
  handlers: {
    Transfer: Effect.fnUntraced(function* ({ cents, to }, self) {
      yield* statement.set(self, `${yield* Ref.updateAndGet(self.state, (balance) => balance - cents)}`, cents)
      yield* self.send(Account, to, "Credit", { cents })
    }),
    Credit: ({ cents }, { state }) => Ref.update(state, (balance) => balance + cents),
    Balance: (_, { state }) => Ref.get(state)
  },
  returned: ({ payload }, { state }) => Ref.update(state, (balance) => balance + (payload?.cents ?? 0))
})

const PAIRS = [0, 1, 2, 3].map((index) => [`payer-${index}`, `payee-${index}`] as const)
const PATIENCE = "90 seconds"

/** Starts the nodes and the transfers. The payees have no collection, and are otherwise only read. */
export const openBank = Effect.fnUntraced(function* (options: Setup.SetupOptions) {
  const startNode = (id: string) =>
    Effect.map(
      Layer.build(
        Layer.fresh(Bank.layer.pipe(Layer.provide(accounts), Layer.provide(Setup.layer({ ...options, id }))))
      ),
      Context.get(Bank)
    )
  const nodes = [yield* startNode("a"), yield* startNode("b")]
  const account = (name: string, index = 0) => nodes[index % nodes.length]!.ensure(Account, name, {})
  const balances = Effect.forEach(PAIRS.flat(), (name) => account(name).Balance())
  yield* balances
  const transferCounts = PAIRS.map(() => 0)
  const keepPaying = ([payer, to]: typeof PAIRS[number], index: number) =>
    account(payer, index).Transfer({ to, cents: 1 }).pipe(
      Effect.map(() => transferCounts[index]!++),
      Effect.ignore,
      Effect.delay(20),
      Effect.forever
    )
  const traffic = yield* Effect.forkScoped(Effect.forEach(PAIRS, keepPaying, { concurrency: "unbounded" }))
  const sumOf = (numbers: ReadonlyArray<number>): number => numbers.reduce((sum, number) => sum + number)
  return {
    /** Waits until each payer has made ten more transfers. */
    untilBusy: Effect.suspend(() => {
      const before = [...transferCounts]
      const isBusy = () => transferCounts.every((count, index) => count >= before[index]! + 10)
      return waitUntil("all payers make transfers", isBusy, PATIENCE)
    }),
    /** Ends the transfers, and waits until all money has arrived. Returns how many acknowledged transfers are missing. */
    close: Effect.gen(function* () {
      yield* Fiber.interrupt(traffic)
      const settled = Effect.map(Effect.orElseSucceed(balances, () => [1]), (all) => sumOf(all) === 0 && all)
      const all = yield* waitUntil("the sum of the balances is 0", settled, PATIENCE)
      const paid = PAIRS.map((_, index) => -all[2 * index]!)
      assert.deepStrictEqual(PAIRS.map((_, index) => all[2 * index + 1]), paid)
      return sumOf(transferCounts.map((count, index) => Math.max(0, count - paid[index]!)))
    })
  }
})
