import { expect, it } from "@effect/vitest"
import { packedParams } from "../../../adapters/sql/packedValues.ts"

it("a packed row has its position from 1, and then each cell's length or value, or -1 for NULL", () => {
  const cells = [Uint8Array.of(7, 8), 0, null, 5, Uint8Array.of(9), null]
  expect(packedParams(2, cells)).toEqual([Uint8Array.of(7, 8, 9), "{1,2,0,3,-1,5,3,1,-1}"])
})
