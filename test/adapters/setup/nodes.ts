/** Nodes of the bank in the test's own program. */
import { Effect, Layer } from "effect"
import * as Setup from "../../../adapters/setup/mod.ts"
import { Membership } from "../../../mod.ts"
import { Account, Bank, Live } from "./bank.ts"
import { loggingTo } from "./support.ts"

export const ON_GOSSIP = { peers: [], listen: "127.0.0.1:0" }

export const startOn = Effect.fnUntraced(function* <E>(node: Layer.Layer<Setup.SetupServices, E>) {
  const lines: Array<string> = []
  const services = yield* Layer.build(Layer.fresh(Live.pipe(Layer.provideMerge(node), Layer.provide(loggingTo(lines)))))
  const [bank, membership] = yield* Effect.provide(Effect.all([Bank, Membership.Membership]), services)
  return {
    bank,
    services,
    lines,
    warnings: () => lines.filter((line) => /^(Warn|Error)/.test(line)),
    members: membership.members,
    deposit: (cents: number, name = "ada") => bank.ensure(Account, name, {}).Deposit({ cents })
  }
})

export const startWith = (options: Setup.SetupOptions) => startOn(Setup.layer(options))

/** Deposits on a node that stops afterwards, and returns the balance. */
export const depositWith = (options: Setup.SetupOptions, cents: number) =>
  Effect.scoped(Effect.flatMap(startWith(options), ({ deposit }) => deposit(cents)))
