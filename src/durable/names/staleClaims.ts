/**
 * Handles stale claims in a strict backend. The backend still has the claims of a cluster that has stopped, and the
 * cluster may have run on another backend since. Only the store has seen those changes, so a failover compares the
 * claim of a lost node with the name's record in that store.
 */
import { Effect, Exit } from "effect"
import type { NameSlot } from "../../node/directory/nameSlot.ts"
import { union } from "../../protocol/rules/claims.ts"
import { claimToWake, recordProvesDeleted } from "../../protocol/rules/durableNames.ts"
import { areDifferentLives } from "../../protocol/rules/lives.ts"
import type { Core } from "../../node/core.ts"
import type { DurableNames } from "./durableNames.ts"

/**
 * Checks whether the claims of a name are older than its record in the store. If so, replaces them by the record's
 * claim or marks them as deleted, and returns `true`. Fails if the record can't be read, or if the previous instance is
 * still on this node. This node must own the name.
 */
export const replaceStale = (core: Core, durable: DurableNames, slot: NameSlot): Effect.Effect<boolean, string> => {
  const { name, sworm, view } = slot
  const { directory, processes, wallMs } = core.parts
  // Only the claims of lost nodes can be stale, since a live node has built its claim from the name's record.
  if (!durable.storesNamesOf(sworm) || !view.claims.every(({ section }) => directory.isGone(section))) {
    return Effect.succeed(false)
  }
  return Effect.flatMap(durable.read(sworm, name), (record): Effect.Effect<boolean, string> => {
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
  })
}
