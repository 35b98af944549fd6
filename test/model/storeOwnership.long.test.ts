// Nightly only.
// The record owns a durable name, and each rule of its acquisition has a history that fails without it.
import { describe, expect, it } from "vitest"
import { exploreOwnership, type OwnershipRules, ownershipRules, type OwnershipWorld } from "./storeOwnership.ts"

describe("the model of a name that its record owns", { timeout: 120_000 }, () => {
  it.each<OwnershipWorld>([
    { nodes: 2, statements: 5, joins: 2, deaths: 2, releases: 2, losses: 0 },
    { nodes: 3, statements: 4, joins: 2, deaths: 2, releases: 1, losses: 0 },
    { nodes: 2, statements: 4, joins: 2, deaths: 1, releases: 1, losses: 1 },
    { nodes: 3, statements: 3, joins: 1, deaths: 1, releases: 1, losses: 1 }
  ])("has one instance, rising epochs, and no process that is left behind: %j", (world) => {
    const { history, states } = exploreOwnership(ownershipRules, world)
    expect(history).toEqual([])
    expect(states).toBeGreaterThan(10_000)
  })

  const start = "a sends the statement; a acquires epoch 1; a begins init"
  const lateJoin = "a sends the statement; b joins; b sends the statement"
  const announced = "a begins init; a serves; the claim of a arrives"
  const both = "a and b both run the process"
  const histories: Record<keyof OwnershipRules, readonly [world: Partial<OwnershipWorld>, history: string]> = {
    namesEndedOwner: [{}, `${lateJoin}; b acquires epoch 1; b begins init; a acquires epoch 2; a begins init; ${both}`],
    asksAfterRead: [
      {},
      `${lateJoin}; b acquires epoch 1; b begins init; a is refused; a finds that b has left; a finds no claim; ` +
      `a sends the statement; a acquires epoch 2; a begins init; ${both}`
    ],
    replacesOnlyThatRevision: [
      {},
      "a sends the statement; the lease of a ends; a joins; b joins; b sends the statement; a acquires epoch 1; b is refused; " +
      "b finds that a has left; a sends the statement; b finds no claim; b sends the statement; a acquires epoch 2; " +
      `a begins init; b acquires epoch 3; b begins init; ${both}`
    ],
    checksClaim: [
      { nodes: 3, joins: 1 },
      `a sends the statement; b sends the statement; c joins; a acquires epoch 1; ${announced}; a moves it to c; ` +
      "c begins init; b is refused; b finds that a has left; b sends the statement; b acquires epoch 3; b begins init; " +
      "b and c both run the process"
    ],
    failoverAcquires: [
      { nodes: 3, joins: 1 },
      `a sends the statement; a acquires epoch 1; ${announced}; the lease of a ends; a joins; a takes the claim; ` +
      "a begins init; a serves; a deletes the process; a sends the statement; a acquires epoch 3; a begins init; " +
      `b takes the claim; b begins init; ${both}`
    ],
    exceedsFloor: [{}, `${start}; the init of a fails; the record is swept; ${start}; epoch 1 follows epoch 1`],
    searchesRecords: [{}, `${start}; a serves; the lease of a ends; no node starts the registered process again`],
    lookupAsksOwner: [
      {},
      `${start}; a lookup returns a; the init of a fails; the lookup has returned a process that was never registered`
    ],
    refusesSecondClaim: [
      { losses: 1 },
      `${lateJoin}; a acquires epoch 1; ${announced}; the database loses its last commits; b acquires epoch 1; ` +
      `b begins init; b serves; the claim of b arrives; ${both}`
    ]
  }

  it.each(Object.entries(histories))("breaks a guarantee without %s", (rule, [changes, history]) => {
    const world = { nodes: 2, statements: 4, joins: 2, deaths: 1, releases: 1, losses: 0, ...changes }
    expect(exploreOwnership({ ...ownershipRules, [rule]: false }, world).history.join("; ")).toBe(history)
  })
})
