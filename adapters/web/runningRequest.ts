/**
 * Runs the handler of one request in a fiber, and sends the responses as Effect's `RpcServer` would. A stream sends its
 * next chunk only after the client has acknowledged the previous one.
 */
import {
  type Array as Arr,
  type Context,
  Deferred,
  Effect,
  ErrorReporter,
  Exit,
  type Fiber,
  Schema,
  Tracer
} from "effect"
import type { Headers } from "effect/http"
import { type RpcMessage, RpcSchema } from "effect/rpc"
import type { EncodedExit, FromServer, RequestId } from "../remote/frames.ts"
import { logDefects } from "./logDefects.ts"
import type { UnsentData } from "./unsentData.ts"

/** Handles the requests for one tag. */
export interface CallHandler {
  /** The name of the request's span. */
  readonly method: string
  readonly isStream: boolean
  /** Whether a request runs to its end even if its client disconnects or stops waiting. */
  readonly outlivesClient: boolean
  /** Returns the encoded reply, or fails with an encoded error. A stream passes its elements to `request.emit`. */
  readonly run: (payload: unknown, request: RunningRequest) => Effect.Effect<unknown, object>
}

/** The client connection to which a request belongs, and through which its responses are sent. */
export interface RequestConnection {
  readonly id: number
  readonly unsent: UnsentData | undefined
  send(response: FromServer): Effect.Effect<void>
  /**
   * Sends a response that is already JSON, and calls `done` once it is written. If the connection uses HTTP instead of
   * a WebSocket, the method sends nothing and returns `false`.
   */
  sendText(text: string, done: () => void): boolean
  streamAdmitted(): void
  /** Runs after the request's final response has been sent. */
  finished(request: RunningRequest): void
}

const encodeExit = Schema.encodeSync(Schema.toCodecJson(Schema.Exit(Schema.Any, Schema.Any, Schema.Defect())))

/**
 * Wraps an effect that runs once, and drops the reference to that effect when it starts. A waiting fiber retains all
 * effects that enclose its wait, so an open stream would otherwise retain everything that was needed to begin it.
 */
export const releasingOnStart = <A, E>(effect: Effect.Effect<A, E> | undefined): Effect.Effect<A, E> =>
  Effect.suspend(() => {
    const startedEffect = effect!
    effect = undefined
    return startedEffect
  })

const clientSpanOf = ({ sampled, spanId, traceId }: RpcMessage.RequestEncoded): Tracer.ExternalSpan | undefined =>
  typeof traceId === "string" && typeof spanId === "string"
    ? Tracer.externalSpan({ traceId, spanId, sampled: sampled === true })
    : undefined

/**
 * Runs an effect in a server span, which is a child of the client's span and is linked to the span of the HTTP request.
 */
const withServerSpan = <A, E>(
  effect: Effect.Effect<A, E>,
  method: string,
  parent: Tracer.AnySpan | undefined
): Effect.Effect<A, E> =>
  Effect.flatMap(Effect.serviceOption(Tracer.ParentSpan), (httpSpan) =>
    Effect.withSpan(effect, method, {
      kind: "server",
      attributes: { "rpc.system.name": "effect_rpc", "rpc.method": method },
      parent,
      links: httpSpan._tag === "Some" ? [{ span: httpSpan.value, attributes: {} }] : undefined,
      captureStackTrace: false
    }))

/** A request that has begun, and has no final response yet. */
export class RunningRequest {
  readonly id: RequestId
  readonly connection: RequestConnection
  readonly handler: CallHandler
  readonly headers: Headers.Headers
  /** The fiber that runs the request. `start` assigns it. */
  fiber!: Fiber.Fiber<unknown, unknown>
  /** Completes when the client acknowledges the last chunk. It is `undefined` while no chunk is unacknowledged. */
  #pendingAck: Deferred.Deferred<void> | undefined
  /** The error that was passed to `fail`, which replaces the handler's own outcome. */
  #failure: Exit.Exit<never, object> | undefined
  #chunkPrefix: string | undefined

