import { expect, it } from "@effect/vitest"
import { epochMillisOf } from "../../../adapters/inbox/dueTime.ts"

const NEW_YEAR = Date.UTC(2030, 0, 1)

it.each<[string, unknown, number]>([
  ["Plain parts are in UTC", { year: 2030 }, NEW_YEAR],
  ["A date's own instant overrides its parts", { year: 2030, valueOf: () => NEW_YEAR - 1 }, NEW_YEAR - 1],
  [
    "An absolute string overrides the parts",
    { year: 2030, toAbsoluteString: () => "2030-01-01T00:00:01Z" },
    NEW_YEAR + 1000
  ],
  ["A sort key is not an instant", { year: 2030, valueOf: () => 20300101 }, NEW_YEAR],
  ["A duration is not a time", { days: 1 }, NaN],
  ["An arbitrary word is not a time", "soon", NaN]
])("%s", (_, at, ms) => expect(epochMillisOf(at as never)).toBe(ms))
