// Nightly only.
// Moves whose source, target or both are lost at each step: one copy runs afterwards, with everything acknowledged if its
// type asks for that, and each call is executed at most once and in order.
import { describe, it } from "@effect/vitest"
import { TIMEOUT_MS } from "../support.ts"
import { check, journey, Kept, Plain, STEPS_MS } from "./journeys.ts"

const withSource = [["its source", ["source"]], ["both", ["source", "target"]]] as const

describe("[D6] if nodes are lost at any step of a move", { timeout: 4 * TIMEOUT_MS }, () => {
  it.each([["its target", ["target"]], ...withSource] as const)(
    "a process that stores each call loses nothing (the move loses %s)",
    async (_, lost) => {
      for (const afterMs of STEPS_MS) check(await journey(Kept, lost, afterMs), true)
    }
  )

  it.each(withSource)(
    "a process that stores nothing ends up with one running instance (the move loses %s)",
    async (_, lost) => {
      for (const afterMs of STEPS_MS) check(await journey(Plain, lost, afterMs), false)
    }
  )
})

describe("[D6] if the target node is lost at any step of a move", { timeout: 4 * TIMEOUT_MS }, () => {
  it("a process that stores nothing ends up with one running instance", async () => {
    for (const afterMs of STEPS_MS) {
      const journeyed = await journey(Plain, ["target"], afterMs)
      // a target that is lost when it serves took the state with it
      check(journeyed, journeyed.movedMs === undefined && !journeyed.served)
    }
  })
})
