/** What a host runs: the accounts, their inbox, and the writer of the reporting table. */
import { Effect, Layer, Ref } from "effect"
import { SqlClient } from "effect/sql"
import * as Projection from "@sworm/sworm/projection"
import { Account, AccountInbox, Billing, Report } from "./model.ts"

export const AccountLayer = Billing.toLayer(Account, {
  init: ({ args: { email } }) => Effect.succeed({ email, units: 0, chargedUnits: 0 }),
  handlers: {
    Meter: ({ units }, { state }) => Ref.update(state, (account) => ({ ...account, units: account.units + units })),
    Charge: (_, { state }) => Ref.update(state, (account) => ({ ...account, chargedUnits: account.units }))
  }
})

const ReportTable = Layer.effectDiscard(
  SqlClient.SqlClient.use((sql) =>
    sql`CREATE TABLE IF NOT EXISTS report (name TEXT PRIMARY KEY, version BIGINT, email TEXT, units INTEGER, cents INTEGER)`
  )
)

export const Hosting = Layer.merge(
  AccountInbox.layer,
  Projection.layer(Billing, Report, Projection.sqlTable(Report, { table: "report" }))
).pipe(Layer.provide([Billing.layer, ReportTable]))
