// Nightly only.
// Runs the fault storm of `storm.ts`.
import { it } from "@effect/vitest"
import { TIMEOUT_MS } from "../../engine/support.ts"
import { storm, stormSeeds } from "./storm.ts"

it.each(stormSeeds)("an inbox and a projection are exact after the fault storm of seed %i", storm, TIMEOUT_MS)
