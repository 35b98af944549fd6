/** Resources of a resident process: its scope, the fiber of `run`, and the reply streams that are being read. */
import { Cause, Context, Deferred, Effect, Exit, Fiber, Scope, Stream } from "effect"
import type { StopReason } from "../Process.ts"
import { hasCollections } from "../model/hosted/collections.ts"
import type { HostedType } from "../model/hosted/hosted.ts"
import { textOf } from "../protocol/wire/failures.ts"
import { CallError } from "../SwormError.ts"
import { openStream } from "../util/openStream.ts"
import { afterSteps } from "../util/afterSteps.ts"
import { type CallingProcess, CurrentProcess } from "./currentProcess.ts"
import { CurrentReader, type EntryReader } from "./readers.ts"
import { ImmediateWriter, type StreamWriter } from "./streamWriter.ts"
import { CurrentWriter, isInterrupted } from "./processImage.ts"

/** How long a stream that has stopped its own process may go on, for its last elements. */
const AFTER_STOP_MS = 1000

type ReplyStream = Stream.Stream<unknown, unknown>

/** Created when the process's code first needs a fiber: for most processes it never does. */
export class Resources {
  readonly scope: Scope.Closeable = Scope.makeUnsafe()
  /** Services for the process's code: those of its layer, its scope, and `CurrentProcess`. */
  readonly context: Context.Context<never>
  readonly inLayer: HostedType["inLayer"]
  /** Fiber of `run`. */
  #run: Fiber.Fiber<unknown, unknown> | undefined
  #mainFiber: Fiber.Fiber<unknown, unknown> | undefined
  #streamsEnded: Deferred.Deferred<never, CallError> | undefined
  /** The number of reply streams that are being read. */
  #readStreams = 0
  /** The writers of those streams, in an `"eachCall"` process. */
  #streamWriters: Set<StreamWriter> | undefined

  constructor({ context: services, inLayer }: HostedType, process: CallingProcess) {
    this.inLayer = inLayer
    this.context = Context.add(Context.add(services, Scope.Scope, this.scope), CurrentProcess, process)
  }

  get hasRun(): boolean {
    return this.#run !== undefined
  }

  get hasReadStreams(): boolean {
    return this.#readStreams > 0
  }

