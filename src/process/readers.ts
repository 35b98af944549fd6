/**
 * A reader is a message that uses collections beside the turns: one with `Reads`, or a stream. If an operation fails, the message
 * fails with that error, whatever its code makes of the interruption.
 */
import { Context, Deferred, Effect, Exit, Stream } from "effect"
import type { CallError } from "../SwormError.ts"
import { wrapSteps } from "../util/wrapSteps.ts"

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

type ReadStream = Stream.Stream<unknown, unknown>

/** The stream also fails with `ended`: a second `interruptWhen` would run it one more element ahead. */
export const streamAsReader = (ended: Effect.Effect<never, CallError>) => (stream: ReadStream): ReadStream =>
  Stream.suspend(() => {
    const reader: EntryReader = Deferred.makeUnsafe()
    // a fallback can be faster than `interruptWhen`
    const unlessFailed = <A>(exit: Exit.Exit<A, unknown>) => Deferred.isDoneUnsafe(reader) ? Effect.never : exit
    return wrapSteps(stream, (step) => Effect.flatMap(Effect.exit(step), unlessFailed)).pipe(
      Stream.interruptWhen(Effect.raceFirst(ended, Deferred.await(reader))),
      Stream.provideService(CurrentReader, reader),
      Stream.ensuring(Deferred.succeed(reader, undefined))
    )
  })
