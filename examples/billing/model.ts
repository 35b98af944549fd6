/** The declarations that the hosts and the web tier share. */
import { Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import * as Inbox from "@sworm/sworm/inbox"
import * as Projection from "@sworm/sworm/projection"

const CENTS_PER_UNIT = 3

export const Account = Process.make("Account", {
  args: { email: Schema.String },
  state: Schema.Struct({ email: Schema.String, units: Schema.Int, chargedUnits: Schema.Int }),
  protocol: [Rpc.make("Meter", { payload: { units: Schema.Int } }), Rpc.make("Charge")]
})

export class Billing extends Sworm.Service<Billing>()("Billing", { processes: [Account], durable: true }) {}

export const AccountInbox = Inbox.of(Billing.receiver(Account))

export const Report = Projection.of(
  Account,
  "report",
  Schema.Struct({ email: Schema.String, units: Schema.Int, cents: Schema.Int }),
  ({ chargedUnits, email, units }) => ({ email, units, cents: chargedUnits * CENTS_PER_UNIT })
)
