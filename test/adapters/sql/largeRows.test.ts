import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { selectWithData, SLICE_BYTES } from "../../../adapters/sql/largeRows.ts"
import { stub } from "../../support/stubs.ts"

const select = (...results: Array<unknown>) =>
  Effect.runSync(
    selectWithData(stub({ dialect: "pg", read: () => Effect.succeed(results.shift()) }), {
      columns: ["name"],
      from: "t",
      params: []
    })
  )

it("values of up to one slice take one query", () => {
  expect(select([{ bytes: SLICE_BYTES }, { bytes: null }]).length).toEqual(2)
})

it("a larger value makes all rows arrive in slices, in any order", () => {
  const rows = select([{ bytes: SLICE_BYTES + 1 }, { bytes: null }], [
    { place: "2", start: 0, bytes: null, data: null },
    { place: "1", start: 2, bytes: 3, data: Uint8Array.of(3) },
    { place: "1", start: 0, bytes: 3, data: Uint8Array.of(1, 2) }
  ])
  expect(rows.map(({ data }) => data)).toEqual([Uint8Array.of(1, 2, 3), null])
})
