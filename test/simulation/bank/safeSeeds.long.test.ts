/** Seeds of the bank that have shown a fault with safes. */
import { assert, describe, it } from "@effect/vitest"
import { planOf } from "./plan.ts"
import { simulate } from "./simulate.ts"

const TIMEOUT_MS = 240_000

describe("a seed of the bank with safes", () => {
  it.each([
    ["acknowledges no end that a leaving node could not store", 6093, 2],
    ["keeps metadata when a node takes a name over right after its start", 6173, 3],
    ["reads a view from one copy only", 25722, 2],
    ["frees a name whose owner has died before it saw its end", 12331, 2],
    ["drops the state for a reset after an earlier one has timed out", 15240, 2],
    ["acknowledges no end in a split before the row has it", 19611, 2],
    ["goes on with a copy that has moved below the epoch of its record", 25544, 3],
    ["keeps the removal of an alias while a node starts without its store", 29056, 3],
    ["leaves no answers behind when a node leaves during a commit", 28080, 2],
    ["revives no ended state on a node that was forgotten", 10486, 2],
    ["keeps a state when a copy of an earlier registration ends late", 12213, 2],
    ["ends both registrations of a name that was registered on both sides of a split", 15525, 3],
    ["keeps the next registration when a copy learns that its own has ended", 45794, 5],
    ["ends no lease on a node that is cut off from a strict backend", 40598, 3],
    ["keeps the timer of a copy that a paused one would overtake", 43501, 2],
    ["erases a state by its tombstone in a strict backend, after the loss of all nodes", 45490, 2]
  ])("%s", async (_, seed, nodes) => {
    assert.deepStrictEqual((await simulate(planOf(seed, { nodes, without: ["streams"] }))).violations, [])
  }, TIMEOUT_MS)
})
