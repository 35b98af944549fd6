/** Runs the commits of a process one at a time, and keeps them back for reads that a commit has overtaken before. */
import { Deferred, Effect, Exit, Latch } from "effect"
import { attempted } from "../util/done.ts"
import * as Plain from "../util/plain.ts"

const NONE: ReadonlyArray<never> = []

export class CommitLock {
  /** The commit that runs, and those that wait. Each is completed when it is first. */
  #queue: ReadonlyArray<Deferred.Deferred<void>> = NONE
  #readers = 0
  /** Closed while there are readers. */
  #gate: Latch.Latch | undefined

  get isBusy(): boolean {
    return this.#queue.length > 0
  }

  write<A>(commit: () => Effect.Effect<A>): Effect.Effect<A> {
    const alone = this.#inOrder(commit)
    return this.#readers === 0 ? alone : this.#gate!.whenOpen(alone)
  }

  #inOrder<A>(commit: () => Effect.Effect<A>): Effect.Effect<A> {
    return Plain.callback((answer, context) => {
      const place = Deferred.makeUnsafe<void>()
      this.#queue = this.#queue.length === 0 ? [place] : [...this.#queue, place]
      // one that has waited yields, so that the replies of the commit before it are sent first
      const committed = this.#queue.length === 1
        ? attempted(commit)
        : Deferred.await(place).pipe(Effect.andThen(Effect.yieldNow), Effect.flatMap(commit))
      return Plain.start(context, committed, (exit) => {
        this.#queue = this.#queue.length === 1 ? NONE : this.#queue.filter((other) => other !== place)
        if (this.#queue.length > 0) Deferred.doneUnsafe(this.#queue[0]!, Exit.void)
        answer(exit)
      })
    })
  }

  /** Waits for the commits that have begun. Reads don't wait for each other. */
  read<A, E>(read: Effect.Effect<A, E>): Effect.Effect<A, E> {
    const gate = this.#gate ??= Latch.makeUnsafe()
    return Effect.acquireUseRelease(
      Effect.suspend(() => ++this.#readers === 1 ? gate.close : Effect.void),
      () => Effect.andThen(this.#inOrder(() => Effect.void), read),
      () => --this.#readers === 0 ? gate.open : Effect.void
    )
  }
}
