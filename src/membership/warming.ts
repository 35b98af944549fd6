/**
 * Warming: a node that has just started knows no names yet, so look-ups and registrations wait until it has been synced
 * once, within a time limit.
 */
import { Effect, Stream } from "effect"
import type { Members } from "./backend.ts"

const LIMIT_MS = 5000
/** The limit for a program that waits until its node is ready. */
export const AWAIT_SYNCED_MS = 30_000
/** How often it gets as much time again. */
const MAX_EXTENSIONS = 20

export class Warming {
  readonly #members: Members
  #isHere = false

  constructor(members: Members) {
    this.#members = members
  }

  /** Whether this node has ever been synced. */
  get isHere(): boolean {
    return this.#isHere ||= this.#members.self().synced
  }

  /** Waits until this node is synced, without a limit. */
  readonly synced: Effect.Effect<void> = Effect.suspend(() =>
    Stream.fromEffect(Effect.void).pipe(
      Stream.merge(Stream.map(this.#members.changes, () => undefined)),
      Stream.filter(() => this.#members.self().synced),
      Stream.take(1),
      Stream.runDrain
    )
  )

  /** Waits until this node has been synced, within the time limit. */
  readonly awaited: Effect.Effect<void> = Effect.suspend(() =>
    this.isHere ? Effect.void : Effect.raceFirst(this.synced, Effect.sleep(LIMIT_MS))
  )

  /**
   * Waits until this node is synced, for as long as `arrived` rises: it may take minutes to learn millions of names. Returns
   * `false` once it has not risen within the limit.
   */
  whileArriving(arrived: () => number): Effect.Effect<boolean> {
    const wait = (before: number, extensions: number): Effect.Effect<boolean> =>
      Effect.timeoutOrElse(Effect.as(this.synced, true), {
        duration: AWAIT_SYNCED_MS,
        orElse: () => {
          const now = arrived()
          return now > before && extensions > 0 ? wait(now, extensions - 1) : Effect.succeed(false)
        }
      })
    return Effect.suspend(() => wait(arrived(), MAX_EXTENSIONS))
  }

  /** Reads a value once this node has been synced. */
  known<A>(read: () => A): Effect.Effect<A> {
    return this.isHere ? Effect.sync(read) : Effect.andThen(this.awaited, Effect.sync(read))
  }

  /** Starts a stream once this node has been synced. */
  knowing<A>(stream: Stream.Stream<A>): Stream.Stream<A> {
    return this.isHere ? stream : Stream.unwrap(Effect.as(this.awaited, stream))
  }
}
