// The HTTP server's handling of requests, over connections in memory.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { HttpRouter } from "effect/http"
import { createServer } from "node:http"
import { vi } from "vitest"
import { WebSocket } from "ws"
import { ActiveRequests } from "../../../adapters/internal/httpServer/activeRequests.ts"
import { makeAppRunner, serveRequest, serveUpgrade } from "../../../adapters/internal/httpServer/appRunner.ts"
import { IncomingBody } from "../../../adapters/internal/httpServer/incomingBody.ts"
import { asksForWebSocket } from "../../../adapters/internal/httpServer/upgrades.ts"
import { ServerSockets } from "../../../adapters/web/sockets.ts"
import { UnsentBudget } from "../../../adapters/web/unsentBudget.ts"
import { itVirtual } from "../../support/virtualTime.ts"
import { blockingBodies, conversations, get, socketExchanges, summary } from "../web/contractCases.ts"
import { contractRoutes } from "../web/contractRoutes.ts"
import { converse, type Step } from "../web/wire.ts"
import { connectTo } from "./memorySockets.ts"

const until = (holds: () => boolean): Effect.Effect<unknown> =>
  Effect.promise(() => vi.waitUntil(holds, { timeout: 60_000, interval: 1 }))

const serve = Effect.fnUntraced(function* (isLeaving: boolean = false) {
  const noted: Array<string> = []
  const { interruptAll, run } = yield* makeAppRunner(yield* HttpRouter.toHttpEffect(contractRoutes(noted)))
  const requests = new ActiveRequests()
  const host = { run, requests, isLeaving: () => isLeaving }
  const sockets = new ServerSockets(undefined, 60_000, new UnsentBudget(Infinity, () => {}))
  yield* Effect.addFinalizer(() => Effect.sync(() => sockets.terminateAll()))
  const server = createServer({ shouldUpgradeCallback: asksForWebSocket })
    .on("request", (incoming, outgoing) => serveRequest(host, incoming, outgoing, new IncomingBody(incoming)))
    .on(
      "checkContinue",
      (incoming, outgoing) =>
        serveRequest(host, incoming, outgoing, new IncomingBody(incoming, () => outgoing.writeContinue()))
    )
    .on("upgrade", (incoming, stream, head) => serveUpgrade(host, sockets, { incoming, stream, head }))
  const send = (...steps: ReadonlyArray<Step>) =>
    Effect.promise(() => converse(connectTo(server), steps, { showsConnection: true }))
  return { interruptAll, noted, requests, send, server }
})

describe("the HTTP server", () => {
  for (const [title, steps, expected] of conversations) {
    it.effect(`handles ${title}`, () =>
      Effect.gen(function* () {
        const { requests, send } = yield* serve()
        assert.deepStrictEqual((yield* send(...steps)).map(summary), expected)
        yield* until(() => requests.isIdle)
      }))
  }

  it.effect("sends each cookie in its own header, and the route's status text", () =>
    Effect.gen(function* () {
      const [response] = yield* (yield* serve()).send(get("/cookies"))
      assert.deepNestedInclude(response, { statusText: "Made", "headers.set-cookie": ["a=1", "b=2; HttpOnly", "c=3"] })
    }))

  for (const [title, request, status] of blockingBodies) {
    it.effect(`closes the connection after a body that ${title}`, () =>
      Effect.gen(function* () {
        // Only the beginning of a large body has arrived when the route responds.
        const [response] = yield* (yield* serve()).send(request.slice(0, 65_536))
        assert.deepNestedInclude(response, { status, "headers.connection": ["close"] })
      }))
  }

  it.effect("keeps connections open, unless its node is leaving", () =>
    Effect.gen(function* () {
      for (const [isLeaving, connection] of [[false, "keep-alive"], [true, "close"]] as const) {
        const [response] = yield* (yield* serve(isLeaving)).send(get("/text"))
        assert.deepNestedInclude(response, { "headers.connection": [connection] })
      }
    }))

  for (const path of ["/endless", "/endless/stream"]) {
    it.effect.each(["the client disconnects", "the server stops"])(
      `interrupts ${path} when %s`,
      (event) =>
        Effect.gen(function* () {
          const { interruptAll, noted, requests, server } = yield* serve()
          const client = connectTo(server)
          client.write(get(path))
          yield* until(() => noted.includes(`begun ${path}`))
          assert.isFalse(requests.isIdle)
          if (event === "the server stops") yield* interruptAll
          else client.destroy()
          yield* until(() => noted.includes(`closed ${path}`) && requests.isIdle)
        })
    )
  }

  for (const [path, expected] of socketExchanges) {
    it.effect(`serves the WebSocket of ${path}`, () =>
      Effect.gen(function* () {
        const { server } = yield* serve()
        const received: Array<string> = []
        const socket = new WebSocket(`ws://127.0.0.1${path}`, { createConnection: () => connectTo(server) as never })
        socket.on("open", () => socket.send("hello"))
        socket.on("message", (data, isBinary) => received.push(isBinary ? `<${data}>` : String(data)))
        const code = yield* Effect.promise(() => new Promise((resolve) => socket.on("close", resolve)))
        assert.strictEqual([...received, code].join(" "), expected)
      }))
  }
})

itVirtual(
  "a server is idle only after all requests have ended, and no more are arriving",
  () =>
    Effect.gen(function* () {
      const requests = new ActiveRequests()
      const [endFirst, endSecond] = [requests.begin(), requests.begin()]
      const idle = yield* Effect.forkChild(requests.untilIdle)
      endFirst()
      endFirst()
      yield* Effect.sleep("1 minute")
      endSecond()
      for (const pauseMs of [50, 400, 400, 400]) {
        yield* Effect.sleep(pauseMs)
        assert.isUndefined(idle.pollUnsafe())
        requests.begin()()
      }
      yield* Effect.timeout(Fiber.join(idle), "2 seconds")
    })
)
