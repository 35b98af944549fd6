/** Sends one message of the typed client: checks its payload, runs its middleware, encodes it, and decodes the response. */
import { Cause, Context, Effect, Exit, Fiber, Schema, Tracer } from "effect"
import type { Rpc } from "effect/rpc"
// by name, since esbuild keeps all of a module that is imported through an index
import { fromInput, merge } from "effect/http/Headers"
import { CurrentHeaders } from "effect/rpc/RpcClient"
import { describeInvalidPayload, withReadableErrors } from "../../src/model/schemas/misfits.ts"
import { plainSchema } from "../../src/model/schemas/plainSchema.ts"
import { CallError, KeyReused, Overloaded, Repeatable } from "../../src/SwormError.ts"
import { clientMiddlewareOf, type OutgoingRequest, type SendRequest } from "../../src/util/effectInternals.ts"
import { Unreachable } from "./errors.ts"
import { type AnyExposed, errorsOf, hasKey, isRepeatable, streamOf } from "./exposed.ts"
import { type CallErrorExtras, type EncodedExit, isKeyReused, KEY_REUSED_PREFIX, qualified } from "./frames.ts"
import type { ClientLink } from "./link.ts"
import type { RemoteRequest } from "./requests.ts"
import type { CallTurn } from "./callOrder.ts"
import { asMayHaveRun, hasNotRun } from "../../src/util/mayHaveRun.ts"

/** Sends a message to a name. Returns its reply, or ends with its stream, whose elements go to `onElements`. */
export type SendMessage = (
  name: string,
  input: unknown,
  onElements?: (values: ReadonlyArray<unknown>) => Effect.Effect<void, unknown>
) => Effect.Effect<unknown, unknown>

interface SentCall {
  readonly name: string
  readonly turn: CallTurn
  readonly onElements: (values: ReadonlyArray<unknown>) => Effect.Effect<void, unknown>
}

type Conversion = (name: string, value: unknown) => Exit.Exit<unknown, CallError>

const misfit = (name: string, detail: string, mayHaveRun = false): CallError =>
  new CallError({ name, reason: "Encoding", detail, mayHaveRun })

/** Converts values by a schema. One that doesn't fit is a `CallError` that names its field. */
export const conversionOf = (direction: "encode" | "decode", schema: Schema.Top, what: string): Conversion => {
  const codec = plainSchema(schema) as unknown as Schema.Codec<unknown>
  const convert = withReadableErrors({
    encode: Schema.encodeUnknownExit(codec),
    decode: Schema.decodeUnknownExit(codec)
  }, what)
  return (name, value) => {
    const exit = direction === "encode" ? convert.encode(value) : convert.decode(value)
    return exit._tag === "Success"
      ? Exit.succeed(exit.value)
      : Exit.fail(misfit(name, String(Cause.squash(exit.cause)), direction === "decode"))
  }
}

/** Gives errors the advice that fits a client outside the cluster. */
const advised = (error: unknown, sent: CallErrorExtras, isKeyed: boolean): unknown => {
  if (!(error instanceof CallError)) return error
  const { detail, name, reason } = error
  const props = { name, reason, detail, code: sent.code, mayHaveRun: sent.mayHaveRun }
  if (isKeyReused(error)) return new KeyReused({ ...props, detail: detail.slice(KEY_REUSED_PREFIX.length) })
  if (reason === "MailboxFull") return new Overloaded({ ...props, detail: detail || "too many messages wait" })
  return new (isKeyed && (reason === "Timeout" || reason === "OutcomeUnknown") ? Repeatable : CallError)(props)
}

/** Whether an error says that this attempt has not reached the handler. */
const isRefusal = ({ errorSchema }: Rpc.AnyWithProps, error: unknown): boolean =>
  error instanceof CallError
    ? !(error instanceof KeyReused || ["Timeout", "OutcomeUnknown", "Crashed"].includes(error.reason))
    : !Schema.is(errorSchema)(error)

/** Whether a span would be of use: the program has a tracer, or the call is part of a trace. */
const isTraced = (fiber: Fiber.Fiber<unknown, unknown>): boolean =>
  fiber.getRef(Tracer.Tracer) !== Tracer.Tracer.defaultValue() ||
  Context.getOrUndefined(fiber.context, Tracer.ParentSpan) !== undefined

/** The trace context of a request, as effect's `RpcClient` sends it. */
const traceOf = ({ annotations, sampled, spanId, traceId }: Tracer.AnySpan): object =>
  Context.get(annotations, Tracer.DisablePropagation) ? {} : { traceId, spanId, sampled }

const encoder = new TextEncoder()
let lastId = 0

