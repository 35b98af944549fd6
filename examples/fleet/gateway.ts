/** The WebSocket of a device, on any node. Every failure closes it: the device then reconnects, and repeats its reading. */
import { Deferred, Effect, Schema, Stream } from "effect"
import { HttpServerRequest } from "effect/http"
import { Socket } from "effect/socket"
import { SwormError } from "@sworm/sworm"
import {
  type Command,
  Connection,
  Connections,
  type Orders,
  orders,
  Reading,
  share,
  Sites,
  Twin,
  Twins
} from "./model.ts"

const Uplink = Schema.Union([
  Schema.Struct({ reading: Reading }),
  Schema.Struct({ done: Schema.String, result: Schema.String }),
  Schema.Literal("heartbeat")
])
export type Uplink = typeof Uplink.Type
export type Downlink =
  | { readonly stored: number }
  | { readonly readingsPerHour: number }
  | typeof Command.Type
  | typeof Orders.Type

const decode = Schema.decodeEffect(Schema.fromJsonString(Uplink))

export const serveDevice = Effect.fnUntraced(function* (name: string) {
  const socket = yield* (yield* HttpServerRequest.HttpServerRequest).upgrade
  const [connections, sites, twins] = yield* Effect.all([Connections, Sites, Twins])
  const twin = twins.client(Twin, name)
  if (!(yield* twins.exists(name))) return yield* new SwormError.NotRegistered({ sworm: Twins.key, name })
  const [read, writer] = yield* Effect.all([Socket.readerString(socket), socket.writer])
  const send = (message: Downlink) => writer.write(JSON.stringify(message))

  let open: { readonly id: string; readonly reply: Deferred.Deferred<string> } | undefined
  const Ask = Effect.fnUntraced(function* (command: typeof Command.Type) {
    const { reply } = open = { id: command.id, reply: yield* Deferred.make<string>() }
    yield* Effect.orDie(send(command))
    return yield* Deferred.await(reply)
  })
  const receive = Effect.fnUntraced(function* (text: string) {
    const message = yield* decode(text)
    if (message === "heartbeat") return
    if ("reading" in message) yield* Effect.andThen(twin.Report(message.reading), send({ stored: message.reading.at }))
    else if (message.done === open?.id) yield* Deferred.succeed(open.reply, message.result)
  })

  // A device often reconnects before its previous node has noticed that the socket is dead.
  const lost = yield* Deferred.make<void>()
  yield* connections.adopt(name, Connection, { Ask }, { replace: true, onLost: Deferred.succeed(lost, undefined) })

  const frames = Stream.fromIterableEffectRepeat(Effect.timeout(read, "2 minutes")) // ends a silent socket
  yield* Effect.raceAllFirst([
    // A reading waits for the twin, which may be waiting for the reply behind it.
    Stream.runDrain(Stream.mapEffect(frames, receive, { concurrency: 8, unordered: true })),
    Stream.runForEach(twins.follow(orders, name), send), // a view shows only what is stored
    // This call comes after the adoption, because it waits behind commands that would otherwise go to the previous socket.
    Effect.flatMap(
      twin.Connected(),
      (site) => Stream.runForEach(sites.follow(share, site), (readingsPerHour) => send({ readingsPerHour }))
    ),
    Deferred.await(lost)
  ])
}, Effect.scoped)
