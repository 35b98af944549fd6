// Random histories: clients on several nodes repeat each call until it is answered, while the process moves and its nodes
// crash. Each key is executed once, and all its callers have the same answer.
import { assert, describe, it } from "@effect/vitest"
import { type Context, Effect, Exit, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { seededRandom } from "../../../../src/protocol/rules/random.ts"
import { EngineCluster } from "../../engineCluster.ts"
import { steer, TIMEOUT_MS } from "../../support.ts"

const Account = Process.make("Account", {
  state: Schema.Array(Schema.Int),
  protocol: [
    // slow enough that some calls are cancelled, or lost with their node, while they are handled
    Rpc.make("Pay", { payload: { order: Schema.Int }, primaryKey: ({ order }) => String(order), success: Schema.Int }),
    Rpc.make("Orders", { success: Schema.Array(Schema.Int) })
  ],
  snapshot: "eachCall"
})
class Accounts extends Sworm.Service<Accounts>()("Accounts", { processes: [Account], placement: steer }) {}
type Client = Context.Service.Shape<typeof Accounts>

const AccountLayer = Accounts.toLayer(Account, {
  init: () => Effect.succeed([]),
  handlers: {
    Pay: ({ order }, { state }) =>
      Effect.andThen(
        Effect.sleep((order * 7) % 30),
        Ref.modify(state, (orders) => [orders.length + 1, [...orders, order]])
      ),
    Orders: (_, { state }) => Ref.get(state)
  }
})
const app = { service: Accounts, layer: Layer.provide(Accounts.layer, AccountLayer) }

const IDS = ["a", "b", "c", "d"]

describe("a message with an idempotency key that is retried until it succeeds", { timeout: TIMEOUT_MS }, () => {
  it.each(Array.from({ length: 12 }, (_, n) => n + 1))("runs once despite random faults (seed %i)", async (seed) => {
    const random = seededRandom(seed)
    const pick = <A>(all: ReadonlyArray<A>): A => all[Math.floor(random() * all.length)]!
    const cluster = new EngineCluster<Accounts, Client>(app, { seed, weather: { delay: { minMs: 1, maxMs: 5 } } })
    await cluster.form(...IDS)
    await cluster.awaitVotes()
    await cluster.get("a", (accounts) => accounts.register("ada@a", Account, {}))
    const up = () => cluster.world.ready.map(({ id }) => id)
    const answers = new Map<number, Set<number>>()
    let failures = 0
    const pay = async (order: number): Promise<void> => {
      while (true) {
        const id = pick(up())
        const timeout = pick([20, 60, 5000])
        const call = cluster.begin(id, (accounts) => accounts.client(Account, "ada@a", { timeout }).Pay({ order }))
        while (call.exit === undefined && up().includes(id)) await cluster.pass(5)
        const { exit } = call
        if (exit !== undefined && Exit.isSuccess(exit)) {
          answers.set(order, (answers.get(order) ?? new Set()).add(exit.value))
          return
        }
        failures++
      }
    }
    for (let round = 0; round < 6; round++) {
      const orders = Array.from({ length: 8 }, (_, at) => round * 8 + at)
      const paid = Promise.all([...orders, ...orders].map(pay))
      await cluster.pass(pick([0, 10, 50]))
      const holder = cluster.whereis(up()[0]!, "ada@a")
      if (round % 2 === 0 && holder !== undefined) {
        cluster.world.crash(holder)
        await paid
        await cluster.form(holder)
      } else {
        const to = pick(up().filter((id) => id !== holder))
        cluster.moving("ada@a", to, to)
        await paid
      }
    }
    const orders = await cluster.get("b", (accounts) => accounts.client(Account, "ada@a").Orders())
    assert.deepStrictEqual([...orders].sort((a, b) => a - b), Array.from({ length: 48 }, (_, order) => order))
    for (const [order, given] of answers) assert.deepStrictEqual([...given], [orders.indexOf(order) + 1])
    assert.isAbove(failures, 0)
  })
})
