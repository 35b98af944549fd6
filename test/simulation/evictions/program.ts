/** The program of each node: durable accounts that have a resource and a `run`. */
import { Effect, Layer } from "effect"
import { Process, Sworm } from "@sworm/sworm"
import { account, accounting } from "../../support/account.ts"

export const NAMES = ["bob", "cid", "dot", "fay"]

const Account = Process.make("Account", { ...account, snapshot: "eachCall" })
export class Accounts extends Sworm.Service<Accounts>()("Accounts", { processes: [Account], durable: true }) {}

export type Use = "resource" | "run" | "handler"

/** `begin` records that this node uses a name, until the function that it returns is called. */
export const programOf = (begin: (name: string, use: Use) => () => void) => {
  const hold = (name: string, use: Use) =>
    Effect.acquireRelease(Effect.sync(() => begin(name, use)), (end) => Effect.sync(end))
  return Layer.provide(
    Accounts.layer,
    Accounts.toLayer(Account, ({ name }) => hold(name, "resource"), {
      init: accounting.init,
      run: ({ name }) => Effect.scoped(Effect.andThen(hold(name, "run"), Effect.never)),
      handlers: {
        ...accounting.handlers,
        Add: (payload, self) =>
          Effect.scoped(Effect.andThen(hold(self.name, "handler"), accounting.handlers.Add(payload, self)))
      }
    })
  )
}

export const add = (name: string, op: string) =>
  Effect.flatMap(Accounts, (all) => all.ensure(Account, name, {}).Add({ op }))
export const read = (name: string) => Effect.flatMap(Accounts, (all) => all.ensure(Account, name, {}).Get())
