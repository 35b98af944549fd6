/**
 * Distributed tracing: a message to another node that is sent within a span gets a client span at the sender and a server
 * span at its handler. Messages within a node are traced only with `TracesLocalCalls`. Between nodes, the context has the
 * fields of W3C Trace Context: trace id and span id in hex, and whether the trace is sampled.
 */
import { Context, Effect, type Fiber, Tracer } from "effect"
import type { Message } from "../model/hosted/hosted.ts"
import type { SpanId } from "../protocol/wire/callFrames.ts"
import type { ProcessRef } from "../SwormError.ts"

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
 * Runs a call in a client span, or a cast in a producer span. The handler of a cast starts a new trace that links to this span,
 * since no sender waits for it.
 */
export const sending = <A, E>(
  kind: "client" | "producer",
  of: Of,
  message: Message,
  call: (span: Tracer.AnySpan) => Effect.Effect<A, E>
): Effect.Effect<A, E> => Effect.useSpan(methodOf(message), { kind, attributes: attributesOf(of, message) }, call)

export interface Sent {
  /** The sender's span. */
  readonly span: Tracer.AnySpan
  readonly isAnswered: boolean
}

/** Whether a fiber runs within a span. */
export const isTraced = (fiber: Fiber.Fiber<unknown, unknown> | undefined): boolean =>
  fiber !== undefined && Context.getOrUndefined(fiber.context, Tracer.ParentSpan) !== undefined

/** Runs a request to the cluster, such as a registration, in a client span if its caller is traced. */
export const asking = <A, E>(
  operation: string,
  of: Of | { readonly sworm: string; readonly names: number },
  effect: Effect.Effect<A, E>
): Effect.Effect<A, E> =>
  Effect.withFiber((fiber) =>
    !isTraced(fiber) ? effect : Effect.withSpan(effect, `sworm.${operation}`, {
      kind: "client",
      attributes: {
        "sworm.sworm": of.sworm,
        ..."name" in of ? { "sworm.process.name": of.name } : { "sworm.names": of.names }
      }
    })
  )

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

/** Runs the handler of a message in a server span, or for a cast in a consumer span. */
export const handling = (
  of: Of,
  message: Message,
  { isAnswered, span }: Sent,
  handle: () => Effect.Effect<unknown, unknown>
): Effect.Effect<unknown, unknown> =>
  Effect.withSpan(Effect.suspend(handle), methodOf(message), {
    attributes: attributesOf(of, message),
    sampled: span.sampled,
    ...isAnswered
      ? { kind: "server", parent: span }
      : { kind: "consumer", root: true, links: [{ span, attributes: {} }] }
  })

/** Runs the handler of a stored send in a consumer span, which continues the trace of the turn that has sent it. */
export const receiving = (
  of: Of,
  message: Message,
  parent: Tracer.AnySpan,
  handle: () => Effect.Effect<unknown, unknown>
): Effect.Effect<unknown, unknown> =>
  Effect.withSpan(Effect.suspend(handle), methodOf(message), {
    kind: "consumer",
    attributes: attributesOf(of, message),
    sampled: parent.sampled,
    parent
  })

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
