/**
 * Keeps the order in which the sworms of a node close from failing stored work.
 *
 * Layers close one by one, and a sworm can't tell whether its whole program stops. So a call from a stored turn or an activity
 * doesn't fail when this node closes the callee's sworm. The call _waits_, since the caller's sworm may be next: its close then
 * interrupts the work, which is retried. If the caller stays, the call fails at its deadline, or when the node has finished closing.
 *
 * A call waits in three cases, and nothing in a shutdown waits for it:
 *
 * - It has failed with an error that the close can explain. That error is held back.
 * - No other node hosts the callee's sworm, so no response will come.
 * - Its callee is a process of this node whose turn has a waiting call.
 */
import { Deferred, Effect, Exit, Fiber } from "effect"
import type { Callee } from "../../Dispatch.ts"
import { CurrentWork, type RetriedWork } from "../../Handoff.ts"
import type { Message } from "../../model/hosted/hosted.ts"
import { type CallingProcess, CurrentProcess } from "../../process/currentProcess.ts"
import { CurrentWriter, type Writer } from "../../process/processImage.ts"
import { CallError, type CallFailure, StartFailed, Unavailable } from "../../SwormError.ts"
import { isDone } from "../../util/done.ts"
import { keyOf } from "../../util/keyOf.ts"
import { polling } from "../../util/loops.ts"
import type { CallEffect } from "./localCall.ts"

const LOOK_MS = 20
/** The node still counts as closing for this long after a sworm has closed, since other finalizers run between two sworms. */
const BETWEEN_SWORMS_MS = 1000
/** The manual asks for this time between `shutdownTimeout` and a kill. */
const UNTIL_KILL_MS = 10_000

const INTERRUPTED: ReadonlyArray<CallFailure> = ["Stopped", "OutcomeUnknown", "Timeout"]

interface CallingTurn {
  readonly process: CallingProcess
  readonly writer: Writer
}

/** A call of stored work to another sworm, until its caller continues. */
interface WatchedCall {
  readonly callee: Callee
  readonly deadlineMs: number
  readonly turn: CallingTurn | undefined
  readonly work: RetriedWork | undefined
  /** The closing sworm because of which the call waits. */
  cause: string | undefined
  /** Set while its error is held back. */
  release: Deferred.Deferred<void> | undefined
}

export interface ClosingParts {
  readonly nowMs: () => number
  readonly fork: (effect: Effect.Effect<void>) => void
  readonly hasOtherHost: (sworm: string) => boolean
  readonly shutdownTimeoutMs: number
}

export class ClosingSworms {
  readonly #parts: ClosingParts
  /** The sworms that have begun to close, each with the time by which a shutdown would be over. */
  readonly #closed = new Map<string, number>()
  readonly #calls = new Set<WatchedCall>()
  /** The `cause` of each process whose turn had a waiting call at the last look. */
  #waitingProcesses = new Map<string, string>()
  /** The number of closes and waits for activities that are under way, and of those waits alone. */
  #steps = 0
  #finishing = 0
  #lastStepMs = -Infinity
  readonly #poll = polling(LOOK_MS, () => this.#calls.size > 0 && this.#closed.size > 0, () => this.#look())

  constructor(parts: ClosingParts) {
    this.#parts = parts
  }

  // ---- the steps of a shutdown

