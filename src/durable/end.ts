/** Deletes durable processes in the store. `registry/deletion/deleteAtHolder.ts` has the order of all steps. */
import { Effect } from "effect"
import type { StoredEnd } from "../kinds/kind.ts"
import type { Core } from "../node/core.ts"
import { hasFinalStop } from "../process/image/formats.ts"
import { headShowsDeleted } from "../protocol/rules/rows.ts"
import { amendRow } from "./commit/amendments.ts"
import type { RowWriter } from "./commit/rowWriter.ts"
import type { DurableNames } from "./names/durableNames.ts"
import type { Lives } from "./names/lives.ts"
import type { RowStore } from "./store/rowStore.ts"
import { orMissing } from "./store/storeRequests.ts"

export interface StoredEndParts {
  readonly core: Core
  readonly durable: DurableNames
  readonly lives: Lives
  readonly rows: RowStore
  readonly rowWriter: RowWriter
}

export const storedEnd = ({ core: { parts }, durable, lives, rows, rowWriter }: StoredEndParts): StoredEnd => ({
  delete: (sworm, name, claim, isForced) => lives.end({ sworm, name }, claim, isForced),
  expire: (process, leaseMs, isDue) =>
    parts.nowMs() - process.snapshots!.row!.otherChangedMs < leaseMs ? undefined : rowWriter.end(process, isDue),
  postponeExpiry: (sworm, name, claim) =>
    Effect.orElseSucceed(amendRow(rows, { sworm, name }, claim, [{ _tag: "Renew" }]), () => false),
  isLiving: (sworm, name, claim) =>
    Effect.map(orMissing(rows.read({ sworm, name })), (row) => {
      const isDeleted = row !== undefined &&
        (headShowsDeleted(row.head, claim.registrations) || hasFinalStop(row.state, claim.spec))
      // A local instance is made to commit, by which it learns of the deletion.
      if (isDeleted) parts.processes.get(sworm, name)?.snapshots?.commitAgain()
      return !isDeleted
    }),
  prepareReset: (sworm, name) => Effect.isSuccess(durable.dropSenders(sworm, name))
})
