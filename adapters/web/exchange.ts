/** One request over HTTP: a connection for it, which ends with the response, or with the client. */
import { Effect, Queue, Stream } from "effect"
import type { FromClient, FromServer } from "../remote/frames.ts"
import type { Connections } from "./connections.ts"

/** The id of the only request of a connection. */
export const ONLY = "1"

/** The request is not one of the protocol. */
const MALFORMED = "malformed" as const

type RpcResponse = Extract<FromServer, { readonly _tag: "Exit" | "Chunk" }>

/** The responses to a message that is answered by a stream. */
export type RpcResponses = Stream.Stream<RpcResponse, typeof MALFORMED>

const begin = (connections: Connections, message: unknown, headers: Readonly<Record<string, string>>) =>
  Effect.gen(function* () {
    // other messages have no response
    if ((Object(message) as FromClient)._tag !== "Request") return yield* Effect.fail(MALFORMED)
    const responses = yield* Queue.bounded<FromServer>(1)
    const connection = yield* connections.open((response) => Effect.asVoid(Queue.offer(responses, response)), headers)
    if (!(yield* connection.receive(message))) return yield* Effect.fail(MALFORMED)
    const next = Queue.take(responses) as Effect.Effect<RpcResponse>
    // the reader has taken it, so the next one may come
    return Effect.tap(
      next,
      ({ _tag, requestId }) => _tag === "Chunk" ? connection.receive({ _tag: "Ack", requestId }) : Effect.void
    )
  })

/** Returns the final response to a message that is not answered by a stream. */
export const respond = (
  connections: Connections,
  message: unknown,
  headers: Readonly<Record<string, string>>
): Effect.Effect<RpcResponse, typeof MALFORMED> => Effect.scoped(Effect.flatten(begin(connections, message, headers)))

/** Returns all responses, at the pace of their reader. */
export const respondAll = (
  connections: Connections,
  message: unknown,
  headers: Readonly<Record<string, string>>
): RpcResponses =>
  Stream.unwrap(Effect.map(begin(connections, message, headers), Stream.fromEffectRepeat)).pipe(
    Stream.takeUntil(({ _tag }) => _tag === "Exit")
  )
