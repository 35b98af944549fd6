import { expect, it } from "@effect/vitest"
import { Context, Effect, identity, Layer, Schema, Stream } from "effect"
import { Rpc, RpcClient, RpcMiddleware } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { bind } from "../../../adapters/testing/boundClient.ts"

it.effect("Each run of an effect or a stream uses the current client, and is labelled with its path", () =>
  Effect.gen(function* () {
    const clientOf = (node: string) => ({
      node,
      get: (name: string) => Effect.succeed(`${name} on ${node}`),
      all: Stream.make(node)
    })
    let current = clientOf("old")
    const labels: Array<string> = []
    const client = bind(() => current, "client", (label, effect) => (labels.push(label), effect)) as typeof current
    const [call, stream] = [client.get("a"), client.all]
    current = clientOf("new")
    expect([client.node, yield* call, yield* Stream.runCollect(stream)]).toEqual(["new", "a on new", ["new"]])
    expect(labels).toEqual(["client.get()", "client.all"])
  }))

class User extends Context.Service<User, string>()("User") {}
class Auth extends RpcMiddleware.Service<Auth, { provides: User }>()("Auth") {}
const Desk = Process.make("Desk", {
  protocol: [
    Rpc.make("Who", { success: Schema.String }).middleware(Auth),
    Rpc.make("Greet", { success: Schema.String, stream: true }).middleware(Auth)
  ]
})
class Desks extends Sworm.Service<Desks>()("Desks", { processes: [Desk], durable: false }) {}

it("Calls and streams of a test have the test's headers", () => {
  const Live = Desks.layer.pipe(
    Layer.provide(Desks.toLayer(Desk, {
      init: () => Effect.void,
      handlers: { Who: () => User.useSync(identity), Greet: () => Stream.fromEffect(User.useSync(identity)) }
    })),
    Layer.provide(
      Layer.succeed(Auth)((handler, { headers }) => Effect.provideService(handler, User, `${headers["user"]}`))
    )
  )
  return TestCluster.run(Live, { nodes: ["a"] }, function* (cluster) {
    const desk = cluster.client(Desks).ensure(Desk, "desk", {})
    const onNode = cluster.on("a", Desks.use((desks) => desks.client(Desk, "desk").Who()))
    const calls = Effect.all([desk.Who(), Stream.runCollect(desk.Greet()), onNode])
    expect(yield* RpcClient.withHeaders(calls, { user: "ada" })).toEqual(["ada", ["ada"], "ada"])
    expect(yield* desk.Who()).toBe("undefined")
  })
})
