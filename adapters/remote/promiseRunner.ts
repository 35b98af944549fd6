/** Turns effects into promises with typed errors, and streams into async iterables. */
import { Cause, Effect, Exit, Pull, Scope, Stream } from "effect"

/** Options of one call or stream. */
export interface AbortOptions {
  /**
   * Aborts the call or stream, and interrupts its handler.
   *
   * The promise rejects with the signal's reason, even if you use `result`, but the call may already have been executed.
   */
  readonly signal?: AbortSignal | undefined
}

/** The response to a call, or its typed error. */
export type CallResult<A, E> =
  | { readonly ok: true; readonly value: A; readonly error?: undefined }
  | { readonly ok: false; readonly value?: undefined; readonly error: E }

/** The promise of a response. It rejects with the typed error itself, so you can distinguish errors with `instanceof`. */
export interface CallPromise<out A, out E> extends Promise<A> {
  /** Resolves to the response or the typed error, instead of rejecting. It still rejects if the call is aborted. */
  readonly result: () => Promise<CallResult<A, E>>
}

/** A client or a node that runs effects until it is closed. */
export interface PromiseRunner {
  readonly isOpen: () => boolean
  readonly run: <A>(
    effect: Effect.Effect<A, unknown>,
    signal: AbortSignal | undefined
  ) => Promise<Exit.Exit<A, unknown>>
  /** Returns the error for an effect that was interrupted because the runner has closed. */
  readonly closed: (name: string, mayHaveRun: boolean) => object
}

/** Runs an effect on behalf of the process with this name, and returns a promise of its result. */
export type RunAsPromise = <A>(
  name: string,
  effect: Effect.Effect<A, unknown>,
  options?: AbortOptions
) => CallPromise<A, unknown>

/** Returns a function that runs effects on this runner, and turns them into promises. */
export const makeRunAsPromise = (runner: PromiseRunner): RunAsPromise =>
<A>(
  name: string,
  effect: Effect.Effect<A, unknown>,
  { signal }: AbortOptions = {}
): CallPromise<A, unknown> => {
  const isOpen = runner.isOpen()
  const runToResult = async (): Promise<CallResult<A, unknown>> => {
    signal?.throwIfAborted()
    const exit = await runner.run(effect, signal)
    if (exit._tag === "Success") return { ok: true, value: exit.value }
    signal?.throwIfAborted()
    if (Cause.hasDies(exit.cause)) throw Cause.squash(exit.cause)
    // A closed runner never reopens, so the flag `isClosed` makes `isRetryable` return `false`.
    const error = Cause.hasInterruptsOnly(exit.cause)
      ? Object.assign(runner.closed(name, isOpen), { isClosed: true })
      : Cause.squash(exit.cause)
    return { ok: false, error }
  }
  const result = runToResult()
  const reply = result.then(({ error, ok, value }) => ok ? value : Promise.reject(error))
  return Object.assign(reply, {
    result: () => {
      // The caller handles the error through `result`, so `reply` must not cause an unhandled rejection.
      reply.catch(() => {})
      return result
    }
  })
}

/** Converts a stream to an async iterable. Each loop opens the stream anew, and leaving the loop ends the stream. */
export const iterableOf = (
  call: RunAsPromise,
  name: string,
  stream: Stream.Stream<unknown, unknown>,
  options: AbortOptions = {}
): AsyncIterable<unknown> => ({
  async *[Symbol.asyncIterator]() {
    const streamScope = Scope.makeUnsafe()
    const closeStream = (): void => void Effect.runFork(Scope.close(streamScope, Exit.void))
    options.signal?.addEventListener("abort", closeStream)
    try {
      const pull = await call(name, Scope.provide(Stream.toPull(stream), streamScope), options)
      const next = Pull.catchDone(pull, () => Effect.undefined)
      for (let values; (values = await call(name, next, options)) !== undefined;) {
        for (const value of values) {
          options.signal?.throwIfAborted()
          yield value
        }
      }
    } finally {
      options.signal?.removeEventListener("abort", closeStream)
      closeStream()
    }
  }
})
