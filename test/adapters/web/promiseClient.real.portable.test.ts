// The client with promises, its stores and its hooks, against a real server.
import { Effect, Exit, Scope } from "effect"
import { createElement } from "react"
import { afterEach, assert, describe, expect, it, vi } from "vitest"
import { WebSocket } from "ws"
import { SwormError } from "@sworm/sworm"
import { useView } from "@sworm/sworm/react"
import * as Remote from "@sworm/sworm/remote"
import { Latest, node, Room, RoomApi, Rude, serve } from "./rooms.ts"

const webSocket = (url: string) => new WebSocket(url) as never
const soon = (holds: () => unknown): Promise<unknown> => vi.waitUntil(holds, { timeout: 60_000, interval: 10 })
const endings: Array<() => Promise<void>> = []
afterEach(async () => {
  for (const end of endings.splice(0).reverse()) await end()
})

const start = async (options: Partial<Remote.PromiseClientOptions>) => {
  const scope = Scope.makeUnsafe()
  const run = <A>(effect: Effect.Effect<A, unknown, Scope.Scope>) => Effect.runPromise(Scope.provide(effect, scope))
  const made = await run(node)
  const server = await run(serve(made))
  const rooms = Remote.client(RoomApi, { url: server.url, webSocket, ...options })
  endings.push(() => Effect.runPromise(Scope.close(scope, Exit.void)), rooms.close)
  const isBusy = async () =>
    (await run(Effect.timeoutOption(made.client(Room, "kitchen").Wait({ ms: 0 }), "20 millis")))._tag === "None"
  return { isBusy, kitchen: rooms("kitchen"), made, rooms, run, server }
}

