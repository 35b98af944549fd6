/**
 * Runs the middleware that a message declares (`Rpc.middleware`) around its handler, at the process, whichever way the
 * message came. Middleware is looked up among the services of the process type's layer.
 *
 * - If a declared middleware is missing, the message is rejected, since its handler must not run unprotected.
 * - A middleware that dies before the handler has begun fails the message, but doesn't crash the process, since nothing
 *   has changed.
 * - Each message has a scope of its own, which closes with its reply, or with its stream. The handler still uses the
 *   scope of the process.
 * - The rejection of a cast or of a timer's message is logged, since no caller gets the error. The messages of timers
 *   have no headers.
 * - The middleware of a view runs outside the mailbox, when a follower begins, and again at an interval.
 */
import { Cause, Context, Duration, Effect, Exit, Scope, Stream } from "effect"
import { Headers } from "effect/http"
import { Rpc, RpcMessage, type RpcMiddleware } from "effect/rpc"
import { labelOf, type Message } from "../../model/hosted/hostedSworm.ts"
import type { StateView } from "../../Process.ts"
import { describe } from "../../util/describe.ts"
import { withOwnServices } from "../../util/effect/ownServices.ts"
import { warn, withLogSubject } from "../../util/log.ts"
import type { ProcessBase } from "../processBase.ts"
import { callError, type Envelope, rejectInTurn } from "./envelope.ts"
import { notRun } from "./notRunErrors.ts"

type Middleware = RpcMiddleware.RpcMiddleware<unknown, unknown, unknown>
type HandlerEffect = Effect.Effect<unknown, unknown>

/** Web servers recognize this text in the `detail` of an error. */
const DIED_BEFORE_HANDLER = "died, and the handler has not run"

/** Whether the `detail` of a `Crashed` error says that a middleware has died before it admitted the message. */
export const isMiddlewareDeath = (detail: string): boolean =>
  detail.startsWith('the middleware of "') && detail.includes(DIED_BEFORE_HANDLER)

const serviceOf = (context: Context.Context<never>, service: RpcMiddleware.AnyService): Middleware | undefined =>
  Context.getOrUndefined(context, service) as Middleware | undefined

/** Returns the keys of a message's middleware that the context doesn't provide. */
export const missingMiddleware = (
  { middleware = [] }: Message,
  context: Context.Context<never>
): ReadonlyArray<string> =>
  middleware.filter((service) => serviceOf(context, service) === undefined).map(({ key }) => key)

/** Runs a handler within the middleware of its message. */
export const runInMiddleware = (
  process: Pick<ProcessBase, "name" | "node" | "sworm" | "type" | "warn">,
  envelope: Omit<Envelope, "answer" | "chain" | "forward" | "from">,
  scope: Scope.Scope,
  handle: () => HandlerEffect
): HandlerEffect => {
  const { headers = Headers.empty, message, payload } = envelope
  const { context } = process.type
  const missing = missingMiddleware(message, context)
  if (missing.length > 0) {
    const detail = `"${labelOf(message)}" is refused, since its middleware "${missing[0]}" is not provided on this node`
    return rejectInTurn(envelope, notRun(process.name, "UnknownMessage", detail))
  }
  let isAdmitted = false
  const handler = Effect.suspend(() => {
    isAdmitted = true
    const result = handle()
    return Effect.provideService(
      message.isStream ? provideServicesToStream(result as never) : result,
      Scope.Scope,
      scope
    )
  })
  const options = {
    client: new Rpc.ServerClient(0),
    requestId: RpcMessage.RequestId(0),
    remoteParentSpan: envelope.span?._tag === "ExternalSpan" ? envelope.span : undefined,
    rpc: message.rpc!,
    payload,
    headers
  }
  const wrappedHandler = Effect.suspend(() =>
    message.middleware!.reduce(
      (inner: HandlerEffect, service) => serviceOf(context, service)!(inner as never, options) as HandlerEffect,
      handler
    )
  )
  const result = Effect.catchCause(wrappedHandler, (cause) => {
    // If the middleware of a timer's message dies, the defect is passed on and crashes the process, since a timer is
    // retried only after a crash.
    if (isAdmitted || envelope.firing !== undefined || !Cause.hasDies(cause)) return Effect.failCause(cause)
    const detail = `the middleware of "${labelOf(message)}" ${DIED_BEFORE_HANDLER}: ${describe(Exit.failCause(cause))}`
    process.warn(`A message to "${process.name}" of "${process.sworm}" has failed: ${detail}`, "middleware")
    return callError(process, "Crashed", detail)
  })
  const scopedHandler = message.isStream ? scopedStream(result as never) : Effect.scoped(result)
  if (envelope.expectsResponse !== false && envelope.timer === undefined) return scopedHandler
  return Effect.tapCause(scopedHandler, (cause) => {
    if (isAdmitted) return Effect.void
    const timerNote = envelope.timer === undefined ? "" : ", which a timer has sent without headers,"
    const text = `"${
      labelOf(message)
    }" to "${process.name}" of "${process.sworm}"${timerNote} was refused by its middleware`
    return withLogSubject(process, warn(`${text}: ${describe(Exit.failCause(cause))}`))
  })
}

/** Runs a handler once the precondition of its message, if there is one, has succeeded. */
export const afterPrecondition = (
  process: { readonly self: object },
  { precondition }: Message,
  handle: () => HandlerEffect
): HandlerEffect => precondition === undefined ? handle() : Effect.flatMap(precondition(process.self), handle)

type ElementStream = Stream.Stream<unknown, unknown>

/**
 * How long one access check by a view's middleware may take. After a timeout, the follower's node opens the stream
 * again.
 */
const RECHECK_TIMEOUT_MS = 30_000

/** Gives the frames of a view to one follower, for as long as the view's middleware admits it. */
export const protectView = (
  process: ProcessBase,
  envelope: Envelope,
  { recheckEvery = Infinity }: StateView,
  frames: ElementStream
): ElementStream => {
  const request = { ...envelope, payload: { name: process.name } }
  const checkAccess = Effect.flatMap(
    Effect.scope,
    (scope) => runInMiddleware(process, request, scope, () => Effect.succeed(Stream.empty))
  ).pipe(
    Effect.flatMap((emptyStream) => Stream.runDrain(emptyStream as ElementStream)),
    Effect.scoped,
    Effect.timeoutOrElse({
      duration: RECHECK_TIMEOUT_MS,
      orElse: () => callError(process, "Timeout", "the middleware of the view has not answered")
    }),
    (check) => withOwnServices(check, process.type.context)
  )
  const recheckForever = Effect.forever(Effect.delay(checkAccess, Duration.fromInputUnsafe(recheckEvery)))
  return Stream.unwrap(Effect.as(checkAccess, Stream.interruptWhen(frames, recheckForever)))
}

/** Provides the services of the middleware to a reply stream, for as long as the stream is read. */
const provideServicesToStream = (stream: Effect.Effect<ElementStream, unknown>): HandlerEffect =>
  Effect.contextWith((context: Context.Context<never>) => Effect.map(stream, Stream.provideContext(context)))

const scopedStream = (stream: Effect.Effect<ElementStream, unknown, Scope.Scope>): HandlerEffect =>
  Effect.suspend(() => {
    const streamScope = Scope.makeUnsafe()
    return Effect.provideService(stream, Scope.Scope, streamScope).pipe(
      Effect.onError((cause) => Scope.close(streamScope, Exit.failCause(cause))),
      Effect.map(Stream.onExit((exit) => Scope.close(streamScope, exit)))
    )
  })
