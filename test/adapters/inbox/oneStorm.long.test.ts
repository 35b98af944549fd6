// Runs one seed of the fault storm of `storm.ts`. `storm.long.test.ts` runs more seeds.
import { it } from "@effect/vitest"
import { TIMEOUT_MS } from "../../engine/support.ts"
import { storm } from "./storm.ts"

it("an inbox and a projection are exact after a fault storm", () => storm(1), TIMEOUT_MS)
