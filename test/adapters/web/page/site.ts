/** A chat with a login, and pages that use its stores, in virtual time. */
import { Context, Effect, Layer, Logger, Schema } from "effect"
import { Memory, SnapshotStore, View } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import * as Web from "@sworm/sworm/web"
import { makeLink } from "../../../../adapters/remote/clientLink.ts"
import { clientsOf } from "../../../../adapters/remote/clients.ts"
import { type ClientPlatform, CurrentPlatform } from "../../../../adapters/remote/platform.ts"
import { makePromiseClient } from "../../../../adapters/remote/promiseClient.ts"
import { Auth, makeChat } from "../../room/chat.ts"
import { type Protocol, serverOf, until, Wire } from "../virtual/wire.ts"

type AnyStore = Remote.ViewStore<unknown, unknown>

const nameOf = (error: unknown): string => Object(error).reason ?? Object(error)._tag

export const statusOf = ({ getSnapshot }: AnyStore): string => {
  const { connection, error } = getSnapshot()
  return error === undefined ? connection : `${connection} ${nameOf(error)}`
}

/** Subscribes to a store, and returns the growing list of its distinct statuses. */
export const historyOf = (store: AnyStore): ReadonlyArray<string> => {
  const history: Array<string> = []
  store.subscribe(() => void (history.at(-1) === statusOf(store) || history.push(statusOf(store))))
  return history
}

export const untilAll = (stores: ReadonlyArray<AnyStore>, status: string): Effect.Effect<void> =>
  Effect.timeoutOrElse(until(() => stores.every((store) => statusOf(store) === status)), {
    duration: "1 minute",
    orElse: () => Effect.die(`expected ${status}, but the stores are ${stores.map(statusOf)}`)
  })

/** Returns the reply to a call, or the name of its error. */
export const outcomeOf = (call: Remote.CallPromise<unknown, unknown>): Effect.Effect<unknown> => {
  const result = call.result()
  return Effect.map(Effect.promise(() => result), ({ error, ok, value }) => ok ? value : nameOf(error))
}

/** The site's "cookie" is a header `authorization` that the network adds, so that pages with tokens can use the same chat. */
export const serveSite = Effect.fnUntraced(function* (protocol: Protocol) {
  const chat = makeChat()
  const { Chat, Chats } = chat
  const Said = View.of(Chat, "Said", Schema.Int, ({ said }) => said, { middleware: [Auth] })
  const Api = Remote.expose(Chat, ["Say", "Who"], { room: true, views: [Said] })
  const logs: Array<string> = []
  const logger = Logger.layer([Logger.make(({ message }) => void logs.push(String(message)))])
  const node = yield* Layer.build(chat.layer.pipe(
    Layer.provide(Memory.layerTest),
    Layer.provide(SnapshotStore.layerMemory),
    Layer.provideMerge(logger)
  ))
  const chats = Context.get(node, Chats)
  const register = (name: string) => Effect.as(chats.register(name, Chat, {}), chats.client(Chat, name))
  const checked: Array<Web.RemoteCall> = []
  const rules: { allow: Web.Allow } = { allow: () => Effect.succeed(true) }
  const allow: Web.Allow = (call) => (checked.push(call), rules.allow(call))
  const server = yield* Effect.provideContext(serverOf(Web.layer(Chats, Api, { path: "/rooms", allow })), node)
  const wire = yield* Wire.make(server)
  const process = yield* register("r")

  const connect = <E extends Remote.AnyExposed>(
    api: E,
    options: Partial<Remote.ConnectOptions> = {},
    platform: Partial<ClientPlatform> = {}
  ) =>
    makeLink({ ...wire.options(protocol), ...options }).pipe(
      Effect.provideService(CurrentPlatform, { ...CurrentPlatform.defaultValue(), isPage: () => true, ...platform }),
      Effect.provide(logger),
      Effect.map((link) => clientsOf(link, api, makePromiseClient(link), true) as Remote.PromiseClient<E>)
    )
  /** Opens a page that follows a view and a room. */
  const open = Effect.fnUntraced(
    function* (options?: Partial<Remote.ConnectOptions>, platform?: Partial<ClientPlatform>) {
      const client = yield* connect(Api, options, platform)
      const stores = [client.view(Said, "r"), client.join("r")] as const
      return { client, stores, view: stores[0], room: stores[1], histories: stores.map(historyOf) }
    }
  )
  return {
    ...chat,
    Api,
    Said,
    checked,
    connect,
    logs,
    open,
    process,
    register,
    rules,
    wire,
    hooks: Effect.map(process.Audit(), ({ hooks }) => hooks),
    setCookie: (authorization: string): void => void (wire.ambientHeaders = { authorization }),
    setOnline: (isOnline: boolean): void => {
      wire.server = isOnline ? server : undefined
      if (!isOnline) wire.cut()
    }
  }
})
