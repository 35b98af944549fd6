import { expect, it } from "@effect/vitest"
import { BalancedSworms } from "../../../src/handoff/balancedSworms.ts"
import { stub, times } from "../../support/stubs.ts"

it("rebalancing skips a sworm until an input of its placement changes", () => {
  const host = { section: "a", isCordoned: false, labels: {} }
  let [generation, mayStart] = [0, false]
  const balanced = new BalancedSworms(
    stub({
      hosts: { of: () => [host] },
      quorum: { mayStart: () => mayStart },
      parts: {
        directory: { generation: () => generation },
        processes: { sworms: () => [{ id: "s" }], hosted: (id: string) => ({ id }) }
      }
    })
  )
  expect(balanced.beginRound().size).toEqual(0)
  const changes = [
    () => host.section = "b",
    () => host.isCordoned = true,
    () => host.labels = { zone: "x" },
    () => generation++,
    () => mayStart = true,
    () => balanced.delete("s"),
    () => balanced.clear()
  ]
  for (const change of changes) {
    change()
    expect(times(2, () => balanced.beginRound().has("s")), String(change)).toEqual([false, true])
  }
})
