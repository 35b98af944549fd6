// Nightly only.
// Large edits through each kind of web server, with real sockets, SQLite and the default options.
import { Effect, Layer } from "effect"
import { HttpRouter, HttpServer } from "effect/http"
import { once } from "node:events"
import { mkdtempSync, rmSync } from "node:fs"
import { createServer } from "node:http"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { assert, it, onTestFinished } from "vitest"
import * as Y from "yjs"
import { Handoff } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import * as Setup from "@sworm/sworm/setup"
import * as Web from "@sworm/sworm/web"
import * as Yjs from "@sworm/sworm/yjs"
import { freePort, until } from "../../examples/server.ts"
import { makeProgram, textOf } from "./programs.ts"

type WebHandlers = Effect.Success<ReturnType<typeof Web.handlers>>

interface NativeServers {
  readonly Deno?: { serve(options: object, fetch: WebHandlers["fetch"]): { shutdown(): unknown } }
  readonly Bun?: { serve(options: object): { stop(): unknown } }
}

/** Serves the handlers with the runtime's own server, and returns its URL. */
const serveNatively = async ({ fetch, listener, upgrade, websocket }: WebHandlers): Promise<string> => {
  const [{ Bun, Deno }, hostname, port] = [globalThis as NativeServers, "127.0.0.1", await freePort()]
  if (Deno !== undefined) {
    const server = Deno.serve({ hostname, port, onListen() {} }, fetch)
    onTestFinished(() => void server.shutdown())
  } else if (Bun !== undefined) {
    const server = Bun.serve({ hostname, port, fetch, websocket })
    onTestFinished(() => void server.stop())
  } else {
    const server = createServer(listener).on("upgrade", upgrade)
    await once(server.listen(port, hostname), "listening")
    onTestFinished(() => void server.close())
  }
  return `http://${hostname}:${port}`
}

for (const protocol of ["websocket", "http"] as const) {
  it(
    `Pastes of 2 MB and a document of 10 MB pass through Web.layerServer and Web.handlers on two nodes, over ${protocol}`,
    async () => {
      const { DocApi, layer, service } = makeProgram()
      const folder = mkdtempSync(join(tmpdir(), "sworm-yjs-"))
      onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
      const Routes = Web.layer(service, DocApi, { path: "/docs", allow: () => Effect.succeed(true) })
      const App = HttpRouter.serve(Routes, { disableLogger: true, disableListenLog: true }).pipe(
        Layer.provideMerge(Web.layerServer({ listen: "127.0.0.1:0" })),
        Layer.provideMerge(layer)
      )
      const [peers, urls] = [[`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`], new Array<string>()]
      await Promise.all(peers.map(async (listen) => {
        const node = await Setup.start(App, { database: join(folder, "docs.db"), listen, peers })
        onTestFinished(() => node.close())
        // A cluster that has just formed may rebalance, and a move during a load is reported as a transient error.
        await node.run(Effect.flatMap(Handoff.Handoff, (handoff) => handoff.pause()))
        urls.push(await node.run(HttpServer.addressFormattedWith(Effect.succeed)))
        urls.push(await serveNatively(await node.run(Web.handlers(Routes))))
      }))

      const edit = async (url: string, expected: string, paste: string): Promise<void> => {
        const docs = Remote.client(DocApi, { url: `${url}/docs`, protocol, headers: { authorization: "ada" } })
        onTestFinished(() => docs.close())
        await docs.create("notes")
        const doc = new Y.Doc()
        const { getSnapshot, subscribe } = Yjs.bind(docs, "notes", doc)
        const errors: Array<unknown> = []
        subscribe(({ error }) => error && errors.push(error))
        await until(`the document loads through ${url}`, () => getSnapshot().connection === "live", () => errors.join())
        assert.isTrue(doc.getText().toString() === expected)
        doc.getText().insert(0, paste)
        await until("the paste is saved", () => !getSnapshot().value.hasUnsavedEdits, () => errors.join())
        assert.deepStrictEqual(errors, [])
        await docs.close()
      }
      const paste = textOf(2_000_000)
      for (let count = 0; count < 5; count++) await edit(urls[count % urls.length]!, paste.repeat(count), paste)
      for (const url of urls) await edit(url, paste.repeat(5), "")
    },
    180_000
  )
}
