import { describe } from "@effect/vitest"
import { timerCases } from "./timerCases.ts"

describe("the timers of a life on gossip", () => timerCases("gossip"))
