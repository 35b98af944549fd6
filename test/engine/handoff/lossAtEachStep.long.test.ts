// Moves whose source, target or both are lost at each step: one copy runs afterwards, with everything acknowledged if its
// type asks for that, and each call is executed at most once and in order.
import { describe, it } from "@effect/vitest"
import { TIMEOUT_MS } from "../support.ts"
import { check, journey, Kept, Plain, STEPS_MS } from "./journeys.ts"

const withSource = [["its source", ["source"]], ["both", ["source", "target"]]] as const

describe("[D6] a move with the loss of", { timeout: 4 * TIMEOUT_MS }, () => {
  it.each([["its target", ["target"]], ...withSource] as const)(
    "%s loses nothing at any step if each call is stored",
    async (_, lost) => {
      for (const afterMs of STEPS_MS) check(await journey(Kept, lost, afterMs), true)
    }
  )

  it.each(withSource)("%s leaves one running instance at any step if nothing is stored", async (_, lost) => {
    for (const afterMs of STEPS_MS) check(await journey(Plain, lost, afterMs), false)
  })
})
