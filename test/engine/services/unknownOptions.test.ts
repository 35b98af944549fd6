// A misspelt option is an InvalidInput with the nearest valid spelling, in every declaration and layer.
import { assert, it } from "@effect/vitest"
import { Cause, Effect, Exit, Layer, Schema } from "effect"
import { Rpc, RpcMiddleware } from "effect/rpc"
import { Collection, Memory, Node, Placement, Process, Sworm, SwormError, Versions, View } from "@sworm/sworm"
import * as Discover from "@sworm/sworm/discovery"
import * as Etcd from "@sworm/sworm/etcd"
import * as Gossip from "@sworm/sworm/gossip"
import * as Inbox from "@sworm/sworm/inbox"
import * as Postgres from "@sworm/sworm/postgres"
import * as Projection from "@sworm/sworm/projection"
import * as Remote from "@sworm/sworm/remote"
import * as Room from "@sworm/sworm/room"
import * as Setup from "@sworm/sworm/setup"
import * as Sql from "@sworm/sworm/sql"
import { TestCluster } from "@sworm/sworm/testing"
import * as Web from "@sworm/sworm/web"
import * as Workflows from "@sworm/sworm/workflow"
import * as Yjs from "@sworm/sworm/yjs"

const typeWith = (options: object = {}) =>
  Process.make("Counter", { state: Schema.Int, protocol: [Rpc.make("Get")], ...options })
const Counter = typeWith()
class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Counter] }) {}
class Ledgers extends Sworm.Service<Ledgers>()("Ledgers", { processes: [Counter], durable: true }) {}
const implementation = { init: () => Effect.succeed(0), handlers: { Get: () => Effect.void } }
const Live = Layer.provide(Counters.layer, Counters.toLayer(Counter, implementation))
const exposed = Remote.expose(Counter, ["Get"], { list: true })
const roomWith = (options: object = {}) =>
  Room.from(typeWith(), { join: Rpc.make("Join"), event: Schema.Int, ...options })
const allow = () => Effect.void
const endpoints = ["http://127.0.0.1:1"]

/** Takes an option that the compiler would reject. It returns a layer to build, an effect to run, or any other result. */
type Attempt = (options: never) => unknown

const inSworm = (use: (client: typeof Counters.Service) => Effect.Effect<unknown, unknown>) =>
  Effect.provide(Effect.flatMap(Counters, use), Layer.provide(Live, Memory.layerTest))

/** Each case has its name, the misspelt options, the correct spelling, and the attempt. */
const cases: ReadonlyArray<readonly [string, object, string, Attempt]> = [
  ["a sworm", { processes: [Counter], durabel: true }, "durable", (o) => Sworm.Service()("A", o)],
  ["a process type", { snapshot: { evry: 5 } }, "every", (o) => Sworm.Service()("A", { processes: [typeWith(o)] })],
  ["an implementation", { ...implementation, stopp: allow }, "stop", (o) => Counters.toLayer(Counter, o)],
  ["a view", { middlewares: [] }, "middleware", (o) => View.of(typeWith(), "N", Schema.Int, (n) => n, o)],
  ["a collection", { version: [] }, "versions", (o) => Collection.of(typeWith(), "n", Schema.Int, o)],
  ["a singleton", { placment: 1 }, "placement", (o) => Sworm.singleton("one", Effect.void, o)],
  ["Placement.ring", { point: 1 }, "points", (o) => Placement.ring(o)],
  ["Placement.boundedLoads", { epsilom: 1 }, "epsilon", (o) => Placement.boundedLoads(o)],
  ["a registration", { leas: 1 }, "lease", (o) => inSworm((client) => client.register("a", Counter, {}, o))],
  ["a client", { timout: 1 }, "timeout", (o) => inSworm((client) => client.client(Counter, "a", o).Get())],
  ["retrySafely", { time: 1 }, "times", (o) => SwormError.retrySafely(Effect.void, o)],
  ["Node.layer", { clustr: "a" }, "cluster", (o) => Node.layer(o)],
  ["Gossip.layer", { expects: 3 }, "expect", (o) => Gossip.layer(o)],
  ["Etcd.layer", { endpoints, auth: { usr: "a" } }, "user", (o) => Etcd.layer(o)],
  ["Discover.etcd", { endpoints, prefx: "a" }, "prefix", (o) => Discover.etcd(o)],
  ["Postgres.layer", { url: "postgres://127.0.0.1:1/a", shema: "a" }, "schema", (o) => Postgres.layer(o)],
  ["Sql.layerSqlite", { fiel: ":memory:" }, "file", (o) => Sql.layerSqlite(o)],
  ["Setup.layer", { database: ":memory:", tsl: {} }, "tls", (o) => Setup.layer(o)],
  ["an inbox", { retryfor: 1 }, "retryFor", (o) => Inbox.of(Ledgers.receiver(Counter), o)],
  ["a projection", { verison: 1 }, "version", (o) => Projection.of(typeWith(), "n", Schema.Int, (n) => n, o)],
  ["Workflows.layer", { keepfor: 1 }, "keepFor", (o) => Workflows.layer(o)],
  ["a room", { ownr: 1 }, "owner", roomWith],
  ["a room's hooks", { snapshot: allow, conect: allow }, "connect", (o) => Room.handlers(roomWith(), o)],
  ["Yjs.room", { middlewares: [] }, "middleware", (o) => Yjs.room("Doc", o)],
  ["Yjs.implement", { acess: allow }, "access", (o) => Yjs.implement(Yjs.room("Doc"), o)],
  ["Yjs.bind", { usr: "ada" }, "user", (o) => Yjs.bind(undefined as never, "a", undefined as never, o)],
  ["Yjs.edit", { keys: "a" }, "key", (o) => Yjs.edit(undefined as never, () => {}, o)],
  ["Remote.expose", { view: [] }, "views", (o) => Remote.expose(Counter, ["Get"], o)],
  ["Remote.client", { url: "http://127.0.0.1:1", header: {} }, "headers", (o) => Remote.client(exposed, o)],
  ["Web.layer", { allow, origin: [] }, "origins", (o) => Web.layer(Counters, exposed, o)],
  ["the filter of a list", { allow, list: { were: allow } }, "where", (o) => Web.served(Counters, exposed, o)],
  ["Web.layerServer", { lisen: "127.0.0.1:0" }, "listen", (o) => Web.layerServer(o)],
  ["TestCluster.run", { settings: { calltimeout: 1 } }, "callTimeout", (o) => TestCluster.run(Live, o, function* () {})]
]