  constructor(id: RequestId, connection: RequestConnection, handler: CallHandler, headers: Headers.Headers) {
    this.id = id
    this.connection = connection
    this.handler = handler
    this.headers = headers
  }

  start(message: RpcMessage.RequestEncoded, services: Context.Context<never>, isTraced: boolean): void {
    const { payload } = message
    const handlerEffect = Effect.interruptible(Effect.suspend(() => this.handler.run(payload, this)))
    let effect = Effect.flatMap(Effect.exit(handlerEffect), (exit) => this.#finish(exit))
    const parent = clientSpanOf(message)
    if (isTraced) effect = withServerSpan(effect, this.handler.method, parent)
    // A server without a tracer passes the client's span on to the node of the process.
    else if (parent !== undefined) effect = Effect.withParentSpan(effect, parent)
    this.#fork(effect, services)
  }

  /**
   * Runs the request in a new fiber. The fiber is uninterruptible except while the handler runs, so that every request
   * gets its final response.
   */
  #fork(effect: Effect.Effect<unknown, object>, services: Context.Context<never>): void {
    Effect.runForkWith(services)(Effect.withFiber((fiber) => (this.fiber = fiber, effect)), { uninterruptible: true })
  }

  /** Sends a chunk of a stream, and waits until the client has acknowledged it. */
  emit(values: Arr.NonEmptyReadonlyArray<unknown>): Effect.Effect<void> {
    const acknowledged = Deferred.await(this.#pendingAck = Deferred.makeUnsafe())
    return Effect.andThen(this.connection.send({ _tag: "Chunk", requestId: this.id, values }), acknowledged)
  }

  /**
   * Sends a chunk whose elements are already JSON, separated by commas, and calls `done` once it is written. The client of a
   * WebSocket doesn't acknowledge such a chunk, so the usual case needs no fiber.
   */
  push(elements: string, done: () => void): void {
    this.#chunkPrefix ??= `{"_tag":"Chunk","requestId":${JSON.stringify(this.id)},"pushed":1,"values":[`
    if (this.connection.sendText(`${this.#chunkPrefix}${elements}]}`, done)) return
    Effect.runForkWith(this.fiber.context)(this.emit(JSON.parse(`[${elements}]`))).addObserver(done)
  }

  acknowledge(): void {
    const acknowledged = this.#pendingAck
    this.#pendingAck = undefined
    if (acknowledged !== undefined) Deferred.doneUnsafe(acknowledged, Exit.void)
  }

  /** Interrupts the handler because the client no longer waits, unless the handler outlives its client. */
  cancel(): void {
    if (!this.handler.outlivesClient) this.fiber.interruptUnsafe(undefined, RpcSchema.ClientAbort.annotation)
  }

  /** Interrupts the handler, and responds with an encoded error. */
  fail(error: object): void {
    this.#failure ??= Exit.fail(error)
    this.fiber.interruptUnsafe()
  }

  #finish(handlerExit: Exit.Exit<unknown, object>): Effect.Effect<unknown, object> {
    const exit = this.#failure ?? handlerExit
    // If the reply can't be converted to JSON, sending it dies, and the client gets that defect instead.
    const sendResponse = Effect.catchDefect(
      this.#afterLogging(handlerExit, this.#sendExit(exit)),
      (defect) => this.#afterLogging(Exit.die(defect), this.#sendExit(Exit.die(defect)))
    )
    return Effect.flatMap(Effect.exit(sendResponse), () => {
      this.connection.finished(this)
      return exit._tag === "Success" ? exit : Effect.andThen(ErrorReporter.report(exit.cause), exit)
    })
  }

  /** Logs the defects of an exit, if it has any, and then sends a response. */
  #afterLogging(exit: Exit.Exit<unknown, object>, send: Effect.Effect<void>): Effect.Effect<void> {
    return exit._tag === "Success" ? send : Effect.andThen(logDefects(`"${this.handler.method}"`, exit.cause), send)
  }

  #sendExit(exit: Exit.Exit<unknown, object>): Effect.Effect<void> {
    return Effect.suspend(() =>
      this.connection.send({ _tag: "Exit", requestId: this.id, exit: encodeExit(exit) as EncodedExit })
    )
  }
}
