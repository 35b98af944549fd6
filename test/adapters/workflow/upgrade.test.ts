// The old forms of an execution's clocks.
import { expect, it } from "@effect/vitest"
import { MAX_STATE_CLOCKS } from "../../../adapters/workflow/durableClocks.ts"
import { needsRefill, upgradeLeavingClocks } from "../../../adapters/workflow/upgrade.ts"

const clocks = Array.from({ length: MAX_STATE_CLOCKS }, (_, atMs) => ({ key: `d/${atMs}`, atMs }))

it("a clock that leaves the state gets a journal entry, unless it has one", () => {
  expect(upgradeLeavingClocks(clocks.slice(0, 2), (key) => key === "b/d/0")).toEqual([["b/d/1", "1"]])
})

it("a state that lacks a clock is refilled only if it has room", () => {
  expect([needsRefill(clocks), needsRefill(clocks.slice(1))]).toEqual([false, true])
})
