// Nightly only.
import { it } from "@effect/vitest"
import { Array as Arr } from "effect"
import { simulateChurn } from "./simulate.ts"

// In seed 480, one node reports an expired name as free before the backend has its tombstone.
it.each([...Arr.range(1, 100), 480])("creations and deletions survive node replacements (seed %i)", simulateChurn)
