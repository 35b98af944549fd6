/** Streams that hold a resource while they are read. */
import { Effect, Stream } from "effect"

/** Registers the function that releases a stream's resource. */
export type OnEnd = (release: () => void) => void

/**
 * Opens a stream at its first read. `open` passes its release function to `onEnd`. That function also runs if the
 * reader is interrupted before the first element, where `Stream.ensuring` on the opened stream would come too late.
 */
export const openStream = <A, E, R>(open: (onEnd: OnEnd) => Stream.Stream<A, E, R>): Stream.Stream<A, E, R> =>
  Stream.suspend(() => {
    let release: (() => void) | undefined
    const openedStream = Stream.suspend(() => open((finalizer) => void (release = finalizer)))
    return Stream.ensuring(openedStream, Effect.sync(() => release?.()))
  })
