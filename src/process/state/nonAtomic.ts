/**
 * The image and the timers of a process that has periodic snapshots, or none. `atomic.ts` has those of a process that
 * stores each turn.
 *
 * - The process's claim holds the timers, and is updated immediately after each change. A timer is consumed however its
 *   handler ends.
 * - Only a message with an idempotency key has a turn, which can be rolled back only while it runs.
 * - A crash may lose any change since the last snapshot, so no single change is tracked or reported.
 */
import type { Exit } from "effect"
import type { Timer } from "../../protocol/rules/claims.ts"
import type { Envelope } from "../messages/envelope.ts"
import { type TimedProcess, TimerScheduler } from "../timers/timerScheduler.ts"
import { ProcessImage, type Turn } from "./processImage.ts"
import * as List from "../../protocol/rules/timers.ts"

/** Holds the state and the other data of a process that doesn't store each turn. */
export class NonAtomicImage extends ProcessImage {
  get committedTimers(): List.TimerList {
    return this.timers
  }

  protected get timerStateToStore(): undefined {
    return undefined
  }

  protected get recordsChanges(): boolean {
    return this.history.turns.length > 0
  }

  protected get lastIrreversibleVersion(): number {
    return 0
  }

  override endTurn(turn: Turn): void {
    super.endTurn(turn)
    if (this.history.turns.length === 0) this.writableHistory.forgetUpTo(Infinity)
  }

  // These methods do nothing, because only a process that stores each turn needs them.
  markStopping(): void {}
  closed(): void {}
  protected beforeChangeOutsideTurn(): void {}
  protected retainEncodedState(): void {}
  protected recovered(): void {}
}

/** Manages the timers of a process that doesn't store each turn. The process's claim holds the timers. */
export class NonAtomicTimerScheduler<P extends TimedProcess<P>> extends TimerScheduler<P> {
  protected claimHasNextTick(): boolean {
    return false
  }

  protected isYetToFire(): boolean {
    return this.process.isFree
  }

  /** A replaced timer still fires once if its message is already queued or being handled. */
  protected mustStillFire(replaced: Timer): boolean {
    return this.hasMessageOf(replaced)
  }

  protected get isMerged(): boolean {
    return false
  }

  protected changed(): void {
    this.publish()
  }

  handlerEnded(envelope: Envelope, exit: Exit.Exit<unknown, unknown>): void {
    const { image } = this.process
    const { length } = image.timers
    this.consume(envelope, exit)
    // The claim isn't updated after each tick of a timer with a short period, since the next tick can be computed from
    // any earlier tick.
    const isShortTick = List.hasShortPeriod(envelope.firing!) && image.timers.length === length
    if (!isShortTick) this.publish()
  }

  timerDied(firing: Timer, detail: string): boolean {
    const dropped = List.isRepeated(firing) ? "this run is dropped" : "is dropped"
    const advice = "only types with a state that store or replicate each change try again."
    this.report(firing, `has crashed its process, and ${dropped}: ${advice} ${detail}`, true)
    // The timer has not done its work, which may have been to set the next one.
    this.releaseIdOfInit(undefined, List.userTimerId(firing))
    return true
  }
}
