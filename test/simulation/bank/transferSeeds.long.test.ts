// Nightly only.
/** Seeds of the bank that have shown a fault with transfers. */
import { assert, describe, it } from "@effect/vitest"
import { planOf } from "./plan.ts"
import { simulate } from "./simulate.ts"

const TIMEOUT_MS = 240_000

describe("the bank simulation with transfers", () => {
  it.each([
    ["knows the outcome of a send to a process that moves while it removes hasSends", 2731079, 2],
    ["removes hasSends from a process that has restarted", 900024, 3],
    ["delivers the sends of a process that has restarted without a change", 2742070, 2],
    ["keeps an instance in a second cluster out of a name that was deleted twice", 3745022, 3],
    ["reports a forced deletion whose write got no response", 3750089, 3],
    ["removes the state of a name that an outdated instance has deleted", 2772085, 2],
    ["deletes no process by the claim of a node whose lease has run out", 3822470, 3],
    ["retries no unconfirmed deletion against an instance with sends", 2830331, 2],
    ["knows the outcome of a send to a process that stops while its record is another instance's", 2850108, 2],
    ["removes a hasSends flag that a lost side has stored", 3853220, 3],
    ["forgets a sender whose deletion a strict backend has rejected", 2900835, 2],
    ["wakes a process whose record has reached the store long after its due time", 2911025, 2]
  ])("%s", async (_, seed, nodes) => {
    assert.deepStrictEqual(
      (await simulate(planOf(seed, { nodes, without: ["rivals", "safes", "groupCommit", "streams"] })))
        .violations,
      []
    )
  }, TIMEOUT_MS)

  it("keeps its guarantees if a receiver stops while it has two instances", async () => {
    assert.deepStrictEqual(
      (await simulate(planOf(5910777, { nodes: 5, without: ["safes", "groupCommit", "streams"] })))
        .violations,
      []
    )
  }, TIMEOUT_MS)
})
