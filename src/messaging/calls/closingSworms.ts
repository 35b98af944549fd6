/**
 * Prevents stored work from failing because of the order in which the sworms of a node close.
 *
 * Layers close one by one, and a sworm can't tell whether its whole program is stopping. So a call from a stored turn
 * or an activity doesn't fail when this node closes the callee's sworm. The call _waits_, because the caller's sworm
 * may close next, which interrupts the work so that it is retried. If the caller's sworm stays open, the call fails at
 * its deadline, or when the node has finished closing.
 *
 * A call waits in three cases, and a shutdown never waits for such a call:
 *
 * - The call has failed with an error that the close can explain. That error is held back.
 * - No other node hosts the callee's sworm, so no response will come.
 * - The callee is a process of this node whose turn has a waiting call.
 */
import { Deferred, Effect, Exit, Fiber } from "effect"
import type { Callee } from "../../Dispatch.ts"
import type { Message } from "../../model/hosted/hostedSworm.ts"
import { type CallingProcess, CurrentProcess } from "../../process/currentProcess.ts"
import { CurrentWriter, type Writer } from "../../process/state/processImage.ts"
import { keyOf } from "../../protocol/table/keyOf.ts"
import { type CallCode, CallError, StartFailed, Unavailable } from "../../SwormError.ts"
import { isSuccessExit } from "../../util/effect/exits.ts"
import { CurrentWork, type RetriedWork } from "../../util/retriedWork.ts"
import { polling } from "../../util/time/pollingLoops.ts"
import type { CallEffect } from "./localCall.ts"

const POLL_MS = 20
/** The node still counts as closing for this long after a sworm has closed, since other finalizers run between two sworms. */
const BETWEEN_SWORMS_MS = 1000
/** The time that the manual tells operators to wait after `shutdownTimeout`, before they kill a node. */
const UNTIL_KILL_MS = 10_000

const INTERRUPTION_CODES: ReadonlyArray<CallCode> = ["Stopped", "OutcomeUnknown", "Timeout", "StoreUnavailable"]

interface CallingTurn {
  readonly process: CallingProcess
  readonly writer: Writer
}

/**
 * A call to another sworm from work that is retried after an interruption: a stored turn or a workflow activity. The
 * call is tracked until its caller continues.
 */
interface WatchedCall {
  readonly callee: Callee
  readonly deadlineMs: number
  readonly turn: CallingTurn | undefined
  readonly work: RetriedWork | undefined
  /** The name of the closing sworm because of which this call is waiting, if any. */
  cause: string | undefined
  /** Set while the call's error is held back. Completing the `Deferred` passes the error on. */
  release: Deferred.Deferred<void> | undefined
}

export interface ClosingParts {
  readonly nowMs: () => number
  readonly fork: (effect: Effect.Effect<void>) => void
  readonly hasOtherHost: (sworm: string) => boolean
  readonly shutdownTimeoutMs: number
}

/** Tracks which sworms of this node are closing, and holds back the call errors that their closing causes. */
export class ClosingSworms {
  readonly #parts: ClosingParts
  /** The sworms that have begun to close, each with the time by which a shutdown would be over. */
  readonly #closedSworms = new Map<string, number>()
  readonly #calls = new Set<WatchedCall>()
  /**
   * For each process whose turn had a waiting call at the last check, the name of the closing sworm that made the call
   * wait.
   */
  #waitingProcesses = new Map<string, string>()
  /**
   * `#activeSteps` counts the shutdown steps in progress, each of which closes sworms or waits for workflow activities.
   * `#activityWaits` counts only the steps that wait for activities.
   */
  #activeSteps = 0
  #activityWaits = 0
  #lastStepMs = -Infinity
  readonly #poll = polling(POLL_MS, () => this.#calls.size > 0 && this.#closedSworms.size > 0, () => this.#checkCalls())

  constructor(parts: ClosingParts) {
    this.#parts = parts
  }

  // ---- the steps of a shutdown

