/**
 * Handles stale claims in a strict backend. The backend still has the claims of a cluster that has stopped, and the
 * cluster may have run on another backend since. Only the store has seen those changes, so a failover compares the
 * claims with the name's record in that store.
 */
import { type Effect, Exit } from "effect"
import type { NameSlot } from "../../node/directory/nameSlot.ts"
import { union } from "../../protocol/rules/claims.ts"
import { claimToWake, type DurableName, recordProvesDeleted } from "../../protocol/rules/durableNames.ts"
import { areDifferentLives } from "../../protocol/rules/lives.ts"
import type { Core } from "../../node/core.ts"

/**
 * Checks whether the claims of a name are older than its record in the store. If so, replaces them by the record's
 * claim or marks them as deleted, and returns `true`. Fails if the previous instance is still on this node.
 * This node must own the name.
 */
export const replaceStale = (
  core: Core,
  { name, sworm }: NameSlot,
  record: DurableName | undefined
): Effect.Effect<boolean, string> => {
  const { directory, processes, wallMs } = core.parts
  const { claims, highestEpoch } = directory.view(sworm, name)
  if (record === undefined || claims.length === 0) return Exit.succeed(false)
  const claimedRegistrations = union(...claims.map(({ claim }) => claim.registrations))
  const hasEnded = recordProvesDeleted(record, claimedRegistrations)
  if (!hasEnded && (record.claim === undefined || record.epoch <= highestEpoch)) return Exit.succeed(false)
  if (record.claim === undefined || areDifferentLives(claimedRegistrations, record.claim.registrations)) {
    core.names.apply(sworm, name, {
      _tag: "End",
      registrations: claimedRegistrations,
      epoch: highestEpoch,
      reason: "Unregistered"
    })
    return Exit.succeed(true)
  }
  // The failover continues a prepared instance from the row, above the record's epoch.
  if (core.names.entry(sworm, name)?.claim?.mode === "prepared") return Exit.succeed(false)
  // An instance that has closed without a lease needs the name's lock for its removal, so the failover has to back off.
  if (processes.get(sworm, name) !== undefined) return Exit.fail("its previous instance is still closing")
  core.names.apply(sworm, name, {
    _tag: "Decline",
    from: claimToWake(record.claim, record.dueMs, wallMs()),
    epoch: Math.max(record.epoch + 1, core.names.nextEpoch(sworm, name)),
    registrations: union(claimedRegistrations, record.claim.registrations),
    successor: undefined
  })
  return Exit.succeed(true)
}
