// Random histories of the rows of a process.
import { assert, describe, it } from "@effect/vitest"
import { explore } from "./rowModel.ts"

describe("in all histories of two instances", () => {
  const setup = { hasTransactions: false, hasOldRow: false, changes: 3, faults: 1 }

  it.each([[false, false], [true, false], [false, true], [true, true]])(
    "nothing is lost or revived (transactions: %s, old row: %s)",
    (hasTransactions, hasOldRow) => {
      // a transaction accepts only what a conditional write accepts, so shorter histories do
      const { fault, states } = explore({ ...setup, hasTransactions, hasOldRow, changes: hasTransactions ? 2 : 3 })
      assert.isUndefined(fault, fault)
      assert.isAbove(states, 500)
    }
  )
})
