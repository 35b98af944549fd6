// Nightly only.
// A client on a slow link keeps its WebSocket for as long as it reads.
import { assert, describe, it } from "@effect/vitest"
import { Deferred, Effect, Fiber } from "effect"
import { HttpRouter, HttpServerResponse } from "effect/http"
import { Socket } from "effect/socket"
import { Buffer } from "node:buffer"
import { once } from "node:events"
import { type AddressInfo, connect, createServer } from "node:net"
import { WebSocket } from "ws"
import type { DirectWriter } from "../../../adapters/web/sockets.ts"
import { waitUntil } from "../../cluster/wait.ts"
import { type HostKind, serveIn, userHosts } from "./hosts/servers.ts"
import { upgradeOf } from "./wire.ts"

const SILENCE_MS = 2000
const TICK_MS = 20
const BYTES_PER_TICK = 5000
/** A download takes twice the silence timeout. */
const DOWNLOAD_BYTES = 2 * SILENCE_MS / TICK_MS * BYTES_PER_TICK

/** Starts a proxy that forwards `maxBytes` slowly. As in TCP, a write to a closed server discards the rest. */
const slowLinkTo = Effect.fnUntraced(function* (port: number, maxBytes: number) {
  const proxy = createServer((near) => {
    const far = connect(port, "127.0.0.1")
    let [data, forwarded] = [Buffer.alloc(0), 0]
    const timer = setInterval(() => {
      const part = data.subarray(forwarded, Math.min(maxBytes, forwarded + BYTES_PER_TICK))
      forwarded += part.length
      if (part.length > 0) near.write(part)
      else if (far.destroyed) near.end()
    }, TICK_MS)
    far.on("error", () => {}).on("data", (chunk: Buffer) => data = Buffer.concat([data, chunk]))
    near.on("error", () => {}).on("data", (chunk) => far.writable ? far.write(chunk) : near.destroy())
    near.on("close", () => (clearInterval(timer), far.destroy()))
  }).listen(0, "127.0.0.1")
  yield* Effect.addFinalizer(() => Effect.sync(() => proxy.close()))
  yield* Effect.promise(() => once(proxy, "listening"))
  return (proxy.address() as AddressInfo).port
})

/** `untilRead` sends the message "last", and waits for the client's response. */
type Send = (writer: DirectWriter, untilRead: Effect.Effect<unknown, unknown>) => Effect.Effect<unknown, unknown>

/** Serves a route that runs `send` and closes its socket. The server then stops. */
const serveOnce = Effect.fnUntraced(
  function* (kind: HostKind, send: Send, silenceTimeout = SILENCE_MS) {
    const [listening, sent] = [Deferred.makeUnsafe<number>(), Deferred.makeUnsafe<unknown, unknown>()]
    const route = HttpRouter.add("GET", "/", (request) =>
      Effect.gen(function* () {
        const socket = yield* request.upgrade
        const { pull } = yield* socket.reader
        const writer = (yield* socket.writer) as DirectWriter
        const untilRead = Effect.andThen(writer.write("last"), pull)
        yield* Deferred.complete(
          sent,
          Effect.andThen(send(writer, untilRead), writer.write(new Socket.CloseEvent(4000)))
        )
        return HttpServerResponse.empty()
      }).pipe(Effect.orDie))
    const server = yield* Effect.forkScoped(Effect.scoped(Effect.gen(function* () {
      yield* Deferred.succeed(listening, (yield* serveIn(kind, route, { silenceTimeout })).port)
      yield* Deferred.await(sent)
    })))
    return { server, port: yield* Deferred.await(listening) }
  }
)

/** Connects a client to `serveOnce` over a slow link. */
const download = Effect.fnUntraced(
  function* (kind: HostKind, send: Send, maxBytes = Infinity) {
    const { port, server } = yield* serveOnce(kind, send)
    const messages: Array<string | Buffer> = []
    let code: number | undefined
    const client: WebSocket = new WebSocket(
      `ws://127.0.0.1:${yield* slowLinkTo(port, maxBytes)}`
    )
      .on("message", (data, isBinary) => {
        if (String(data) === "last") client.send("read")
        else messages.push(isBinary ? data as Buffer : String(data))
      })
      .on("close", (closeCode) => code = closeCode)
      .on("error", () => {})
    yield* waitUntil("the socket closes", () => code !== undefined)
    yield* Fiber.await(server)
    return { code, messages }
  }
)

const largeText = "😀".repeat(DOWNLOAD_BYTES / 4)
const smallTexts = Array.from({ length: DOWNLOAD_BYTES / 500 }, (_, at) => String(at).padEnd(500))

// `Deno.serve` hides its pings and pongs, and its own timeout gives no extra time.
const kinds: ReadonlyArray<HostKind> = ["layerServer", ...userHosts.filter((kind) => kind !== "Deno.serve")]

describe.concurrent.each(kinds)("In %s, a client on a slow link", (kind) => {
  const cases: Record<string, ReadonlyArray<string | Buffer>> = {
    "a large string": [largeText],
    "a large binary message": [Buffer.from(largeText)],
    "a backlog of small messages": smallTexts
  }
  for (const [what, messages] of Object.entries(cases)) {
    it.live(`stays connected while it reads ${what}`, () =>
      Effect.map(
        download(kind, ({ write }, untilRead) => Effect.andThen(Effect.forEach(messages, write), untilRead)),
        (received) => {
          assert.strictEqual(received.code, 4000)
          assert.deepStrictEqual(received.messages, messages)
        }
      ))
  }

  it.live("stays connected while it reads a backlog that is written like a room's events", () =>
    Effect.gen(function* () {
      const { code, messages } = yield* download(
        kind,
        (writer, untilRead) =>
          Effect.sync(() => smallTexts.forEach((text) => writer.writeText(text, () => {}))).pipe(
            Effect.andThen(untilRead)
          )
      )
      assert.strictEqual(code, 4000)
      assert.deepStrictEqual(messages, smallTexts)
    }))

  it.live("receives everything that was sent before a close, although the server then stops", () =>
    Effect.map(
      download(kind, ({ write }) => write(largeText)),
      (received) => assert.deepStrictEqual(received, { code: 4000, messages: [largeText] })
    ))

  it.live("doesn't hold up a close and the shutdown if it falls asleep, and is still sent the route's close code", () =>
    Effect.gen(function* () {
      const { port, server } = yield* serveOnce(kind, ({ write }) => write("x".repeat(30_000)), 60_000)
      const chunks: Array<Buffer> = []
      // This client responds to no ping.
      const client = connect(port, "127.0.0.1").on("data", (chunk: Buffer) => chunks.push(chunk))
      client.write(upgradeOf("/"))
      yield* Effect.timeout(Fiber.join(server), "10 seconds")
      yield* waitUntil("the socket closes", () => client.destroyed)
      assert.strictEqual(Buffer.concat(chunks).subarray(-2).readUInt16BE(), 4000)
    }))

  it.live("is disconnected if it vanishes during a download", () =>
    Effect.map(
      download(kind, ({ write }, untilRead) => Effect.andThen(write("x".repeat(200_000)), untilRead), 100_000),
      (received) => assert.deepStrictEqual(received, { code: 1006, messages: [] })
    ))
})
