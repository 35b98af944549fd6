// Nightly only.
// A live list in React and Chromium, from an index on PostgreSQL: through a change of user, a deploy and a restart of the database.
import { assert } from "@effect/vitest"
import { Context, Effect, Exit, Layer, Schedule, Schema, Scope, Stream } from "effect"
import { HttpRouter, HttpServerResponse } from "effect/http"
import { Index, Process, Sworm } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import * as Setup from "@sworm/sworm/setup"
import * as Web from "@sworm/sworm/web"
import { root } from "../../../scripts/run.ts"
import { freePort } from "../../cluster/proxy.ts"
import { timeout_ms } from "../../cluster/wait.ts"
import { startServer, withPostgres } from "../postgres/servers.ts"
import { Browser, withChromium } from "../../support/browser.ts"
import { needing, onNode } from "../../support/needs.ts"

const PAGE = `
  import { Schema } from "effect"
  import { createElement } from "react"
  import { createRoot } from "react-dom/client"
  import { useView } from "@sworm/sworm/react"
  import * as Remote from "@sworm/sworm/remote"

  const OpenOrders = Remote.query("OpenOrders", Schema.Array(Schema.Struct({ name: Schema.String })))
  const api = Remote.client({ orders: OpenOrders }, { url: "/api", user: "ada" })
  const List = ({ seller }) => {
    const { connection, value } = useView(api.orders.view(OpenOrders.view, seller))
    return createElement("p", { id: seller }, [connection, ...value?.map(({ name }) => name) ?? []].join(" "))
  }
  window.logIn = (user) => {
    document.cookie = "user=" + user
    Remote.setUser(user)
  }
  document.cookie = "user=ada"
  createRoot(document.body.firstChild).render(["ada", "bo"].map((seller) => createElement(List, { key: seller, seller })))`

const Order = Process.make("Order", { args: { seller: Schema.String }, state: Schema.String, protocol: [] })
const bySeller = Index.of(Order, "bySeller", (seller) => [seller])
class Orders extends Sworm.Service<Orders>()("Orders", { processes: [Order], durable: true }) {}
const Host = Layer.provide(
  Orders.layer,
  Orders.toLayer(Order, { init: ({ args }) => Effect.succeed(args.seller), handlers: {} })
)

const Queries = Web.layerAll([
  Web.servedQuery(
    Remote.query("OpenOrders", Schema.Array(Schema.Struct({ name: Schema.String }))),
    (seller) => Stream.runCollect(Index.find(Orders, bySeller, { prefix: [seller] })),
    { allow: ({ headers, name }) => Effect.succeed(headers["cookie"] === `user=${name}`), every: 200 }
  )
], { path: "/api" })

needing(onNode, withChromium, withPostgres).live(
  "a live list stays right through a change of user, a deploy and a restart of PostgreSQL",
  Effect.fnUntraced(function* () {
    const [database, port] = [yield* startServer(), yield* freePort]
    const { build } = yield* Effect.promise(() => import("esbuild"))
    const { outputFiles } = yield* Effect.promise(() =>
      build({ stdin: { contents: PAGE, resolveDir: root }, bundle: true, write: false })
    )
    const Routes = Layer.mergeAll(
      Queries,
      HttpRouter.add(
        "GET",
        "/",
        HttpServerResponse.html('<link rel="icon" href="data:,"><body><div></div><script src="page.js"></script>')
      ),
      HttpRouter.add(
        "GET",
        "/page.js",
        HttpServerResponse.text(outputFiles[0]!.text, { contentType: "text/javascript; charset=utf-8" })
      )
    )
    const Server = Layer.provide(
      HttpRouter.serve(Routes, { disableLogger: true, disableListenLog: true }),
      Web.layerServer({ listen: `127.0.0.1:${port}` })
    )
    const start = Effect.fnUntraced(function* <A>(program: Layer.Layer<A, unknown, Setup.SetupServices>) {
      const scope = yield* Scope.fork(yield* Effect.scope)
      const services = yield* Layer.buildWithScope(
        Layer.fresh(Layer.provide(program, Setup.layer({ database: database.url }))),
        scope
      )
      return { services, stop: Scope.close(scope, Exit.void) }
    })
    const WebTier = Layer.provideMerge(Server, Orders.layerClient)
    const [oldHost, oldWeb] = [yield* start(Host), yield* start(WebTier)]
    let orders = Context.get(oldWeb.services, Orders)
    const sell = (name: string, seller: string) =>
      Effect.retry(Effect.suspend(() => orders.whereisOrRegister(name, Order, { seller })), {
        schedule: Schedule.spaced(200),
        times: 300
      })
    const browser = yield* Effect.acquireRelease(
      Effect.promise(() => Browser.start()),
      (one) => Effect.promise(() => one.close())
    )
    const page = yield* Effect.promise(() => browser.open(`http://127.0.0.1:${port}/`))
    const shows = (seller: string, text: string) =>
      Effect.promise(() => page.until(`document.getElementById("${seller}")?.innerText === "${text}"`))

    yield* Effect.all([sell("vase", "ada"), sell("lamp", "bo"), shows("ada", "live vase"), shows("bo", "ended")])
    yield* Effect.promise(() => page.evaluate(`logIn("bo")`))
    yield* Effect.all([shows("bo", "live lamp"), shows("ada", "ended")])

    yield* Effect.all([start(Host), oldHost.stop, oldWeb.stop, shows("bo", "reconnecting lamp")])
    orders = Context.get((yield* start(WebTier)).services, Orders)
    yield* Effect.all([sell("rug", "bo"), shows("bo", "live lamp rug")])

    yield* Effect.all([database.kill, shows("bo", "reconnecting lamp rug"), database.start])
    yield* Effect.all([sell("cup", "bo"), orders.unregister("lamp"), shows("bo", "live cup rug")])
    assert.deepStrictEqual(page.errors.filter((error) => !/WebSocket|ERR_CONNECTION|503/.test(error)), [])
  }),
  timeout_ms
)
