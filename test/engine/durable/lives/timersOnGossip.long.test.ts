// Nightly only.
import { describe } from "@effect/vitest"
import { timerCases } from "./timerCases.ts"

describe("the timers of a durable process on gossip", () => timerCases("gossip"))
