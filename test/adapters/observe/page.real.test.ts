// Nightly only.
// The page in a real browser: it shows changes, treats names as text, and asks before actions.
import { assert, it } from "@effect/vitest"
import { Context, Effect, Exit, Layer, Metric, Schema, Scope } from "effect"
import { HttpRouter, HttpServer } from "effect/http"
import { join } from "node:path"
import { tmpdir } from "node:os"
import { View } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import * as Web from "@sworm/sworm/web"
import type { OverviewResponse } from "../../../adapters/observe/responses.ts"
import { allowAll, makeChat } from "../room/chat.ts"
import { type Page, withChromium } from "../../support/browser.ts"
import { same, start as startProgram } from "../../cluster/harness.ts"
import { needing } from "../../support/needs.ts"
import { SECRET, TOKEN } from "../../support/secrets.ts"
import { type MadeUp, serveMadeUp } from "./madeUp.ts"
import { aBrowser, click, confirm, evaluate, goTo, shows, type, until } from "./pageActions.ts"
import { Counter, start } from "./support.ts"

const noOverflow = Effect.fnUntraced(function* (page: Page, name: string) {
  for (const dark of [false, true]) {
    yield* Effect.promise(() => page.show({ width: 360, dark }))
    assert.deepStrictEqual(yield* Effect.promise(() => page.overflow()), [], name)
    const file = join(tmpdir(), "sworm-page", `${name}-${dark ? "dark" : "light"}.png`)
    yield* Effect.promise(() => page.screenshot(file))
  }
  yield* Effect.promise(() => page.show({}))
})

View.of(Counter, "total", Schema.Struct({ text: Schema.String }), (count) => ({ text: `<b>${count}</b>` }))

const EVIL = `<img src=x onerror="document.title='broken'">`

