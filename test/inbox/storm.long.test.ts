// Runs the fault storm of `storm.ts`.
import { it } from "@effect/vitest"
import process from "node:process"
import { TIMEOUT_MS } from "../engine/support.ts"
import { storm } from "./storm.ts"

/** `SWORM_STORM_SEEDS=1-200` runs others. */
const [FIRST = 1, LAST = FIRST + 5] = process.env["SWORM_STORM_SEEDS"]?.split("-").map(Number) ?? []

it.each(Array.from({ length: LAST - FIRST + 1 }, (_, at) => FIRST + at))(
  "an inbox and a projection are exact after the fault storm of seed %i",
  storm,
  TIMEOUT_MS
)
