/**
 * Connections of clients to an `RpcServer`, and how they end when the server leaves: each is told once the requests that
 * it had begun are answered, so that the client can send the others to another server.
 */
import { Deferred, Effect, Queue, Schema, type Scope, Tracer } from "effect"
import { type RpcMessage, RpcServer } from "effect/rpc"
import { callError, failure, type FromClient, type FromServer, type RequestId } from "../remote/frames.ts"

/** Requests of one connection that may be executed at the same time; further ones are refused. */
const MAX_RUNNING = 1000

export interface ClientConnection {
  /** Takes a message of the client. Returns `false` if it is not one of the protocol: then the connection must end. */
  readonly receive: (message: unknown) => Effect.Effect<boolean>
  /**
   * Returns `true` once everything that was begun has its final response, and `false` if the connection has closed before.
   * Requests that arrive later are not begun.
   */
  readonly leave: Effect.Effect<boolean>
}

export interface Connections {
  readonly protocol: RpcServer.Protocol["Service"]
  /**
   * Opens a connection until the scope closes. `headers` are those of the HTTP request, and win over those of a message,
   * of which only the allowed ones are kept.
   */
  readonly open: (
    send: (response: FromServer) => Effect.Effect<void>,
    headers: Readonly<Record<string, string>>
  ) => Effect.Effect<ClientConnection, never, Scope.Scope>
}

interface ConnectedClient {
  readonly send: (response: FromServer) => Effect.Effect<void>
  readonly running: Set<RequestId>
  isLeaving: boolean
  readonly idle: Deferred.Deferred<boolean>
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
const unknownTag = (tag: string, tags: ReadonlyMap<string, string>): string =>
  [...tags.keys()].some((known) => known.endsWith(`/${tag}`))
    ? `this path serves several process types: give the client an object of them, like { rooms: RoomApi }`
    : `"${tag}" is not exposed here`

/**
 * `tags` has the tag of the handler for each one that a client may send. `messageHeaders` are the headers that a message may
 * have. `isTraced`: the `RpcServer` makes a span for each request.
 */
export const makeConnections = (
  tags: ReadonlyMap<string, string>,
  messageHeaders: ReadonlySet<string>,
  isTraced: boolean
): Effect.Effect<Connections> =>
  Effect.gen(function* () {
    const clients = new Map<number, ConnectedClient>()
    const disconnects = yield* Queue.unbounded<number>()
    let request!: (clientId: number, message: FromClient) => Effect.Effect<void>
    let lastId = 0

    /** Lets a stream go on to its end without its reader: a leaving server doesn't wait for a slow one. */
    const acknowledge = (clientId: number, requestId: RequestId): Effect.Effect<void> =>
      request(clientId, { _tag: "Ack", requestId })

    const send = (clientId: number, response: FromServer): Effect.Effect<void> => {
      const client = clients.get(clientId)
      if (client === undefined) return Effect.void
      if (response._tag === "Chunk" && client.isLeaving) {
        return Effect.andThen(client.send(response), acknowledge(clientId, response.requestId))
      }
      if (response._tag !== "Exit") return client.send(response)
      return Effect.ensuring(
        client.send(response),
        Effect.sync(() => {
          client.running.delete(response.requestId)
          if (client.isLeaving && client.running.size === 0) Deferred.doneUnsafe(client.idle, Effect.succeed(true))
        })
      )
    }

    const protocol = yield* RpcServer.Protocol.make((write) => {
      request = write
      return Effect.succeed({
        disconnects,
        send,
        end: () => Effect.void,
        clientIds: Effect.sync(() => new Set(clients.keys())),
        initialMessage: Effect.succeedNone,
        supportsAck: true,
        supportsTransferables: false,
        supportsSpanPropagation: true,
        supportsNotifications: false,
        codecFor: Schema.toCodecJson as never
      })
    })

    const open: Connections["open"] = Effect.fnUntraced(function* (send, headers) {
      const id = lastId++
      const client: ConnectedClient = { send, running: new Set(), isLeaving: false, idle: Deferred.makeUnsafe() }
      yield* Effect.acquireRelease(
        Effect.sync(() => clients.set(id, client)),
        () => {
          clients.delete(id)
          // its requests are interrupted, and get no responses
          Deferred.doneUnsafe(client.idle, Effect.succeed(false))
          return Queue.offer(disconnects, id)
        }
      )

      /** Why a request is not begun. */
      const refusal = ({ payload, tag }: RpcMessage.RequestEncoded): object | undefined => {
        const name = String((Object(payload) as { readonly name?: unknown }).name)
        if (!tags.has(tag)) return callError(name, "UnknownMessage", unknownTag(tag, tags))
        if (client.running.size < MAX_RUNNING) return undefined
        return callError(name, "MailboxFull", `${MAX_RUNNING} calls of this connection are under way`)
      }

      const begin = (message: RpcMessage.RequestEncoded): Effect.Effect<void> => {
        if (client.isLeaving) return Effect.void
        const { id: requestId, payload, sampled, spanId, tag, traceId } = message
        const refused = refusal(message)
        if (refused !== undefined) return send(failure(requestId, refused))
        client.running.add(requestId)
        const kept = Object.entries({ ...allowed(message.headers, messageHeaders), ...headers })
        const checked = { _tag: "Request", id: requestId, tag: tags.get(tag)!, payload, headers: kept } as const
        if (typeof traceId !== "string" || typeof spanId !== "string") return request(id, checked)
        const span = { traceId, spanId, sampled: sampled === true }
        // a server without a tracer makes no span, and passes the client's on to the node of the process
        return isTraced
          ? request(id, { ...checked, ...span })
          : Effect.withParentSpan(request(id, checked), Tracer.externalSpan(span))
      }

      const receive = (u: unknown): Effect.Effect<boolean> => {
        const message = Object(u) as FromClient
        switch (message._tag) {
          case "Ping":
            return Effect.as(send({ _tag: "Pong" }), true)
          case "Ack":
          case "Interrupt": {
            const { _tag, requestId } = message
            return client.running.has(requestId)
              ? Effect.as(request(id, { _tag, requestId }), true)
              : Effect.succeed(true)
          }
          case "Request":
            return isId(message.id) && typeof message.tag === "string" && !client.running.has(message.id)
              ? Effect.as(begin(message), true)
              : Effect.succeed(false)
          default:
            // a later version of the client may send other kinds
            return Effect.succeed(typeof (message as { readonly _tag: unknown })._tag === "string")
        }
      }

      const leave = Effect.suspend(() => {
        client.isLeaving = true
        if (client.running.size === 0 || !clients.has(id)) return Effect.succeed(clients.has(id))
        const acknowledged = Effect.forEach([...client.running], (requestId) => acknowledge(id, requestId))
        return Effect.andThen(acknowledged, Deferred.await(client.idle))
      })
      return { leave, receive }
    })
    return { open, protocol }
  })
