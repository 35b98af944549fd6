// Nightly only.
// Runs the fault storm of `resetStorm.ts`.
import { it } from "@effect/vitest"
import { TIMEOUT_MS } from "../../engine/support.ts"
import { resetStorm } from "./resetStorm.ts"
import { stormSeeds } from "./storm.ts"

it.each(stormSeeds)("a message counts in at most one lineage of its receiver, with seed %i", resetStorm, TIMEOUT_MS)
