/**
 * Calls the handler of a message, within its span, its turn, its middleware, the check of its idempotency key and its
 * precondition, in this order.
 */
import { Context, Effect, Exit, type Ref, Scope, Stream, Tracer } from "effect"
import { hasCollections } from "../../model/hosted/declaredCollections.ts"
import { type ErasedImplementation, labelOf, type Message } from "../../model/hosted/hostedSworm.ts"
import { whyUnknownMessage } from "../../model/hosted/typeMismatches.ts"
import type { Self } from "../../Process.ts"
import { nestingOf } from "../../protocol/wire/depthLimit.ts"
import { hasTracer } from "../../util/effect/traceContext.ts"
import { handlerEffect, handlerStream } from "../definition/returnValueChecks.ts"
import type { ProcessCode } from "../lifecycle/processCode.ts"
import { inHandlerSpan } from "../load/tracing.ts"
import type { OwnerOf } from "../owner.ts"
import { runReadOnlyHandler } from "../state/collectionReaders.ts"
import { withForkedSends } from "../state/forkedSends.ts"
import { withIndexCheck } from "../state/indexKeyCheck.ts"
import { stateToRead } from "../state/stateMisuseChecks.ts"
import type { TimerScheduler } from "../timers/timerScheduler.ts"
import { callError, type Envelope, isRead, NO_CHAIN, rejectInTurn } from "./envelope.ts"
import { ExplicitCommit } from "./explicitCommits.ts"
import { handleOnce, type KeyedProcess } from "./idempotentCalls.ts"
import { afterPrecondition, runInMiddleware } from "./middleware.ts"
import { notRun } from "./notRunErrors.ts"
import { type StreamingProcess, StreamWriter } from "./streamWriter.ts"

type InvocationEffect = Effect.Effect<unknown, unknown>

export interface InvokedProcess extends StreamingProcess, KeyedProcess {
  readonly owner: Pick<OwnerOf<this>, "deadlines" | "maxAnswerBytes" | "sends" | "spentKeysOf">
  readonly self: Self<unknown, never>
  readonly code: Pick<ProcessCode, "context" | "openStream">
  readonly handlers: StreamingProcess["handlers"] & { stateForReadOnlyMessage(envelope: Envelope): unknown }
  readonly timerScheduler: Pick<TimerScheduler<never>, "beginsFiring" | "handlerEnded" | "publish">
  readingSelf(state: Ref.Ref<unknown>): Self<unknown, never>
}

/** Calls the handler of a message. Returns an `Exit` if the handler is synchronous, and otherwise the effect to run. */
export const invoke = (process: InvokedProcess, envelope: Envelope): InvocationEffect =>
  envelope.span !== undefined || (envelope.timer !== undefined && hasTracer(process.type.context))
    ? inSpan(process, envelope)
    : inTurn(process, envelope)

/** Calls the handler of a stored send, in the turn of its delivery. */
export const invokeSent = (
  process: InvokedProcess,
  batch: Envelope,
  message: Message,
  payload: unknown
): InvocationEffect => {
  const { answer, forward } = batch
  const envelope: Envelope = { message, payload, from: undefined, chain: NO_CHAIN, answer, forward }
  const handled = inMiddleware(process, envelope)
  // A send whose key is spent is a duplicate, like one that gets a remembered response.
  const result = message.hasKey === true
    ? Effect.catch(handled, (error) => envelope.isSpent ? Exit.void : Exit.fail(error))
    : handled
  return message.isUninterruptible === true ? Effect.uninterruptible(result) : result
}

const inSpan = (process: InvokedProcess, envelope: Envelope): InvocationEffect =>
  inHandlerSpan(process, envelope, () => inTurn(process, envelope))

