// What single operations cost on one node with `durable: true` and `Setup` on PostgreSQL, so that no count grows unseen.
import { assert } from "@effect/vitest"
import { Clock, Context, Effect, Fiber, Layer, Queue, Record, Ref, Schedule, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sends, Sworm } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import { logging, onOneServer } from "../postgres/databases.ts"
import { withPostgres } from "../postgres/servers.ts"
import { becomes } from "../../cluster/wait.ts"
import { needing } from "../../support/needs.ts"
import { type Counts, startLockstep } from "./lockstep.ts"

/**
 * Everything counts: the driver's fibers, `BEGIN` and `COMMIT`, the feed of changes, and what follows the answer at once.
 * `test/engine/costs/trips.long.test.ts` has the round trips that a caller waits for.
 */
const COSTS = {
  "a call": { fibers: 2, statements: 1, trips: 1 },
  "a wake": { fibers: 18, statements: 4, trips: 4 },
  "a new name": { fibers: 14, statements: 5, trips: 5 },
  "a send": { fibers: 4, statements: 2, trips: 2 }
} satisfies Record<string, Counts>

const SAMPLES = 10

const Add = Rpc.make("Add")
const Account = Process.make("Account", {
  state: Schema.Int,
  protocol: [Add, Rpc.make("Transfer"), Rpc.make("Credit")]
})

/** Starts a node. `transfer` waits for the receiver's handler. */
const startBank = Effect.fnUntraced(function* (database: string, idleTimeout: "50 millis" | "1 hour") {
  const Counter = Process.make("Counter", { state: Schema.Int, idleTimeout, protocol: [Add] })
  class Bank extends Sworm.Service<Bank>()("Bank", { processes: [Account, Counter], durable: true }) {}
  const credits = yield* Queue.unbounded<void>()
  let starts = 0
  const init = () => (starts++, Effect.succeed(0))
  const add = (_: unknown, { state }: { readonly state: Ref.Ref<number> }) => Ref.update(state, (n) => n + 1)
  const accounts = Bank.toLayer(Sends.from(Account, [Account]), {
    init,
    handlers: {
      Add: add,
      Transfer: (_, self) => self.send(Account, "to", "Credit", undefined, { start: {} }),
      Credit: (_, self) => Effect.andThen(Queue.offer(credits, undefined), add(_, self))
    },
    returned: ({ detail }) => Effect.die(detail)
  })
  const layer = Layer.provide(Bank.layer, [accounts, Bank.toLayer(Counter, { init, handlers: { Add: add } })])
  const bank = Context.get(
    yield* Layer.build(Layer.provide(layer, Setup.layer({ database, leaseTtl: "5 minutes" }))),
    Bank
  )
  return {
    add: (name: string) => bank.ensure(Counter, name, {}).Add(),
    transfer: Effect.andThen(bank.ensure(Account, "from", {}).Transfer(), Queue.take(credits)),
    starts: Effect.sync(() => starts),
    asleep: Effect.repeat(bank.running().count(), { until: (count) => count === 0, schedule: Schedule.spaced(20) })
  }
})

needing(withPostgres).describe("Setup on PostgreSQL", () => {
  const aDatabase = onOneServer()

  logging("claims more than 60 names in one transaction during a burst", () =>
    Effect.gen(function* () {
      const { administer, url } = yield* aDatabase()
      const { add, starts } = yield* startBank(url, "1 hour")
      yield* add("counter-0")
      // The claims queue behind this lock, so the size of their batch doesn't depend on the machine's speed.
      yield* Effect.forEach(["begin", "lock table sworm_changes in exclusive mode"], administer)
      const calls = yield* Effect.forkChild(
        Effect.forEach(Array(240).keys(), (n) => add(`counter-${n}`), { concurrency: "unbounded" })
      )
      yield* becomes("all processes have started", starts, 240)
      yield* Effect.andThen(administer("commit"), Fiber.join(calls))
      const claims = `from sworm_changes where position('/n/' in key) > 0 and value is not null`
      const numberOf = (query: string) => Effect.map(administer(query), ([row]) => Number(row!["count"]))
      yield* becomes("all names have claims", numberOf(`select count(distinct key) ${claims}`), 240)
      assert.isAbove(yield* numberOf(`select count(*) ${claims} group by revision order by 1 desc limit 1`), 60)
    }))

  logging("stays within its budget of fibers, statements and round trips", () =>
    Effect.gen(function* () {
      const { server, url } = yield* aDatabase()
      const { clock, countsOf, port } = yield* startLockstep(server.port)
      const database = `${url.replace(`${server.port}`, `${port}`)}?sslmode=disable`
      const numbers = [...Array(SAMPLES).keys()]
      yield* Effect.scoped(Effect.gen(function* () {
        const { add, asleep } = yield* startBank(database, "50 millis")
        yield* Effect.forEach(numbers, (n) => add(`sleeper-${n}`), { concurrency: SAMPLES })
        yield* asleep
      }))
      const { add, transfer } = yield* Effect.provideService(startBank(database, "1 hour"), Clock.Clock, clock)
      yield* Effect.andThen(add("awake"), transfer)
      const operations: Record<keyof typeof COSTS, (n: number) => Effect.Effect<unknown, unknown>> = {
        "a call": () => add("awake"),
        "a wake": (n) => add(`sleeper-${n}`),
        "a new name": (n) => add(`new-${n}`),
        "a send": () => transfer
      }
      const grown: Array<string> = []
      for (const [name, operation] of Record.toEntries(operations)) {
        const samples = yield* Effect.forEach(numbers, (n) => countsOf(operation(n)))
        for (const [what, limit] of Record.toEntries(COSTS[name])) {
          // first uses and the runtime's own timers add a fiber to some samples
          const count = Math.min(...samples.map((sample) => sample[what]))
          assert.isAbove(count, 0)
          if (count > limit) grown.push(`${name} takes ${count} ${what} instead of ${limit}`)
        }
      }
      assert.deepStrictEqual(grown, [])
    }))
})
