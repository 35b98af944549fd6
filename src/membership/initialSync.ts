/**
 * A node that has just started is _warming_: it knows no names yet. Lookups and registrations therefore wait, up to a
 * time limit, until the node has synced for the first time. While the node waits for silent peers, operations are held,
 * and their time limits begin afterwards.
 */
import { Effect, Stream } from "effect"
import { repeatWhile } from "../util/time/pollingLoops.ts"
import type { Members } from "./backend.ts"

const WARMING_TIMEOUT_MS = 5000
const HOLD_POLL_MS = 50
/** The timeout for a program that waits until its node is ready. */
export const AWAIT_SYNCED_MS = 30_000
/**
 * The maximum number of times that the wait for this node to sync is extended by `AWAIT_SYNCED_MS`, while names are
 * still arriving.
 */
const MAX_EXTENSIONS = 20

/** Lets operations wait until this node has caught up with the cluster for the first time. */
export class InitialSync {
  readonly #members: Members
  #hasSynced = false

  constructor(members: Members) {
    this.#members = members
  }

  /** Whether this node has ever been synced. */
  get hasSynced(): boolean {
    return this.#hasSynced ||= this.#members.self().synced
  }

  /** Waits until this node is synced, without a limit. */
  readonly untilSynced: Effect.Effect<void> = Effect.suspend(() =>
    Stream.fromEffect(Effect.void).pipe(
      Stream.merge(Stream.map(this.#members.changes, () => undefined)),
      Stream.filter(() => this.#members.self().synced),
      Stream.take(1),
      Stream.runDrain
    )
  )

  /** Returns the wait that must precede an operation while this node can't tell yet whether a cluster exists. */
  readonly hold = (): Effect.Effect<void> | undefined => this.#isHolding() ? this.#awaitEndOfHold : undefined

  readonly #isHolding = (): boolean => !this.hasSynced && this.#members.awaitsSilentPeers?.() === true

  readonly #pollWhileHolding = repeatWhile(this.#isHolding, () => Effect.sleep(HOLD_POLL_MS))

  readonly #awaitEndOfHold = Effect.suspend(() =>
    this.#isHolding() ? Effect.raceFirst(this.untilSynced, this.#pollWhileHolding) : Effect.void
  )

  /** Waits until this node has synced, for at most `WARMING_TIMEOUT_MS` after a `hold`. */
  readonly untilSyncedOrTimeout: Effect.Effect<void> = Effect.suspend(() =>
    this.hasSynced
      ? Effect.void
      : Effect.raceFirst(this.untilSynced, Effect.andThen(this.#pollWhileHolding, Effect.sleep(WARMING_TIMEOUT_MS)))
  )

  /**
   * Waits until this node is synced, for as long as `arrivedCount` increases, since receiving millions of names may
   * take minutes. Returns `false` if the count has not increased for `AWAIT_SYNCED_MS`.
   */
  awaitWhileReceiving(arrivedCount: () => number): Effect.Effect<boolean> {
    const wait = (previousCount: number, extensions: number): Effect.Effect<boolean> =>
      Effect.timeoutOrElse(Effect.as(this.untilSynced, true), {
        duration: AWAIT_SYNCED_MS,
        orElse: () => {
          const count = arrivedCount()
          return count > previousCount && extensions > 0 ? wait(count, extensions - 1) : Effect.succeed(false)
        }
      })
    return Effect.suspend(() => wait(arrivedCount(), MAX_EXTENSIONS))
  }

  /** Reads a value once this node has been synced. */
  readWhenSynced<A>(read: () => A): Effect.Effect<A> {
    return this.hasSynced ? Effect.sync(read) : Effect.andThen(this.untilSyncedOrTimeout, Effect.sync(read))
  }

  /** Runs an effect once this node has been synced. */
  runWhenSynced<A>(effect: Effect.Effect<A>): Effect.Effect<A> {
    return Effect.suspend(() => this.hasSynced ? effect : Effect.andThen(this.untilSyncedOrTimeout, effect))
  }

  /** Starts a stream once this node has been synced. */
  streamWhenSynced<A>(stream: Stream.Stream<A>): Stream.Stream<A> {
    return this.hasSynced ? stream : Stream.unwrap(Effect.as(this.untilSyncedOrTimeout, stream))
  }
}
