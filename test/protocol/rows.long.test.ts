// All short histories of the rows of a process.
import { assert, describe, it } from "@effect/vitest"
import { explore } from "./rowModel.ts"

describe("in all histories of two instances", () => {
  it.each([false, true])("nothing is lost or revived (old row: %s)", (hasOldRow) => {
    const { fault, states } = explore({ hasOldRow, changes: 3, faults: 1 })
    assert.isUndefined(fault, fault)
    assert.isAbove(states, 500)
  })
})
