/** Checks which backend and store a setup chooses. */
import { expect } from "@effect/vitest"
import { Effect, Layer } from "effect"
import * as Setup from "../../../adapters/setup/mod.ts"
import { Account, Bank, Live } from "./bank.ts"
import { loggingTo } from "./support.ts"

export const PASSWORD = "hunter2"
export const gossip = { peers: [], listen: "127.0.0.1:0" }

/** Deposits a cent in each of two lives of a node. */
export const expectChoice = Effect.fnUntraced(
  function* (node: Layer.Layer<Setup.SetupServices, unknown>, line: string, cents = 2) {
    const lines: Array<string> = []
    const life = Effect.flatMap(Bank, (bank) => bank.ensure(Account, "ada", {}).Deposit({ cents: 1 }))
      .pipe(Effect.provide(Layer.provide(Live, node)), Effect.provide(loggingTo(lines)))
    yield* life
    expect(lines.filter((one) => /Sworm runs|^Warn|^Error/.test(one))).toEqual([expect.stringContaining(line)])
    expect(yield* life).toBe(cents)
    expect(lines.join()).not.toContain(PASSWORD)
  }
)
