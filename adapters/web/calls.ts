/** Executes the requests of clients: decodes them, asks `allow`, calls the process, and encodes what it answers. */
import { Cause, type Duration, Effect, Option, Schema, Stream } from "effect"
import type { Headers } from "effect/http"
import { Rpc, RpcClient, RpcGroup } from "effect/rpc"
import { framesOf } from "../../src/calls/client.ts"
import type { PlainConversion } from "../../src/Hosted.ts"
import type * as Process from "../../src/Process.ts"
import { explained } from "../../src/schemas/misfits.ts"
import { plainSchema } from "../../src/schemas/plainSchema.ts"
import { CallError, KeyReused } from "../../src/SwormError.ts"
import type { AnyView } from "../../src/View.ts"
import { warn } from "../../src/util/log.ts"
import { errorsOf, type Exposed, messagesOf, type RemoteResult, streamOf } from "../remote/exposed.ts"
import { callError, KEY_REUSED_PREFIX } from "../remote/frames.ts"
import { reportingAdmission } from "./admissions.ts"

/** A call from outside, as `allow` sees it. */
export interface RemoteCall {
  /** The name of the process, in its encoded form. */
  readonly name: string
  /** The tag of the message. */
  readonly tag: string
  readonly headers: Headers.Headers
}

export type Allow = (call: RemoteCall) => Effect.Effect<boolean>

/** The methods of a sworm's client that are used, with erased types. */
export interface CalledSworm {
  readonly follow: (view: AnyView, key: unknown, options: { readonly atMost: number }) => object
  readonly keyOf: (ref: { readonly name: string }) => Effect.Effect<unknown, unknown>
  readonly whereis: (key: unknown) => Effect.Effect<Option.Option<unknown>>
  readonly client: (
    type: Process.Any,
    key: unknown,
    options: { readonly timeout?: Duration.Input | undefined }
  ) => Readonly<Record<string, (payload: unknown) => RemoteResult>>
}

export interface CallRules {
  readonly allow: Allow
  readonly timeout?: Duration.Input | undefined
  /** Waits until an unknown name may be looked up; `false`: too many wait. */
  readonly lookup: Effect.Effect<boolean>
  /** Fails when the server leaves. Streams end with that. */
  readonly left: Effect.Effect<never, object>
}

interface NamedPayload {
  readonly name: unknown
  readonly payload: unknown
}

const notRegistered = (name: string): object => callError(name, "NotRegistered", "no process has this name")

const codecOf = (schema: Schema.Top, what: string): PlainConversion => {
  const codec = plainSchema(schema) as unknown as Schema.Codec<unknown>
  return explained({ encode: Schema.encodeUnknownExit(codec), decode: Schema.decodeUnknownExit(codec) }, what)
}

/** Requests and responses as the `RpcServer` sees them: `calls.ts` decodes and encodes, so that it can name what is wrong. */
export const serverGroup = (exposed: Exposed<Process.Any, string>): RpcGroup.RpcGroup<Rpc.Any> =>
  RpcGroup.make(
    ...messagesOf(exposed).map((rpc) =>
      Rpc.make(rpc._tag, {
        payload: Schema.Any,
        success: Schema.Any,
        error: Schema.Any,
        stream: streamOf(rpc) !== undefined
      })
    )
  ) as unknown as RpcGroup.RpcGroup<Rpc.Any>

/** Returns the handler of each exposed message. They fail with encoded errors. */
export const makeHandlers = (
  callee: CalledSworm,
  exposed: Exposed<Process.Any, string>,
  { allow, left, lookup, timeout }: CallRules
): Record<string, (request: NamedPayload, call: { readonly headers: Headers.Headers }) => unknown> => {
  const handlerOf = (rpc: Rpc.AnyWithProps) => {
    const { _tag: tag } = rpc
    const stream = streamOf(rpc)
    const view = exposed.views.find(({ name }) => name === tag)
    const payloads = codecOf(rpc.payloadSchema, `payload of "${tag}": `)
    const successes = codecOf(stream?.success ?? rpc.successSchema, `reply to "${tag}": `)
    const errors = codecOf(errorsOf(rpc), `error of "${tag}": `)

    /** Keeps what may name hosts, queries and secrets on this side. */
    const concealed = (name: string) => (cause: Cause.Cause<unknown>): Effect.Effect<never, object> => {
      const error = Option.getOrUndefined(Cause.findErrorOption(cause))
      if (error instanceof KeyReused) {
        return Effect.fail(callError(name, error.reason, KEY_REUSED_PREFIX + error.detail))
      }
      if (error instanceof CallError) {
        return Effect.fail(error.reason === "NotRegistered" ? notRegistered(name) : callError(name, error.reason))
      }
      const encoded = error === undefined ? undefined : errors.encode(error)
      if (encoded?._tag === "Success") return Effect.fail(encoded.value as object)
      if (Cause.hasInterruptsOnly(cause)) return Effect.interrupt
      return Effect.andThen(
        warn(`A client's "${tag}" to "${name}" failed: ${Cause.pretty(cause)}`),
        Effect.fail(callError(name, "Crashed"))
      )
    }

    /** Encodes a reply. One that doesn't fit is a fault of the handler, so the client is not told the value. */
    const encode = (value: unknown): unknown => {
      const encoded = successes.encode(value)
      if (encoded._tag === "Success") return encoded.value
      throw new Error(String(Cause.squash(encoded.cause)))
    }

    const admitted = Effect.fnUntraced(function* (name: string, payload: unknown, headers: Headers.Headers) {
      const isAllowed = yield* Effect.catchCause(
        allow({ name, tag, headers }),
        (cause) =>
          Effect.as(warn(`allow failed for "${tag}" to "${name}", so it is refused: ${Cause.pretty(cause)}`), false)
      )
      if (!isAllowed) return yield* Effect.fail<object>({ _tag: "NotAllowed", name, tag })
      const decoded = payloads.decode(payload)
      if (decoded._tag === "Failure") {
        return yield* Effect.fail(callError(name, "Encoding", String(Cause.squash(decoded.cause))))
      }
      const key = yield* Effect.mapError(callee.keyOf({ name }), () => notRegistered(name))
      if (Option.isNone(yield* callee.whereis(key)) && !(yield* lookup)) {
        return yield* Effect.fail(callError(name, "MailboxFull", "too many names are looked up"))
      }
      return view === undefined
        ? callee.client(exposed.type, key, { timeout })[tag]!(decoded.value)
        : framesOf(callee.follow(view, key, { atMost: (decoded.value as { readonly everyMs?: number }).everyMs ?? 0 }))
    })

    return (request: NamedPayload, { headers }: { readonly headers: Headers.Headers }) => {
      const { name: given, payload } = request
      const name = typeof given === "string" ? given : ""
      const answer = admitted(name, payload, headers)
      if (stream === undefined) {
        return Effect.flatMap(
          answer,
          (call) =>
            RpcClient.withHeaders(call as Effect.Effect<unknown, unknown>, headers).pipe(
              Effect.map(encode),
              Effect.catchCause(concealed(name))
            )
        )
      }
      return Stream.unwrap(Effect.map(answer, (elements) =>
        (elements as Stream.Stream<unknown, unknown>).pipe(
          Stream.provideService(RpcClient.CurrentHeaders, headers),
          reportingAdmission(request),
          Stream.map(encode),
          Stream.catchCause((cause) => Stream.fromEffect(concealed(name)(cause))),
          Stream.interruptWhen(left)
        )))
    }
  }
  return Object.fromEntries(messagesOf(exposed).map((rpc) => [rpc._tag, handlerOf(rpc)]))
}
