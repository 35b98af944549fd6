// Nightly only.
// A row can own a durable name on a strict backend, and each rule of that design has a history that fails without it.
import { describe, expect, it } from "vitest"
import { exploreOwnership, type OwnershipRules, ownershipRules, type OwnershipWorld } from "./storeOwnership.ts"

describe("the model of a name that its row owns", { timeout: 120_000 }, () => {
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
  const histories: Record<keyof OwnershipRules, readonly [losses: number, history: string]> = {
    namesEndedOwner: [
      0,
      `${lateJoin}; b acquires epoch 1; b begins init; a acquires epoch 2; a begins init; a and b both run the process`
    ],
    asksAfterRead: [
      0,
      `${lateJoin}; b acquires epoch 1; b begins init; a is refused; a finds that b has ended; a sends the statement; ` +
      "a acquires epoch 2; a begins init; a and b both run the process"
    ],
    replacesOnlyThatEpoch: [
      0,
      "a sends the statement; the lease of a ends; b joins; b sends the statement; a acquires epoch 1; b is refused; " +
      "b finds that a has ended; a joins; a sends the statement; b sends the statement; a acquires epoch 2; " +
      "a begins init; b acquires epoch 3; b begins init; a and b both run the process"
    ],
    exceedsFloor: [0, `${start}; the init of a fails; the row is swept; ${start}; epoch 1 follows epoch 1`],
    searchesRows: [0, `${start}; a serves; the lease of a ends; no node starts the registered process again`],
    lookupAsksOwner: [
      0,
      `${start}; a lookup returns a; the init of a fails; the lookup has returned a process that was never registered`
    ],
    waitsForOldServer: [
      1,
      `${lateJoin}; a acquires epoch 1; a begins init; the database loses its last commits; b acquires epoch 1; ` +
      "b begins init; a and b both run the process"
    ],
    raisesFloorAfterLoss: [
      1,
      `${start}; the database loses its last commits; a finds the new server; ${start}; epoch 1 follows epoch 1`
    ],
    searchesRowsAfterLoss: [
      1,
      "a sends the statement; b joins; a acquires epoch 1; a begins init; a serves; the standby catches up; a moves it to b; " +
      "the database loses its last commits; a finds the new server; the lease of b ends; " +
      "no node starts the registered process again"
    ]
  }

  it.each(Object.entries(histories))("breaks a guarantee without %s", (rule, [losses, history]) => {
    const world = { nodes: 2, statements: 4, joins: 2, deaths: 1, releases: 1, losses }
    expect(exploreOwnership({ ...ownershipRules, [rule]: false }, world).history.join("; ")).toBe(history)
  })
})
