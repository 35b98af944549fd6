import { describe } from "@effect/vitest"
import { timerCases } from "./timerCases.ts"

describe("the timers of a durable process on a strict backend", () => timerCases("strict"))