  close<A>(sworms: Iterable<string>, close: Effect.Effect<A>): Effect.Effect<A> {
    return this.#step(Effect.suspend(() => {
      this.#forgetOld()
      for (const sworm of sworms) this.#closed.set(sworm, this.#endOfShutdownMs)
      this.#poll(this.#parts.fork)
      return close
    }))
  }

  /** Runs a wait for activities. Its limit may exceed `shutdownTimeout`, so the time of the shutdown starts over after it. */
  finish<A>(wait: Effect.Effect<A>): Effect.Effect<A> {
    const begin = (): void => {
      this.#forgetOld()
      this.#finishing++
    }
    const end = (): void => {
      this.#finishing--
      for (const sworm of this.#closed.keys()) this.#closed.set(sworm, this.#endOfShutdownMs)
    }
    return this.#step(Effect.acquireUseRelease(Effect.sync(begin), () => wait, () => Effect.sync(end)))
  }

  reopen(sworm: string): void {
    if (this.#closed.delete(sworm)) this.#look()
  }

  /** Lets the calls that outlive the node fail. */
  releaseAll(): void {
    this.#closed.clear()
    this.#look()
  }

  #step<A>(step: Effect.Effect<A>): Effect.Effect<A> {
    const end = (): void => {
      this.#steps--
      this.#lastStepMs = this.#parts.nowMs()
    }
    return Effect.acquireUseRelease(Effect.sync(() => this.#steps++), () => step, () => Effect.sync(end))
  }

  get #endOfShutdownMs(): number {
    return this.#parts.nowMs() + this.#parts.shutdownTimeoutMs + UNTIL_KILL_MS
  }

  #forgetOld(): void {
    if (this.#finishing > 0) return
    for (const [sworm, untilMs] of this.#closed) if (untilMs <= this.#parts.nowMs()) this.#closed.delete(sworm)
  }

  // ---- calls

  /** Wraps the function that begins calls. Only a call of stored work that has no immediate response costs an allocation. */
  watching<C extends Callee>(
    begin: (callee: C, message: Message, input: unknown) => CallEffect
  ): (callee: C, message: Message, input: unknown) => CallEffect {
    return (callee, message, input) => {
      const call = begin(callee, message, input)
      return isDone(call) ? call : this.#watchIfStored(callee, call)
    }
  }

  #watchIfStored(callee: Callee, call: CallEffect): CallEffect {
    const fiber = Fiber.getCurrent()!
    const process = fiber.getRef(CurrentProcess)
    // The turns of one sworm are interrupted together.
    if (process?.sworm === callee.sworm) return call
    const writer = process?.isAtomic === true ? process.image.ifOpen(fiber.getRef(CurrentWriter)) : undefined
    const turn = writer?.kind === "turn" ? { process: process!, writer } : undefined
    const work = turn === undefined ? fiber.getRef(CurrentWork) : undefined
    if (turn === undefined && work === undefined) return call
    const deadlineMs = this.#parts.nowMs() + callee.timeoutMs
    return this.#watch({ callee, deadlineMs, turn, work, cause: undefined, release: undefined }, call)
  }

  #watch(watched: WatchedCall, call: CallEffect): CallEffect {
    const held = Effect.suspend(() => {
      this.#calls.add(watched)
      if (this.#closed.size > 0) this.#poll(this.#parts.fork)
      return Effect.tapError(call, (error) => this.#holdBack(watched, error))
    })
    return Effect.onExit(held, () => {
      this.#calls.delete(watched)
      this.#setCause(watched, undefined)
      return Effect.void
    })
  }

  #holdBack(call: WatchedCall, error: unknown): Effect.Effect<void> {
    this.#forgetOld()
    const { sworm } = call.callee
    const cause = this.#closed.has(sworm) ? sworm : call.cause
    if (cause === undefined || !this.#mayBeOfClosing(sworm, error)) return Effect.void
    this.#setCause(call, cause)
    const release = call.release = Deferred.makeUnsafe()
    this.#advance(call)
    return Deferred.await(release)
  }

  #mayBeOfClosing(sworm: string, error: unknown): boolean {
    if (error instanceof Unavailable || (error instanceof CallError && INTERRUPTED.includes(error.reason))) return true
    // If another node hosts the sworm, these errors are about the name.
    const isAbsent = error instanceof StartFailed || (error instanceof CallError && error.reason === "NotRegistered")
    return isAbsent && this.#isGone(sworm)
  }

  #isGone(sworm: string): boolean {
    return this.#closed.has(sworm) && !this.#parts.hasOtherHost(sworm)
  }

  #setCause(call: WatchedCall, cause: string | undefined): void {
    const isChange = (call.cause === undefined) !== (cause === undefined)
    call.cause = cause
    if (isChange) call.work?.countWaiting(cause === undefined ? -1 : 1)
  }

  #look(): void {
    this.#forgetOld()
    const before = this.#waitingProcesses
    this.#waitingProcesses = new Map()
    for (const call of [...this.#calls]) {
      // An earlier step of this loop may have ended the call.
      if (!this.#calls.has(call)) continue
      const { callee: { name, sworm }, turn } = call
      if (call.release === undefined) {
        const cause = this.#isGone(sworm) ? sworm : before.get(keyOf(sworm, name))
        this.#setCause(call, cause !== undefined && this.#closed.has(cause) ? cause : undefined)
      }
      if (call.cause === undefined) continue
      if (turn?.writer.isOpen === true) {
        this.#waitingProcesses.set(keyOf(turn.process.sworm, turn.process.name), call.cause)
      }
      this.#advance(call)
    }
  }

  /** Ends the wait of a call if its caller closes, or if no close is to be expected any more. */
  #advance({ cause, deadlineMs, release, turn, work }: WatchedCall): void {
    const nowMs = this.#parts.nowMs()
    if (turn?.writer.isOpen === true && turn.process.status !== "running" && this.#closed.has(turn.process.sworm)) {
      interrupt(turn, cause!)
      if (release !== undefined) Deferred.doneUnsafe(release, Exit.interrupt())
      return
    }
    const isNodeClosing = this.#steps > 0 || nowMs < this.#lastStepMs + BETWEEN_SWORMS_MS
    const isOver = !this.#closed.has(cause!) || (nowMs + LOOK_MS > deadlineMs && !isNodeClosing)
    if (release !== undefined && (isOver || work?.isAbandoned() === true)) Deferred.doneUnsafe(release, Exit.void)
  }
}

/** Rolls back a turn for which a move or a shutdown would wait. The abort also holds for a handler that can't be interrupted. */
const interrupt = ({ process, writer }: CallingTurn, closed: string): void => {
  const detail = `its node is shutting down, and has closed "${closed}", for which its handler was waiting. ` +
    "This message has changed nothing"
  writer.abort(new CallError({ name: process.name, reason: "Stopped", detail }))
  for (const { fiber } of process.handlers.running) fiber?.interruptUnsafe()
}
