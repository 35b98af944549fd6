/**
 * The starts of a process after its first one: restarts, and wake-ups of a passive or moved process.
 *
 * - A process that crashes restarts under a higher epoch, from its last snapshot or else its args. Beyond `restartLimit` it
 *   ends for good (`GivenUp`); with a durable name it keeps all it has, and refuses messages for a growing pause.
 * - A restart is abandoned if the process has lost its name meanwhile (`renew`).
 * - A moved process that fails to start here is moved again, to the source or a third node (`moveOn`).
 */
import { Effect, Exit, Fiber } from "effect"
import type { CallError } from "../SwormError.ts"
import {
  agendaOf,
  answersOf,
  capture,
  type Carrier,
  type GivenState,
  installAttachments,
  ledgerOf
} from "./image/image.ts"
import { describe } from "../util/describe.ts"
import type { Arrival, Late } from "./arrival.ts"
import type { ProcessBasics } from "./basics.ts"
import type { OwnEnd } from "./ending.ts"
import { callError, type Envelope, type Failed } from "./envelope.ts"
import type { ProcessHandlers } from "./handlers.ts"
import type { OwnerOf } from "./owner.ts"
import type { ProcessCode } from "./processCode.ts"
import { RestartBudget } from "./restartBudget.ts"
import type { Timetable } from "./timers/timetable.ts"

type RestartReason = "Ended" | "Crashed" | "Followed"

interface RestartingProcess<P> extends ProcessBasics, Carrier {
  readonly owner: Pick<OwnerOf<P>, "crashed" | "ended" | "moveOn" | "node" | "nowMs" | "paused" | "renew">
  readonly late: Late | undefined
  readonly code: ProcessCode
  readonly handlers: Pick<ProcessHandlers, "takeCrash" | "turns">
  readonly ending: Pick<OwnEnd<never>, "commit" | "dropSends" | "isUnconfirmed" | "setDue" | "staysForSends" | "stop">
  readonly timetable: Pick<Timetable<never>, "retryTimers" | "timerDied">
  readonly arrival: Pick<Arrival, "endLate" | "startLate">
  rise(epoch: number): void
  beginServing(epoch: number): void
  cease(): void
  takeWaiting(): ReadonlyArray<Envelope>
}

export class Restarts<P extends RestartingProcess<P>> {
  readonly #process: P
  #budget: RestartBudget | undefined
  #isFollowing = false
  /** The state from which it restarts after its pause. */
  #pausedWith: GivenState | undefined
  /** The fiber of the last restart or wake-up. */
  #fiber: Fiber.Fiber<void> | undefined

  constructor(process: P) {
    this.#process = process
  }

  // ---- causes

  /** `envelope`: the message whose handler has died. */
  afterCrash(exit: Failed, envelope?: Envelope): void {
    const process = this.#process
    process.owner.crashed(process, exit)
    const detail = describe(exit)
    const counts = envelope?.firing === undefined || process.timetable.timerDied(envelope.firing, detail)
    this.#startAgain("Crashed", detail, process.snapshots?.last, counts)
  }

  /** Starts a `permanent` process from its args, after its code has called `stop`. */
  afterStop(): void {
    this.#startAgain("Ended", "it ends again and again", undefined, true)
  }

  /** Restarts the process as after a crash; `false` if it isn't running. */
  byHand(): boolean {
    if (this.#process.status !== "running") return false
    this.afterCrash(Exit.die(new Error("a restart was requested")) as Failed)
    this.#process.timetable.retryTimers()
    return true
  }

  /** Restarts the process because a linked one has crashed; `false` if it can't restart now. */
  follow(): boolean {
    if (this.#process.status !== "running" && this.#process.status !== "passive") return false
    this.#isFollowing = true
    this.#startAgain("Followed", "", this.#process.snapshots?.last, false)
    return true
  }

  /** Whether it restarts because a linked process has failed. */
  get isFollowing(): boolean {
    return this.#isFollowing
  }

  /** Restarts the process now if it pauses, or if `dropsState`, which starts it from its args; returns whether it does. */
  resume(dropsState: boolean): boolean {
    const process = this.#process
    if (!dropsState) process.timetable.retryTimers()
    if (process.status === "restarting") return this.#budget?.resume(dropsState) === true
    if (!dropsState || (process.status !== "running" && process.status !== "passive")) return false
    // the reset replaces any row, and would take along the end of an outdated copy
    if (process.ending.isUnconfirmed) return false
    process.ending.dropSends()
    this.#startAgain("Ended", "", undefined, false)
    return true
  }

  // ---- restart

  /** Restarts from `kept`, or else from the args. `counts`: towards the restart limit. */
  #startAgain(reason: RestartReason, detail: string, kept: GivenState | undefined, counts: boolean): void {
    const process = this.#process
    if (reason === "Ended") this.#beginAnew()
    // a process that wakes has handled nothing since its state was given
    else if (process.status !== "waking") {
      process.snapshots?.voidUnstored()
      answersOf(process)?.running.clear()
      // without a state, a crash undoes nothing that an answer tells of
      installAttachments(process, { ...kept, answers: process.type.hasState ? kept?.answers : answersOf(process) })
    }
    for (const turn of process.handlers.turns) turn.annul()
    process.become("restarting")
    if (process.late !== undefined) process.arrival.endLate()
    process.snapshots?.giveUpAnswers()
    process.ending.setDue(false)
    process.handlers.takeCrash()
    process.cease()
    this.#fiber = Effect.runForkWith(process.type.context)(this.#restart(reason, detail, kept, counts))
  }

  #restart(reason: RestartReason, why: string, kept: GivenState | undefined, counts: boolean): Effect.Effect<void> {
    const process = this.#process
    return Effect.gen({ self: this }, function* () {
      yield* process.code.interruptHandlers()
      yield* process.code.close(reason)
      process.code.abandonClosing()
      if (process.spec.restart === "temporary" && reason === "Crashed" && !process.ending.staysForSends()) {
        if (yield* process.ending.commit() ?? Exit.succeed(true)) return process.owner.ended(process, "Crashed", why)
      }
      for (;; counts = true) {
        const budget = this.#budget ??= new RestartBudget()
        if (counts && !(yield* budget.allow(process.options, process.owner.nowMs()))) {
          if (process.hosted.names !== "durable") return process.owner.ended(process, "GivenUp", why)
          this.#pausedWith = kept
          const dropsState = yield* this.#pause(budget, why)
          this.#pausedWith = undefined
          if (dropsState) {
            kept = undefined
            process.ending.dropSends()
            this.#beginAnew()
          }
        }
        const epoch = process.status === "restarting" ? process.owner.renew(process) : undefined
        if (epoch === undefined) return
        this.#isFollowing = false
        process.rise(epoch)
        const exit = yield* Effect.exit(process.code.start(kept))
        if (process.status !== "restarting") return yield* process.code.close("Superseded")
        if (exit._tag === "Success") {
          process.snapshots?.beginAnew()
          return process.beginServing(process.epoch)
        }
        why = describe(exit)
        process.owner.crashed(process, exit)
      }
    })
  }

