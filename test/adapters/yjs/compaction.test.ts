import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import * as Y from "yjs"
import { Compactor } from "../../../adapters/yjs/compaction.ts"

const collections = { discardDraft: () => Effect.void, replaceBefore: () => Effect.void } as never
/** With its entry, this update weighs 1 KiB. */
const update = new Uint8Array(768)
/** Counts 400 updates, and returns the ordinals of those that schedule a compaction. */
const schedulingUpdates = (compactor: Compactor) =>
  Array.from({ length: 400 }, (_, index) => index + 1).filter(() => compactor.count(update))

it.each([[0, 0, 128], [0, 28, 100], [300, 0, 300]])(
  "A document of %i KiB with %i later updates schedules one compaction after %i more",
  (kib, laterCount, dueCount) => {
    const compactor = new Compactor(collections, [new Uint8Array(kib * 1024), ...Array(laterCount).fill(update)])
    expect(schedulingUpdates(compactor)).toEqual([dueCount])
  }
)

it("After a compaction, the count starts over with the new size of the document", () => {
  const compactor = new Compactor(collections, [new Uint8Array(300 * 1024)])
  schedulingUpdates(compactor)
  expect(Effect.runSync(compactor.step({} as never, new Y.Doc(), 1))).toBe(false)
  expect(schedulingUpdates(compactor)).toEqual([128])
})
