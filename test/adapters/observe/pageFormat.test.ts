import { expect, it } from "@effect/vitest"
import { formatBytes, formatDuration, formatNumber } from "../../../adapters/observe/page/browser/format.ts"

it.each([[-1, "0 ms"], [999, "999 ms"], [1000, "1 s"], [60_000, "1 min 0 s"], [3_599_999, "59 min 59 s"], [
  3_660_000,
  "1 h 1 min"
], [86_400_000, "1 d 0 h"]])("%i ms are shown as %s", (ms, text) => expect(formatDuration(ms)).toBe(text))

it.each([[null, "–"], [0, "0"], [1.26, "1.3"], [-1234.4, "-1,234"]])(
  "The number %s is shown as %s",
  (value, text) => expect(formatNumber(value)).toBe(text)
)

it.each([[2 ** 29, "512 MiB"], [2 ** 30, "1 GiB"]])(
  "%i bytes are shown as %s",
  (bytes, text) => expect(formatBytes(bytes)).toBe(text)
)
