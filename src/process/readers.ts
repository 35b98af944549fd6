/**
 * A reader is a message that uses collections beside the turns: one with `Reads`, or a stream. If an operation fails, the message
 * fails with that error, whatever its code makes of the interruption.
 */
import { Context, Deferred, Effect, Exit } from "effect"
import type { CallError } from "../SwormError.ts"

/** How often a handler is repeated whose collection was cleared between two pages. */
const MAX_REPETITIONS = 10

/** Fails with the first error, or succeeds when its message has ended. */
export type EntryReader = Deferred.Deferred<void, CallError>

export const CurrentReader: Context.Reference<EntryReader | undefined> = Context.Reference("sworm/CurrentReader", {
  defaultValue: (): EntryReader | undefined => undefined
})

type ReadHandler = Effect.Effect<unknown, unknown>

export const asReader = (handle: () => ReadHandler, repetitions = 0): ReadHandler => {
  const handled = handle()
  if (Exit.isExit(handled)) return handled
  const reader: EntryReader = Deferred.makeUnsafe()
  const mayRepeat = ({ reason }: CallError): boolean => reason === "Stopped" && repetitions < MAX_REPETITIONS
  return Effect.provideService(handled, CurrentReader, reader).pipe(
    Effect.exit,
    Effect.ensuring(Deferred.succeed(reader, undefined)),
    Effect.tap(Deferred.await(reader)),
    Effect.catchIf(mayRepeat, () => Effect.succeed(asReader(handle, repetitions + 1))),
    Effect.flatten
  )
}
