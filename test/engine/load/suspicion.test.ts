// The evidence against a process that may kill its nodes, and its form in a claim.
import { assert, it } from "@effect/vitest"
import { Buffer } from "node:buffer"
import {
  afterTakeover,
  isEvidenceNeeded,
  needsMarks,
  type Suspicion,
  suspicionAfterPassedTrial
} from "../../../src/protocol/rules/quarantine.ts"
import { msgpack } from "../../../src/protocol/wire/codec.ts"
import { decodeClaim } from "../../../src/protocol/wire/entries.ts"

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

it("[U2] the suspicion in a claim that 0.7.0 has stored is read whole", () => {
  const stored = "mwEBkaUxL2EvMQCQAcDAkMCWkJGVqgpzdXNwaWNpb27LQuk4jPkggADAoJkHAQKheAQDBaF5w8DAwsA="
  assert.deepInclude(decodeClaim(msgpack.decode(Buffer.from(stored, "base64"))).extras, {
    timers: [],
    suspicion: {
      ...{ takeovers: 7, atMs: 1, trialMs: 2, attempt: "x", deaths: 4, deathsApart: 3, untilMs: 5 },
      mark: { attempt: "y", isApart: true }
    }
  })
})

it("a counted death keeps its process awake for as long as the next death would add to it", () => {
  const marked = afterTakeover(afterTakeover(undefined, 0), 0)
  const suspect = afterTakeover({ ...marked, mark: { attempt: "a send", isApart: false } }, 0)
  const neededAt = (suspicion: typeof marked) =>
    [19_000, 14 * 60_000, 15 * 60_000].map((ms) => isEvidenceNeeded(suspicion, ms))
  assert.deepStrictEqual([neededAt(marked), neededAt(suspect)], [[true, false, false], [true, true, false]])
})
