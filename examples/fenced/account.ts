/**
 * Bank accounts, a process each. The balance is in a storage, not in the process: a copy of the process that has lost its
 * name, and doesn't know it yet, can't change the balance.
 */
import { Effect, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Fenced, Process, Sworm } from "@sworm/sworm"

const Balance = Schema.Struct({ cents: Schema.Int, deposits: Schema.Int })

/** The balance if nothing has been written. */
const EMPTY: typeof Balance.Type = { cents: 0, deposits: 0 }

// the caller gets the error; this copy ends by itself once the nodes have contact
const error = Schema.Union([Fenced.StaleToken, Fenced.FencedStoreError])

export const Account = Process.make("Account", {
  protocol: [
    Rpc.make("Deposit", { payload: { cents: Schema.Int }, success: Balance, error }),
    Rpc.make("Read", { success: Balance, error })
  ]
})

export class Accounts extends Sworm.Service<Accounts>()("Accounts", { processes: [Account], durable: false }) {}

export const AccountLayer = Accounts.toLayer(Account, {
  init: () => Effect.void,
  handlers: {
    Deposit: Effect.fnUntraced(function* ({ cents }, self) {
      const balance = yield* Fenced.make(self, Balance)
      return yield* balance.update((before = EMPTY) => ({
        cents: before.cents + cents,
        deposits: before.deposits + 1
      }))
    }),
    Read: Effect.fnUntraced(function* (_, self) {
      const balance = yield* Fenced.make(self, Balance)
      return (yield* balance.read) ?? EMPTY
    })
  }
})