  close<A>(sworms: Iterable<string>, close: Effect.Effect<A>): Effect.Effect<A> {
    return this.#runStep(Effect.suspend(() => {
      this.#dropExpired()
      for (const sworm of sworms) this.#closedSworms.set(sworm, this.#endOfShutdownMs)
      this.#poll(this.#parts.fork)
      return close
    }))
  }

  /**
   * Runs a shutdown step that waits for workflow activities to finish. The wait may last longer than `shutdownTimeout`,
   * so the shutdown's deadline starts over afterwards.
   */
  finish<A>(wait: Effect.Effect<A>): Effect.Effect<A> {
    const begin = (): void => {
      this.#dropExpired()
      this.#activityWaits++
    }
    const end = (): void => {
      this.#activityWaits--
      for (const sworm of this.#closedSworms.keys()) this.#closedSworms.set(sworm, this.#endOfShutdownMs)
    }
    return this.#runStep(Effect.acquireUseRelease(Effect.sync(begin), () => wait, () => Effect.sync(end)))
  }

  reopen(sworm: string): void {
    if (this.#closedSworms.delete(sworm)) this.#checkCalls()
  }

  /**
   * Lets all held-back errors reach their callers when the node stops, so that calls which outlive the node can fail.
   */
  releaseAll(): void {
    this.#closedSworms.clear()
    this.#checkCalls()
  }

  /** Whether a shutdown may be in progress. */
  get isNodeClosing(): boolean {
    return this.#activeSteps > 0 || this.#parts.nowMs() < this.#lastStepMs + BETWEEN_SWORMS_MS
  }

  #runStep<A>(step: Effect.Effect<A>): Effect.Effect<A> {
    const end = (): void => {
      this.#activeSteps--
      this.#lastStepMs = this.#parts.nowMs()
    }
    return Effect.acquireUseRelease(Effect.sync(() => this.#activeSteps++), () => step, () => Effect.sync(end))
  }

  get #endOfShutdownMs(): number {
    return this.#parts.nowMs() + this.#parts.shutdownTimeoutMs + UNTIL_KILL_MS
  }

  #dropExpired(): void {
    if (this.#activityWaits > 0) return
    for (const [sworm, untilMs] of this.#closedSworms) {
      if (untilMs <= this.#parts.nowMs()) this.#closedSworms.delete(sworm)
    }
  }

  // ---- calls

  /**
   * Wraps the function that begins calls, so that calls from stored turns and activities are tracked. Other calls, and
   * calls that complete immediately, cost no allocation.
   */
  watching<C extends Callee>(
    begin: (callee: C, message: Message, input: unknown) => CallEffect
  ): (callee: C, message: Message, input: unknown) => CallEffect {
    return (callee, message, input) => {
      const call = begin(callee, message, input)
      return isSuccessExit(call) ? call : this.#watchIfStored(callee, call)
    }
  }

  #watchIfStored(callee: Callee, call: CallEffect): CallEffect {
    const fiber = Fiber.getCurrent()!
    const process = fiber.getRef(CurrentProcess)
    // A call within one sworm is not tracked, since all turns of a sworm are interrupted together when it closes.
    if (process?.sworm === callee.sworm) return call
    const writer = process?.isAtomic === true ? process.image.ifOpen(fiber.getRef(CurrentWriter)) : undefined
    const turn = writer?.kind === "turn" ? { process: process!, writer } : undefined
    const work = turn === undefined ? fiber.getRef(CurrentWork) : undefined
    if (turn === undefined && work === undefined) return call
    const deadlineMs = this.#parts.nowMs() + callee.timeoutMs
    return this.#watch({ callee, deadlineMs, turn, work, cause: undefined, release: undefined }, call)
  }

  #watch(watched: WatchedCall, call: CallEffect): CallEffect {
    const trackedCall = Effect.suspend(() => {
      this.#calls.add(watched)
      if (this.#closedSworms.size > 0) this.#poll(this.#parts.fork)
      return Effect.tapError(call, (error) => this.#holdBackError(watched, error))
    })
    return Effect.onExit(trackedCall, () => {
      this.#calls.delete(watched)
      this.#setCause(watched, undefined)
      return Effect.void
    })
  }

  #holdBackError(call: WatchedCall, error: unknown): Effect.Effect<void> {
    this.#dropExpired()
    const { sworm } = call.callee
    const cause = this.#closedSworms.has(sworm) ? sworm : call.cause
    if (cause === undefined || !this.#mayBeCausedByClose(sworm, error)) return Effect.void
    this.#setCause(call, cause)
    const release = call.release = Deferred.makeUnsafe()
    this.#endWaitIfDue(call)
    return Deferred.await(release)
  }

  #mayBeCausedByClose(sworm: string, error: unknown): boolean {
    if (error instanceof Unavailable || (error instanceof CallError && INTERRUPTION_CODES.includes(error.code))) {
      return true
    }
    // A failed start or a missing name is blamed on the shutdown only if no other node hosts the sworm. Otherwise, the
    // error concerns the process itself.
    const isAbsent = error instanceof StartFailed || (error instanceof CallError && error.code === "NotRegistered")
    return isAbsent && this.isClosedEverywhere(sworm)
  }

  /** Whether no other node hosts a sworm, so that none of its processes can run once this node has closed it. */
  isLastHost(sworm: string): boolean {
    return !this.#parts.hasOtherHost(sworm)
  }

  isClosedEverywhere(sworm: string): boolean {
    return this.#closedSworms.has(sworm) && this.isLastHost(sworm)
  }

  #setCause(call: WatchedCall, cause: string | undefined): void {
    const isChange = (call.cause === undefined) !== (cause === undefined)
    call.cause = cause
    if (isChange) call.work?.countWaiting(cause === undefined ? -1 : 1)
  }

  #checkCalls(): void {
    this.#dropExpired()
    const previousCauses = this.#waitingProcesses
    this.#waitingProcesses = new Map()
    for (const call of [...this.#calls]) {
      // An earlier step of this loop may have ended the call.
      if (!this.#calls.has(call)) continue
      const { callee: { name, sworm }, turn } = call
      if (call.release === undefined) {
        const cause = this.isClosedEverywhere(sworm) ? sworm : previousCauses.get(keyOf(sworm, name))
        this.#setCause(call, cause !== undefined && this.#closedSworms.has(cause) ? cause : undefined)
      }
      if (call.cause === undefined) continue
      if (turn?.writer.isOpen === true) {
        this.#waitingProcesses.set(keyOf(turn.process.sworm, turn.process.name), call.cause)
      }
      this.#endWaitIfDue(call)
    }
  }

  /**
   * Ends the wait of a call in two cases. If the caller's own sworm is closing, the caller's turn is rolled back. If no
   * further sworm is expected to close, the held-back error is passed to the caller.
   */
  #endWaitIfDue({ cause, deadlineMs, release, turn, work }: WatchedCall): void {
    const nowMs = this.#parts.nowMs()
    if (
      turn?.writer.isOpen === true && turn.process.status !== "running" && this.#closedSworms.has(turn.process.sworm)
    ) {
      abortTurn(turn, cause!)
      if (release !== undefined) Deferred.doneUnsafe(release, Exit.interrupt())
      return
    }
    const isOver = !this.#closedSworms.has(cause!) || (nowMs + POLL_MS > deadlineMs && !this.isNodeClosing)
    if (release !== undefined && (isOver || work?.isAbandoned() === true)) Deferred.doneUnsafe(release, Exit.void)
  }
}

/**
 * Rolls back a turn that is blocked on a closed sworm, since a move or a shutdown would otherwise wait for that turn.
 * The rollback takes effect even if the handler can't be interrupted.
 */
const abortTurn = ({ process, writer }: CallingTurn, closed: string): void => {
  const detail = `its node is shutting down, and has closed "${closed}", for which its handler was waiting. ` +
    "This message has changed nothing"
  writer.abort(new CallError({ name: process.name, code: "Stopped", detail }))
  for (const { fiber } of process.handlers.running) fiber?.interruptUnsafe()
}