describe.for(["websocket", "http"] as const)("the client with promises over %s", (protocol) => {
  it("gets replies, and errors as rejections or as values", async () => {
    const { kitchen, rooms } = await start({ protocol, headers: () => Promise.resolve({ authorization: "ada" }) })
    assert.strictEqual(await kitchen.Say({ text: "hello" }), 1)
    assert.strictEqual((await kitchen.Who()).user, "ada")
    await expect(kitchen.Say({ text: "damn" })).rejects.toBeInstanceOf(Rude)
    await expect(rooms("private").Lines()).rejects.toBeInstanceOf(Remote.NotAllowed)
    await expect(rooms("nobody").Lines()).rejects.toBeInstanceOf(SwormError.CallError)
    assert.deepStrictEqual(await kitchen.Lines().result(), { ok: true, value: ["hello"] })
    const { error } = await kitchen.Say({ text: "damn" }).result()
    assert.strictEqual(error?._tag === "Rude" && error.word, "damn")
  })

  it("sends nothing while its `headers` function fails, and its stores continue afterwards", async () => {
    let isOnline = false
    const { kitchen, rooms } = await start({
      protocol,
      headers: () => isOnline ? {} : Promise.reject(new Error("offline"))
    })
    const { getSnapshot, subscribe } = rooms.view(Latest, "kitchen")
    subscribe(() => {})
    await expect(kitchen.Say({ text: "lost" })).rejects.toThrow(/offline.*not executed/)
    await soon(() => getSnapshot().error)
    isOnline = true
    await soon(() => getSnapshot().value?.count === 0)
  })

  it("aborts a call and its handler, and sends none that is aborted already", async () => {
    const { isBusy, kitchen } = await start({ protocol })
    const aborting = new AbortController()
    const waiting = kitchen.Wait({ ms: 600_000 }, aborting).catch((error: unknown) => error)
    await soon(isBusy)
    aborting.abort("enough")
    assert.strictEqual(await waiting, "enough")
    await soon(async () => !await isBusy())
    await expect(kitchen.Say({ text: "late" }, aborting)).rejects.toBe("enough")
    assert.deepStrictEqual(await kitchen.Lines(), [])
  })

  it("iterates over streams and views until the loop is left, aborted or rejected", async () => {
    const { kitchen, rooms } = await start({ protocol })
    await kitchen.Say({ text: "one" })
    const heard: Array<unknown> = []
    for await (const text of kitchen.Listen({ from: 0 })) {
      if (heard.push(text) === 2) break
      await kitchen.Say({ text: "two" })
    }
    const aborting = new AbortController()
    const loop = async (name: string): Promise<void> => {
      for await (const { count } of rooms.follow(Latest, name, aborting)) {
        heard.push(count)
        setTimeout(() => aborting.abort("enough"))
      }
    }
    await expect(loop("private")).rejects.toBeInstanceOf(Remote.NotAllowed)
    await expect(loop("kitchen")).rejects.toBe("enough")
    assert.deepStrictEqual(heard, ["one", "two", 2])
  })

  it("ends calls and stores when it is closed", async () => {
    const { isBusy, kitchen, rooms } = await start({ protocol })
    const store = rooms.view(Latest, "kitchen")
    store.subscribe(() => {})
    await soon(() => store.getSnapshot().value)
    const waiting = kitchen.Wait({ ms: 600_000 }).result()
    await soon(isBusy)
    await rooms.close()
    expect((await waiting).error).toMatchObject({ _tag: "Unreachable", mayHaveRun: true })
    const { error } = await kitchen.Lines().result()
    expect(error).toMatchObject({ _tag: "Unreachable", mayHaveRun: false })
    assert.isFalse(Remote.isRetryable(error))
    await soon(() => store.getSnapshot().connection === "ended")
    assert.deepStrictEqual(store.getSnapshot(), {
      value: { count: 0, last: "" },
      error: undefined,
      connection: "ended"
    })
  })

  it("has a store that shows the value, the error and the connection", async () => {
    const { kitchen, made, rooms, run, server } = await start({ protocol })
    const store = rooms.view(Latest, "kitchen")
    assert.strictEqual(rooms.view(Latest, "kitchen"), store)
    const { getSnapshot, subscribe } = store
    const seen: Array<string> = []
    const unsubscribe = subscribe(({ connection, error, value }) => {
      const text = `${connection} ${value?.count} ${error?._tag}`
      if (seen.at(-1) !== text) seen.push(text)
    })
    assert.lengthOf(seen, 1, "Svelte needs the first call at once")
    await soon(() => getSnapshot().value)
    assert.strictEqual(getSnapshot(), getSnapshot())
    // as React does in its strict mode
    subscribe(() => {})()
    await kitchen.Say({ text: "one" })
    await soon(() => getSnapshot().value?.count === 1)
    await run(server.leave)
    await soon(() => getSnapshot().connection === "reconnecting")
    await run(serve(made, {}, { listen: `127.0.0.1:${server.port}` }))
    await soon(() => getSnapshot().connection === "live")
    assert.deepStrictEqual(seen, [
      "connecting undefined undefined",
      "live 0 undefined",
      "live 1 undefined",
      "reconnecting 1 Unreachable",
      "live 1 undefined"
    ])
    unsubscribe()
    await soon(() => getSnapshot().value === undefined)
  })

  it("has a store that waits for its first server, ends with a lasting error, and can be retried", async () => {
    const { made, rooms, run, server } = await start({ protocol, connectTimeout: "500 millis" })
    await run(server.leave)
    const { getSnapshot, retry, subscribe } = rooms.view(Latest, "attic")
    subscribe(() => {})
    await soon(() => getSnapshot().error)
    expect(getSnapshot()).toMatchObject({ connection: "connecting", error: { _tag: "Unreachable" } })
    await run(serve(made, {}, { listen: `127.0.0.1:${server.port}` }))
    await soon(() => getSnapshot().connection === "ended")
    expect(getSnapshot().error).toMatchObject({ reason: "NotRegistered" })
    await run(made.register("attic", Room, {}))
    retry()
    await soon(() => getSnapshot().connection === "live")
  })
})

it("A server that renders a page gets a snapshot without a value, and opens no connection", async () => {
  // not imported by name, since its types need those of the DOM
  const { renderToString } = await import(String("react-dom/server")) as { renderToString: (page: unknown) => string }
  const rooms = Remote.client(RoomApi, { url: "/rooms", webSocket: () => assert.fail("a connection is opened") })
  const Count = () => `${useView(rooms.view(Latest, "kitchen")).connection} ${useView(undefined).connection}`
  assert.strictEqual(renderToString(createElement(Count)), "connecting connecting")
  await rooms.close()
})
