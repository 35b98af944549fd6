/** The chat on one node with a web server, in virtual time. */
import { Context, Effect, Layer, Logger } from "effect"
import { Memory, SnapshotStore } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import type * as Room from "@sworm/sworm/room"
import * as Web from "@sworm/sworm/web"
import { type Protocol, serverOf, until, Wire } from "../web/virtual/wire.ts"
import { allowAll, makeChat, record } from "./chat.ts"

/** Builds a sworm on a node with stores in memory, and collects the node's warnings and errors. */
export const startNode = Effect.fnUntraced(function* <A, E, R>(sworm: Layer.Layer<A, E, R>) {
  const logs: Array<string> = []
  const logger = Logger.make(({ logLevel, message }) => void (logLevel === "Info" || logs.push(String(message))))
  const node = yield* Layer.build(
    sworm.pipe(
      Layer.provide(Memory.layerTest),
      Layer.provideMerge(SnapshotStore.layerMemory),
      Layer.provide(Logger.layer([logger]))
    )
  )
  return { logs, node }
})

export const serveChat = Effect.fnUntraced(function* (limits: Room.RoomLimits = {}, allow: Web.Allow = allowAll) {
  const chat = makeChat(limits)
  const { ChatApi, Chats } = chat
  const { logs, node } = yield* startNode(chat.layer)
  const chats = Context.get(node, Chats)
  yield* chats.register("r", chat.Chat, {})
  const newServer = Effect.provideContext(serverOf(Web.layer(Chats, ChatApi, { path: "/rooms", allow })), node)
  const wire = yield* Wire.make(yield* newServer)
  const room = chats.client(chat.Chat, "r")

  /** Connects a client, and returns its login for the test to change. */
  const connect = Effect.fnUntraced(
    function* (authorization: string, over: Wire = wire, protocol: Protocol = "websocket") {
      const login = { authorization }
      return {
        login,
        client: yield* Remote.connect(ChatApi, { ...over.options(protocol), headers: Effect.succeed(login) })
      }
    }
  )
  const join = Effect.fnUntraced(function* (user: string, over?: Wire, protocol?: Protocol) {
    const { client, login } = yield* connect(user, over, protocol)
    const joined = yield* client.join("r")
    return { ...joined, login, id: (yield* joined.value).id, seen: yield* record(joined.updates) }
  })

  /** Speaks the protocol itself, so that a test can choose the secret and the position. */
  const raw = (authorization: string, over: Wire = wire) => {
    const socket = over.open("ws://server.test/rooms")
    const received: Array<string> = []
    let id = 0
    socket.onmessage = ({ data }: { readonly data: string }) => void received.push(data)
    const send = Effect.fnUntraced(function* (tag: string, payload: unknown, token = "") {
      const headers = Object.entries({ authorization, "sworm-connection": token })
      socket.send(JSON.stringify({ _tag: "Request", id: ++id, tag, payload: { name: "r", payload }, headers }))
      const find = () => received.find((text) => text.includes(`"requestId":${id},`))
      yield* until(() => find() !== undefined)
      return find()!
    })
    return { send, received, close: () => socket.close() }
  }
  const untilHooks = (count: number): Effect.Effect<ReadonlyArray<string>, unknown> =>
    Effect.flatMap(
      room.Audit(),
      ({ hooks }) => hooks.length >= count ? Effect.succeed(hooks) : Effect.delay(untilHooks(count), 100)
    )
  const store = Context.get(node, SnapshotStore.SnapshotStore)
  return { ...chat, chats, connect, join, logs, newServer, raw, room, store, untilHooks, wire }
})
