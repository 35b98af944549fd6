/** Executes the requests of clients: decodes them, asks `allow`, calls the process, and encodes what it answers. */
import { Array as Arr, Cause, type Context, type Duration, Effect, Fiber, Option, Schema, Stream } from "effect"
import { type Rpc, RpcClient } from "effect/rpc"
import { framesOf } from "../../src/messaging/calls/client.ts"
import { OnStreamAdmitted } from "../../src/messaging/calls/observing.ts"
import { SHORT_OF_MEMORY } from "../../src/process/workload.ts"
import { isExceededFrame } from "../../src/protocol/wire/callFrames.ts"
import type { CallOptions } from "../../src/Dispatch.ts"
import type { PlainConversion } from "../../src/model/hosted/hosted.ts"
import type * as Process from "../../src/Process.ts"
import { withReadableErrors } from "../../src/model/schemas/misfits.ts"
import { plainSchema } from "../../src/model/schemas/plainSchema.ts"
import { CallError, KeyReused } from "../../src/SwormError.ts"
import type { AnyView } from "../../src/View.ts"
import {
  type AnyExposed,
  errorsOf,
  isList,
  type ListQuery,
  messagesOf,
  type RemoteResult,
  streamOf
} from "../remote/exposed.ts"
import { callError, CREATE, KEY_REUSED_PREFIX, refusedRequest } from "../remote/frames.ts"
import type { CallTurn, CallTurns } from "../remote/callOrder.ts"
import { type AllowRules, isAllowed, ofBegunStream, type RemoteCall, requireAllowed, withdrawal } from "./allowing.ts"
import { type Create, createProcess, type CreatingSworm } from "./creating.ts"
import type { PushedStream, ServedExtension } from "./extensions.ts"
import { type ListFilter, type ListingSworm, listNames } from "./listing.ts"
import { type CallHandler, releasing, type RunningRequest } from "./runningRequest.ts"

/** The methods of a sworm's client that are used, with erased types. */
export interface CalledSworm extends CreatingSworm, ListingSworm {
  readonly follow: (view: AnyView, key: unknown, options: { readonly atMost: number }) => object
  readonly keyOf: (ref: { readonly name: string }) => Effect.Effect<unknown, unknown>
  readonly whereis: (key: unknown) => Effect.Effect<Option.Option<unknown>>
  readonly client: (
    type: Process.Any,
    key: unknown,
    options: CallOptions
  ) => Readonly<Record<string, (payload: unknown) => RemoteResult>>
  readonly call: (type: Process.Any, key: unknown, tag: string, payload: unknown, options: CallOptions) => RemoteResult
}

export interface CallRules extends AllowRules {
  readonly create?: Create<unknown, unknown, unknown> | undefined
  readonly list?: ListFilter<unknown> | undefined
  readonly timeout?: Duration.Input | undefined
  /** Interval at which `allow` is asked again for a stream. */
  readonly recheckEvery: Duration.Duration
  /** Keeps the calls of a connection to a name in their order. */
  readonly turns: CallTurns
  /** Waits until an unknown name may be looked up; `false`: too many wait. */
  readonly lookup: Effect.Effect<boolean>
  /** The services of the routes. */
  readonly services: Context.Context<never>
}

/** A stream that an extension writes. It has no fiber besides that of its request. */
class ExtensionStream implements PushedStream {
  readonly #rules: AllowRules
  readonly #call: RemoteCall
  readonly #request: RunningRequest

  constructor(rules: AllowRules, call: RemoteCall, request: RunningRequest) {
    this.#rules = rules
    this.#call = call
    this.#request = request
  }

  get headers(): RemoteCall["headers"] {
    return this.#call.headers
  }

  write(elements: string, done: () => void): void {
    this.#request.push(elements, done)
  }

