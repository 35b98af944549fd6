/** Tests live queries between a web server and its pages, in virtual time. */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Logger, Metric, Schema, Stream } from "effect"
import { RpcClient } from "effect/rpc"
import { Memory, Process, Sworm, View } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import * as Web from "@sworm/sworm/web"
import { makeLink } from "../../../../adapters/remote/clientLink.ts"
import { clientsOf } from "../../../../adapters/remote/clients.ts"
import { makePromiseClient } from "../../../../adapters/remote/promiseClient.ts"
import { itVirtual } from "../../../support/virtualTime.ts"
import { historyOf, untilAll } from "../page/site.ts"
import { type Protocol, serverOf, until, Wire } from "./wire.ts"

const same = assert.deepStrictEqual
const Orders = Remote.query("Orders", Schema.Array(Schema.Struct({ name: Schema.String })))
type Rows = typeof Orders.view.schema.Type
/** This result has fewer than 100 characters, but more than 100 bytes. */
const TOO_MANY: Rows = [{ name: "é".repeat(50) }]

/** Serves a query whose `read` a test can replace. A user may follow only the list with their own name. */
const serve = Effect.fnUntraced(function* (protocol: Protocol, options: Partial<Web.QueryOptions> = {}) {
  const logs: Array<string> = []
  const source = { runs: [] as Array<string>, read: (_: string): Effect.Effect<Rows, unknown> => Effect.succeed([]) }
  const banned = new Set<string>()
  const allow: Web.Allow = ({ headers, name, tag }) =>
    Effect.succeed(tag === "Orders" && headers["authorization"] === name && !banned.has(name))
  const read = (name: string) => (source.runs.push(name), source.read(name))
  const metrics = new Map()
  const server = yield* serverOf(
    Web.layerAll([Web.servedQuery(Orders, read, { allow, ...options })], { path: "/rooms" })
  ).pipe(
    Effect.provide(Logger.layer([Logger.make(({ cause, message }) => void logs.push(`${message} ${cause}`))])),
    Effect.provideService(Metric.MetricRegistry, metrics)
  )
  const wire = yield* Wire.make(server)
  const follow = Effect.fnUntraced(function* (name: string, user = name) {
    const link = yield* makeLink({ ...wire.options(protocol), headers: { authorization: user } })
    const api = clientsOf(link, { orders: Orders }, makePromiseClient(link), true) as Remote.PromiseClient<
      { orders: typeof Orders }
    >
    const store = api.orders.view(Orders.view, name)
    return Object.assign(store, { unsubscribe: store.subscribe(() => {}) })
  })
  const valuesOf = (id: string) =>
    Effect.map(
      Effect.provideService(Metric.snapshot, Metric.MetricRegistry, metrics),
      (all) =>
        all.filter((metric) => metric.id === id).map(({ attributes, state }): Record<string, unknown> => ({
          ...attributes,
          ...state
        }))
    )
  return { banned, follow, logs, source, valuesOf, wire }
})

describe.each(["websocket", "http"] as const)("a live query over %s", (protocol) => {
  itVirtual(
    "follows each change, with only the schema's fields, and only for its own user",
    () =>
      Effect.gen(function* () {
        const { banned, follow, source } = yield* serve(protocol)
        const [own, stranger] = [yield* follow("ada"), yield* follow("ada", "bo")]
        yield* Effect.andThen(untilAll([own], "live"), untilAll([stranger], "ended NotAllowed"))
        const rows = [{ name: "vase", reserve: 5 }]
        source.read = () => Effect.succeed(rows)
        yield* until(() => own.getSnapshot().value?.length === 1)
        same(own.getSnapshot().value, [{ name: "vase" }])
        banned.add("ada")
        yield* untilAll([own], "ended NotAllowed")
      })
  )

  itVirtual("keeps its value while the query fails, and hides the cause from the page", () =>
    Effect.gen(function* () {
      const { follow, logs, source } = yield* serve(protocol)
      const store = yield* follow("ada")
      yield* untilAll([store], "live")
      source.read = () => Effect.die("a secret")
      yield* untilAll([store], "reconnecting Timeout")
      const late = yield* follow("ada")
      yield* untilAll([late], "connecting Timeout")
      same([store.getSnapshot().value, late.getSnapshot().value], [[], undefined])
      assert.notInclude(JSON.stringify(store.getSnapshot()), "secret")
      assert.match(logs.join(), /The query "Orders" has failed for "ada".*a secret/)
      source.read = () => Effect.succeed([])
      yield* untilAll([store, late], "live")
    }))

  itVirtual("ends its stores only for as long as its result is too large", () =>
    Effect.gen(function* () {
      const { follow, source } = yield* serve(protocol, { maxBytes: 100 })
      const store = yield* follow("ada")
      const history = historyOf(store)
      yield* untilAll([store], "live")
      source.read = () => Effect.succeed(TOO_MANY)
      yield* untilAll([store], "ended Encoding")
      const late = yield* follow("ada")
      yield* untilAll([late], "ended Encoding")
      // After this time, the stores have reached their longest pause.
      yield* Effect.sleep("100 seconds")
      const runCount = source.runs.length
      yield* Effect.sleep("30 seconds")
      assert.isAtMost(source.runs.length - runCount, 4)
      same([store.getSnapshot().value, late.getSnapshot().value], [[], undefined])
      source.read = () => Effect.succeed([{ name: "vase" }])
      yield* Effect.timeout(untilAll([store, late], "live"), "31 seconds")
      same(store.getSnapshot().value, [{ name: "vase" }])
      same(history.slice(history.indexOf("live")), ["live", "ended Encoding", "live"])
    }))
})

