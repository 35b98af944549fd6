import { Effect } from "effect"
import type { KeyLayout } from "../../../../src/membership/strict/keyLayout.ts"
import { LossCheck } from "../../../../src/membership/strict/lossCheck.ts"
import type { SharedStore } from "../../../../src/membership/strict/sharedStore.ts"
import type { StoreMirror } from "../../../../src/membership/strict/storeMirror.ts"
import type { SectionId } from "../../../../src/protocol/rules/ids.ts"

/** The check of a session whose member key was created at `revision`, on a store that loses nothing. */
export const lossCheckOf = (
  store: SharedStore,
  layout: KeyLayout,
  mirror: StoreMirror,
  self: SectionId,
  revision: number
): LossCheck => {
  const lossCheck = new LossCheck({ store, layout, mirror, self, onLoss: Effect.die })
  lossCheck.beginSession(revision)
  return lossCheck
}
