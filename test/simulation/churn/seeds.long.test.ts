import { it } from "@effect/vitest"
import { Array as Arr } from "effect"
import { simulateChurn } from "./simulate.ts"

it.each(Arr.range(1, 100))("names are created and deleted while nodes are replaced (seed %i)", simulateChurn)
