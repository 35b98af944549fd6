// Nightly only.
// `Web.layerServer` keeps the contract of effect's `HttpServer`: each request gets what `@effect/platform-node` answers.
import { NodeHttpServer } from "@effect/platform-node"
import { afterAll, assert, beforeAll, describe, it } from "@effect/vitest"
import { Context, Effect, Layer, ManagedRuntime, References } from "effect"
import { HttpRouter, HttpServer } from "effect/http"
import { createServer } from "node:http"
import { WebSocket } from "ws"
import * as Web from "@sworm/sworm/web"
import { waitUntil } from "../../cluster/wait.ts"
import { onNode } from "../../support/needs.ts"
import { blockingBodies, chunked, conversations, h2c, next, socketExchanges, summary } from "./contractCases.ts"
import { contractRoutes } from "./contractRoutes.ts"
import { converse } from "./wire.ts"

const start = async (server: Layer.Layer<HttpServer.HttpServer, unknown>) => {
  const noted: Array<string> = []
  const runtime = ManagedRuntime.make(
    HttpRouter.serve(contractRoutes(noted), { disableListenLog: true }).pipe(
      Layer.provideMerge(server),
      Layer.provide(Layer.succeed(References.MinimumLogLevel)("None"))
    )
  )
  const { port } = Context.get(await runtime.context(), HttpServer.HttpServer).address as { readonly port: number }
  return { noted, port, stop: () => runtime.dispose() }
}

type Started = Awaited<ReturnType<typeof start>>

let ours: Started
/** Effect's server is for Node. On the other runtimes the stated results are checked alone. */
let effects: Started | undefined

beforeAll(async () => {
  ours = await start(Web.layerServer({ listen: "127.0.0.1:0", leaveTimeout: "1 second" }))
  const options = { host: "127.0.0.1", port: 0, gracefulShutdownTimeout: "1 second" } as const
  if (onNode.isMet) effects = await start(NodeHttpServer.layerServer(createServer, options))
})
afterAll(() => Promise.all([ours.stop(), effects?.stop()]))

/** Returns what a client sees of our server, which must be what it sees of effect's. */
const compared = async <A>(observe: (server: Started) => Promise<A>): Promise<A> => {
  const seen = await observe(ours)
  if (effects !== undefined) assert.deepStrictEqual(seen, await observe(effects))
  return seen
}

describe("the response matches that of Effect's HTTP server", () => {
  it.for(conversations)("%s", async ([, steps, expected]) => {
    const seen = await compared(({ port }) => converse(port, steps))
    assert.deepStrictEqual(seen.map(summary), expected)
  })

  it.for(blockingBodies)("and closes the connection after a body that %s", async ([, request, status]) => {
    const [seen] = await compared(({ port }) => converse(port, [request], { showsConnection: true }))
    assert.deepNestedInclude(seen, { status, "headers.connection": ["close"] })
  })

  it.for(["/endless", "/endless/stream"])("and a disconnect interrupts the handler of %s", async (path) => {
    await compared(async ({ noted, port }) => {
      const gone = new AbortController()
      const response = fetch(`http://127.0.0.1:${port}${path}`, { signal: gone.signal }).catch(() => {})
      await Effect.runPromise(waitUntil("it has begun", () => noted.includes(`begun ${path}`)))
      gone.abort()
      await response
      await Effect.runPromise(waitUntil("its scope has closed", () => noted.includes(`closed ${path}`)))
    })
  })
})

it("A connection continues after an upgrade to h2c, which is ignored", async () => {
  const seen = await converse(ours.port, [chunked("/echo", "one", ...h2c), next])
  assert.deepStrictEqual(seen.map(summary), ["200 one", "200 héllo"])
})

describe("a WebSocket behaves as on Effect's HTTP server", () => {
  const talk = (port: number, path: string): Promise<string> =>
    new Promise((done) => {
      const heard: Array<string> = []
      const socket = new WebSocket(`ws://127.0.0.1:${port}${path}`)
      socket.on("open", () => socket.send("hello"))
      socket.on("message", (data, isBinary) => heard.push(isBinary ? `<${data}>` : String(data)))
      socket.on("error", () => {}).on("close", (code) => done([...heard, code].join(" ")))
    })

  it.for(socketExchanges)("%s", async ([path, expected]) => {
    assert.strictEqual(await compared(({ port }) => talk(port, path)), expected)
  })

  it("except that it needs no reader before it is written to", async () => {
    assert.strictEqual(await talk(ours.port, "/socket/writer"), "a 1000")
  })
})