const errorOf = async (attempt: () => unknown): Promise<unknown> => {
  try {
    const result = await attempt()
    const effect = Layer.isLayer(result) ? Layer.build(result) : Effect.isEffect(result) ? result : Effect.void
    const exit = await Effect.runPromiseExit(Effect.scoped(effect) as Effect.Effect<unknown>)
    return Exit.isFailure(exit) ? Cause.squash(exit.cause) : undefined
  } catch (error) {
    return error
  }
}

it.each(cases)("%s rejects a misspelt option", async (_, options, spelling, attempt) => {
  const error = await errorOf(() => attempt(options as never))
  assert.instanceOf(error, SwormError.InvalidInput)
  assert.include(String(error), `is unknown. Did you mean ${spelling}?`)
})

it("a node that a test adds rejects a misspelt setting", async () => {
  const run = () =>
    TestCluster.run(Live, { nodes: ["a"] }, function* (cluster) {
      yield* cluster.add("b", { settings: { label: {} } as never })
    })
  assert.include(String(await errorOf(run)), "Option settings.label of cluster.add is unknown. Did you mean labels?")
})

class Login extends RpcMiddleware.Service<Login>()("Login") {}
const swormWith: Attempt = (options) => Sworm.Service()("A", Object.assign({ processes: [Counter] }, options))

it.each<[string, object, Attempt]>([
  ["middleware of view", { middleware: Login }, (o) => View.of(typeWith(), "N", Schema.Int, (n) => n, o)],
  ["middleware of the document", { middleware: [Login] }, (o) => Yjs.room("Doc", o)],
  ['allow for "Counter"', { path: "/a" }, (o) => Web.layer(Counters, exposed, o)],
  ["restartLimit of sworm", { restartLimit: 5 }, swormWith],
  ["backoff of sworm", { backoff: "1 second" }, swormWith],
  [`placement of sworm "A" can't be a string`, { placement: "leastLoaded" }, swormWith],
  [`placement of sworm "A" can't be a function`, { placement: Placement.ring }, swormWith],
  [`idleTimeout of sworm "A" can't be { minuts }`, { idleTimeout: { minuts: 5 } }, swormWith],
  ["labels of Setup", { database: ":memory:", labels: "zone=a" }, (o) => Setup.layer(o)],
  ["maxBytes of Remote.expose", { maxBytes: NaN }, (o) => Remote.expose(Counter, ["Get"], o)],
  [
    "lookupsPerSecond of Web.layer",
    { allow, path: "/a", lookupsPerSecond: NaN },
    (o) => Web.layer(Counters, exposed, o)
  ],
  ["connectTimeout", { url: "http://127.0.0.1:1", connectTimeout: "5s" }, (o) => Remote.client(exposed, o)],
  ["timeout", { timeout: NaN }, (o) => inSworm((client) => client.client(Counter, "a", o).Get())],
  ["lease", { lease: "5s" }, (o) => inSworm((client) => client.register("a", Counter, {}, o))]
])("an invalid value is an InvalidInput: %s", async (text, options, attempt) => {
  const error = await errorOf(() => attempt(options as never))
  assert.instanceOf(error, SwormError.InvalidInput)
  assert.include(String(error), `ption ${text}`)
})

it("a duration can be an object of units", () => {
  assert.doesNotThrow(() => swormWith({ idleTimeout: { hours: 1, milliseconds: 5 } } as never))
})

it.each<[object, Attempt]>([
  [{ endpoints, auth: "root:hunter2" }, (o) => Etcd.layer(o)],
  [{ database: ":memory:", tls: "-----BEGIN PRIVATE KEY-----hunter2" }, (o) => Setup.layer(o)]
])("an error doesn't show a credential that was given in place of an object: %j", async (options, attempt) => {
  const text = String(await errorOf(() => attempt(options as never)))
  assert.include(text, "can't be a string")
  assert.notInclude(text, "hunter2")
})

it.each<[string, () => unknown]>([
  ["lacks Get", () => Counters.toLayer(Counter, { ...implementation, handlers: {} as never })],
  ["Option durable", () => Sworm.Service()("A", { processes: [Counter], durable: "true" as never })],
  ["groupCommit", () => Sworm.Service()("A", { processes: [Counter], snapshot: { every: 50, groupCommit: true } })],
  ["option state", () => typeWith({ state: { count: Schema.Int } })],
  ["version 2", () => Versions.from(Schema.Int).to(Schema.String, { up: String } as never)],
  ["Option recheckEvery", () => View.of(typeWith(), "N", Schema.Int, (n) => n, { recheckEvery: "5 secs" as never })]
])("an invalid declaration is an InvalidInput: %s", (text, declare) => {
  assert.throws(declare, SwormError.InvalidInput, text)
})
