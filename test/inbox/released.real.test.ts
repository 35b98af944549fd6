// An inbox in a cluster with nodes of the latest release, whose program has no inbox.
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { readFileSync } from "node:fs"
import * as Transactions from "../../src/model/rows/transactions.ts"
import { TIMEOUT_MS } from "../engine/support.ts"
import { importWithRelease, latest } from "../released/version.ts"
import type * as BillingModule from "./billing.ts"
import { allHandled, deadLetters, good, inbox, openCluster, type Program, send, sendAll } from "./cluster.ts"

const releasedProgram = async (): Promise<Program> => {
  const files = {
    "billing.ts": readFileSync(new URL("billing.ts", import.meta.url), "utf8"),
    "rows.ts": 'export * from "./node_modules/@sworm/sworm/src/model/rows/transactions.js"'
  }
  const released = await importWithRelease<typeof BillingModule>(latest, "billing.ts", files)
  const { withTransactions } = await importWithRelease<typeof Transactions>(latest, "rows.ts", files)
  return {
    layer: released.billingOf("good").accounts,
    backendOf: (backend, id, seeds, stores) => {
      withTransactions(stores.snapshots, Transactions.transactionsOf(stores.snapshots)!)
      return released.backendOf(backend, id, seeds, stores)
    }
  }
}

it.each(["strict", "gossip"] as const)(
  "on the %s backend, messages outlast a rollback to the last release, and reach its receivers",
  async (backend) => {
    const { deploy, get, pass, until } = await openCluster(good, { backend })
    await get(Effect.all([sendAll("acme", ["before", "refuse1"]), send("acme", "delayed", 60_000)]))
    await until(deadLetters, ["refuse1 Failed"])
    await deploy(await releasedProgram())
    await pass(90_000)
    await get(Effect.flip(send("acme", "without a host")))
    assert.deepStrictEqual(await get(allHandled), ["before"])
    // From now on, only the released node hosts the receivers.
    await deploy({ layer: inbox.layer }, ["a"])
    await until(allHandled, ["before", "delayed"], 120_000)
    await get(Effect.all([sendAll("acme", ["before", "refuse2"]), send("other", "new")]))
    await until(Effect.all([allHandled, deadLetters]), [["before", "delayed", "new"], [
      "refuse1 Failed",
      "refuse2 Failed"
    ]])
  },
  TIMEOUT_MS
)
