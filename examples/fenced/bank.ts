/** Operations on accounts, which work on any node. */
import { Effect, Option } from "effect"
import { Account, Accounts } from "./account.ts"

export const open = Effect.fn("open")(function* (name: string) {
  return yield* (yield* Accounts).register(name, Account, {})
})

/** Returns the new balance. */
export const deposit = Effect.fn("deposit")(function* (name: string, cents: number) {
  return yield* (yield* Accounts).client(Account, name).Deposit({ cents })
})

export const read = Effect.fn("read")(function* (name: string) {
  return yield* (yield* Accounts).client(Account, name).Read()
})

/** The ref of the account's process, as this node knows it: its node and epoch. */
export const refOf = Effect.fn("refOf")(function* (name: string) {
  return Option.getOrUndefined(yield* (yield* Accounts).running().whereis(name))
})

/** The node of the account's process, as this node knows it. */
export const homeOf = (name: string) => Effect.map(refOf(name), (ref) => ref?.node)
