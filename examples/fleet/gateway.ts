/** The WebSocket of a device, on any node. Every failure closes it: the device then reconnects, and repeats its reading. */
import { Deferred, Effect, Schema, Stream } from "effect"
import { HttpServerRequest } from "effect/http"
import { Socket } from "effect/socket"
import { Connections, type Orders, orders, Reading, Twin, Twins } from "./model.ts"

const Uplink = Schema.Union([Schema.Struct({ reading: Reading }), Schema.Struct({ done: Schema.String })])
export type Uplink = typeof Uplink.Type
export type Downlink = { readonly stored: number } | typeof Orders.Type

const decode = Schema.decodeEffect(Schema.fromJsonString(Uplink))

export const serveDevice = Effect.fnUntraced(function* (id: string) {
  const socket = yield* (yield* HttpServerRequest.HttpServerRequest).upgrade
  const [connections, twins] = yield* Effect.all([Connections, Twins])
  const [read, writer] = yield* Effect.all([Socket.readerString(socket), socket.writer])
  const send = (message: Downlink) => writer.write(JSON.stringify(message))

  const receive = Effect.fnUntraced(function* (text: string) {
    const message = yield* decode(text)
    if ("done" in message) return yield* twins.client(Twin, id).Done({ id: message.done })
    yield* twins.client(Twin, id).Report(message.reading)
    yield* send({ stored: message.reading.at })
  })

  // a device often reconnects before its previous node has noticed that the socket is dead
  const replaced = yield* Deferred.make<void>()
  yield* connections.adopt(id, { replace: true, onLost: Deferred.succeed(replaced, undefined) })

  yield* Effect.raceAllFirst([
    Effect.forever(Effect.flatMap(read, Effect.forEach(receive))),
    Stream.runForEach(twins.follow(orders, id), send), // a view shows only what is stored
    Deferred.await(replaced)
  ])
}, Effect.scoped)
