// Nightly only.
// The page of docs/logins.md in several tabs of Chromium. A cookie stays valid after a logout, as a signed one does.
import { assert } from "@effect/vitest"
import { Effect, Layer, Schema } from "effect"
import { HttpRouter, HttpServerResponse } from "effect/http"
import { rmSync } from "node:fs"
import { join } from "node:path"
import { Memory, Process, Sworm, View } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import * as Web from "@sworm/sworm/web"
import { textOf } from "../../../scripts/manual.ts"
import { snippetsOf, writeSnippets } from "../../../scripts/snippets.ts"
import { freePort } from "../../cluster/proxy.ts"
import { timeout_ms } from "../../cluster/wait.ts"
import { Browser, type Page, withChromium } from "../../support/browser.ts"
import { needing, onNode } from "../../support/needs.ts"

const USERS = ["ada", "ben"]

/** Bundles the manual's page, and makes it follow the wallets of all users. */
const bundlePage = async (): Promise<string> => {
  const snippets = snippetsOf("logins.md", textOf("logins"))
  const folder = writeSnippets(snippets, "tabs")
  const contents = `${snippets.find(({ code }) => code.includes("const logOut"))!.code}
    import { Balance } from "./api.ts"
    const stores = ${JSON.stringify(USERS)}.map((user) => wallets.view(Balance, user))
    Object.assign(window, { logIn, logOut, stores, resets: -stores.length })
    for (const store of stores) store.subscribe(({ connection }) => connection === "connecting" && resets++)`
  const { build } = await import("esbuild")
  const stdin = { contents, loader: "ts", resolveDir: join(folder, "logins") } as const
  const result = await build({ stdin, bundle: true, write: false }).finally(() => rmSync(folder, { recursive: true }))
  return result.outputFiles[0]!.text
}

const Wallet = Process.make("Wallet", { state: Schema.Int, protocol: [] })
const Balance = View.of(Wallet, "Balance", Schema.Int, (cents) => cents)
class Wallets extends Sworm.Service<Wallets>()("Wallets", { processes: [Wallet], durable: false }) {}

const cookieOf = (user: string) => ({ headers: { "set-cookie": `user=${user}; Path=/; HttpOnly` } })
const routesOf = (script: string) =>
  Layer.mergeAll(
    Layer.effectDiscard(Wallets.use((wallets) => Effect.forEach(USERS, (user) => wallets.register(user, Wallet, {})))),
    Web.layer(Wallets, Remote.expose(Wallet, [], { views: [Balance] }), {
      path: "/wallets",
      allow: ({ headers, name }) => Effect.succeed(headers["cookie"] === `user=${name}`)
    }),
    HttpRouter.add("GET", "/", ({ cookies: { user = "" } }) =>
      Effect.succeed(HttpServerResponse.html(`<script>userId = "${user}"</script><script src="page.js"></script>`))),
    HttpRouter.add(
      "GET",
      "/page.js",
      HttpServerResponse.text(script, { contentType: "text/javascript; charset=utf-8" })
    ),
    HttpRouter.add("GET", "/redirect", ({ url }) =>
      Effect.succeed(HttpServerResponse.redirect("/", cookieOf(url.split("=")[1]!)))),
    HttpRouter.add("POST", "/login", HttpServerResponse.text("ada", cookieOf("ada"))),
    HttpRouter.add("POST", "/logout", HttpServerResponse.text("", cookieOf("")))
  )

/** Waits until the tabs have access to the wallet of `user`, and to no other wallet. */
const actAs = async (user: string, ...tabs: ReadonlyArray<Page>): Promise<void> => {
  const expected = USERS.map((owner) => owner === user ? "live" : "ended")
  for (const tab of tabs) {
    await tab.until(`window.stores?.map((one) => one.getSnapshot().connection).join() === "${expected}"`)
  }
}

const changeUsers = async (browser: Browser, origin: string): Promise<void> => {
  const first = await browser.openTab(`${origin}/redirect?user=ada`)
  await actAs("ada", first)
  const second = await browser.openTab(origin)
  await actAs("ada", second, first)
  assert.strictEqual(await first.evaluate("resets"), 0, "another tab of the same user clears no store")

  for (const user of ["ben", ""]) {
    await second.goto(`${origin}/redirect?user=${user}`)
    await actAs(user, first, second)
  }
  await second.evaluate("logIn(new FormData())")
  await actAs("ada", first, second)

  // The cookie expires, and the same user logs in again.
  await first.evaluate(`fetch("/logout", { method: "POST" }).then(() => stores[0].retry())`)
  await actAs("", first)
  await second.evaluate("logIn(new FormData())")
  await actAs("ada", first, second)

  await first.evaluate("logOut()")
  await actAs("", first, second)
}

needing(onNode, withChromium).live(
  "with the manual's page, all tabs follow each login and logout, by a redirect or within a page",
  Effect.fnUntraced(function* () {
    const [script, port] = [yield* Effect.promise(bundlePage), yield* freePort]
    yield* Layer.build(
      HttpRouter.serve(routesOf(script), { disableLogger: true, disableListenLog: true }).pipe(
        Layer.provide([Web.layerServer({ listen: `127.0.0.1:${port}` }), Wallets.layer]),
        Layer.provide(Wallets.toLayer(Wallet, { init: () => Effect.succeed(0), handlers: {} })),
        Layer.provide(Memory.layerTest)
      )
    )
    const browser = yield* Effect.acquireRelease(
      Effect.promise(() => Browser.start()),
      (one) => Effect.promise(() => one.close())
    )
    yield* Effect.promise(() => changeUsers(browser, `http://127.0.0.1:${port}`))
  }),
  timeout_ms
)
