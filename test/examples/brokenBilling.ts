/** A bad deploy of the host in examples/billing: `Meter` miscounts, and then dies. */
import { Config, Effect, Layer, Ref } from "effect"
import * as Postgres from "@sworm/sworm/postgres"
import * as Setup from "@sworm/sworm/setup"
import { Hosting } from "../../examples/billing/accounts.ts"
import { Account, Billing } from "../../examples/billing/model.ts"

const Broken = Billing.toLayer(Account, {
  init: ({ args: { email } }) => Effect.succeed({ email, units: 0, chargedUnits: 0 }),
  handlers: {
    Meter: (_, { state }) =>
      Effect.andThen(Ref.update(state, (account) => ({ ...account, units: 0 })), Effect.die("a bug")),
    Charge: () => Effect.die("a bug")
  }
})
const Database = Postgres.layerSqlClient({ url: await Effect.runPromise(Config.Redacted("DATABASE_URL")) })
await Setup.start(Layer.provide(Hosting, [Broken, Database]), {
  ...await Effect.runPromise(Setup.config),
  signals: true
})
console.log("ready")
