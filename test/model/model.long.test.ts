// Nightly only.
// The rules of claims, takeover, moves, settling and registration hold in a small world of three nodes and one name; and
// each of them is needed: without it something goes wrong. `[H…]` names the hole that a test closes. Node looks at most
// histories; Deno and Bun at fewer, to see that the model itself runs alike there.
import { assert, describe, it } from "@effect/vitest"
import { catches, superfluous } from "./catches.ts"
import { breadthFirst, replay, shrink, type Violation, walk } from "./explore.ts"
import { exploreQuorum, quorumRules } from "./quorum.ts"
import type { World } from "./state.ts"
import { allRules, naive, type Switch, switches, without } from "./switches.ts"
import { breadths, strainNames, worldOf } from "./worlds.ts"

const TIMEOUT_MS = 120_000
const isNode = !("Deno" in globalThis) && !("Bun" in globalThis)
const WALKS = isNode ? 150 : 25
/** Reduces the depth of the search. */
const SHALLOWER = isNode ? 0 : 1
/** Far more than any of the catches below takes: those start at a seed that catches at once, until the model changes. */
const MAX_WALKS = 2000

const told = (world: World, violation: Violation | undefined): string => {
  if (violation === undefined) return ""
  const { history, what } = shrink(world, violation)
  return [what, ...history].join("\n  ")
}

describe("the model with all rules", () => {
  it.each(strainNames)(
    `breaks no guarantee in random walks (${WALKS} for each): %s`,
    { timeout: TIMEOUT_MS },
    (name) => {
      const world = worldOf(name, allRules)
      const { checks, violation } = walk(world, 1, (walks) => walks >= WALKS)
      assert.strictEqual(told(world, violation), "")
      assert.isAbove(checks, WALKS)
    }
  )

  for (const [name, { depth, world }] of Object.entries(breadths)) {
    const steps = depth - SHALLOWER
    it(`breaks no guarantee in any history of up to ${steps} steps: ${name}`, { timeout: TIMEOUT_MS }, () => {
      const found = breadthFirst(world(allRules), steps)
      assert.strictEqual(told(world(allRules), found.violation), "")
      assert.strictEqual(found.depth, steps)
    })
  }
})

describe("the model without one rule", () => {
  for (const name of Object.keys(switches) as Array<Switch>) {
    const found = catches[name]
    if (found === undefined) continue
    const [strain, seed] = found
    it(`without ${name}, breaks a guarantee in ${strain} from walk ${seed} on: ${switches[name]}`, {
      timeout: TIMEOUT_MS
    }, () => {
      const { violation } = walk(worldOf(strain, without(name)), seed, (walks) => walks >= MAX_WALKS)
      assert.notStrictEqual(violation, undefined)
    })
  }

  it("has a known violation for each rule, except those that are listed as superfluous", () => {
    const missed = Object.keys(switches).filter((name) => !(name in catches))
    assert.deepStrictEqual(missed, [...superfluous])
  })

  it.each(strainNames)("without the rules of a simple design, breaks a guarantee within 100 walks: %s", (name) => {
    const { violation, walks } = walk(worldOf(name, naive), 1, (walks) => walks >= 100)
    assert.notStrictEqual(violation, undefined)
    assert.isBelow(walks, 100)
  })
})

describe("[H20] the model with a quorum, and clocks that agree on durations", () => {
  it("never runs two instances concurrently, in any history with up to three starts", { timeout: TIMEOUT_MS }, () => {
    const { history, states } = exploreQuorum(quorumRules)
    assert.deepStrictEqual(history, [])
    assert.isAbove(states, 10_000)
  })

  it.each(Object.keys(quorumRules))("runs two instances without a rule: %s", { timeout: TIMEOUT_MS }, (name) => {
    assert.isNotEmpty(exploreQuorum({ ...quorumRules, [name]: false }).history)
  })
})

describe("the search for histories", () => {
  it("finds the same history for a seed, and removes steps without effect", () => {
    const world = worldOf("claims", without("lift"))
    const [one, other] = [walk(world, 1, () => false), walk(world, 1, () => false)]
    assert.deepStrictEqual(one.violation, other.violation)
    const shortest = shrink(world, one.violation!)
    assert.isBelow(shortest.history.length, one.violation!.history.length)
    for (const [at] of shortest.history.entries()) {
      const found = replay(world, shortest.history.toSpliced(at, 1))
      assert.notStrictEqual(found?.split(":")[0], shortest.what.split(":")[0])
    }
  })
})
