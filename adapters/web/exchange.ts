/** One request over HTTP: a connection for it, which ends with the response, or with the client. */
import { Deferred, Effect, Queue, type Scope, Stream } from "effect"
import type { FromClient, FromServer } from "../remote/frames.ts"
import type { ClientConnection, Connections } from "./connections.ts"

/** The id of the only request of a connection. */
export const ONLY = "1"

/** The request is not one of the protocol. */
const MALFORMED = "malformed" as const

type RpcResponse = Extract<FromServer, { readonly _tag: "Exit" | "Chunk" }>

/** The responses to a message that is answered by a stream. */
export type RpcResponses = Stream.Stream<RpcResponse, typeof MALFORMED>

/** Sends the message on a connection of its own, whose responses go to `send`. */
const begin = (
  connections: Connections,
  message: unknown,
  headers: Readonly<Record<string, string>>,
  send: (response: FromServer) => Effect.Effect<unknown>
): Effect.Effect<ClientConnection, typeof MALFORMED, Scope.Scope> =>
  // other messages have no response
  (Object(message) as FromClient)._tag !== "Request" ? Effect.fail(MALFORMED) : Effect.tap(
    connections.open((response) => Effect.asVoid(send(response)), headers),
    ({ receive }) => Effect.flatMap(receive(message), (isValid) => isValid ? Effect.void : Effect.fail(MALFORMED))
  )

/** Returns the final response to a message that is not answered by a stream. */
export const respond = (
  connections: Connections,
  message: unknown,
  headers: Readonly<Record<string, string>>
): Effect.Effect<RpcResponse, typeof MALFORMED> =>
  Effect.scoped(Effect.suspend(() => {
    const final = Deferred.makeUnsafe<RpcResponse>()
    const begun = begin(connections, message, headers, (response) => Deferred.succeed(final, response as RpcResponse))
    return Effect.andThen(begun, Deferred.await(final))
  }))

/** Returns all responses, at the pace of their reader. */
export const respondAll = (
  connections: Connections,
  message: unknown,
  headers: Readonly<Record<string, string>>
): RpcResponses =>
  Stream.unwrap(Effect.gen(function* () {
    const responses = yield* Queue.bounded<FromServer>(1)
    const connection = yield* begin(connections, message, headers, (response) => Queue.offer(responses, response))
    // the reader has taken it, so the next one may come
    return Stream.fromEffectRepeat(Effect.tap(
      Queue.take(responses) as Effect.Effect<RpcResponse>,
      ({ _tag, requestId }) => _tag === "Chunk" ? connection.receive({ _tag: "Ack", requestId }) : Effect.void
    ))
  })).pipe(Stream.takeUntil(({ _tag }) => _tag === "Exit"))