  recheck(): Effect.Effect<void> {
    const checked = Effect.provideContext(requireAllowed(this.#rules, this.#call), this.#request.fiber.context)
    return Effect.catch(checked, (error) => Effect.sync(() => this.#request.fail(ofBegunStream(error))))
  }
}

interface NamedPayload {
  readonly name: unknown
  readonly payload: unknown
}

const NO_PROCESS = "no process has this name"

const codecOf = (schema: Schema.Top, what: string): PlainConversion => {
  const codec = plainSchema(schema) as unknown as Schema.Codec<unknown>
  return withReadableErrors({ encode: Schema.encodeUnknownExit(codec), decode: Schema.decodeUnknownExit(codec) }, what)
}

/** Returns the handler of each exposed message. They fail with encoded errors. */
export const makeHandlers = (
  callee: CalledSworm,
  exposed: AnyExposed,
  rules: CallRules
): ReadonlyArray<readonly [Rpc.AnyWithProps, CallHandler["run"]]> => {
  const { lookup, recheckEvery, timeout, turns, warnAbout } = rules
  // the client side of a middleware has run at the client
  const options = { timeout, clientMiddleware: false }
  const { extension } = exposed
  const extended = (extension as ServedExtension | undefined)?.serve({ services: rules.services, recheckEvery })
  const handlerOf = (rpc: Rpc.AnyWithProps): CallHandler["run"] => {
    const { _tag: tag } = rpc
    const stream = streamOf(rpc)
    const view = exposed.views.find(({ name }) => name === tag)
    const isCreate = tag === CREATE && exposed.create !== false
    const isListing = isList(exposed, rpc)
    const ofExtension = extension?.messages.includes(rpc) ? extended![tag] : undefined
    // the headers are for middleware, and for calls that the options `create` and `list` make
    const readsHeaders = rpc.middlewares.size > 0 || isCreate || isListing
    const payloads = codecOf(rpc.payloadSchema, `payload of "${tag}": `)
    const successes = codecOf(stream?.success ?? rpc.successSchema, `reply to "${tag}": `)
    const errors = codecOf(errorsOf(rpc), `error of "${tag}": `)

    /** Keeps what may name hosts, queries and secrets on this side. */
    const concealed = (name: string) => (cause: Cause.Cause<unknown>): Effect.Effect<never, object> => {
      const error = Option.getOrUndefined(Cause.findErrorOption(cause))
      if (error instanceof KeyReused) {
        return Effect.fail(callError(name, error.reason, KEY_REUSED_PREFIX + error.detail, error))
      }
      if (error instanceof CallError) {
        const { detail, reason } = error
        if (reason === "NotRegistered") return Effect.fail(callError(name, reason, NO_PROCESS, error))
        return Effect.fail(
          callError(name, reason, isExceededFrame(detail) || detail === SHORT_OF_MEMORY ? detail : "", error)
        )
      }
      const encoded = error === undefined ? undefined : errors.encode(error)
      if (encoded?._tag === "Success") return Effect.fail(encoded.value as object)
      if (Cause.hasInterruptsOnly(cause)) return Effect.interrupt
      return Effect.andThen(
        warnAbout(name, `A client's "${tag}" to "${name}" failed: ${Cause.pretty(cause)}`),
        Effect.fail(callError(name, "Crashed"))
      )
    }

    /** Encodes a reply. One that doesn't fit is a fault of the handler, so the client is not told the value. */
    const encode = (value: unknown): unknown => {
      const encoded = successes.encode(value)
      if (encoded._tag === "Success") return encoded.value
      throw new Error(String(Cause.squash(encoded.cause)))
    }

    const mayLookUp = (name: string): Effect.Effect<void, object> =>
      Effect.flatMap(
        lookup,
        (may) => may ? Effect.void : Effect.fail(refusedRequest(name, "MailboxFull", "too many names are looked up"))
      )

    const listed = (call: RemoteCall, query: ListQuery): RemoteResult => {
      const isVisible = (name: string) =>
        Effect.mapError(
          isAllowed(rules, { ...call, name }),
          () => new CallError({ name: call.name, reason: "Timeout", detail: "" })
        )
      return listNames(callee, exposed, query, isVisible, rules)
    }

    /** Returns the call, once it is admitted and its turn has come. */
    const admitted = Effect.fnUntraced(
      function* (call: RemoteCall, payload: unknown, turn: CallTurn, request: RunningRequest) {
        const { headers, name } = call
        yield* requireAllowed(rules, call)
        const decoded = payloads.decode(payload)
        if (decoded._tag === "Failure") {
          return yield* Effect.fail(refusedRequest(name, "Encoding", String(Cause.squash(decoded.cause))))
        }
        if (isListing) return yield* Effect.as(mayLookUp(name), listed(call, decoded.value as ListQuery))
        const key = yield* Effect.mapError(
          callee.keyOf({ name }),
          () =>
            isCreate
              ? refusedRequest(name, "Encoding", "the name is not a key of its sworm")
              : refusedRequest(name, "NotRegistered", NO_PROCESS)
        )
        if (Option.isNone(yield* callee.whereis(key))) yield* mayLookUp(name)
        yield* turn.wait
        if (isCreate) return createProcess(callee, exposed.type, key, { name, input: decoded.value, headers }, rules)
        if (ofExtension !== undefined) {
          const client = callee.client(exposed.type, key, options)
          return ofExtension({
            name,
            client,
            payload: decoded.value,
            stream: new ExtensionStream(rules, call, request)
          })
        }
        if (stream === undefined) return callee.call(exposed.type, key, tag, decoded.value, options)
        if (view === undefined) return callee.client(exposed.type, key, options)[tag]!(decoded.value)
        const { everyMs = 0, whileReachable } = decoded.value as {
          readonly everyMs?: number
          readonly whileReachable?: boolean
        }
        return framesOf(callee.follow(view, key, { atMost: everyMs }), whileReachable)
      }
    )

    /** Ends the turn once the call is under way. Calls after a `create` wait for its end, so that they find the process. */
    const begun = (call: Effect.Effect<unknown, unknown>, turn: CallTurn): Effect.Effect<unknown, unknown> =>
      isCreate ? call : Effect.flatMap(Effect.forkChild(call, { startImmediately: true }), (fiber) => {
        turn.end()
        return Fiber.join(fiber)
      })

    /**
     * Sends the elements of an admitted stream while `allow` agrees. This uses no operators of `Stream`, since each would
     * keep its closures, and some their fibers and queues, for as long as the client reads.
     */
    const forward = (
      elements: Stream.Stream<unknown, unknown>,
      call: RemoteCall,
      request: RunningRequest
    ): Effect.Effect<null, object> => {
      const recheck = Effect.catch(
        withdrawal(rules, call, recheckEvery),
        (error) => Effect.sync(() => request.fail(error))
      )
      const sent = Stream.runForEachArray(elements, (values) => request.emit(Arr.map(values, encode)))
      // A view is admitted with its first value.
      const reported = view === undefined
        ? Effect.provideService(sent, OnStreamAdmitted, () => request.connection.streamAdmitted())
        : sent
      return Effect.forkChild(recheck, { startImmediately: true }).pipe(
        Effect.andThen(Effect.provideService(reported, RpcClient.CurrentHeaders, call.headers)),
        Effect.as(null),
        Effect.catchCause(concealed(call.name))
      )
    }

    /** Waits while an extension writes an admitted stream. */
    const pushing = (
      handled: Effect.Effect<unknown, unknown>,
      { headers, name }: RemoteCall
    ): Effect.Effect<null, object> =>
      Effect.matchCauseEffect(readsHeaders ? RpcClient.withHeaders(releasing(handled), headers) : releasing(handled), {
        onSuccess: () => Effect.succeed(null),
        onFailure: concealed(name)
      })

    return (input, request) => {
      const named = input as NamedPayload
      const { payload } = named
      const { connection, headers } = request
      const given = isListing ? (Object(payload) as ListQuery).prefix : named.name
      const name = typeof given === "string" ? given : ""
      const call = { name, tag, headers }
      const line = `${connection.id} ${name}`
      if (stream === undefined) {
        return turns.use(line, (turn) =>
          Effect.flatMap(admitted(call, payload, turn, request), (result) => {
            const reply = begun(result as Effect.Effect<unknown, unknown>, turn)
            const encoded = Effect.map(readsHeaders ? RpcClient.withHeaders(reply, headers) : reply, encode)
            return Effect.catchCause(encoded, concealed(name))
          }))
      }
      return Effect.flatMap(
        turns.use(line, (turn) => admitted(call, payload, turn, request)),
        (result) =>
          ofExtension === undefined
            ? forward(result as Stream.Stream<unknown, unknown>, call, request)
            : pushing(result as Effect.Effect<unknown, unknown>, call)
      )
    }
  }
  return [...messagesOf(exposed), ...extension?.messages ?? []].map((rpc) => [rpc, handlerOf(rpc)])
}
