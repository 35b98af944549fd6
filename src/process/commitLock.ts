/** Runs the commits of a process one at a time, and keeps them back for reads that a commit has overtaken before. */
import { Effect, Latch, Semaphore } from "effect"

export class CommitLock {
  readonly #permit = Semaphore.makeUnsafe(1)
  #readers = 0
  /** Closed while there are readers. A semaphore isn't fair, so a busy process would never give them its permit. */
  #gate: Latch.Latch | undefined

  write<A>(commit: Effect.Effect<A>): Effect.Effect<A> {
    const alone = this.#permit.withPermit(commit)
    return this.#readers === 0 ? alone : this.#gate!.whenOpen(alone)
  }

  /** Waits for the commits that have begun. Reads don't wait for each other. */
  read<A, E>(read: Effect.Effect<A, E>): Effect.Effect<A, E> {
    const gate = this.#gate ??= Latch.makeUnsafe()
    return Effect.acquireUseRelease(
      Effect.suspend(() => ++this.#readers === 1 ? gate.close : Effect.void),
      () => Effect.andThen(this.#permit.withPermit(Effect.void), read),
      () => --this.#readers === 0 ? gate.open : Effect.void
    )
  }
}
