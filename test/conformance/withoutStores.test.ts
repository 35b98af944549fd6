// A harness need not take stores, but no case passes without having run.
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

  itVirtual("fail with that reason if a runner runs them regardless", () =>
    Effect.gen(function* () {
      for (const { effect } of withStores) {
        const exit = yield* Effect.exit(effect({ start: () => Effect.die("a node was started") }))
        assert.include(exit._tag === "Failure" ? String(exit.cause) : "passed", "takesStores")
      }
    }))
})
