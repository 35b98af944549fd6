/**
 * Distributed tracing: a message to another node that is sent within a span gets a client span at the sender and a server
 * span at its handler. Within a node the handler of a call runs in its caller's span, unless `TracesLocalCalls` is set. Between
 * nodes, the context has the fields of W3C Trace Context: trace id and span id in hex, and whether the trace is sampled.
 */
import { Effect, Exit, type Fiber, Tracer } from "effect"
import type { Message } from "../model/hosted/hosted.ts"
import type { SpanId } from "../protocol/wire/callFrames.ts"
import { NameTaken, type ProcessRef } from "../SwormError.ts"
import { errorOf, isOver } from "../util/done.ts"
import { spanOf } from "../util/effectInternals.ts"
import type { Envelope } from "./envelope.ts"
import { isUntaken } from "./untaken.ts"

type Of = Pick<ProcessRef, "name" | "sworm">

const methodOf = ({ tag, type }: Message): string => `${type}/${tag}`

/**
 * Attributes by OpenTelemetry's conventions for RPC. The name of the process is an attribute and not part of the span's name,
 * which should have few values.
 */
const attributesOf = ({ name, sworm }: Of, message: Message): Record<string, string> => ({
  "rpc.system.name": "sworm",
  "rpc.method": methodOf(message),
  "sworm.sworm": sworm,
  "sworm.process.name": name
})

/**
 * Fails a span, unless its error only says that a name is absent or taken. `ensure` and `whereisOrRegister` go on from these,
 * and collectors sample and alert by failed spans.
 */
const judged = <A, E>(span: Tracer.Span, effect: Effect.Effect<A, E>): Effect.Effect<Exit.Exit<A, E>, E> =>
  Effect.flatMap(Effect.exit(effect), (exit) => {
    const error: unknown = errorOf(exit)
    if (!isUntaken(error) && !(error instanceof NameTaken)) return Effect.as(exit, exit)
    span.attribute("sworm.outcome", "reason" in error ? error.reason : error._tag)
    return Exit.succeed(exit)
  })

/**
 * Runs a call in a client span, or a cast in a producer span. The handler of a cast starts a new trace that links to this span,
 * since no sender waits for it.
 */
export const sending = <A, E>(
  kind: "client" | "producer",
  of: Of,
  message: Message,
  call: (span: Tracer.AnySpan) => Effect.Effect<A, E>
): Effect.Effect<A, E> =>
  Effect.flatten(
    Effect.useSpan(
      methodOf(message),
      { kind, attributes: attributesOf(of, message) },
      (span) => judged(span, call(span))
    )
  )

/** Whether a fiber runs within a span. */
export const isTraced = (fiber: Fiber.Fiber<unknown, unknown> | undefined): boolean =>
  fiber !== undefined && spanOf(fiber) !== undefined

const borrowed = new WeakSet<Tracer.AnySpan>()

/** Returns a fiber's span for a local call, whose handler then runs within it. */
export const borrowSpan = (fiber: Fiber.Fiber<unknown, unknown>): Tracer.AnySpan | undefined => {
  const span = spanOf(fiber)
  if (span !== undefined) borrowed.add(span)
  return span
}

/** Runs a request to the cluster, such as a registration, in a client span if its caller is traced. */
export const asking = <A, E>(
  operation: string,
  of: Of | { readonly sworm: string; readonly names: number },
  effect: Effect.Effect<A, E>
): Effect.Effect<A, E> =>
  Effect.withFiber((fiber) => {
    if (!isTraced(fiber)) return effect
    const subject = "name" in of ? { "sworm.process.name": of.name } : { "sworm.names": of.names }
    const options = { kind: "client", attributes: { "sworm.sworm": of.sworm, ...subject } } as const
    const ask = (span: Tracer.Span) => judged(span, Effect.withParentSpan(effect, span))
    return Effect.flatten(Effect.useSpan(`sworm.${operation}`, options, ask))
  })

/** Runs an operation of the node, such as a failover. If `isTraced`, it starts a trace, unless it runs within a span. */
export const doing = <A, E>(
  isTraced: boolean,
  operation: string,
  of: Of | { readonly names: number },
  begin: () => Effect.Effect<A, E>
): Effect.Effect<A, E> => {
  if (!isTraced) return begin()
  const effect = Effect.suspend(begin)
  const attributes: Record<string, string | number> = "names" in of
    ? { "sworm.names": of.names }
    : { "sworm.sworm": of.sworm, "sworm.process.name": of.name }
  // a user's request may have started the operation within a span; without a tracer nothing would be recorded
  return Effect.withFiber(({ cache: { span, tracer } }) =>
    span !== undefined || tracer === undefined
      ? effect
      : Effect.withSpan(effect, `sworm.${operation}`, { root: true, attributes })
  )
}

type Handled = Effect.Effect<unknown, unknown>

/** Runs a handler in a span of its own, by default that of a consumer. */
export const inOwnSpan = (of: Of, message: Message, options: Tracer.SpanOptions, handle: () => Handled): Handled =>
  Effect.withSpan(Effect.suspend(handle), methodOf(message), {
    kind: "consumer",
    attributes: attributesOf(of, message),
    sampled: options.parent?.sampled,
    ...options
  })

/** Runs the handler of a call in its caller's trace. A cast and a timer begin their own. */
export const handling = (of: Of, { isAnswered, message, span }: Envelope, handle: () => Handled): Handled => {
  if (span === undefined) return inOwnSpan(of, message, { root: true }, handle)
  if (isAnswered === false) {
    return inOwnSpan(of, message, { root: true, sampled: span.sampled, links: [{ span, attributes: {} }] }, handle)
  }
  if (!borrowed.has(span)) return inOwnSpan(of, message, { kind: "server", parent: span }, handle)
  const handled = handle()
  return isOver(handled) ? handled : Effect.provideService(handled, Tracer.ParentSpan, span)
}

/** Encodes the trace context for a frame. */
export const encodeSpan = ({ sampled, spanId, traceId }: SpanId): ReadonlyArray<unknown> => [
  traceId,
  spanId,
  sampled
]

const isId = (u: unknown, length: number): u is string =>
  typeof u === "string" && u.length === length && /^[0-9a-f]+$/.test(u) && /[^0]/.test(u)

/** Decodes the trace context of a frame; `undefined` if it is invalid. The message is handled all the same, untraced. */
export const decodeSpan = (u: unknown): Tracer.AnySpan | undefined => {
  if (!Array.isArray(u)) return undefined
  const [traceId, spanId, sampled] = u as ReadonlyArray<unknown>
  return isId(traceId, 32) && isId(spanId, 16)
    ? Tracer.externalSpan({ traceId, spanId, sampled: sampled === true })
    : undefined
}