needing(withChromium).describe("the dashboard of a node", () => {
  it.live("charts the connections and events of rooms once a room is used", () =>
    Effect.gen(function* () {
      const { Chat, ChatApi, Chats, layer } = makeChat()
      const a = yield* start({ id: "a", also: layer as never, hasStore: true })
      const b = yield* Effect.provideService(
        start({ id: "b", join: [a.nodeAddress] }),
        Metric.MetricRegistry,
        new Map()
      )
      const browser = yield* aBrowser
      const page = yield* Effect.promise(() => browser.open(`http://${b.address}/`))
      yield* shows(page, ".charts", "Memory")
      assert.notInclude(yield* evaluate(page, `document.querySelector(".charts").innerText`), "Room")

      const services = a.services as Context.Context<unknown>
      yield* Context.get(services, Chats).register("r", Chat, {})
      const routes = Web.layer(Chats, ChatApi, { path: "/rooms", allow: allowAll })
      const served = yield* HttpRouter.serve(routes, { disableLogger: true, disableListenLog: true }).pipe(
        Layer.provideMerge(Web.layerServer({ listen: "127.0.0.1:0" })),
        Layer.build,
        Effect.provideContext(Context.add(services, Scope.Scope, yield* Effect.scope))
      )
      const { port } = Context.get(served, HttpServer.HttpServer).address as { readonly port: number }
      const url = `http://127.0.0.1:${port}/rooms`
      const client = yield* Remote.connect(ChatApi, { url, protocol: "http", headers: { authorization: "ada" } })
      const [ada] = yield* Effect.replicateEffect(client.join("r"), 3)
      yield* ada!.call.Say({ lines: Array.from({ length: 20 }, String) })
      yield* shows(page, ".charts", "Room connections open 3")
      yield* shows(page, ".charts", "Room events per second")
      const countEvents = Effect.map(b.read("/overview?minutes=1"), (overview) => {
        const { cluster, everyMs } = overview as unknown as OverviewResponse
        return Math.round(cluster.roomEvents.reduce<number>((sum, rate) => sum + (rate ?? 0), 0) * everyMs / 1000)
      })
      assert.strictEqual(yield* Effect.repeat(Effect.delay(countEvents, 200), { until: (count) => count > 0 }), 20)
      yield* noOverflow(page, "rooms")
    }).pipe(Effect.provideService(Metric.MetricRegistry, new Map())), 120_000)

  it.live("shows members come and go, finds names, and moves and deletes processes", () =>
    Effect.gen(function* () {
      const a = yield* start({ id: "a" })
      for (const name of ["device-10", "device-2", EVIL]) yield* a.counters.register(name, Counter, {})
      const browser = yield* aBrowser
      const page = yield* Effect.promise(() => browser.open(`http://${a.address}/`))
      yield* shows(page, ".health", "All is well")
      yield* shows(page, "main table", "a alive")
      yield* noOverflow(page, "overview")

      const visit = yield* Scope.make()
      yield* Scope.provide(visit)(start({ id: "b", join: [a.nodeAddress] }))
      yield* click(page, "b", "main table")
      yield* shows(page, "main", "b alive 0 processes 0 web connections")
      yield* click(page, "Cordon")
      yield* confirm(page, "Give b no new processes?", "Cordon")
      yield* shows(page, "main header", "b cordoned")
      yield* click(page, "Uncordon")
      yield* confirm(page, "Give b processes again?", "Uncordon")
      yield* shows(page, "main header", "b alive")
      yield* noOverflow(page, "node")

      yield* evaluate(page, `document.dispatchEvent(new KeyboardEvent("keydown", { key: "/" }))`)
      yield* type(page, "v")
      yield* until(page, `document.querySelectorAll("#results tr").length === 2`)
      yield* shows(page, "#results", "device-2 Counter Counters a device-10")
      assert.strictEqual(yield* evaluate(page, "location.hash"), "#/processes?text=v")
      yield* noOverflow(page, "processes")
      const press = (key: string) =>
        evaluate(
          page,
          `document.activeElement.dispatchEvent(new KeyboardEvent("keydown", { key: "${key}", bubbles: true })),` +
            `document.activeElement.innerText`
        )
      const keys = ["ArrowDown", "ArrowDown", "ArrowUp", "ArrowUp"]
      assert.deepStrictEqual(yield* Effect.forEach(keys, press), ["device-2", "device-10", "device-2", ""])
      // Enter opens the first match of the whole text, also before the results are there
      yield* type(page, "ice-2")
      yield* evaluate(page, `document.querySelector("[role=search]").requestSubmit()`)
      yield* shows(page, ".place", "running on a")
      yield* click(page, "Move")
      yield* confirm(page, "Move device-2 to b?", "Move")
      yield* shows(page, ".place", "running on b")
      yield* shows(page, "main pre", `"text": "<b>0</b>"`)
      yield* a.counters.client(Counter, "device-2").Add({ by: 3 })
      yield* shows(page, "main pre", `"text": "<b>3</b>"`)
      yield* noOverflow(page, "process")

      yield* click(page, "End")
      yield* confirm(page, "End device-2 for good?", "Cancel")
      assert.strictEqual((yield* a.counters.running().registered).length, 3, "Cancel changes nothing")
      yield* click(page, "End")
      yield* confirm(page, "End device-2 for good?", "End")
      yield* shows(page, ".place", "not registered")

      yield* a.counters.client(Counter, EVIL).Get()
      yield* goTo(page, "#/messages")
      yield* shows(page, "main table", "Get to Counter of Counters")
      yield* noOverflow(page, "messages")
      yield* goTo(page, "#/processes")
      yield* click(page, EVIL)
      yield* shows(page, "main h2", EVIL)

      yield* goTo(page, "#/node/b")
      yield* click(page, "Drain")
      yield* confirm(page, "Move all processes away from b?", "Drain")
      yield* shows(page, "main header", "b cordoned 0 processes")
      yield* Scope.close(visit, Exit.void)
      yield* shows(page, "main", "The cluster has no node “b”")
      yield* goTo(page, "#/")
      yield* until(
        page,
        String.raw`/\+ [^−]*b[^−]* joined[^]*− .*b.* left/.test(document.querySelector(".marks")?.innerText)`
      )

      yield* goTo(page, "#/events")
      yield* shows(page, "main", "Events All")
      yield* noOverflow(page, "events")
      assert.deepStrictEqual(page.errors, [])
      assert.strictEqual(yield* evaluate(page, "document.title"), "Events · Sworm")
      assert.deepStrictEqual(
        page.requests.filter((url) => !url.startsWith(`http://${a.address}/`) && url !== "data:,"),
        []
      )
    }), 120_000)

  it.live("shows that a node was killed, and what to do", () =>
    Effect.gen(function* () {
      const secret = SECRET
      const a = yield* start({ id: "a", secret })
      const other = yield* startProgram(same, { id: "other", secret, join: [a.nodeAddress] })
      const browser = yield* aBrowser
      const page = yield* Effect.promise(() => browser.open(`http://${a.address}/`))
      yield* shows(page, "main table", "other alive")
      yield* other.kill
      yield* shows(page, "main table", "other dead")
      yield* until(page, `document.querySelector(".health.critical")`)
      yield* evaluate(page, `document.querySelector(".health details").open = true`)
      yield* shows(page, ".health", `"other" is dead`)
      yield* shows(page, ".health", "check its log")
    }), 120_000)

  it.live("requires the token, and shows nothing without it", () =>
    Effect.gen(function* () {
      const a = yield* start({ id: "a", token: TOKEN })
      yield* a.counters.register("hidden", Counter, {})
      const browser = yield* aBrowser
      const page = yield* Effect.promise(() => browser.open(`http://${a.address}/#/processes`))
      yield* until(page, `document.getElementById("token")`)
      assert.notInclude(yield* evaluate(page, "document.body.innerText"), "hidden")
      yield* evaluate(page, `document.getElementById("token").focus()`)
      yield* type(page, TOKEN)
      yield* click(page, "Continue")
      yield* shows(page, "#results", "hidden")
    }), 120_000)
})

