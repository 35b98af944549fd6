// Nightly only.
/** Seeds of the bank that have shown a fault with safes. */
import { assert, describe, it } from "@effect/vitest"
import { planOf } from "./plan.ts"
import { simulate } from "./simulate.ts"

const TIMEOUT_MS = 240_000

describe("the bank simulation with safes", () => {
  it.each([
    ["acknowledges no deletion that a leaving node could not store", 6093, 2],
    ["keeps metadata when a node takes a name over right after its start", 6173, 3],
    ["reads a view from one instance only", 25722, 2],
    ["frees a name whose owner has died before it saw its deletion", 12331, 2],
    ["drops the state for a reset after an earlier one has timed out", 15240, 2],
    ["acknowledges no deletion in a partition before the row has it", 19611, 2],
    ["continues with an instance that has moved below the epoch of its record", 25544, 3],
    ["keeps the removal of an alias while a node starts without its store", 29056, 3],
    ["leaves no responses behind when a node leaves during a commit", 28080, 2],
    ["revives no deleted state on an evicted node", 10486, 2],
    ["keeps a state when an instance of an earlier registration is deleted late", 12213, 2],
    ["deletes a name that both sides of a partition have tried to register", 15525, 3],
    ["keeps the next registration when an instance learns that its own was deleted", 45794, 5],
    ["ends no lease on a node that is cut off from a strict backend", 40598, 3],
    ["keeps the timer of an instance that a paused one would overtake", 43501, 2],
    ["erases a state by its tombstone in a strict backend, after the loss of all nodes", 45490, 2]
  ])("%s", async (_, seed, nodes) => {
    assert.deepStrictEqual((await simulate(planOf(seed, { nodes, without: ["streams"] }))).violations, [])
  }, TIMEOUT_MS)
})