  get streamWriters(): ReadonlyArray<StreamWriter> {
    return [...this.#streamWriters ?? []]
  }

  /** Whether there is nothing to interrupt or finalize. */
  get isEmpty(): boolean {
    return this.#run === undefined && this.scope.state._tag === "Empty"
  }

  /** Whether it has ever answered with a stream, which may begin later. */
  get hasStreamed(): boolean {
    return this.#streamsEnded !== undefined
  }

  /** Starts `run`, unless it is active. `failed` is called if it ends with a failure by itself. */
  run(run: Effect.Effect<unknown, unknown>, failed: (exit: Exit.Failure<unknown, unknown>) => void): void {
    if (this.#run !== undefined) return
    const fiber = this.#run = this.inLayer(() => Effect.runForkWith(this.context)(this.asMain(run)))
    fiber.addObserver((exit) => {
      if (this.#run !== fiber) return
      this.#run = undefined
      if (exit._tag === "Failure") failed(exit)
    })
  }

  /** The fiber of `init`, and later that of `run`. */
  get mainFiber(): Fiber.Fiber<unknown, unknown> | undefined {
    return this.#mainFiber
  }

  asMain<A, E>(code: Effect.Effect<A, E>): Effect.Effect<A, E> {
    return Effect.withFiber((fiber) => {
      this.#mainFiber = fiber
      return code
    })
  }

  stopRun(): Effect.Effect<void> {
    return Effect.suspend(() => {
      const fiber = this.#run
      this.#run = undefined
      return fiber === undefined ? Effect.void : Fiber.interrupt(fiber)
    })
  }

  /** Ties a reply stream to the resources: it fails with `Stopped` when they are closed. */
  open({ image, isAtomic, name, type }: CallingProcess, stream: ReplyStream, writer?: StreamWriter): ReplyStream {
    const immediate = !isAtomic && type.hasKeys === true ? new ImmediateWriter(image) : undefined
    const context = Context.add(this.context, CurrentWriter, writer ?? immediate)
    const closed = this.#streamsEnded ??= Deferred.makeUnsafe()
    return openStream((onEnd) => {
      const reader: EntryReader | undefined = hasCollections(type) ? Deferred.makeUnsafe() : undefined
      this.#readStreams++
      if (writer !== undefined) (this.#streamWriters ??= new Set()).add(writer)
      onEnd(() => {
        this.#readStreams--
        if (writer !== undefined) this.#streamWriters!.delete(writer)
        if (reader !== undefined) Deferred.doneUnsafe(reader, Exit.void)
        writer?.end()
      })
      const fail = (cause: Cause.Cause<unknown>): Effect.Effect<never, unknown> => {
        // An interruption inside the stream must not interrupt its reader.
        if (isInterrupted(Exit.failCause(cause))) {
          cause = Cause.fail(new CallError({ name, reason: "Stopped", detail: "the stream was interrupted" }))
        }
        const reason = cause.reasons[0]
        // a stream that dies fails for its reader; the process continues
        return reason?._tag === "Die"
          ? Exit.fail(new CallError({ name, reason: "Crashed", detail: textOf(reason.defect) }))
          : Exit.failCause(writer === undefined ? cause : Cause.map(cause, (error) => writer.errorOf(error)))
      }
      const elements = afterSteps(stream, (exit) => {
        // a fallback after a failed read can be faster than `interruptWhen`
        if (reader !== undefined && Deferred.isDoneUnsafe(reader)) return Effect.never
        const outcome = writer?.stored(exit) ?? exit
        return outcome === exit && exit._tag === "Success" ? exit : Effect.catchCause(outcome, fail)
      })
      const grace = () => writer?.hasStopped === true ? Effect.sleep(AFTER_STOP_MS) : Effect.void
      const ended = Effect.tapError(Deferred.await(closed), grace)
      const cut = reader === undefined ? ended : Effect.raceFirst(ended, Deferred.await(reader))
      return elements.pipe(
        Stream.provideContext(reader === undefined ? context : Context.add(context, CurrentReader, reader)),
        Stream.interruptWhen(Effect.catchCause(cut, fail))
      )
    })
  }

  endStreams(name: string, reason: StopReason): void {
    if (this.#streamsEnded === undefined) return
    const detail = `the stream's process was closed (${reason}): call again`
    Deferred.doneUnsafe(this.#streamsEnded, Exit.fail(new CallError({ name, reason: "Stopped", detail })))
    // the process serves again if its move fails
    this.#streamsEnded = Deferred.makeUnsafe()
  }
}

/**
 * Runs the hook, then closes the scope. Completes when that is done, or after the timeout. A fiber in the background does
 * the work, so that slow finalizers can continue after the timeout; it completes `closed` at the end.
 */
export const closeInTime = (
  { context, inLayer, scope }: Resources,
  hook: Effect.Effect<unknown, unknown>,
  timeoutMs: number,
  closed: Deferred.Deferred<void>,
  exit: Exit.Exit<unknown, unknown> = Exit.void
): Effect.Effect<void> => {
  const closing = Effect.andThen(Effect.ignoreCause(hook), Effect.ignoreCause(Scope.close(scope, exit)))
  inLayer(() => Effect.runForkWith(context)(Effect.ensuring(closing, Deferred.succeed(closed, undefined))))
  return closedInTime(closed, timeoutMs)
}

export const closedInTime = (closed: Deferred.Deferred<void>, timeoutMs: number): Effect.Effect<void> =>
  Deferred.isDoneUnsafe(closed)
    ? Effect.void
    : Effect.timeoutOrElse(Deferred.await(closed), { duration: timeoutMs, orElse: () => Effect.void })