  /** Drops the state and the answers before a start from the args. Timers and sends stay, and so does a `stop` that ends the name. */
  #beginAnew(): void {
    const process = this.#process
    const agenda = agendaOf(process)
    const isStopping = agenda?.isStopping === true && process.spec.restart !== "permanent"
    installAttachments(process, { agenda: agenda && { ...agenda, isStopping }, ledger: ledgerOf(process) })
    process.snapshots?.forget()
  }

  // ---- pause

  /** Refuses messages until the pause is over; returns whether the state is to be dropped. */
  #pause(budget: RestartBudget, why: string): Effect.Effect<boolean> {
    const process = this.#process
    const paused = budget.pause(why, process.owner.nowMs())
    process.owner.paused?.(process, why, budget.pauseMs)
    for (const envelope of process.takeWaiting()) envelope.answer(this.refusal!)
    return paused
  }

  /** The reply to all messages while the process pauses after too many crashes. */
  get refusal(): Exit.Exit<never, CallError> | undefined {
    const why = this.#budget?.pausedBy
    if (why === undefined || this.#process.status !== "restarting") return undefined
    const detail = `it has crashed too often, and pauses. This message was not handled. Its last crash: ${why}`
    return callError(this.#process, "Crashed", detail)
  }

  /** Ends a pause for a move, with the state from which it would restart. If the move fails, it starts here. */
  freezePaused(): boolean {
    const process = this.#process
    const epoch = this.refusal !== undefined ? process.owner.renew(process) : undefined
    if (epoch === undefined) return false
    this.#fiber?.interruptUnsafe()
    process.rise(epoch)
    process.arrival.startLate({ from: process.owner.node.section, state: this.#pausedWith, tried: [] })
    process.become("frozen")
    return true
  }

  // ---- wake-up

  wake(): void {
    const process = this.#process
    if (process.status !== "waking") process.become("waking")
    const { late } = process
    const before = this.endStart()
    const wake = Effect.gen({ self: this }, function* () {
      yield* before
      const closed = process.code.awaitClosed()
      // the old resources are released before `init` acquires them again
      if (closed !== undefined) yield* closed
      // a finalizer may have called `stop`, or changed the state
      if (process.isStopDue) return process.ending.stop()
      const state = late !== undefined ? late.state : process.type.hasState ? capture(process) : undefined
      const exit = yield* Effect.exit(process.code.start(state))
      if (process.status !== "waking") return yield* process.code.close("Superseded")
      if (exit._tag === "Success") {
        if (process.late !== undefined) process.arrival.endLate()
        return process.beginServing(process.epoch)
      }
      process.owner.crashed(process, exit)
      // read again: `tried` may have grown meanwhile
      const isMoved = process.late !== undefined && process.late.from !== process.owner.node.section
      if (isMoved && process.owner.moveOn(process, process.late!, describe(exit))) return
      this.#startAgain("Crashed", describe(exit), state, true)
    })
    this.#fiber = Effect.runForkWith(process.type.context)(wake)
  }

  // ---- interruption

  interrupt(): void {
    this.#fiber?.interruptUnsafe()
  }

  /** Interrupts a restart or wake-up, and waits for an uninterruptible `acquire`, up to the limit, to release its result. */
  endStart(limitMs = Infinity): Effect.Effect<void> {
    this.interrupt()
    if (!this.isOpening) return Effect.void
    const duration = Math.min(limitMs, this.#process.options.shutdownTimeoutMs)
    return Effect.timeoutOrElse(Effect.asVoid(Fiber.await(this.#fiber!)), { duration, orElse: () => Effect.void })
  }

  /** Whether a restart or wake-up is in its `acquire` or `init`. */
  get isOpening(): boolean {
    return this.#process.code.isResident && this.#fiber !== undefined && this.#fiber.pollUnsafe() === undefined
  }
}
