import { expect, it } from "@effect/vitest"
import { whyCannotUseSends } from "../../../../src/durable/sends/requirements.ts"
import { stub } from "../../../support/stubs.ts"

const fit = {
  hosted: { durable: true },
  type: { hasState: true },
  options: { handoff: true, snapshot: { everyMs: 0 } }
}

it.each([
  ["not durable", { hosted: {} }],
  ["has no state", { type: {} }],
  ["doesn't store each turn", { options: { handoff: true, snapshot: { everyMs: 1 } } }],
  ["Remove handoff: false", { options: { ...fit.options, handoff: false } }],
  ["has a resolveConflict", { type: { hasState: true, implementation: { resolveConflict: () => {} } } }]
])("an unmet requirement of sends is explained: %s", (reason, fields) => {
  expect(whyCannotUseSends(stub({ ...fit, ...fields }), true)).toContain(reason)
})

it("a suitable process still needs a fenced store", () => {
  expect([true, false].map((isFenced) => whyCannotUseSends(stub(fit), isFenced))).toEqual([
    undefined,
    expect.stringContaining("conditional writes")
  ])
})
