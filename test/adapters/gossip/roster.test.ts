import { expect, it } from "@effect/vitest"
import { Roster } from "../../../adapters/gossip/swim/roster.ts"
import { sectionId } from "../../../src/protocol/rules/ids.ts"
import type { Update } from "../../../src/protocol/rules/members.ts"

const FORGET_AFTER_MS = 1000

const memberOf = (id: string, status: Update["status"] = "alive"): Update => (
  { id, boot: 1, incarnation: 0, status, address: id, synced: true, labels: {} }
)

it.each(["dead", "left"] as const)("a new member learns of a %s member whose record has expired", (status) => {
  const [old, fresh] = ["old", "new"].map((id) => new Roster(memberOf(id), FORGET_AFTER_MS, () => []))
  old!.apply(memberOf("gone", status), 0)
  old!.dropExpired(FORGET_AFTER_MS)
  for (const update of old!.updates(FORGET_AFTER_MS, "new")) fresh!.apply(update, FORGET_AFTER_MS)
  expect([fresh!.hasGone(sectionId("gone", 1)), fresh!.members.has("gone")]).toEqual([true, false])
})