describe("a live query", () => {
  for (const count of [3, 30]) {
    itVirtual(
      `runs once a second for ${count} followers, tells them nothing twice, and stops without them`,
      () =>
        Effect.gen(function* () {
          const { follow, source, valuesOf } = yield* serve("websocket")
          const stores = yield* Effect.forEach(new Array(count), () => follow("ada"))
          yield* untilAll(stores, "live")
          const [runCount, snapshot] = [source.runs.length, stores[0]!.getSnapshot()]
          yield* Effect.sleep("10 seconds")
          same([source.runs.length - runCount, stores[0]!.getSnapshot() === snapshot], [10, true])
          same(yield* valuesOf("sworm_query_open"), [{ query: "Orders", value: 1 }])
          stores.forEach(({ unsubscribe }) => unsubscribe())
          yield* Effect.sleep("10 seconds")
          const finalCount = source.runs.length
          yield* Effect.sleep("10 seconds")
          same([source.runs.length, yield* valuesOf("sworm_query_open")], [finalCount, [{ query: "Orders", value: 0 }]])
          assert.deepInclude((yield* valuesOf("sworm_query_runs_total"))[0], {
            outcome: "Succeeded",
            count: finalCount
          })
        })
    )

    itVirtual(
      `runs at most once a second while it fails, although its ${count} followers keep retrying`,
      () =>
        Effect.gen(function* () {
          const { follow, source } = yield* serve("websocket")
          source.read = () => Effect.fail("the database is overloaded")
          yield* Effect.forEach(new Array(count), () => follow("ada"))
          yield* Effect.sleep("10 seconds")
          assert.isAtMost(source.runs.length, 10)
        })
    )
  }

  itVirtual(
    "never overlaps itself, even if a run ignores its timeout and the followers change",
    () =>
      Effect.gen(function* () {
        const { follow, source } = yield* serve("websocket", { timeout: "1 second" })
        let [running, most] = [0, 0]
        source.read = () =>
          Effect.uninterruptible(Effect.gen(function* () {
            most = Math.max(most, ++running)
            yield* Effect.sleep("20 seconds")
            running--
            return []
          }))
        for (let round = 0; round < 10; round++) {
          const store = yield* follow("ada")
          const history = historyOf(store)
          yield* Effect.sleep("5 seconds")
          if (round === 0) same(history.slice(0, 2), ["connecting", "connecting Timeout"])
          store.unsubscribe()
        }
        same([most, source.runs.length], [1, 3])
      })
  )

  itVirtual("gets no headers of its followers", () =>
    Effect.gen(function* () {
      const { follow, source } = yield* serve("websocket")
      source.read = () => RpcClient.CurrentHeaders.useSync((headers) => Object.keys(headers).map((name) => ({ name })))
      const store = yield* follow("ada")
      yield* untilAll([store], "live")
      same(store.getSnapshot().value, [])
    }))

  itVirtual(
    "rejects names beyond maxOpen until another name closes, but not further followers of an open name",
    () =>
      Effect.gen(function* () {
        const { follow, logs, source } = yield* serve("websocket", { maxOpen: 1 })
        const first = yield* follow("ada")
        yield* untilAll([first], "live")
        const [second, other] = [yield* follow("ada"), yield* follow("bo")]
        yield* Effect.andThen(untilAll([second], "live"), untilAll([other], "connecting MailboxFull"))
        assert.match(other.getSnapshot().error!.message, /"Orders" for 1 names \(maxOpen\)/)
        same([source.runs.includes("bo"), logs.join().includes("Raise that option")], [false, true])
        for (const store of [first, second]) store.unsubscribe()
        yield* untilAll([other], "live")
      })
  )

  itVirtual("ends the stores of a result above maxBytes, and says why", () =>
    Effect.gen(function* () {
      const { follow, logs, source } = yield* serve("websocket", { maxBytes: 100 })
      const store = yield* follow("ada")
      yield* untilAll([store], "live")
      source.read = () => Effect.succeed(TOO_MANY)
      yield* untilAll([store], "ended Encoding")
      assert.match(store.getSnapshot().error!.message, /more than 100 bytes \(maxBytes\)/)
      assert.include(logs.join(), "Limit the query")
      source.read = () => Effect.succeed([])
      store.retry()
      yield* untilAll([store], "live")
    }))

  itVirtual("fails a stream whose result is above maxBytes", () =>
    Effect.gen(function* () {
      const { source, wire } = yield* serve("websocket", { maxBytes: 100 })
      const headers = { authorization: "ada" }
      const { orders } = yield* Remote.connect({ orders: Orders }, { ...wire.options("websocket"), headers })
      const grow = Effect.sync(() => source.read = () => Effect.succeed(TOO_MANY))
      const follow = Stream.runForEach(orders.follow(Orders.view, "ada"), () => grow)
      assert.include(yield* Effect.flip(Effect.timeout(follow, "10 seconds")), { reason: "Encoding" })
    }))

  itVirtual(
    "ends a store for good if its list was too large, and its user then loses access",
    () =>
      Effect.gen(function* () {
        const { banned, follow, source } = yield* serve("websocket", { maxBytes: 100 })
        source.read = () => Effect.succeed(TOO_MANY)
        const store = yield* follow("ada")
        yield* untilAll([store], "ended Encoding")
        banned.add("ada")
        yield* untilAll([store], "ended NotAllowed")
      })
  )

  it.each([{ every: 0 }, { timeout: "soon" }, { maxOpen: 0 }, { maxBytes: NaN }, { evry: 5 }, { allow: undefined }])(
    "rejects the option %j",
    (options) => {
      const allow = () => Effect.succeed(true)
      assert.throws(
        () => Web.servedQuery(Orders, () => Effect.succeed([]), { allow, ...options as object }),
        Object.keys(options)[0]
      )
    }
  )
})

