/** Tests that the features for durable data work under `TestCluster`, through the loss of a node. */
import { Clock, Effect, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { DurableClock, Workflow } from "effect/workflow"
import { describe, expect, it } from "vitest"
import { Process, Sends, Sworm } from "@sworm/sworm"
import * as Inbox from "@sworm/sworm/inbox"
import * as Projection from "@sworm/sworm/projection"
import { TestCluster } from "@sworm/sworm/testing"
import * as Workflows from "@sworm/sworm/workflow"
import { TIMEOUT_MS } from "../../engine/support.ts"
import { variants } from "../../support/variants.ts"

const Account = Process.make("Account", {
  state: Schema.Int,
  protocol: [
    Rpc.make("Credit", { payload: { cents: Schema.Int } }),
    Rpc.make("Pay", { payload: { to: Schema.String } }),
    Rpc.make("PayLater", { payload: { to: Schema.String } }),
    Rpc.make("Balance", { success: Schema.Int })
  ]
})
const Report = Projection.of(Account, "report", Schema.Struct({ cents: Schema.Int }), (cents) => ({ cents }))
class Bank extends Sworm.Service<Bank>()("Bank", { processes: [Account], durable: true }) {}
const Credits = Inbox.of(Bank.receiver(Account))

const AccountLayer = Bank.toLayer(Sends.from(Account, [Account]), {
  init: () => Effect.succeed(0),
  handlers: {
    Credit: ({ cents }, { state }) => Ref.update(state, (balance) => balance + cents),
    Pay: ({ to }, { send }) => send(Account, to, "Credit", { cents: 1 }),
    PayLater: ({ to }, { timers }) => timers.after("Pay", "30 seconds", { to }),
    Balance: (_, { state }) => Ref.get(state)
  },
  returned: () => Effect.void
})

describe.each(variants(TestCluster.backends, "postgres"))(
  "under TestCluster on %s,",
  { timeout: TIMEOUT_MS },
  (backend) => {
    it("a timer, a send, an inbox and a projection outlast a killed node", () => {
      const rows = new Map<string, number | undefined>()
      const table = {
        names: Stream.empty,
        write: (changes: ReadonlyArray<Projection.ProjectedChange<{ readonly cents: number }, string>>) =>
          Effect.sync(() => changes.forEach(({ name, row }) => rows.set(name, row?.cents)))
      }
      const Live = Projection.layer(Bank, Report, table).pipe(
        Layer.provideMerge([Bank.layer, Credits.layer]),
        Layer.provide(AccountLayer)
      )
      return TestCluster.run(Live, { backend }, function* (cluster) {
        const bank = cluster.client(Bank)
        for (const name of ["ada", "bo"]) yield* bank.register(name, Account, {})
        yield* bank.client(Account, "ada").PayLater({ to: "bo" })
        const at = 30_000 + (yield* Clock.currentTimeMillis)
        yield* cluster.on("a", Credits.send("bo", "Credit", { cents: 10 }, { id: "1", at }))
        yield* cluster.kill(yield* cluster.nodeOf(Bank, "ada"))
        const bo = bank.client(Account, "bo")
        expect(yield* bo.Balance()).toBe(0)
        yield* cluster.eventually(Effect.map(bo.Balance(), (cents) => expect(cents).toBe(11)))
        yield* cluster.on(cluster.nodes[0]!, Projection.caughtUp(Bank, Report))
        expect(Object.fromEntries(rows)).toEqual({ ada: 0, bo: 11 })
      })
    })

    it("a workflow continues after all of its nodes were killed", () => {
      const Trial = Workflow.make("Trial", {
        payload: { user: Schema.String },
        success: Schema.String,
        idempotencyKey: ({ user }) => user
      })
      const wait = DurableClock.sleep({ name: "Wait", duration: "30 seconds", inMemoryThreshold: 0 })
      const Live = Layer.provideMerge(Trial.toLayer(() => Effect.as(wait, "expired")), Workflows.layer())
      return TestCluster.run(Live, { backend, nodes: ["a"] }, function* (cluster) {
        yield* cluster.on("a", Trial.execute({ user: "ada" }, { discard: true }))
        yield* cluster.advance("5 seconds")
        yield* cluster.kill("a")
        yield* cluster.add("b")
        expect(yield* cluster.on("b", Trial.execute({ user: "ada" }))).toBe("expired")
      })
    })
  }
)