needing(withChromium).describe("the dashboard of a mock cluster", () => {
  const open = Effect.fnUntraced(function* (cluster: MadeUp, hash = "") {
    const { url } = yield* Effect.acquireRelease(
      Effect.promise(() => serveMadeUp(cluster)),
      ({ server }) =>
        Effect.sync(() => {
          server.close()
          server.closeAllConnections()
        })
    )
    const browser = yield* aBrowser
    return yield* Effect.promise(() => browser.open(`${url}${hash}`))
  })

  it.live("shows first which of 100 nodes are dead or slow, and what is slow there", () =>
    Effect.gen(function* () {
      const page = yield* open({ nodes: 100, slow: 30, dead: 77, silent: 12 })
      yield* shows(page, ".health", "Node node-77 is dead. Also look at node-30 (slow)")
      const first =
        `[...document.querySelectorAll("main tbody tr")].slice(0, 5).map((row) => row.cells[0].innerText).join()`
      assert.strictEqual(yield* evaluate(page, first), "node-77,node-30,node-12,node-1,node-2")
      yield* noOverflow(page, "hundred")
      yield* click(page, "p99", "main table")
      yield* until(page, `${first}.startsWith("node-30,")`)
      assert.strictEqual(yield* evaluate(page, "location.hash"), "#/?sort=-p99")
      yield* click(page, "node-30", "main table")
      yield* shows(page, "main", "Post to Room of Rooms 512 3 210 ms 480 ms waiting for the process")
      assert.deepStrictEqual(page.errors, [])
    }), 120_000)

  it.live("sends no requests in a hidden tab, and continues when it is visible", () =>
    Effect.gen(function* () {
      const page = yield* open({ nodes: 2 })
      yield* shows(page, "main table", "node-2")
      // a minute of the page's time takes 60 ms
      yield* evaluate(page, `void (window.wait = setTimeout, window.setTimeout = (act, ms) => wait(act, ms / 1000))`)
      const show = (isHidden: boolean) =>
        evaluate(
          page,
          `Object.defineProperty(document, "hidden", { configurable: true, value: ${isHidden} }),` +
            `void document.dispatchEvent(new Event("visibilitychange"))`
        )
      yield* show(true)
      const before = page.requests.length
      yield* evaluate(page, `new Promise((resolve) => wait(resolve, 200))`)
      assert.strictEqual(page.requests.length, before)
      yield* show(false)
      yield* Effect.sleep("20 millis").pipe(Effect.repeat({ while: () => page.requests.length < before + 3 }))
    }), 120_000)
})
