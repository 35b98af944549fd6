/**
 * The connections of clients, and how they end when the server leaves. A client is notified once the requests that it had
 * begun are answered, so that it can send the others to another server.
 */
import { Context, Deferred, Effect, Fiber, Scope } from "effect"
import { Headers } from "effect/http"
import type { RpcMessage } from "effect/rpc"
import type { Alarm, Alarms } from "../../src/util/alarms.ts"
import {
  failure,
  type FromClient,
  type FromServer,
  HEARTBEAT_MS,
  refusedRequest,
  type RequestId,
  unreachable
} from "../remote/frames.ts"
import { type CallHandler, type RequestOwner, RunningRequest } from "./runningRequest.ts"
import { webConnections } from "../../src/messaging/calls/webConnections.ts"

/** Requests of one connection that may be executed at the same time; further ones are refused. */
const MAX_RUNNING = 1000

const SERVER_LEAVES = unreachable("", true, "this server leaves")

/** The way back to a client. */
export interface ResponseSink {
  send(response: FromServer): Effect.Effect<void>
  /** Sends a response that is JSON already, and calls `done` once it has left. `services` are for a fiber, if it needs one. */
  sendText?(text: string, done: () => void, services: Context.Context<never>): void
  heartbeat(): Effect.Effect<void>
  /** Called when a process has admitted a stream. The protocol has no message for that. */
  streamAdmitted?(): void
}

export interface ConnectionParts {
  /** The handler for each tag that a client may send. */
  readonly handlers: ReadonlyMap<string, CallHandler>
  /** The headers that a message may have, in lower case. */
  readonly messageHeaders: ReadonlySet<string>
  /** The services of the routes. Handlers also get those of their HTTP request, which take precedence. */
  readonly services: Context.Context<never>
  /** Whether each request gets a span. */
  readonly isTraced: boolean
  readonly alarms: Alarms
  /** The clock of `alarms`. */
  readonly nowMs: () => number
}

const isId = (u: unknown): u is RequestId => typeof u === "string" || typeof u === "number"

/** Parses the headers of a message, which a client may have filled with anything. */
const allowed = (headers: unknown, names: ReadonlySet<string>): Record<string, string> => {
  const found: Record<string, string> = {}
  for (const entry of Array.isArray(headers) ? headers as ReadonlyArray<unknown> : []) {
    const [name, value] = Array.isArray(entry) ? entry as ReadonlyArray<unknown> : []
    if (typeof name === "string" && typeof value === "string" && names.has(name.toLowerCase())) {
      found[name.toLowerCase()] = value
    }
  }
  return found
}

/** Says why a tag is not served. */
const unknownTag = (tag: string, tags: ReadonlyMap<string, unknown>): string =>
  [...tags.keys()].some((known) => known.endsWith(`/${tag}`))
    ? `this path serves several process types: give the client an object of them, like { chats: ChatApi }`
    : `"${tag}" is not exposed here`

/** The connections at one path. */
export class Connections {
  readonly parts: ConnectionParts
  /** The requests of all connections, including closed ones, whose fibers have not finished. */
  readonly running: Set<RunningRequest> = new Set()
  status: "serving" | "leaving" | "closed" = "serving"
  #lastId = 0

  constructor(parts: ConnectionParts) {
    this.parts = parts
  }

  /**
   * Opens a connection until the scope closes. `headers` are those of the HTTP request, and win over those of a message,
   * of which only the allowed ones are kept.
   */
  open(
    sink: ResponseSink,
    headers: Readonly<Record<string, string>>
  ): Effect.Effect<ClientConnection, never, Scope.Scope> {
    return Effect.contextWith((context: Context.Context<Scope.Scope>) => {
      const services = Context.merge(this.parts.services, context)
      const connection = new ClientConnection(this, this.#lastId++, sink, { headers, services })
      webConnections.modifyUnsafe(1, this.parts.services)
      const close = (): Effect.Effect<void> =>
        Effect.sync(() => {
          webConnections.modifyUnsafe(-1, this.parts.services)
          connection.close()
        })
      return Effect.as(Scope.addFinalizerExit(Context.get(context, Scope.Scope), close), connection)
    })
  }

  /** Ends all streams without waiting for their readers, and rejects new ones. Calls go on. */
  leave(): void {
    this.status = "leaving"
    for (const request of this.running) if (request.handler.isStream) request.fail(SERVER_LEAVES)
  }

  /** Interrupts all requests. */
  readonly close: Effect.Effect<void> = Effect.suspend(() => {
    this.status = "closed"
    return Fiber.interruptAll(Array.from(this.running, ({ fiber }) => fiber))
  })
}

/** What the requests of a connection inherit from its HTTP request. */
interface Inherited {
  readonly headers: Readonly<Record<string, string>>
  readonly services: Context.Context<never>
}

export class ClientConnection implements RequestOwner {
  readonly id: number
  readonly #all: Connections
  readonly #sink: ResponseSink
  readonly #inherited: Inherited
  readonly #running = new Map<RequestId, RunningRequest>()
  /** The result of `leave`. Defined once the connection is leaving. */
  #left: Deferred.Deferred<boolean> | undefined
  #heartbeat: Alarm | undefined
  /** When `sendText` last sent a message. */
  #pushedAtMs = -Infinity
  #isClosed = false

