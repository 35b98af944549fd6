// Nightly only.
// The client with promises and its stores, over real sockets.
import { Context, Effect, Exit, Layer, Scope } from "effect"
import { HttpRouter, HttpServer } from "effect/http"
import { createElement } from "react"
import { renderToString } from "react-dom/server"
import { assert, it, onTestFinished, vi } from "vitest"
import { WebSocket } from "ws"
import { Memory, SnapshotStore } from "@sworm/sworm"
import { useView } from "@sworm/sworm/react"
import * as Remote from "@sworm/sworm/remote"
import * as Web from "@sworm/sworm/web"
import { usedBytes } from "../../support/heap.ts"
import { allowAll, makeChat } from "./chat.ts"

const soon = (holds: () => unknown): Promise<unknown> => vi.waitUntil(holds, { timeout: 30_000, interval: 10 })

it.each(["websocket", "http"] as const)(
  "a client's room store joins, listens, shows presence and leaves over %s",
  async (protocol) => {
    const { Chat, ChatApi, Chats, layer } = makeChat()
    const scope = Scope.makeUnsafe()
    const routes = Web.layer(Chats, ChatApi, { path: "/chats", allow: allowAll })
    const services = await HttpRouter.serve(routes, { disableLogger: true, disableListenLog: true }).pipe(
      Layer.provideMerge([Web.layerServer({ listen: "127.0.0.1:0" }), layer]),
      Layer.provide(Memory.layer),
      Layer.provide(SnapshotStore.layerMemory),
      Layer.buildWithScope(scope),
      Effect.runPromise
    )
    const { port } = Context.get(services, HttpServer.HttpServer).address as unknown as { readonly port: number }
    const hooks = async () => (await Effect.runPromise(Context.get(services, Chats).client(Chat, "r").Audit())).hooks
    const [ada, bob] = ["ada", "bob"].map((authorization) =>
      Remote.client(ChatApi, {
        url: `http://127.0.0.1:${port}/chats`,
        protocol,
        headers: { authorization },
        webSocket: (url) => new WebSocket(url) as never
      })
    )
    const page = new EventTarget()
    vi.stubGlobal("addEventListener", page.addEventListener.bind(page))
    onTestFinished(async () => {
      vi.unstubAllGlobals()
      await Promise.all([ada!.close(), bob!.close()])
      await Effect.runPromise(Scope.close(scope, Exit.void))
    })

    const room = ada!.join("r")
    assert.strictEqual(ada!.join("r"), room)
    assert.strictEqual(renderToString(createElement(() => useView(room).connection)), "connecting")
    const seen: Array<unknown> = []
    const stop = room.listen({ snapshot: (said) => seen.push(said), event: (line) => seen.push(line) })
    await soon(() => room.getSnapshot().connection === "ended")
    await ada!.create("r")
    assert.strictEqual(await room.call.Who(), "ada")

    // A listener that an earlier listener removes doesn't get the current event.
    const stopFirst = room.listen({ event: () => (stopFirst(), stopSecond()) })
    const stopSecond = room.listen({ event: () => seen.push("after its removal") })

    // The client keeps a store only while the store has a subscriber.
    bob!.join("r").subscribe(() => {})
    const [used, unused] = ["r", "unused"].map((name) => new WeakRef(bob!.join(name)))
    await soon(async () => {
      await new Promise((resolve) => setTimeout(resolve))
      usedBytes() // This measurement collects the garbage.
      return unused!.deref() === undefined
    })
    const other = used!.deref()!
    other.setPresence({ mood: "typing" })
    const lines = ["short", "long".repeat(10_000), "last"]
    await other.call.Say({ lines })
    await soon(() => seen.includes("last") && Object.keys(room.getSnapshot().value!.peers).length === 2)
    assert.deepStrictEqual(seen, [0, ...lines])
    assert.sameDeepMembers(Object.values(room.getSnapshot().value!.peers), [{ user: "ada" }, {
      user: "bob",
      mood: "typing"
    }])

    // The server frames these events itself, and their sizes cross the limit of a frame's short header.
    const sized = [...Array.from({ length: 40 }, (_, at) => "é" + "x".repeat(30 + at)), "€".repeat(8000)]
    for (const line of sized) await other.call.Say({ lines: [line] })
    await soon(() => seen.length === 4 + sized.length)
    assert.deepStrictEqual(seen.slice(4), sized)

    await bob!.close()
    assert.strictEqual(other.getSnapshot().connection, "ended")
    page.dispatchEvent(new Event("pagehide"))
    await soon(async () => (await hooks()).length === 4)
    page.dispatchEvent(new Event("pageshow"))
    await soon(() => seen.at(-1) === lines.length + sized.length)
    stop()
    await soon(async () => (await hooks()).length === 6)
    assert.deepStrictEqual((await hooks()).slice(2), [
      "close bob Left",
      "close ada Left",
      "connect ada",
      "close ada Left"
    ])
  }
)
