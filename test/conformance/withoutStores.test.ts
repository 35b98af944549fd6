// Harnesses of the released versions take no stores, and still pass.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { Conformance } from "@sworm/sworm/testing"
import { itVirtual } from "../support/virtualTime.ts"

const withStores = Conformance.cases.filter(({ needsStores }) => needsStores === true)

describe("cases that need stores", () => {
  it("are skipped with a reason, unless the harness takes stores", () => {
    assert.isNotEmpty(withStores)
    for (const one of withStores) {
      assert.include(Conformance.skipReason(one), "takesStores")
      assert.isUndefined(Conformance.skipReason(one, {}, { takesStores: true }))
    }
  })

  itVirtual(
    "start no node if a runner runs them regardless",
    () => Effect.forEach(withStores, ({ effect }) => effect({ start: () => Effect.die("a node was started") }))
  )
})
