/** Frees a name for an `adopt` with `replace`, by sending the `unregister` request to its holder. */
import { Effect } from "effect"
import { Method } from "../messaging/requests/table.ts"
import type { Core } from "../node/core.ts"
import type { NameSlot } from "../node/directory/nameSlot.ts"
import { RETRY, tryAgain, tryQuickRequest } from "../node/retries.ts"
import type { Claim } from "../protocol/rules/claims.ts"
import { nodeOf, replacementMarkerAtEpoch, REPLACING_MARKER } from "../protocol/rules/ids.ts"
import { keyOf } from "../protocol/table/keyOf.ts"
import { NameTaken } from "../SwormError.ts"
import { later } from "../util/time/alarms.ts"

/**
 * Asks the node that has adopted a name to give it up. The `NameTaken` error remains if the name belongs to an alias, a
 * supervised process, or an adoption that is later than `since`.
 */
export const endEarlierAdoption = (
  core: Core,
  name: string,
  since: number,
  nameTaken: NameTaken
): Effect.Effect<typeof RETRY, NameTaken> => {
  const { ref } = nameTaken
  if (ref.name !== name) return Effect.fail(nameTaken)
  const [topClaim] = core.parts.directory.view(ref.sworm, name).claims
  // The attempt is retried if the current holder's claim has not arrived here yet, or has just been removed.
  if (topClaim === undefined || topClaim.claim.epoch < ref.epoch) return tryAgain
  const { continuity, epoch, mode, registrations } = topClaim.claim
  const node = nodeOf(topClaim.section)
  // The error is updated, since the name may have got another holder since the rejection.
  const currentError = node === ref.node && epoch === ref.epoch
    ? nameTaken
    : new NameTaken({ ref: { ...ref, node, epoch } })
  if (mode !== "adopted" || continuity > since) return Effect.fail(currentError)
  const request = { sworm: ref.sworm, name, registrations: [...registrations, REPLACING_MARKER] }
  return Effect.as(tryQuickRequest(core, node, Method.unregister, request), RETRY)
}

/**
 * How long a node waits for the adoption that replaces an earlier adoption. After that, the new adoption counts as
 * failed, and the name as unregistered.
 */
const SUCCESSOR_TIMEOUT_MS = 5000

/** Lets callers, watches and monitors wait for the successor of an adoption that this node has seen being replaced. */
export const expectSuccessor = (
  { parts: { directory, fork } }: Core,
  slot: NameSlot,
  lastClaim: Claim | undefined
): void => {
  const { highestEpoch: epoch, deletedIds } = slot.view
  if (!deletedIds.includes(replacementMarkerAtEpoch(epoch))) return
  const key = keyOf(slot.sworm, slot.name)
  const earlierReplacement = directory.replacements.get(key)
  const claim = lastClaim ?? earlierReplacement?.claim
  if (claim === undefined || earlierReplacement?.epoch === epoch) return
  directory.replacements.set(key, { epoch, claim })
  fork(later(SUCCESSOR_TIMEOUT_MS, () => {
    const hasFailed = directory.awaitsSuccessor(slot.sworm, slot.name)
    if (directory.replacements.get(key)?.epoch === epoch) directory.replacements.delete(key)
    if (hasFailed) directory.watches.membersChanged()
  }))
}
