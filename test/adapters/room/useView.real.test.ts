// Nightly only.
// `useView` of a room in Chromium, with React and with Preact.
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { HttpServerResponse } from "effect/http"
import { join } from "node:path"
import { root } from "../../../scripts/run.ts"
import { Browser, withChromium } from "../../support/browser.ts"
import { needing, onNode } from "../../support/needs.ts"
import { serveFromRemoteHost } from "./remoteHost.ts"

/** Each framework defines `h` and `mount`. React's strict mode subscribes, unsubscribes and subscribes again. */
const frameworks = {
  react: `
    import { createElement as h, StrictMode } from "react"
    import { createRoot } from "react-dom/client"
    const root = createRoot(document.querySelector("main"))
    const mount = (element) => root.render(h(StrictMode, {}, element))`,
  preact: `
    import { h, render } from "preact"
    const mount = (element) => render(element, document.querySelector("main"))`
}

const sourceOf = (framework: keyof typeof frameworks): string => `
  import { Schema } from "effect"
  import { Rpc } from "effect/rpc"
  import { useView } from "./adapters/${framework}/mod.ts"
  import { client, expose } from "./adapters/remote/mod.ts"
  import * as Room from "./adapters/room/mod.ts"
  import * as Process from "./src/Process.ts"
  ${frameworks[framework]}

  const Chat = Room.from(Process.make("Chat", { protocol: [] }), {
    join: Rpc.make("Join", { success: Schema.Int }),
    connection: Schema.Struct({ user: Schema.String }),
    presence: Schema.Struct({ user: Schema.String, mood: Schema.optionalKey(Schema.String) }),
    event: Schema.String,
    reduce: (said) => said + 1
  })
  window.chats = client(expose(Chat, [], { room: true }), { url: "/chats", headers: { authorization: "ada" } })
  const Status = () => {
    const { connection, value } = useView(chats.join("r"))
    return [connection, value?.state, ...Object.values(value?.peers ?? {}).flatMap(Object.values)].join(" ")
  }
  window.show = (count) => mount(Array.from({ length: count }, (_, key) => h("div", { key }, h(Status))))
  show(2)`

const bundle = async (contents: string): Promise<string> => {
  const { build } = await import("esbuild")
  const tsconfig = join(root, "adapters/observe/page/browser/tsconfig.json")
  return (await build({ stdin: { contents, resolveDir: root }, tsconfig, bundle: true, write: false })).outputFiles[0]!
    .text
}

for (const framework of ["react", "preact"] as const) {
  needing(onNode, withChromium).live(
    `Components of ${framework} share one connection, and leave the room when the last one is unmounted`,
    Effect.fnUntraced(function* () {
      const script = yield* Effect.promise(() => bundle(sourceOf(framework)))
      const { room, url } = yield* serveFromRemoteHost({
        "/": HttpServerResponse.html('<link rel="icon" href="data:,"><main></main><script src="page.js"></script>'),
        "/page.js": HttpServerResponse.text(script, { contentType: "text/javascript; charset=utf-8" })
      })
      const browser = yield* Effect.acquireRelease(
        Effect.promise(() => Browser.start()),
        (one) => Effect.promise(() => one.close())
      )
      const page = yield* Effect.promise(() => browser.open(url))
      const run = (expression: string) => Effect.promise(() => page.evaluate(expression))
      const shows = (...lines: ReadonlyArray<string>) =>
        Effect.promise(() => page.until(`document.body.innerText === ${JSON.stringify(lines.join("\n"))}`))

      yield* shows("live 0 ada", "live 0 ada")
      yield* room.Say({ lines: ["one", "two"] })
      yield* shows("live 2 ada", "live 2 ada")
      yield* run(`show(1), chats.join("r").setPresence({ mood: "typing" })`)
      yield* shows("live 2 ada typing")
      assert.deepStrictEqual((yield* room.Audit()).hooks, ["connect ada"])

      yield* run("show(0)")
      const { hooks } = yield* Effect.repeat(Effect.delay(room.Audit(), 20), { until: ({ open }) => open.length === 0 })
      assert.deepStrictEqual([hooks, page.errors], [["connect ada", "close ada Left"], []])
    }),
    120_000
  )
}
