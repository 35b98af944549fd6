/** Runs the commits of a process one at a time, and keeps them back for reads that a commit has overtaken before. */
import { Deferred, Effect, Exit, Latch } from "effect"
import { attempted } from "../util/done.ts"
import * as Plain from "../util/plain.ts"

const NONE: ReadonlyArray<never> = []
/** The queue of a commit that has found the lock free. All such commits can share one place, since none of them waits for it. */
const ALONE: readonly [Deferred.Deferred<void>] = [Deferred.makeUnsafe()]

type CommitBody<A> = () => Effect.Effect<A>

interface QueuedCommit<A> {
  readonly place: Deferred.Deferred<void>
  readonly requester: Plain.Requester<A, never>
}

export class CommitLock {
  /** The commit that runs, and those that wait. Each is completed when it is first. */
  #queue: ReadonlyArray<Deferred.Deferred<void>> = NONE
  #readers = 0
  /** Closed while there are readers. */
  #gate: Latch.Latch | undefined

  get isBusy(): boolean {
    return this.#queue.length > 0
  }

  write<A>(commit: CommitBody<A>): Effect.Effect<A> {
    const alone = this.#inOrder(commit)
    return this.#readers === 0 ? alone : this.#gate!.whenOpen(alone)
  }

  #inOrder<A>(commit: CommitBody<A>): Effect.Effect<A> {
    return Plain.request(this, this.#enter<A>, commit)
  }

  #enter<A>(requester: Plain.Requester<A, never>, commit: CommitBody<A>): Plain.Interruptible | undefined {
    const { isBusy } = this
    const place = isBusy ? Deferred.makeUnsafe<void>() : ALONE[0]
    this.#queue = isBusy ? [...this.#queue, place] : ALONE
    // A commit that has waited yields, so that the replies of the commit before it are sent first.
    const committed = isBusy
      ? Deferred.await(place).pipe(Effect.andThen(Effect.yieldNow), Effect.flatMap(commit))
      : attempted(commit)
    return Plain.start(requester.context, committed, this, this.#leave<A>, { place, requester })
  }

  #leave<A>(exit: Exit.Exit<A>, { place, requester }: QueuedCommit<A>): void {
    if (this.#queue.length === 1) this.#queue = NONE
    else this.#passOn(place)
    requester.answer(exit)
  }

  #passOn(place: Deferred.Deferred<void>): void {
    this.#queue = this.#queue.filter((other) => other !== place)
    if (this.#queue.length > 0) Deferred.doneUnsafe(this.#queue[0]!, Exit.void)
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
