// The evidence against a process that may kill its nodes, and its form in a claim.
import { assert, it } from "@effect/vitest"
import { withExtras } from "../../../src/protocol/rules/claimExtras.ts"
import {
  afterTakeover,
  needsMarks,
  type Suspicion,
  suspicionAfterPassedTrial
} from "../../../src/protocol/rules/quarantine.ts"
import * as Entries from "../../../src/protocol/wire/entries.ts"
import { importReleased } from "../../released/version.ts"

/** After a first takeover. `!`: another one; `.`: 15 minutes; `+`: a pass; a letter: a mark, a capital one apart. */
const after = (events: string): Suspicion => {
  let nowMs = 0
  return [...events].reduce((before, event) => {
    if (event === ".") return (nowMs += 15 * 60_000, before)
    if (event === "!") return afterTakeover(before, nowMs)
    return event === "+"
      ? suspicionAfterPassedTrial(before)
      : { ...before, mark: { attempt: event.toLowerCase(), isApart: event < "a" } }
  }, afterTakeover(undefined, 0))
}

it.each([
  ["", false, 0, 0],
  [".!", false, 0, 0],
  ["!", true, 0, 0],
  ["!x+!", true, 0, 0],
  ["!x.!", true, 1, 0],
  ["!x!x!x!X!", true, 4, 0],
  ["!x!X!X!", true, 3, 5],
  ["!X!Y!", true, 1, 0],
  ["!X!X+X!", true, 1, 0],
  ["!X!Y+X!", true, 2, 5],
  ["!X!X!X!", true, 3, 10],
  ["!" + "X!".repeat(12), true, 12, 1440]
])(
  "a history of node deaths determines a process's quarantine (events: %j, tracked: %s, deaths: %i, minutes: %i)",
  (events, ...expected) => {
    const found = after(events)
    assert.deepStrictEqual([needsMarks(found), found.deaths, found.untilMs / 60_000], expected)
  }
)

it(
  "an earlier release (9e2a6c6) preserves quarantine data, because it reads it as a timer that is never due",
  async () => {
    const earlier = await importReleased<typeof Entries>("9e2a6c6", "src/protocol/wire/entries.js")
    for (const suspicion of ["", "!x", "!X!X!X"].map(after)) {
      const claim = withExtras({
        ...{ epoch: 1, start: 1, continuity: 1, mode: "live", registrations: ["1/a/1"] },
        ...{ merged: [], groups: [], spec: undefined, metadata: undefined }
      }, { suspicion })
      const read = earlier.decodeClaim(Entries.encodeClaim(claim))
      assert.isAbove(read.extras!.timers[0]!.atMs, Date.UTC(8000))
      assert.deepInclude(Entries.decodeClaim(earlier.encodeClaim(read)).extras, { suspicion, timers: [] })
    }
  },
  60_000
)
