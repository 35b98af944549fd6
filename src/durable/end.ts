/** Deletes durable processes in the store. `registry/deletion/deleteAtHolder.ts` has the order of all steps. */
import { Effect, Exit } from "effect"
import type { StoredEnd } from "../kinds/kind.ts"
import type { Core } from "../node/core.ts"
import { hasFinalStop } from "../process/image/formats.ts"
import type { SpentKeyLookup } from "../process/messages/callIdentity.ts"
import { headShowsDeleted, type RowHead } from "../protocol/rules/rows.ts"
import { unexpiredGenerations } from "../protocol/rules/spentKeys.ts"
import { amendRow } from "./commit/amendments.ts"
import type { RowWriter } from "./commit/rowWriter.ts"
import type { DurableNames } from "./names/durableNames.ts"
import type { Lives } from "./names/lives.ts"
import { writeDeletion } from "./store/rowDeletion.ts"
import type { RowStore } from "./store/rowStore.ts"
import { erasingSpentKeys, isSpent } from "./store/spentKeyItems.ts"
import { orMissing, type StoreRequestFailure } from "./store/storeRequests.ts"

export interface StoredEndParts {
  readonly core: Core
  readonly durable: DurableNames
  readonly lives: Lives
  readonly rows: RowStore
  readonly rowWriter: RowWriter
}

const detailOf = ({ detail }: StoreRequestFailure): string => detail

export const storedEnd = ({ core, core: { parts }, durable, lives, rows, rowWriter }: StoredEndParts): StoredEnd => ({
  delete: (sworm, name, claim, isForced) => {
    const end = () => lives.end({ sworm, name }, claim, isForced)
    // A process that doesn't run here may run on a node that only counts as dead.
    return parts.processes.get(sworm, name) === undefined ? core.quorum.readLeases.afterExpiry(end) : end()
  },
  expire: (process, leaseMs, isDue) =>
    parts.nowMs() - process.snapshots!.row!.otherChangedMs < leaseMs ? undefined : rowWriter.end(process, false, isDue),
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
  prepareReset: (sworm, name) => Effect.isSuccess(durable.dropSenders(sworm, name)),
  spentKeysOf: (sworm, name) => {
    const process = { sworm, name }
    const lookupOf = (head: RowHead | undefined): SpentKeyLookup | undefined => {
      const generations = head === undefined || head.spent.length === 0
        ? []
        : unexpiredGenerations(head.spent, parts.wallMs())
      return generations.length === 0
        ? undefined
        : (hashes) => Effect.mapError(isSpent(rows, process, generations, hashes, parts.wallMs()), detailOf)
    }
    const head = parts.processes.get(sworm, name)?.snapshots?.row?.base?.head
    return head === undefined
      ? Effect.mapBoth(orMissing(rows.peek(process)), { onSuccess: (row) => lookupOf(row?.head), onFailure: detailOf })
      : Exit.succeed(lookupOf(head))
  },
  eraseSpentKeys: (sworm, name) =>
    Effect.gen(function* () {
      const process = { sworm, name }
      const hasKeys = [...parts.processes.hosted(sworm)?.types.values() ?? []].some((type) => type.hasKeys)
      const row = hasKeys ? yield* orMissing(rows.peek(process)) : undefined
      if (row === undefined || row.head.spent.length === 0) return true
      if (row.head.registrations.length > 0) return false
      const deletion = { epoch: row.epoch, registrations: [], changeSpentKeys: erasingSpentKeys }
      return (yield* writeDeletion(core, rows, process, rows.baseOf(process, row), deletion)) !== undefined
    }).pipe(Effect.orElseSucceed(() => false))
})
