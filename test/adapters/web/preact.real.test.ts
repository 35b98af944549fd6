// Nightly only.
// `useView` for Preact in Chromium. The page of examples/room tests the one for React.
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { HttpServerRequest, HttpServerResponse } from "effect/http"
import { join } from "node:path"
import { root } from "../../../scripts/run.ts"
import { Browser, withChromium } from "../../support/browser.ts"
import { needing, onNode } from "../../support/needs.ts"
import { type Middleware, node, Room, serve } from "./rooms.ts"

const source = `
  import { Schema } from "effect"
  import { h, render } from "preact"
  import { useView } from "./adapters/preact/mod.ts"
  import { client, expose } from "./adapters/remote/mod.ts"
  import * as Process from "./src/Process.ts"
  import * as View from "./src/View.ts"

  const Room = Process.make("Room", { protocol: [] })
  const Latest = View.of(Room, "Latest", Schema.Struct({ last: Schema.String }), () => {})
  const rooms = client(expose(Room, [], { views: [Latest] }), { url: "/rooms" })
  window.shown = []
  const Last = ({ name }) => {
    const { connection, error, value } = useView(name && rooms.view(Latest, name))
    shown.push([name, connection, value?.last, error?._tag].filter(Boolean).join(" "))
    return shown.at(-1)
  }
  window.show = (name) => render(h(Last, { name }), document.body)
  show("kitchen")`

const followView = async (preact: string): Promise<void> => {
  const { build } = await import("esbuild")
  const { outputFiles } = await build({
    stdin: { contents: source, resolveDir: root },
    tsconfig: join(root, "adapters/observe/page/browser/tsconfig.json"),
    alias: { preact },
    bundle: true,
    write: false
  })
  const files: Readonly<Record<string, HttpServerResponse.HttpServerResponse>> = {
    "/": HttpServerResponse.html('<link rel="icon" href="data:,"><body><script src="page.js"></script>'),
    "/page.js": HttpServerResponse.text(outputFiles[0]!.text, { contentType: "text/javascript; charset=utf-8" })
  }
  const pages: Middleware = (app) =>
    Effect.flatMap(HttpServerRequest.HttpServerRequest, ({ url }) => url in files ? Effect.succeed(files[url]!) : app)
  await Effect.runPromise(Effect.scoped(Effect.gen(function* () {
    const rooms = yield* node
    const { port } = yield* serve(rooms, {}, {}, pages)
    const browser = yield* Effect.acquireRelease(
      Effect.promise(() => Browser.start()),
      (one) => Effect.promise(() => one.close())
    )
    yield* Effect.promise(async () => {
      const page = await browser.open(`http://127.0.0.1:${port}/`)
      const shows = (text: string) => page.until(`document.body.innerText === "${text}"`)
      await shows("kitchen live")
      await Effect.runPromise(rooms.client(Room, "kitchen").Say({ text: "hello" }))
      await shows("kitchen live hello")
      await page.evaluate(`show("private")`)
      await shows("private ended NotAllowed")
      await page.evaluate(`show(undefined)`)
      await shows("connecting")
      assert.deepStrictEqual(await page.evaluate(`shown.filter((text) => /private.*hello/.test(text))`), [])
      assert.deepStrictEqual(page.errors, [])
    })
  })))
}

for (const [version, name] of [[10, "preact10"], [11, "preact"]] as const) {
  needing(onNode, withChromium).it(
    `A component of Preact ${version} follows a view, and never shows a previous one`,
    () => followView(name)
  )
}
