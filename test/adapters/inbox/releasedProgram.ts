/** The hosts of the inbox tests, as nodes of the latest release. */
import { Layer } from "effect"
import { readFileSync } from "node:fs"
import type * as Inbox from "@sworm/sworm/inbox"
import * as Transactions from "../../../src/model/rows/transactions.ts"
import { importWithRelease, latest } from "../../released/version.ts"
import type * as BillingModule from "./billing.ts"
import type { Program } from "./cluster.ts"

export const releasedProgram = async ({ hasInbox }: { readonly hasInbox: boolean }): Promise<Program> => {
  const files = {
    "billing.ts": readFileSync(new URL("billing.ts", import.meta.url), "utf8"),
    "inbox.ts": 'export * from "@sworm/sworm/inbox"',
    "rows.ts": 'export * from "./node_modules/@sworm/sworm/src/model/rows/transactions.js"'
  }
  const released = await importWithRelease<typeof BillingModule>(latest, "billing.ts", files)
  const { withTransactions } = await importWithRelease<typeof Transactions>(latest, "rows.ts", files)
  const { of } = await importWithRelease<typeof Inbox>(latest, "inbox.ts", files)
  const { Account, Billing, accounts } = released.billingOf("good")
  return {
    layer: hasInbox ? Layer.provideMerge(of(Billing.receiver(Account)).layer, accounts) : accounts,
    backendOf: (backend, id, seeds, stores) => {
      withTransactions(stores.snapshots, Transactions.transactionsOf(stores.snapshots)!)
      return released.backendOf(backend, id, seeds, stores)
    }
  }
}
