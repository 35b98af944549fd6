/** Frees a name for an `adopt` with `replace`, by the request of `unregister`, which earlier releases know too. */
import { Effect } from "effect"
import { Method } from "../messaging/requests/table.ts"
import { AGAIN, again, tryAsk } from "../node/attempts.ts"
import type { Core } from "../node/core.ts"
import { nodeOf, replacementAt, REPLACING } from "../protocol/rules/ids.ts"
import { NameTaken } from "../SwormError.ts"
import type { Slot } from "../node/directory/nameEntries.ts"
import { later } from "../util/alarms.ts"
import { keyOf } from "../util/keyOf.ts"
import type { Claim } from "../protocol/rules/claims.ts"

/** Asks the holder to end its adoption. The refusal stands for an alias, a process, and an adoption that is later than `since`. */
export const endEarlierAdoption = (
  core: Core,
  name: string,
  since: number,
  refusal: NameTaken
): Effect.Effect<typeof AGAIN, NameTaken> => {
  const { ref } = refusal
  if (ref.name !== name) return Effect.fail(refusal)
  const [top] = core.parts.directory.view(ref.sworm, name).claims
  // the holder's claim is on its way, or has just ended
  if (top === undefined || top.claim.epoch < ref.epoch) return again
  const { continuity, epoch, mode, registrations } = top.claim
  const node = nodeOf(top.section)
  // the name may have changed hands since the refusal
  const taken = node === ref.node && epoch === ref.epoch ? refusal : new NameTaken({ ref: { ...ref, node, epoch } })
  if (mode !== "adopted" || continuity > since) return Effect.fail(taken)
  const request = { sworm: ref.sworm, name, registrations: [...registrations, REPLACING] }
  return Effect.as(tryAsk(core, node, Method.unregister, request), AGAIN)
}

/** How long a node expects the successor of a replaced adoption. Then it takes the new adoption for failed, and the name for ended. */
const SUCCESSOR_MS = 5000

/** Lets callers, watches and monitors wait for the successor of an adoption that this node has seen being replaced. */
export const expectSuccessor = ({ parts: { directory, fork } }: Core, slot: Slot, last: Claim | undefined): void => {
  const { highestEpoch: epoch, tombed } = slot.view
  if (!tombed.includes(replacementAt(epoch))) return
  const key = keyOf(slot.sworm, slot.name)
  const earlier = directory.replacements.get(key)
  const claim = last ?? earlier?.claim
  if (claim === undefined || earlier?.epoch === epoch) return
  directory.replacements.set(key, { epoch, claim })
  fork(later(SUCCESSOR_MS, () => {
    const hasFailed = directory.awaitsSuccessor(slot.sworm, slot.name)
    if (directory.replacements.get(key)?.epoch === epoch) directory.replacements.delete(key)
    if (hasFailed) directory.watches.membersChanged()
  }))
}
