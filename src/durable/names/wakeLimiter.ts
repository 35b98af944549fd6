/**
 * Wakes many processes, with bounded concurrency on this node, for due timers and for messages to groups. A name holds
 * a permit until its process runs, and its time limit begins when it gets the permit. Ordinary calls wake their
 * processes without a permit.
 */
import { Effect, Exit, FiberSet } from "effect"
import type { Core } from "../../node/core.ts"
import { whyNameHasNoHost } from "../../node/placement/missingTypes.ts"
import type { WakeOutcome } from "../../Registry.ts"
import { StallSemaphore } from "../../util/concurrency/stallSemaphore.ts"
import { Alarms, later } from "../../util/time/alarms.ts"
import { within } from "../../util/time/timeLimit.ts"
import { UNREADABLE_RECORD } from "./storeAccess.ts"
import type { Waker } from "./waker.ts"

const MAX_CONCURRENT_WAKES = 256
const STALL_MS = 1000
/** Time limit of one attempt to wake a name. */
const ATTEMPT_TIMEOUT_MS = 5000
const RECHECK_MS = 1000

const RUNNING = Exit.succeed<WakeOutcome>({ _tag: "Running" })
const ABSENT = Exit.succeed<WakeOutcome>({ _tag: "Absent" })
const failedOutcome = (why: string, isLasting = false): Exit.Exit<WakeOutcome> =>
  Exit.succeed({ _tag: "Failed", why, isLasting })

interface WakeOptions {
  /** Whether the home node starts this process before others, as it does for a call. */
  readonly isUrgent?: boolean
  /** Whether this node is the name's home, and therefore wakes the process itself if the name's waker fails. */
  readonly isHome?: boolean
}

/** Wakes sleeping processes, and limits how many wakes run concurrently on this node. */
export class WakeLimiter {
  readonly #core: Core
  readonly #waker: Waker
  readonly #permits: StallSemaphore
  readonly #alarms: Alarms

  constructor(core: Core, waker: Waker) {
    this.#core = core
    this.#waker = waker
    this.#permits = new StallSemaphore(MAX_CONCURRENT_WAKES, STALL_MS, core.parts)
    this.#alarms = new Alarms(core.parts.nowMs, (millis, run) => core.parts.fork(later(millis, run)))
  }

  /**
   * Waits for a permit, and returns an effect that tries to wake the process. The caller must run that effect, which
   * releases the permit.
   */
  admit(sworm: string, name: string, options: WakeOptions): Effect.Effect<Effect.Effect<WakeOutcome>> {
    const { directory } = this.#core.parts
    const failAsLate = () =>
      failedOutcome(directory.whyNot(sworm, name) ?? `it has not started within ${ATTEMPT_TIMEOUT_MS} ms`)
    return Effect.map(
      this.#permits.take,
      (releasePermit) =>
        Effect.suspend(() => this.#wake(sworm, name, options)).pipe(
          Effect.timeoutOrElse({ duration: ATTEMPT_TIMEOUT_MS, orElse: failAsLate }),
          Effect.ensuring(Effect.sync(releasePermit))
        )
    )
  }

  /**
   * Wakes the processes with these names, and runs `use` with the outcome of each as soon as it is known. Fails with
   * the first error of `use`.
   */
  each<E>(
    sworm: string,
    names: Iterable<string>,
    use: (name: string, outcome: WakeOutcome) => Effect.Effect<void, E>,
    isUrgent = false
  ): Effect.Effect<void, E> {
    return Effect.scoped(Effect.gen({ self: this }, function* () {
      const running = yield* FiberSet.make<void, E>()
      const begin = (name: string) =>
        Effect.flatMap(
          this.admit(sworm, name, { isUrgent }),
          (attempt) => FiberSet.run(running, Effect.flatMap(attempt, (outcome) => use(name, outcome)))
        )
      const wakeAll = Effect.andThen(Effect.forEach(names, begin, { discard: true }), FiberSet.awaitEmpty(running))
      yield* Effect.raceFirst(FiberSet.join(running), wakeAll)
    }))
  }

  #wake(sworm: string, name: string, options: WakeOptions): Effect.Effect<WakeOutcome> {
    const { hosts, parts: { directory }, awaitedNames } = this.#core
    if (directory.find(sworm, name) !== undefined) return RUNNING
    const retry = Effect.suspend(() => this.#wake(sworm, name, options))
    const retryAfterChange = Effect.andThen(
      within(this.#alarms, RECHECK_MS, directory.changed(sworm, name), Effect.void),
      retry
    )
    const awaitRunning = Effect.suspend(() => {
      if (directory.find(sworm, name) !== undefined) return RUNNING
      const why = whyNameHasNoHost(hosts, directory, sworm, name)
      if (why !== undefined) return failedOutcome(why, true)
      if (options.isUrgent === true) awaitedNames.note(sworm, name)
      return retryAfterChange
    })
    if (directory.isClaimed(sworm, name)) return awaitRunning
    const wake = options.isHome === true ? this.#waker.wakeWithFallback(sworm, name) : this.#waker.wake(sworm, name)
    return Effect.flatMap(wake, (woken) => {
      if (typeof woken === "object") return failedOutcome(woken.lookupError, woken.lookupError === UNREADABLE_RECORD)
      return woken === "absent" ? ABSENT : awaitRunning
    })
  }
}
