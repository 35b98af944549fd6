/** Accounts with an inbox and a projection, and their nodes. This file runs on 0.5.0 and all later versions. */
import { Effect, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Process, States, Sworm } from "@sworm/sworm"
import * as Inbox from "@sworm/sworm/inbox"
import * as Projection from "@sworm/sworm/projection"
import * as Setup from "@sworm/sworm/setup"

const Plan = Schema.Struct({ plan: Schema.String })
const Account = Process.make("Account", {
  args: Plan,
  state: Schema.Struct({ ...Plan.fields, lines: Schema.Array(Schema.String) }),
  protocol: [Rpc.make("Meter", { payload: { id: Schema.String, units: Schema.BigInt }, error: Schema.String })]
})
const Row = Schema.Struct({ total: Schema.Int })
const Report = Projection.of(Account, "report", Row, ({ lines }) => ({ total: lines.length }))

export class Billing extends Sworm.Service<Billing>()("Billing", { processes: [Account], durable: true }) {}

export const inbox = Inbox.of(Billing.receiver(Account))

/** Hosts the accounts. With `hasBugs`, the message "refused" fails, and the message "crashing" kills its handler. */
export const layerAccounts = ({ hasBugs = false } = {}) =>
  Layer.provide(
    Billing.layer,
    Billing.toLayer(Account, {
      init: ({ args: { plan } }) => Effect.succeed({ plan, lines: [] }),
      handlers: {
        Meter: Effect.fnUntraced(function* ({ id, units }, { state }) {
          if (hasBugs && id === "crashing") return yield* Effect.die("a bug")
          if (hasBugs && id === "refused") return yield* Effect.fail("no credit")
          yield* Ref.update(state, ({ lines, plan }) => ({ plan, lines: [...lines, `${id} ${units} ${plan}`] }))
        })
      }
    })
  )

export const table = Projection.sqlTable(Report, { table: "report" })
export const layerTableWriter = Projection.layer(Billing, Report, table)
export const caughtUp = Projection.caughtUp(Billing, Report)

export const meter = (name: string) =>
  Billing.use((billing) => billing.ensure(Account, name, { plan: "free" }).Meter({ id: "call", units: 1n }))

export const unregister = (name: string) => Billing.use((billing) => billing.unregister(name))

/** Reads the stored lines of an account, in alphabetical order. */
export const linesOf = (account: string) =>
  Effect.map(
    Stream.runCollect(States.stream(Billing, Account)),
    (all) => all.flatMap(({ name, state }) => name === account ? state.lines : []).sort()
  )

export const layerNode = (database: string) => Setup.layer({ database, listen: "127.0.0.1:0" })