itVirtual(
  "a view whose value can't be encoded ends its store for good, unlike a list that is too large",
  () =>
    Effect.gen(function* () {
      const Gauge = Process.make("Gauge", { state: Schema.Number, protocol: [] })
      const Level = View.of(Gauge, "Level", Schema.Int, (level) => level)
      const Api = Remote.expose(Gauge, [], { views: [Level] })
      class Gauges extends Sworm.Service<Gauges>()("Gauges", { processes: [Gauge] }) {}
      const GaugeLayer = Gauges.toLayer(Gauge, { init: () => Effect.succeed(0.5), handlers: {} })
      const node = yield* Layer.build(Layer.provide(Gauges.layer, [GaugeLayer, Memory.layerTest]))
      let requestCount = 0
      const allow = () => Effect.sync(() => ++requestCount > 0)
      const server = yield* Gauges.use((gauges) => gauges.register("tank", Gauge, {})).pipe(
        Effect.andThen(serverOf(Web.layer(Gauges, Api, { path: "/rooms", allow }))),
        Effect.provideContext(node)
      )
      const link = yield* makeLink((yield* Wire.make(server)).options("websocket"))
      const store = (clientsOf(link, Api, makePromiseClient(link), true) as Remote.PromiseClient<typeof Api>)
        .view(Level, "tank")
      const history = historyOf(store)
      yield* untilAll([store], "ended Encoding")
      yield* Effect.sleep("35 seconds")
      same([history.at(-1), requestCount], ["ended Encoding", 1])
    })
)
