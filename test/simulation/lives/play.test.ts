/** The shortest scripts of lives that have shown a fault, and a check that histories can be repeated. */
import { assert, describe, it } from "@effect/vitest"
import { planOf, type Setup, type Step } from "./plan.ts"
import { play } from "./play.ts"

const USUAL: Setup = {
  backend: "strict",
  nodes: ["a", "b"],
  restart: "transient",
  hasEntries: false,
  groupCommit: false,
  idleMs: 60_000,
  leaseMs: 3000
}

type Line = readonly [atMs: number, node: string, operation: Step["operation"]]

/** Plays a script, asserts that it breaks no promise, and returns its history. The seed decides all delays. */
const replay = async (seed: number, setup: Partial<Setup>, lines: ReadonlyArray<Line>): Promise<string> => {
  const script = lines.map(([atMs, node, operation]) => ({ atMs, node, operation }))
  const { trace, violations } = await play({ seed, setup: { ...USUAL, ...setup }, script }, true)
  const history = trace.join("\n")
  assert.deepStrictEqual(violations, [], history)
  return history
}

describe("a scripted deletion and re-registration", () => {
  it("loses no data to the late stop of a node that was cut off", async () => {
    const history = await replay(1, { runMs: 2000 }, [
      [0, "a", { kind: "ensure", name: "x", id: 1 }],
      [100, "a", { kind: "doom", name: "x", id: 2 }],
      [200, "a", { kind: "isolate", forMs: 8000, holderOf: "x" }],
      [9000, "b", { kind: "append", name: "x", id: 3 }],
      [20_000, "b", { kind: "read", name: "x", id: 4 }]
    ])
    assert.include(history, "a: run ends x at life 1 [1,2]")
    assert.include(history, "b: read x 4 -> life 1 [1,2,3]")
  })
})

describe("the simulation of deletion and re-registration", () => {
  it("is deterministic", async () => {
    const plan = planOf(3, { steps: 40 })
    assert.deepStrictEqual(await play(plan, true), await play(plan, true))
  })
})
