import { expect, it } from "vitest"
import { heapInUse, oldSpaceLimit } from "../../../adapters/websocket/memoryUsage.ts"

const MIB = 2 ** 20

it.each([[700, 100, 700], [701, 100, 801], [600, 300, 600], [600, 301, 901]])(
  "Of a heap of 1,000 bytes with %i old and %i young bytes, %i are in use",
  (oldBytes, youngBytes, expected) => expect(heapInUse(oldBytes, youngBytes, 1000)).toBe(expected)
)

it.each([
  [4288, "", false, 4096],
  [322, "--max_old_space_size=500 --max-old-space-size 130", false, 130],
  [4192, "", true, 4096],
  [100, "", true, 50]
])("A heap of %i MiB with the flags %j (Deno: %s) has an old space of %i MiB", (mib, flags, isDeno, expected) => {
  expect(Math.round(oldSpaceLimit(mib * MIB, { flags, isDeno }) / MIB)).toBe(expected)
})
