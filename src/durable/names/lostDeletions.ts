/**
 * Takes back the deletions that the store has lost in a failover. The row of such a process is back, with one half of each
 * of its sends, so the process must exist again. Only this node's tombstone would hide it.
 */
import { Effect } from "effect"
import type { Core } from "../../node/core.ts"
import type { TombstoneAge } from "../../node/ownClaims.ts"
import { haveRegistrationsEnded, isTransactional } from "../../protocol/rules/lives.ts"
import { backOff } from "../../util/time/backOff.ts"
import { reportRestored } from "../store/lostWriteReports.ts"
import type { DurableNames } from "./durableNames.ts"
import { UNREADABLE_RECORD } from "./storeAccess.ts"

const CONCURRENT_READS = 100

/** Compares this node's tombstones with the records of a new server. Retries until the store has responded. */
export const undoLostDeletions = (core: Core, durable: DurableNames): Effect.Effect<void> =>
  Effect.forEach(
    [...core.names.tombs.values()].filter(({ sworm }) => durable.storesNamesOf(sworm)),
    Effect.fnUntraced(function* (tomb) {
      for (let attempts = 0; !(yield* undoIfLost(core, durable, tomb)); attempts++) yield* backOff(attempts)
    }),
    { concurrency: CONCURRENT_READS, discard: true }
  )

/**
 * The deletion of a life is stored before its tombstone is written, so a record that is read later and has that life has
 * lost the deletion. Returns `false` if the check has to be repeated.
 */
const undoIfLost = Effect.fnUntraced(function* (core: Core, durable: DurableNames, { name, sworm }: TombstoneAge) {
  const { nameLocks, names, parts: { convergence } } = core
  const tombstone = names.entry(sworm, name)?.tombstone
  if (tombstone === undefined) return true
  const read = yield* Effect.result(durable.read(sworm, name))
  if (read._tag === "Failure") return read.failure === UNREADABLE_RECORD
  const claim = read.success?.claim
  if (!isTransactional(claim) || !haveRegistrationsEnded(claim!.registrations, tombstone.registrations)) return true
  if (nameLocks.isLocked(sworm, name) || names.entry(sworm, name)?.tombstone !== tombstone) return false
  convergence?.raiseFloor(tombstone.epoch)
  const but = tombstone.registrations.filter((id) => !haveRegistrationsEnded(claim!.registrations, [id]))
  names.apply(sworm, name, { _tag: "Drop", but })
  reportRestored(core, { name, sworm })
  return true
})
