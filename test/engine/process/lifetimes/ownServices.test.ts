// The code of a process gets the services of its layer, and nothing of its caller's except the span and what middleware provides.
import { describe, expect, it } from "@effect/vitest"
import { Context, Effect, Layer, Option, Ref, Schema, Stream, Tracer } from "effect"
import { Rpc, RpcMiddleware } from "effect/rpc"
import { Handoff, Process, Sworm, View } from "@sworm/sworm"
import { steer } from "../../support.ts"
import { EngineCluster } from "../../engineCluster.ts"

const NAME = "feed@a"
const TRACE_ID = "1".repeat(32)

/** Only callers set this reference. */
const Token = Context.Reference<string>("Token", { defaultValue: () => "no token" })
/** The layer and the callers set this reference to different values. */
const Region = Context.Reference<string>("Region", { defaultValue: () => "no region" })
class User extends Context.Service<User, string>()("User") {}
class Login extends RpcMiddleware.Service<Login, { provides: User }>()("Login") {}

const Feed = Process.make("Feed", {
  state: Schema.Int,
  protocol: [
    Rpc.make("Read", { success: Schema.String, stream: true }),
    Rpc.make("ReadAsUser", { success: Schema.String, stream: true }).middleware(Login)
  ]
})
const Count = View.of(Feed, "Count", Schema.Int, (count) => count, { middleware: [Login] })
class Feeds
  extends Sworm.Service<Feeds>()("Feeds", { processes: [Feed], placement: steer, redistribution: "passive" }) {}

const asCaller = <A, E, R>(request: Effect.Effect<A, E, R>) =>
  request.pipe(
    Effect.provideService(Token, "the caller's token"),
    Effect.provideService(Region, "the caller's region"),
    Effect.withParentSpan(Tracer.externalSpan({ traceId: TRACE_ID, spanId: "2".repeat(16) }))
  )

const OWN = "no token, the layer's region"

const openFeeds = async () => {
  /** The services and the trace that each place in the code has seen last. */
  const services: Record<string, string> = {}
  const traces: Record<string, string | undefined> = {}
  const look = Effect.fnUntraced(function* (place: string) {
    services[place] = `${yield* Token}, ${yield* Region}`
    traces[place] = Option.getOrUndefined(yield* Effect.option(Effect.currentParentSpan))?.traceId
    return place
  })
  const endless = <R>(first: Effect.Effect<string, never, R>) =>
    Stream.ensuring(Stream.concat(Stream.fromEffect(first), Stream.never), look("finalizer"))
  const code = Feeds.toLayer(Feed, () => look("acquire"), {
    init: () => Effect.as(Effect.andThen(look("init"), Effect.forkScoped(Effect.delay(look("fork"), 10))), 0),
    beginHandoff: ({ state }) => Effect.andThen(look("beginHandoff"), Effect.map(Ref.get(state), Handoff.resume)),
    handlers: {
      Read: () => endless(look("stream")),
      ReadAsUser: () => endless(Effect.andThen(look("stream"), User))
    }
  })
  const login = Layer.succeed(Login)((handler) =>
    Effect.andThen(look("middleware"), Effect.provideService(handler, User, "ada"))
  )
  const ofLayer = Layer.merge(login, Layer.succeed(Region)("the layer's region"))
  const layer = Layer.provide(Feeds.layer, Layer.provide(code, ofLayer))
  const cluster = new EngineCluster<Feeds, Feeds["Service"]>({ service: Feeds, layer })
  // A node that is alone starts the process on the caller's fiber.
  await cluster.form("a")
  await cluster.get("a", (feeds) => asCaller(feeds.register(NAME, Feed, {})))
  await cluster.form("b")
  await cluster.until("the fork has run", () => "fork" in services)
  return { cluster, services, traces }
}

describe("the services of the process's layer, and not those of the caller,", () => {
  it("are provided to acquire, init and the fibers it forks, which continue the caller's trace", async () => {
    const { services, traces } = await openFeeds()
    expect(services).toEqual({ acquire: OWN, init: OWN, fork: OWN })
    expect([traces["acquire"], traces["init"]]).toEqual([TRACE_ID, TRACE_ID])
  })

  it("are provided to beginHandoff", async () => {
    const { cluster, services } = await openFeeds()
    await cluster.get("a", () => asCaller(Handoff.Handoff.use((handoff) => handoff.move("Feeds", NAME, "b"))))
    expect(services["beginHandoff"]).toBe(OWN)
  })

  describe.each(["a", "b"])("with a reader on node %s,", (reader) => {
    it.each([["Read", "stream"], ["ReadAsUser", "ada"]] as const)(
      "are provided to a stream (%s), and to its finalizer when the reader leaves",
      async (tag, element) => {
        const { cluster, services, traces } = await openFeeds()
        const first = await cluster.get(reader, (feeds) => asCaller(Stream.runHead(feeds.client(Feed, NAME)[tag]())))
        await cluster.until("the stream has ended", () => "finalizer" in services)
        expect([first, services["stream"], services["finalizer"]]).toEqual([Option.some(element), OWN, OWN])
        expect(traces["stream"]).toBe(TRACE_ID)
      }
    )

    it("are provided to the middleware of a view", async () => {
      const { cluster, services } = await openFeeds()
      await cluster.get(reader, (feeds) => asCaller(Stream.runHead(feeds.follow(Count, NAME))))
      expect(services["middleware"]).toBe(OWN)
    })
  })
})
