import { describe } from "@effect/vitest"
import { timerCases } from "./timerCases.ts"

describe("the timers of a life on a strict backend", () => timerCases("strict"))