  constructor(all: Connections, id: number, sink: ResponseSink, inherited: Inherited) {
    this.id = id
    this.#all = all
    this.#sink = sink
    this.#inherited = inherited
  }

  /** Takes a message of the client. Returns `false` if it is not one of the protocol: then the connection must end. */
  receive(received: unknown): Effect.Effect<boolean> {
    const message = Object(received) as FromClient
    switch (message._tag) {
      case "Ping":
        return Effect.as(this.send({ _tag: "Pong" }), true)
      case "Ack":
        return Effect.sync(() => (this.acknowledge(message.requestId), true))
      case "Interrupt":
        return Effect.sync(() => (this.#running.get(message.requestId)?.cancel(), true))
      case "Request":
        return isId(message.id) && typeof message.tag === "string" && !this.#running.has(message.id)
          ? Effect.as(Effect.suspend(() => this.#begin(message)), true)
          : Effect.succeed(false)
      default:
        // a later version of the client may send other kinds
        return Effect.succeed(typeof (message as { readonly _tag: unknown })._tag === "string")
    }
  }

  acknowledge(id: RequestId): void {
    this.#running.get(id)?.acknowledge()
  }

  #begin(message: RpcMessage.RequestEncoded): Effect.Effect<void> {
    if (this.#left !== undefined) return Effect.void
    if (this.#isClosed || this.#all.status === "closed") return Effect.interrupt
    const refusal = this.#refusalOf(message)
    if (refusal !== undefined) return this.send(failure(message.id, refusal))
    const { handlers, isTraced, messageHeaders } = this.#all.parts
    const headers = Headers.fromInput({ ...allowed(message.headers, messageHeaders), ...this.#inherited.headers })
    const request = new RunningRequest(message.id, this, handlers.get(message.tag)!, headers)
    this.#running.set(request.id, request)
    this.#all.running.add(request)
    request.start(message, this.#inherited.services, isTraced)
    return Effect.void
  }

  /** Returns the encoded error of a request that is not begun. */
  #refusalOf({ payload, tag }: RpcMessage.RequestEncoded): object | undefined {
    const { parts: { handlers }, status } = this.#all
    const name = String((Object(payload) as { readonly name?: unknown }).name)
    const handler = handlers.get(tag)
    if (handler === undefined) return refusedRequest(name, "UnknownMessage", unknownTag(tag, handlers))
    if (handler.isStream && status === "leaving") return SERVER_LEAVES
    if (this.#running.size < MAX_RUNNING) return undefined
    return refusedRequest(name, "MailboxFull", `${MAX_RUNNING} calls of this connection are under way`)
  }

  send(response: FromServer): Effect.Effect<void> {
    return this.#isClosed ? Effect.void : this.#sink.send(response)
  }

  sendText(text: string, done: () => void): boolean {
    if (this.#sink.sendText === undefined) return false
    this.#pushedAtMs = this.#all.parts.nowMs()
    if (!this.#isClosed) this.#sink.sendText(text, done, this.#inherited.services)
    return true
  }

  streamAdmitted(): void {
    this.#sink.streamAdmitted?.()
  }

  finished(request: RunningRequest): void {
    this.#running.delete(request.id)
    this.#all.running.delete(request)
    this.#checkLeft()
  }

  /** Sends heartbeats until the connection closes. Each interval begins when the previous heartbeat has been written. */
  startHeartbeats(delayMs: number = HEARTBEAT_MS): void {
    if (this.#isClosed) return
    if (delayMs > 0) {
      this.#heartbeat = this.#all.parts.alarms.in(delayMs, () => this.startHeartbeats(this.#untilHeartbeatMs()))
    } else {Effect.runForkWith(this.#inherited.services)(Effect.map(this.#sink.heartbeat(), () =>
        this.startHeartbeats()))}
  }

  /** A pushed chunk is a sign of life, too, so the clients of a busy room need no heartbeats. */
  #untilHeartbeatMs(): number {
    return this.#pushedAtMs + HEARTBEAT_MS - this.#all.parts.nowMs()
  }

  /**
   * Returns `true` once everything that was begun has its final response, and `false` if the connection has closed before.
   * Requests that arrive later are not begun.
   */
  get leave(): Effect.Effect<boolean> {
    return Effect.suspend(() => {
      const left = this.#left ??= Deferred.makeUnsafe()
      this.#checkLeft()
      return Deferred.await(left)
    })
  }

  #checkLeft(): void {
    if (this.#left === undefined) return
    if (this.#isClosed || this.#running.size === 0) Deferred.doneUnsafe(this.#left, Effect.succeed(!this.#isClosed))
  }

  /** Interrupts the requests, which get no responses. */
  close(): void {
    this.#isClosed = true
    if (this.#heartbeat !== undefined) this.#all.parts.alarms.cancel(this.#heartbeat)
    this.#checkLeft()
    for (const request of this.#running.values()) request.cancel()
  }
}
