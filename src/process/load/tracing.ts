/**
 * Distributed tracing: a message to another node that is sent within a span gets a client span at the sender and a
 * server span at its handler. Within a node the handler of a call runs in its caller's span, unless `TracesLocalCalls`
 * is set. Between nodes, the context has the fields of W3C Trace Context: trace id and span id in hex, and whether the
 * trace is sampled.
 */
import { Effect, Exit, type Fiber, Tracer } from "effect"
import type { Message } from "../../model/hosted/hostedSworm.ts"
import type { SpanId } from "../../protocol/wire/callFrames.ts"
import { NameTaken, type ProcessRef } from "../../SwormError.ts"
import { spanOf } from "../../util/effect/effectInternals.ts"
import { errorOf, isCompleted } from "../../util/effect/exits.ts"
import type { Envelope } from "../messages/envelope.ts"
import { isUndeliveredCallError } from "../messages/notRunErrors.ts"

type ProcessName = Pick<ProcessRef, "name" | "sworm">

const methodOf = ({ tag, type }: Message): string => `${type}/${tag}`

/**
 * Attributes by OpenTelemetry's conventions for RPC. The name of the process is an attribute and not part of the span's
 * name, which should have few values.
 */
const attributesOf = ({ name, sworm }: ProcessName, message: Message): Record<string, string> => ({
  "rpc.system.name": "sworm",
  "rpc.method": methodOf(message),
  "sworm.sworm": sworm,
  "sworm.process.name": name
})

/**
 * Runs an effect, and lets its error fail the span, unless the error only says that a name is absent or taken. `ensure`
 * and `whereisOrRegister` recover from those errors, and collectors use failed spans for sampling and alerts.
 */
const recordOutcome = <A, E>(span: Tracer.Span, effect: Effect.Effect<A, E>): Effect.Effect<Exit.Exit<A, E>, E> =>
  Effect.flatMap(Effect.exit(effect), (exit) => {
    const error: unknown = errorOf(exit)
    if (!isUndeliveredCallError(error) && !(error instanceof NameTaken)) return Effect.as(exit, exit)
    span.attribute("sworm.outcome", "code" in error ? error.code : error._tag)
    return Exit.succeed(exit)
  })

/**
 * Runs a call in a client span, or a cast in a producer span. The handler of a cast starts a new trace that links to
 * this span, since no sender waits for it.
 */
export const inSenderSpan = <A, E>(
  kind: "client" | "producer",
  subject: ProcessName,
  message: Message,
  call: (span: Tracer.AnySpan) => Effect.Effect<A, E>
): Effect.Effect<A, E> =>
  Effect.flatten(
    Effect.useSpan(
      methodOf(message),
      { kind, attributes: attributesOf(subject, message) },
      (span) => recordOutcome(span, call(span))
    )
  )

/** Whether a fiber runs within a span. */
export const isTraced = (fiber: Fiber.Fiber<unknown, unknown> | undefined): boolean =>
  fiber !== undefined && spanOf(fiber) !== undefined

const borrowedSpans = new WeakSet<Tracer.AnySpan>()

/** Returns a fiber's span for a local call, whose handler then runs within it. */
export const borrowSpan = (fiber: Fiber.Fiber<unknown, unknown>): Tracer.AnySpan | undefined => {
  const span = spanOf(fiber)
  if (span !== undefined) borrowedSpans.add(span)
  return span
}

/** Runs a request to the cluster, such as a registration, in a client span if its caller is traced. */
export const inRequestSpan = <A, E>(
  operation: string,
  subject: ProcessName | { readonly sworm: string; readonly names: number },
  effect: Effect.Effect<A, E>
): Effect.Effect<A, E> =>
  Effect.withFiber((fiber) => {
    if (!isTraced(fiber)) return effect
    const subjectAttributes = "name" in subject
      ? { "sworm.process.name": subject.name }
      : { "sworm.names": subject.names }
    const options = { kind: "client", attributes: { "sworm.sworm": subject.sworm, ...subjectAttributes } } as const
    const runInSpan = (span: Tracer.Span) => recordOutcome(span, Effect.withParentSpan(effect, span))
    return Effect.flatten(Effect.useSpan(`sworm.${operation}`, options, runInSpan))
  })

/**
 * Runs an operation of the node, such as a failover. If `isTraced`, it starts a trace, unless it runs within a span.
 */
export const inOperationSpan = <A, E>(
  isTraced: boolean,
  operation: string,
  subject: ProcessName | { readonly names: number },
  begin: () => Effect.Effect<A, E>
): Effect.Effect<A, E> => {
  if (!isTraced) return begin()
  const effect = Effect.suspend(begin)
  const attributes: Record<string, string | number> = "names" in subject
    ? { "sworm.names": subject.names }
    : { "sworm.sworm": subject.sworm, "sworm.process.name": subject.name }
  // The operation starts no new trace if a user's request has started it within a span, or if no tracer would record
  // it.
  return Effect.withFiber(({ cache: { span, tracer } }) =>
    span !== undefined || tracer === undefined
      ? effect
      : Effect.withSpan(effect, `sworm.${operation}`, { root: true, attributes })
  )
}

type TracedEffect = Effect.Effect<unknown, unknown>

/** Runs a handler in a span of its own, whose kind is "consumer" by default. */
export const inOwnSpan = (
  subject: ProcessName,
  message: Message,
  options: Tracer.SpanOptions,
  handle: () => TracedEffect
): TracedEffect =>
  Effect.withSpan(Effect.suspend(handle), methodOf(message), {
    kind: "consumer",
    attributes: attributesOf(subject, message),
    sampled: options.parent?.sampled,
    ...options
  })

/** Runs the handler of a call in its caller's trace. A cast and a timer each begin a new trace. */
export const inHandlerSpan = (
  subject: ProcessName,
  { expectsResponse, message, span }: Envelope,
  handle: () => TracedEffect
): TracedEffect => {
  if (span === undefined) return inOwnSpan(subject, message, { root: true }, handle)
  if (expectsResponse === false) {
    return inOwnSpan(subject, message, { root: true, sampled: span.sampled, links: [{ span, attributes: {} }] }, handle)
  }
  if (!borrowedSpans.has(span)) return inOwnSpan(subject, message, { kind: "server", parent: span }, handle)
  const handled = handle()
  return isCompleted(handled) ? handled : Effect.provideService(handled, Tracer.ParentSpan, span)
}

/** Encodes the trace context for a frame. */
export const encodeSpan = ({ sampled, spanId, traceId }: SpanId): ReadonlyArray<unknown> => [
  traceId,
  spanId,
  sampled
]

const isHexId = (value: unknown, length: number): value is string =>
  typeof value === "string" && value.length === length && /^[0-9a-f]+$/.test(value) && /[^0]/.test(value)

/**
 * Decodes the trace context of a frame; `undefined` if it is invalid. The message is handled nevertheless, untraced.
 */
export const decodeSpan = (value: unknown): Tracer.AnySpan | undefined => {
  if (!Array.isArray(value)) return undefined
  const [traceId, spanId, sampled] = value as ReadonlyArray<unknown>
  return isHexId(traceId, 32) && isHexId(spanId, 16)
    ? Tracer.externalSpan({ traceId, spanId, sampled: sampled === true })
    : undefined
}
