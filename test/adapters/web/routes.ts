/** The routes of `Web.layer` without a server, for tests in virtual time. */
import { Effect, Layer, Logger, Schema, type Scope, Stream } from "effect"
import { HttpClientRequest, HttpEffect, HttpRouter, HttpServerRequest, type HttpServerResponse } from "effect/http"
import { Rpc, RpcMiddleware } from "effect/rpc"
import { Memory, Process, Sworm, SwormError, View } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import * as Web from "@sworm/sworm/web"

export class Closed extends Schema.TaggedError<Closed>()("Closed", {}) {}
class Door extends RpcMiddleware.Service<Door>()("Door", { error: Closed }) {}

const topics = Schema.Array(Schema.String)
const filter = Schema.Struct({ topics })

export const Feed = Process.make("Feed", {
  state: Schema.Int,
  protocol: [
    Rpc.make("Clear"),
    Rpc.make("Post", { payload: { text: Schema.String }, success: Schema.Int, error: Closed }),
    Rpc.make("Pay", { payload: { id: Schema.String, cents: Schema.Int }, primaryKey: ({ id }) => id })
      .annotate(Process.KeyPerCaller, false),
    Rpc.make("Break"),
    Rpc.make("Forward", { error: SwormError.CallError }),
    Rpc.make("Deny", { error: Remote.NotAllowed }),
    Rpc.make("Find", { payload: { topics, max: Schema.optionalKey(Schema.Int) }, success: topics })
      .annotate(Process.Reads, true),
    Rpc.make("Events", { payload: { topics }, success: Schema.String, stream: true }),
    Rpc.make("Filtered", { payload: { filter }, success: Schema.String, stream: true }),
    Rpc.make("Quiet", { success: Schema.String, stream: true }),
    Rpc.make("Failing", { success: Schema.String, error: Closed, stream: true }),
    Rpc.make("Guarded", { success: Schema.String, stream: true }).middleware(Door)
  ]
})
const Count = View.of(Feed, "Count", Schema.Int, (count) => count)
const tags = ["Clear", "Post", "Pay", "Break", "Find", "Events", "Filtered", "Quiet", "Failing", "Guarded"] as const
const FeedApi = Remote.expose(Feed, [...tags, "Forward", "Deny"], { views: [Count] })

export class Feeds extends Sworm.Service<Feeds>()("Feeds", { processes: [Feed] }) {}

export interface StartedFeeds {
  readonly feeds: Feeds["Service"]
  /** The number of times that the handler of `Events` has run. */
  readonly runs: () => number
  readonly layer: (options?: Partial<Web.LayerOptions>) => Layer.Layer<never, never, HttpRouter.HttpRouter>
}

/** A node with the feeds "a" and "private". */
export const startFeeds: Effect.Effect<StartedFeeds, unknown, Scope.Scope> = Effect.gen(function* () {
  let runs = 0
  const implementation = Feeds.toLayer(Feed, {
    init: () => Effect.succeed(0),
    handlers: {
      Clear: () => Effect.void,
      Post: ({ text }) => text === "" ? Effect.fail(new Closed()) : Effect.succeed(text.length),
      Pay: () => Effect.void,
      Break: () => Effect.die("broken"),
      Forward: () => Effect.fail(new SwormError.CallError({ name: "b", reason: "NotRegistered", detail: "" })),
      Deny: () => Effect.fail(new Remote.NotAllowed({ name: "b", tag: "Clear" })),
      Find: ({ max, topics }) => Effect.succeed(topics.slice(0, max)),
      Events: ({ topics }) => (runs++, Stream.fromIterable(topics)),
      Filtered: ({ filter }) => Stream.fromIterable(filter.topics),
      Quiet: () => Stream.never,
      Failing: () => Stream.fail(new Closed()),
      Guarded: () => Stream.never
    }
  }).pipe(Layer.provide(Layer.succeed(Door)(() => Effect.delay(Effect.fail(new Closed()), "100 millis"))))
  const services = yield* Layer.build(Layer.fresh(Layer.provide(Feeds.layer, [implementation, Memory.layer])))
  const feeds = yield* Effect.provide(Feeds, services)
  for (const name of ["a", "private"]) yield* feeds.register(name, Feed, {})
  const allow: Web.Allow = ({ name }) => Effect.succeed(name !== "private")
  return {
    feeds,
    runs: () => runs,
    layer: (options) =>
      Layer.provide(Web.layer(Feeds, FeedApi, { path: "/feeds", allow, ...options }), Layer.succeedContext(services))
  }
})

export interface Answered {
  readonly status: number
  readonly headers: Readonly<Record<string, string | undefined>>
  /** The body, or as much of a stream as has come within `ms`. */
  readonly text: string
}

export interface Asked {
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: unknown
  readonly ms?: number
}

export type Ask = (line: `${string} /${string}`, asked?: Asked) => Effect.Effect<Answered>

const textOf = ({ body }: HttpServerResponse.HttpServerResponse, ms: number): Effect.Effect<string> =>
  body._tag === "Stream"
    ? body.stream.pipe(Stream.interruptWhen(Effect.sleep(ms)), Stream.decodeText(), Stream.mkString, Effect.orDie)
    : Effect.succeed(body._tag === "Uint8Array" ? new TextDecoder().decode(body.body) : "")

/** Builds routes, and returns a function that sends them a request, and their log. */
export const asking = (
  routes: Layer.Layer<never, never, HttpRouter.HttpRouter>
): Effect.Effect<{ readonly ask: Ask; readonly log: ReadonlyArray<string> }, never, Scope.Scope> =>
  Effect.gen(function* () {
    const log: Array<string> = []
    const logger = Logger.layer([Logger.make(({ message }) => void log.push(String(message)))])
    const app = yield* HttpRouter.toHttpEffect(Layer.provide(routes, logger))
    const ask: Ask = Effect.fnUntraced(function* (line, { body, headers = {}, ms = 1000 } = {}) {
      const [method, path] = line.split(" ")
      const bare = HttpClientRequest.make(method as "GET")(`http://here${path}`)
      const sent = method === "POST" ? HttpClientRequest.bodyJsonUnsafe(bare, body ?? {}) : bare
      const request = HttpServerRequest.fromClientRequest(
        HttpClientRequest.setHeaders(sent, { host: "here", ...headers })
      )
      let answered: Answered
      const handled = HttpEffect.toHandled(
        app,
        (_, response) =>
          Effect.map(
            textOf(response, ms),
            (text) => answered = { status: response.status, headers: response.headers, text }
          )
      )
      yield* Effect.exit(Effect.provideService(handled, HttpServerRequest.HttpServerRequest, request))
      return answered!
    })
    return { ask, log }
  })
