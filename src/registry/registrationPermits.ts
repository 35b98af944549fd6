/** Limits the registrations that use a store concurrently, and rejects registrations while that store is overloaded. */
import { Effect, Exit } from "effect"
import type { Registration } from "../messaging/requests/messages/registration.ts"
import { CurrentEnsuringCall } from "../model/hosted/ensuringCall.ts"
import type { Core } from "../node/core.ts"
import { CurrentProcess } from "../process/currentProcess.ts"
import { Unavailable } from "../SwormError.ts"
import { StallSemaphore } from "../util/concurrency/stallSemaphore.ts"
import { onExitOfBegun } from "../util/effect/effectInternals.ts"
import { operationOf, type PendingRegistration } from "./attempts.ts"

/**
 * The maximum number of registrations that use a store concurrently. The timeout of a queued registration starts when
 * it gets its permit.
 */
const MAX_CONCURRENT = 1024
const STALL_MS = 2000
const MAX_WAITING = 1_000_000
/** How long a registration may wait for an overloaded store. Beyond that time, its individual steps would time out. */
const MAX_STORE_WAIT_MS = 20_000

export class RegistrationPermits {
  readonly #core: Core
  readonly #semaphore: StallSemaphore

  constructor(core: Core) {
    this.#core = core
    this.#semaphore = new StallSemaphore(MAX_CONCURRENT, STALL_MS, core.parts)
  }

  /** Runs a registration once it has a permit. */
  run<A, E>(pending: PendingRegistration, begin: () => Effect.Effect<A, E>): Effect.Effect<A, E | Unavailable> {
    return Effect.withFiber((fiber): Effect.Effect<A, E | Unavailable> => {
      // An `init` that registers another process needs no permit from the concurrency limit, since its own registration
      // holds one.
      if (fiber.getRef(CurrentProcess)?.status === "starting") return begin()
      const reason = this.#whyRejected(pending.registration, fiber.getRef(CurrentEnsuringCall) !== undefined)
      if (reason !== undefined) {
        return Exit.fail(
          new Unavailable({ operation: operationOf(pending), detail: `${reason}. Register fewer processes at a time` })
        )
      }
      const { store } = this.#core.parts.loadMonitor
      return Effect.flatMap(this.#semaphore.take, (releasePermit) => {
        store.startsInProgress++
        return onExitOfBegun(Effect.suspend(begin), () => {
          store.startsInProgress--
          releasePermit()
        })
      })
    })
  }

  #whyRejected({ sworm }: Registration, isAdmitted: boolean): string | undefined {
    const { directory, loadMonitor } = this.#core.parts
    if (this.#semaphore.waiting >= MAX_WAITING) return `${MAX_WAITING} registrations wait on this node already`
    if (isAdmitted || !directory.isStored(sworm)) return undefined
    return loadMonitor.store.whyStartRejected(MAX_STORE_WAIT_MS)
  }
}
