/**
 * Holds the casts that arrive for a durable process just after it has left memory, before their sender has noticed. The
 * casts wait while the process is woken.
 */
import { Effect } from "effect"
import { keyOf } from "../../protocol/table/keyOf.ts"
import type { Locator } from "./locator.ts"

/** The maximum number of casts that wait on this node. */
const MAX_WAITING = 10_000
const MAX_WAIT_MS = 5000
const POLL_MS = 100

interface CastsToWakeParts {
  readonly directory: Locator
  readonly fork: (effect: Effect.Effect<void>) => void
}

/** Holds casts while their sleeping process is being woken. */
export class CastsAwaitingWake {
  readonly #parts: CastsToWakeParts
  readonly #waiting = new Map<string, Array<() => void>>()
  #size = 0

  constructor(parts: CastsToWakeParts) {
    this.#parts = parts
  }

  /**
   * Calls `route` once the process runs, has been deleted, or was not woken in time. Returns `false` if too many casts
   * wait.
   */
  add(sworm: string, name: string, route: () => void): boolean {
    if (this.#size >= MAX_WAITING) return false
    this.#size++
    const key = keyOf(sworm, name)
    const waitingRoutes = this.#waiting.get(key)
    if (waitingRoutes !== undefined) return waitingRoutes.push(route) > 0
    const routes = [route]
    this.#waiting.set(key, routes)
    this.#parts.fork(Effect.map(Effect.timeoutOption(this.#awaitWake(sworm, name), MAX_WAIT_MS), () => {
      this.#waiting.delete(key)
      this.#size -= routes.length
      for (const routeCast of routes) routeCast()
    }))
    return true
  }

  #awaitWake(sworm: string, name: string): Effect.Effect<void> {
    const { directory } = this.#parts
    return Effect.gen(function* () {
      while (directory.find(sworm, name) === undefined && (yield* directory.locate(sworm, name)) !== undefined) {
        yield* Effect.sleep(POLL_MS)
      }
    })
  }
}
