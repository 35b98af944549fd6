import { expect, it } from "@effect/vitest"
import { restoredState } from "../../../../src/kinds/restoredState.ts"
import { rowOf } from "../../../protocol/rowModel.ts"
import { stub } from "../../../support/stubs.ts"

it("a failover repeats only the responses of the snapshots whose changes it has kept", () => {
  const [kept, dropped] = [rowOf({}), rowOf({}, { holder: "5/b" })]
  const found = { snapshots: [dropped, kept], included: [kept], held: [] }
  const restored = restoredState(stub({ parts: { wallMs: () => 0 } }), stub({}), stub({ state: 0 }), found)
  expect(restored).toMatchObject({ dedupTables: [{ includesResponses: false }, { includesResponses: true }] })
})
