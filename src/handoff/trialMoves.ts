/** The target's side of trial moves: observes the starts of moved processes, and applies `protocol/rules/trialMoves.ts`. */
import { Effect } from "effect"
import { Method } from "../messaging/requests/table.ts"
import type { HostedType } from "../model/hosted/hostedSworm.ts"
import type { FailedStart } from "../node/badDeployDetector.ts"
import type { Core } from "../node/core.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import * as Trials from "../protocol/rules/trialMoves.ts"
import { keyOf } from "../protocol/table/keyOf.ts"

/** How often an overdue trial looks for calls that are about to time out. */
const CALL_CHECK_MS = 100

/**
 * Waits until a trial has reached its limit, and then fails with the reason. `acquire` is never interrupted, because it
 * may have to wait for the resource of the old instance.
 */
const awaitLimit = Effect.fnUntraced(function* (
  process: LocalProcess,
  { minStartMs, needsUrgentCall, returnMs }: Trials.TrialLimit,
  isAcquiring: () => boolean
): Effect.fn.Return<never, string> {
  const hasUrgentCall = (): boolean =>
    process.queued.some(({ deadlineMs = Infinity }) => deadlineMs - process.nowMs() <= returnMs)
  yield* Effect.sleep(minStartMs)
  while (isAcquiring() || (needsUrgentCall && !hasUrgentCall())) yield* Effect.sleep(CALL_CHECK_MS)
  return yield* Effect.fail(
    `init took longer than ${minStartMs} ms, which is as long as calls can wait (see callTimeout)`
  )
})

/** The trial moves of one process type to this node. */
export class TypeTrials {
  readonly #core: Core
  #state: Trials.TrialState = {}
  /** The process of the trial in progress. */
  #process: LocalProcess | undefined
  /** The time at which the start of that process began, or `Infinity` until then. */
  #beganMs = Infinity
  #lastFailure: FailedStart | undefined
  #isCheckingRecovery = false

  constructor(core: Core) {
    this.#core = core
  }

  #apply(event: Trials.TrialEvent): void {
    this.#state = Trials.afterTrialEvent(this.#state, event, this.#core.parts.nowMs())
    if (this.#state.current === undefined) this.#process = undefined
    if (this.#state.failed === undefined) this.#lastFailure = undefined
  }

  #currentState(): Trials.TrialState {
    const process = this.#process
    if (process === undefined) return this.#state
    const { startTimeoutMs } = process.options
    if (process.status === "closed" || process.deferredStart?.observer === undefined) {
      this.#apply({ _tag: "Abandoned" })
    } else if (process.nowMs() - this.#beganMs > startTimeoutMs) {
      // No timeout ends an uninterruptible step, such as the first step of `Effect.acquireRelease`.
      process.incomingMove.onStartEnded(`its start has not ended within ${startTimeoutMs} ms`)
    }
    return this.#state
  }

  #admission(): Trials.TrialAdmission {
    return Trials.admission(this.#currentState(), this.#core.parts.nowMs())
  }

  /** Returns whether an offer has to wait for a trial, and records that offer if so. */
  postponeIfNeeded(): boolean {
    if (this.#admission() !== "postpone") return false
    this.#apply({ _tag: "Postponed" })
    this.#core.badDeployDetector.warnIfFailing()
    if (this.#state.failed?.hasRecovered === false) this.#checkRecovery(this.#lastFailure!)
    return true
  }

  /** Observes the start of a process whose offer was accepted. The source expects that start within `withinMs`. */
  onAccepted(process: LocalProcess, withinMs: number): void {
    if (this.#admission() === "accept") {
      return process.incomingMove.observeStart({
        onEnded: (failure) => this.#apply({ _tag: "LaterStartEnded", isSuccess: failure === undefined })
      })
    }
    const { name, sworm, type } = this.#process = process
    this.#apply({ _tag: "Accepted" })
    this.#beganMs = Infinity
    const { directory, dispatch: { timeoutMs: callTimeoutMs = 0 }, options: { handoffTimeoutMs } } = this.#core.parts
    const limit = Trials.trialLimit(this.#state, withinMs, { callTimeoutMs, handoffTimeoutMs })
    let isAcquiring = type.implementation?.acquire !== undefined
    process.incomingMove.observeStart({
      awaitLimit: awaitLimit(process, limit, () => isAcquiring),
      onAcquired: () => void (isAcquiring = false),
      onBegan: () => {
        this.#beganMs = process.nowMs()
        this.#apply({ _tag: "Began", withinMs })
      },
      onEnded: (failure) => {
        if (failure === undefined) return this.#apply({ _tag: "Succeeded" })
        const swormSize = [...directory.loads(sworm)].reduce((sum, [, load]) => sum + load, 0)
        this.#apply({ _tag: "Failed", tookMs: process.nowMs() - this.#beganMs, swormSize })
        this.#lastFailure = { sworm, name, detail: failure }
        const text = `"${name}" of "${sworm}" could not start on this node, so rebalancing leaves the other processes`
        const retry = `of the type "${type.name}" where they are, and tries one of them later`
        process.warn(`${text} ${retry}: ${failure}`, `trial ${sworm} ${type.name}`)
      }
    })
  }

  /** The failed or overdue trial for which other processes are waiting, if any. */
  get stalledTrial(): FailedStart | undefined {
    if (!Trials.isStalled(this.#currentState(), this.#core.parts.nowMs())) return undefined
    if (this.#lastFailure !== undefined) return this.#lastFailure
    const { name, sworm } = this.#process!
    return { sworm, name, detail: "its start takes much longer than on its previous node" }
  }

  #checkRecovery(failure: FailedStart): void {
    if (this.#isCheckingRecovery) return
    this.#isCheckingRecovery = true
    this.#core.parts.fork(Effect.map(hasRecovered(this.#core, failure), (isRecovered) => {
      this.#isCheckingRecovery = false
      if (isRecovered && this.#lastFailure === failure) this.#apply({ _tag: "Recovered" })
    }))
  }
}

/**
 * Whether a process runs again, sleeps or was deleted. This needs a request to the process's node, because the registry
 * doesn't show that a start is in progress.
 */
const hasRecovered = ({ parts }: Core, { name, sworm }: FailedStart): Effect.Effect<boolean> => {
  const { directory, node, options, processes, requests } = parts
  const holder = directory.ref(sworm, name)?.node
  if (holder === undefined) return Effect.succeed(directory.view(sworm, name).claims.length === 0)
  if (holder === node.id) return Effect.succeed(processes.get(sworm, name)?.isMovable === true)
  return Effect.match(requests.ask(holder, Method.testimony, { sworm, name }, options.handoffTimeoutMs), {
    onFailure: () => false,
    onSuccess: ({ status }) => status === "running" || status === "passive"
  })
}

/** Keeps the trial moves of each process type, and lets the node's readiness check see them. */
export class TrialMoves {
  readonly #core: Core
  readonly #byType = new Map<string, TypeTrials>()

  constructor(core: Core) {
    this.#core = core
    core.badDeployDetector.stalledTrials.connect(() =>
      [...this.#byType.values()].flatMap((type) => type.stalledTrial ?? [])
    )
  }

  of(sworm: string, type: HostedType): TypeTrials {
    return this.#byType.getOrInsertComputed(keyOf(sworm, type.name), () => new TypeTrials(this.#core))
  }
}
