/** The requests with which the tests drive the transports of the typed client. */
import { Effect, Exit, type Fiber } from "effect"
import { onTestFinished, vi } from "vitest"
import type { RemoteRequest } from "../../../adapters/remote/requests.ts"

export const requestOf = (id: number, fields: Partial<RemoteRequest> = {}): RemoteRequest => ({
  id,
  name: "a",
  frame: `request ${id}`,
  isRepeatable: false,
  isStream: false,
  subscription: undefined,
  followsCalls: undefined,
  onQueued: () => {},
  onElements: () => Effect.void,
  mayHaveRun: false,
  isStreaming: false,
  isInFlight: false,
  isAbandoned: false,
  ...fields
})

/** Returns the value or the error of a fiber, or "pending". */
export const outcomeOf = (fiber: Fiber.Fiber<unknown, unknown>): unknown => {
  const exit = fiber.pollUnsafe()
  if (exit === undefined) return "pending"
  return Exit.hasInterrupts(exit) ? "interrupted" : Effect.runSync(Effect.catch(exit, Effect.succeed))
}

/** Makes the pauses between attempts 50 ms, 100 ms, 200 ms and so on, until the test ends. */
export const withoutJitter = (): void => {
  const random = vi.spyOn(Math, "random").mockReturnValue(0)
  onTestFinished(() => random.mockRestore())
}
