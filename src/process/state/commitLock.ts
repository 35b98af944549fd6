/**
 * Runs the commits of a process one at a time. A read can also delay new commits, which it does when it is retried
 * because a commit has overtaken it.
 */
import { Deferred, Effect, Exit, Latch } from "effect"
import { catchAsDefect } from "../../util/effect/exits.ts"
import * as Fiberless from "../../util/effect/fiberless.ts"

const NONE: ReadonlyArray<never> = []
/** The queue of a commit that has found the lock free. All such commits share this entry, since none of them waits. */
const UNCONTENDED_QUEUE: readonly [Deferred.Deferred<void>] = [Deferred.makeUnsafe()]

type CommitBody<A> = () => Effect.Effect<A>

interface QueuedCommit<A> {
  readonly place: Deferred.Deferred<void>
  readonly requester: Fiberless.Requester<A, never>
}

/** A lock that serializes the commits of one process. */
export class CommitLock {
  /**
   * The running commit, followed by the waiting commits. Each `Deferred` completes when its commit reaches the front.
   */
  #queue: ReadonlyArray<Deferred.Deferred<void>> = NONE
  #readerCount = 0
  /** New commits wait at this latch while reads hold the lock. */
  #gate: Latch.Latch | undefined

  get isBusy(): boolean {
    return this.#queue.length > 0
  }

  write<A>(commit: CommitBody<A>): Effect.Effect<A> {
    const exclusiveCommit = this.#runInOrder(commit)
    return this.#readerCount === 0 ? exclusiveCommit : this.#gate!.whenOpen(exclusiveCommit)
  }

  #runInOrder<A>(commit: CommitBody<A>): Effect.Effect<A> {
    return Fiberless.request(this, this.#enter<A>, commit)
  }

  #enter<A>(requester: Fiberless.Requester<A, never>, commit: CommitBody<A>): Fiberless.Interruptible | undefined {
    const { isBusy } = this
    const place = isBusy ? Deferred.makeUnsafe<void>() : UNCONTENDED_QUEUE[0]
    this.#queue = isBusy ? [...this.#queue, place] : UNCONTENDED_QUEUE
    // A commit that has waited yields, so that the replies of the commit before it are sent first.
    const committed = isBusy
      ? Deferred.await(place).pipe(Effect.andThen(Effect.yieldNow), Effect.flatMap(commit))
      : catchAsDefect(commit)
    return Fiberless.start(requester.context, committed, this, this.#leave<A>, { place, requester })
  }

  #leave<A>(exit: Exit.Exit<A>, { place, requester }: QueuedCommit<A>): void {
    if (this.#queue.length === 1) this.#queue = NONE
    else this.#releaseToNext(place)
    requester.answer(exit)
  }

  #releaseToNext(place: Deferred.Deferred<void>): void {
    this.#queue = this.#queue.filter((other) => other !== place)
    if (this.#queue.length > 0) Deferred.doneUnsafe(this.#queue[0]!, Exit.void)
  }

  /**
   * Runs a read after the commits that have begun, and delays new commits meanwhile. Reads don't wait for each other.
   */
  read<A, E>(read: Effect.Effect<A, E>): Effect.Effect<A, E> {
    const gate = this.#gate ??= Latch.makeUnsafe()
    return Effect.acquireUseRelease(
      Effect.suspend(() => ++this.#readerCount === 1 ? gate.close : Effect.void),
      () => Effect.andThen(this.#runInOrder(() => Effect.void), read),
      () => --this.#readerCount === 0 ? gate.open : Effect.void
    )
  }
}
