/**
 * A _reader_ is a read-only message or a stream that uses collections concurrently with the turns. If an operation on a
 * collection fails, the reader is interrupted, and its message fails with that error even if its code handles the
 * interruption.
 */
import { Context, Deferred, Effect, Exit } from "effect"
import type { CallError } from "../../SwormError.ts"

/** How often a handler is retried if its collection is cleared between two pages of a read. */
const MAX_REPETITIONS = 10

/**
 * A `Deferred` that fails with the first collection error of a read-only message or a stream, or succeeds when that
 * message has finished.
 */
export type EntryReader = Deferred.Deferred<void, CallError>

/**
 * The `Deferred` through which a failed collection read is reported to the read-only message or stream that runs on the
 * current fiber.
 */
export const CurrentReader: Context.Reference<EntryReader | undefined> = Context.Reference("sworm/CurrentReader", {
  defaultValue: (): EntryReader | undefined => undefined
})

type ReadHandler = Effect.Effect<unknown, unknown>

/**
 * Runs the handler of a read-only message that may read collections. If such a read fails, the message fails or is
 * retried.
 */
export const runReadOnlyHandler = (handle: () => ReadHandler, repetitions = 0): ReadHandler => {
  const handled = handle()
  if (Exit.isExit(handled)) return handled
  const reader: EntryReader = Deferred.makeUnsafe()
  const mayRepeat = ({ code }: CallError): boolean => code === "Stopped" && repetitions < MAX_REPETITIONS
  return Effect.provideService(handled, CurrentReader, reader).pipe(
    Effect.exit,
    Effect.ensuring(Deferred.succeed(reader, undefined)),
    Effect.tap(Deferred.await(reader)),
    Effect.catchIf(mayRepeat, () => Effect.succeed(runReadOnlyHandler(handle, repetitions + 1))),
    Effect.flatten
  )
}