const inTurn = (process: InvokedProcess, envelope: Envelope): InvocationEffect => {
  const { message, span } = envelope
  if ((message.hasKey === true || process.isAtomic) && !isRead(envelope)) {
    // The payloads of sends and timers were checked when they were stored.
    const isUnchecked = process.isAtomic && message.isStoredSendsMessage !== true && envelope.firing === undefined
    const nestingError = isUnchecked ? nestingOf(envelope.payload) : undefined
    if (nestingError !== undefined) {
      return rejectInTurn(envelope, notRun(process.name, "Encoding", `its payload ${nestingError}`))
    }
    envelope.turn = process.image.beginTurn()
  }
  if (envelope.firing !== undefined && !process.timerScheduler.beginsFiring(envelope)) return Exit.void
  const isReader = isRead(envelope) && !message.isStream && hasCollections(process.type)
  const result = isReader ? runReadOnlyHandler(() => inMiddleware(process, envelope)) : inMiddleware(process, envelope)
  if (!message.isStream) {
    return message.isUninterruptible === true && !Exit.isExit(result) ? Effect.uninterruptible(result) : result
  }
  const writer = process.isAtomic && message.isRead !== true ? new StreamWriter(process, envelope) : undefined
  return Effect.mapEager(result as Effect.Effect<Stream.Stream<unknown, unknown>, unknown>, (stream) => {
    const traced = span === undefined ? stream : Stream.provideService(stream, Tracer.ParentSpan, span)
    return process.code.openStream(traced, writer)
  })
}

/** Calls a handler within the middleware of its message. */
const inMiddleware = (process: InvokedProcess, envelope: Envelope): InvocationEffect => {
  if (envelope.message.middleware === undefined) return callWatchedHandler(process, envelope)
  const scope = Context.get(process.code.context! as Context.Context<Scope.Scope>, Scope.Scope)
  return runInMiddleware(process, envelope, scope, () => callWatchedHandler(process, envelope))
}

const callWatchedHandler = (process: InvokedProcess, envelope: Envelope): InvocationEffect => {
  const handled = callHandler(process, envelope)
  return envelope.turn === undefined ? handled : envelope.turn.watch(handled)
}

const asCodeOfTurn = (process: InvokedProcess, code: InvocationEffect): InvocationEffect =>
  withIndexCheck(process, withForkedSends(process, code))

const callHandler = (process: InvokedProcess, envelope: Envelope): InvocationEffect => {
  const { message, payload, timer } = envelope
  const handler = process.type.implementation!.handlers[message.tag]
  if (handler === undefined || message.type !== process.type.name) {
    if (message.isStoredSendsMessage === true) {
      return process.owner.sends?.handle(process, envelope) ??
        callError(process, "NotRegistered", "the name is adopted")
    }
    if (message === ExplicitCommit) return asCodeOfTurn(process, (payload as () => InvocationEffect)())
    const detail = whyUnknownMessage(process.type.name, message.type, labelOf(message))
    return rejectInTurn(envelope, notRun(process.name, "UnknownMessage", detail))
  }
  // The messages of a timer are not deduplicated, since each firing counts even if it has the same payload.
  if (message.hasKey === true && timer === undefined) {
    return handleOnce(
      process,
      envelope,
      () => asCodeOfTurn(process, handlerEffect(message, handler(payload, process.self)))
    )
  }
  // The usual message has no precondition, and needs no closure.
  if (message.precondition === undefined) return callUnkeyedHandler(process, envelope, handler)
  return afterPrecondition(process, message, () => callUnkeyedHandler(process, envelope, handler))
}

const callUnkeyedHandler = (
  process: InvokedProcess,
  envelope: Envelope,
  handler: NonNullable<ErasedImplementation["handlers"][string]>
): InvocationEffect => {
  const { message, payload } = envelope
  const self = message.isRead === true
    ? process.readingSelf(stateToRead(message, process.handlers.stateForReadOnlyMessage(envelope)))
    : process.self
  const result = handler(payload, self)
  if (message.isStream) return Exit.succeed(handlerStream(message, result))
  const effect = handlerEffect(message, result)
  return message.isRead === true ? effect : asCodeOfTurn(process, effect)
}
