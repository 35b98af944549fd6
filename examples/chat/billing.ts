/** The account of a tenant: it counts messages against a quota, and bills them when a month ends in the tenant's time zone. */
import { Cron, DateTime, Effect, Layer, Ref, Schedule, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Activity, Workflow } from "effect/workflow"
import { Collection, Process, Sworm } from "@sworm/sworm"
import * as Workflows from "@sworm/sworm/workflow"
import { Outside } from "./outside.ts"

const CENTS_PER_MESSAGE = 2

export class OverQuota extends Schema.TaggedError<OverQuota>()("OverQuota", {}) {}

const Usage = Schema.Struct({ used: Schema.Int, quota: Schema.Int })
const invoice = { tenant: Schema.String, month: Schema.String, cents: Schema.Int }

export const Account = Process.make("Account", {
  args: { zone: Schema.String, quota: Schema.Int },
  state: Usage,
  protocol: [
    Rpc.make("Count", { payload: { n: Schema.Int }, error: OverQuota }),
    Rpc.make("Usage", { success: Usage }).annotate(Process.Reads, true),
    Rpc.make("Close", { payload: { month: Schema.String } }),
    Rpc.make("Bill", { payload: invoice })
  ]
})

/** The cents of each month, by keys like `2030-01`. */
export const invoices = Collection.of(Account, "invoices", Schema.Int)

export class Accounts extends Sworm.Service<Accounts>()("Accounts", { processes: [Account], durable: true }) {}

const Payment = Workflow.make("Payment", {
  payload: invoice,
  idempotencyKey: ({ month, tenant }) => `${tenant}/${month}`
})

const PaymentLive = Payment.toLayer(Effect.fnUntraced(function* ({ cents, tenant }) {
  const { charge } = yield* Outside
  const key = yield* Activity.idempotencyKey("Charge")
  yield* Activity.make({ name: "Charge", error: Schema.String, execute: charge(key, tenant, cents) }).pipe(
    Activity.retry({ schedule: Schedule.min([Schedule.exponential("500 millis"), Schedule.spaced("1 hour")]) }),
    Effect.orDie
  )
}))

const closeAtEndOfMonth = Effect.fnUntraced(
  function* (timers: Process.Timers<typeof Account.protocol[number]>, zone: string) {
    const now = DateTime.setZoneNamedUnsafe(yield* DateTime.now, zone)
    const month = DateTime.formatIsoDate(now).slice(0, 7)
    yield* timers.at("Close", Cron.next(Cron.parseUnsafe("0 0 1 * *", zone), now), { month })
  }
)

const AccountLive = Accounts.toLayer(Account, {
  init: Effect.fnUntraced(function* ({ args, handoff, timers }) {
    if (handoff === undefined) yield* closeAtEndOfMonth(timers, args.zone)
    return { used: 0, quota: args.quota }
  }),
  handlers: {
    Count: Effect.fnUntraced(function* (_, { state }) {
      const { quota, used } = yield* Ref.get(state)
      if (used >= quota) return yield* new OverQuota()
      yield* Ref.set(state, { quota, used: used + 1 })
    }),
    Usage: (_, { state }) => Ref.get(state),
    Close: Effect.fnUntraced(function* ({ month }, self) {
      const { used } = yield* Ref.getAndUpdate(self.state, (usage) => ({ ...usage, used: 0 }))
      const cents = used * CENTS_PER_MESSAGE
      yield* invoices.set(self, month, cents)
      // a timer is part of this turn, so the payment begins only once the invoice is stored
      yield* self.timers.after("Bill", 0, { tenant: self.name, month, cents }, { id: month })
      yield* closeAtEndOfMonth(self.timers, self.args.zone)
    }),
    Bill: (invoice) => Effect.asVoid(Payment.execute(invoice, { discard: true }))
  }
})

export const Billing = Accounts.layer.pipe(Layer.provide([AccountLive, PaymentLive]), Layer.provide(Workflows.layer()))