/** `isShared`: the connection is one for several process types. */
export const makeSender = (
  link: ClientLink,
  { maxBytes, type }: AnyExposed,
  rpc: Rpc.AnyWithProps,
  isShared: boolean
): SendMessage => {
  const { _tag: tag } = rpc
  const stream = streamOf(rpc)
  const isKeyed = hasKey(rpc)
  const mayRepeat = isRepeatable(rpc)
  const encode = conversionOf("encode", rpc.payloadSchema, `payload of "${tag}": `)
  const decode = stream === undefined
    ? conversionOf("decode", rpc.successSchema, `reply to "${tag}": `)
    : conversionOf("decode", Schema.Array(stream.success), `elements of "${tag}": `)
  const decodeError = conversionOf("decode", errorsOf(rpc), `error of "${tag}": `)
  const middleware = [...rpc.middlewares].flatMap((one) => clientMiddlewareOf(link.services, one) ?? [])

  const outcomeOf = ({ mayHaveRun, name }: RemoteRequest, exit: EncodedExit): Effect.Effect<unknown, unknown> => {
    if (exit._tag === "Success") return stream === undefined ? decode(name, exit.value) : Effect.void
    const unknown = (detail: string) => Effect.fail(new Unreachable({ name, mayHaveRun: true, detail }))
    const failed = exit.cause.find((reason) => reason._tag === "Fail")
    if (failed === undefined) return unknown("the server has stopped it")
    return Effect.flatMap(decodeError(name, failed.error), (decoded) => {
      const error = advised(decoded, failed.error as CallErrorExtras, isKeyed)
      // a refusal of the repetition says nothing about the attempt before it
      return mayHaveRun && isKeyed && isRefusal(rpc, error)
        ? unknown(`the connection broke, and its repetition was refused (${error})`)
        : Effect.fail(mayHaveRun ? asMayHaveRun(error) : error)
    })
  }

  const transmit = Effect.fnUntraced(function* (call: SentCall, message: OutgoingRequest) {
    const { name, onElements, turn } = call
    const id = ++lastId
    const frame = JSON.stringify({
      ...message,
      id,
      tag: isShared ? qualified(type.name, tag) : tag,
      payload: { name, payload: yield* encode(name, message.payload) },
      headers: Object.entries(message.headers),
      heartbeats: true
    })
    const bytes = frame.length * 3 <= maxBytes ? 0 : encoder.encode(frame).length
    if (bytes > maxBytes) return yield* misfit(name, `the message has ${bytes} bytes, and maxBytes allows ${maxBytes}`)
    if (turn.wait !== Effect.void) {
      const detail = "an earlier call to this name still waits for its headers or its middleware"
      const late = () => Effect.fail(new Unreachable({ name, mayHaveRun: false, detail }))
      yield* Effect.timeoutOrElse(turn.wait, { duration: link.connectMs, orElse: late })
    }
    const request: RemoteRequest = {
      id,
      name,
      frame,
      isRepeatable: mayRepeat,
      onQueued: turn.end,
      onElements: (values) => Effect.flatMap(decode(name, values) as Exit.Exit<Array<unknown>, CallError>, onElements),
      mayHaveRun: false,
      isStreaming: false
    }
    return yield* outcomeOf(request, yield* link.transport(request))
  })

  /** Makes the request of a call, and sends it through the middleware. `trace` are its fields for a span. */
  const send = (call: SentCall, input: unknown, trace?: object): Effect.Effect<unknown, unknown> => {
    const { name } = call
    let payload: unknown
    try {
      // a payload whose fields are all optional may be left out
      payload = rpc.payloadSchema.make((input === undefined && "fields" in rpc.payloadSchema ? {} : input) as never)
    } catch (error) {
      return Effect.fail(misfit(name, describeInvalidPayload({ tag }, input, error)))
    }
    // Middleware may send the request several times, or fail with the error of another call.
    let unrefused = 0
    const wrapped = middleware.reduce<SendRequest>(
      (next, run) => (request) => run({ rpc, request, next }),
      (request) =>
        Effect.suspend(() => {
          unrefused++
          return Effect.mapError(transmit(call, request), (error) => {
            if (hasNotRun(error)) unrefused--
            return error
          })
        })
    )
    return Effect.matchEffect(link.headers, {
      onFailure: (detail) => Effect.fail(new Unreachable({ name, mayHaveRun: false, detail })),
      onSuccess: (own) => {
        const headers = merge(Fiber.getCurrent()!.getRef(CurrentHeaders), fromInput(own))
        const sent = wrapped({ _tag: "Request", id: lastId, tag, payload, headers, ...trace } as never)
        return Effect.mapError(sent, (error) => {
          if (unrefused === 0) return error
          return error instanceof Repeatable && !isKeyed ? new CallError(error) : asMayHaveRun(error)
        })
      }
    })
  }

  return (name, input, onElements = () => Effect.void) =>
    link.turns.use(qualified(type.name, name), (turn) => {
      const call: SentCall = { name, turn, onElements }
      return isTraced(Fiber.getCurrent()!)
        ? Effect.useSpan(tag, { kind: "client" }, (span) => Effect.suspend(() => send(call, input, traceOf(span))))
        : send(call, input)
    })
}
