/** Seeds of the bank that have shown a fault with transfers. */
import { assert, describe, it } from "@effect/vitest"
import { planOf } from "./plan.ts"
import { simulate } from "./simulate.ts"

const TIMEOUT_MS = 240_000

describe("a seed of the bank with transfers", () => {
  it.each([
    ["knows the outcome of a send to a process that moves while it removes its mark", 2731079, 2],
    ["removes the mark of a process that has restarted", 900024, 3],
    ["delivers the sends of a process that has restarted without a change", 2742070, 2],
    ["keeps a copy in a second cluster out of a name that has ended twice", 3745022, 3],
    ["reports an end by force whose write got no answer", 3750089, 3],
    ["removes the state of a name that an outdated copy has ended", 2772085, 2],
    ["ends no name by the claim of a node whose lease has run out", 3822470, 3],
    ["repeats no unconfirmed end against a copy with sends", 2830331, 2],
    ["knows the outcome of a send to a process that stops while its record is another copy's", 2850108, 2],
    ["removes a mark that a lost side has stored", 3853220, 3],
    ["forgets a sender whose end a strict backend has refused", 2900835, 2],
    ["wakes a name whose record has reached the store long after its due time", 2911025, 2]
  ])("%s", async (_, seed, nodes) => {
    assert.deepStrictEqual(
      (await simulate(planOf(seed, { nodes, without: ["rivals", "safes", "transactions", "groupCommit", "streams"] })))
        .violations,
      []
    )
  }, TIMEOUT_MS)

  it("goes on with a receiver whose stop a merge has replaced", async () => {
    assert.deepStrictEqual(
      (await simulate(planOf(5910777, { nodes: 5, without: ["safes", "transactions", "groupCommit", "streams"] })))
        .violations,
      []
    )
  }, TIMEOUT_MS)
})
