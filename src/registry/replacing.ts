/** Frees a name for an `adopt` with `replace`, by the request of `unregister`, which earlier releases know too. */
import { Effect } from "effect"
import { Method } from "../messaging/requests/table.ts"
import { AGAIN, again, tryAsk } from "../node/attempts.ts"
import type { Core } from "../node/core.ts"
import { nodeOf } from "../protocol/rules/ids.ts"
import { NameTaken } from "../SwormError.ts"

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
  return Effect.as(tryAsk(core, node, Method.unregister, { sworm: ref.sworm, name, registrations }), AGAIN)
}
