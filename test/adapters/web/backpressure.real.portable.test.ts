// Nightly only.
// A writer to a WebSocket doesn't wait for a small text, but it does wait for a client that is behind.
import { assert, it } from "@effect/vitest"
import { Context, Deferred, Effect, Layer, Option } from "effect"
import { HttpRouter, HttpServer, HttpServerResponse } from "effect/http"
import { Socket } from "effect/socket"
import { connect } from "node:net"
import { onTestFinished } from "vitest"
import { WebSocket } from "ws"
import * as Web from "@sworm/sworm/web"
import { waitUntil } from "../../cluster/wait.ts"
import { needing } from "../../support/needs.ts"
import { upgradeOf } from "./wire.ts"

/** Starts a server, connects a client to it, and returns the server's writer for that client. */
const writerFor = Effect.fnUntraced(function* (open: (port: number) => void) {
  const opened = Deferred.makeUnsafe<Socket.Writer>()
  const route = HttpRouter.add("GET", "/", (request) =>
    Effect.gen(function* () {
      const socket = yield* request.upgrade
      const { pull } = yield* socket.reader
      yield* Deferred.succeed(opened, yield* socket.writer)
      yield* Effect.ignore(Effect.forever(pull))
      return HttpServerResponse.empty()
    }))
  const app = HttpRouter.serve(route, { disableLogger: true, disableListenLog: true }).pipe(
    Layer.provideMerge(Web.layerServer({ listen: "127.0.0.1:0" }))
  )
  const { address } = Context.get(yield* Layer.build(app), HttpServer.HttpServer)
  open((address as { readonly port: number }).port)
  return yield* Deferred.await(opened)
})

const openWithoutReading = (port: number): void => {
  const client = connect(port, "127.0.0.1").pause().on("error", () => {})
  onTestFinished(() => void client.destroy())
  client.write(upgradeOf("/"))
}

const hasNotWaited = (write: Effect.Effect<void, unknown>): boolean => Effect.runFork(write).pollUnsafe() !== undefined

it.live("Small messages don't suspend their writer, and arrive in order with large ones", () =>
  Effect.gen(function* () {
    const received: Array<string> = []
    const { write } = yield* writerFor((port) =>
      new WebSocket(`ws://127.0.0.1:${port}`).on("message", (data) => received.push(String(data))).on("error", () => {})
    )
    const texts = ["first", "x".repeat(20_000), "last"]
    const unawaited = texts.map((text) => hasNotWaited(write(text)))
    assert.isTrue(unawaited[0])
    yield* waitUntil("all have arrived", () => received.length === texts.length)
    assert.deepStrictEqual(received, texts)
  }))

it.live("A client that reads nothing suspends a writer of small messages", () =>
  Effect.gen(function* () {
    const { write } = yield* writerFor(openWithoutReading)
    const text = "x".repeat(10_000)
    let written = 0
    while (Option.isSome(yield* Effect.timeoutOption(write(text), "500 millis"))) {
      // The buffers of the kernel and of Bun take several megabytes.
      assert.isBelow(written += text.length, 100e6)
    }
  }))

// Bun's `ws` passes each message to a native buffer immediately.
const onStreams = needing({ isMet: !("Bun" in globalThis), otherwise: "Bun has its own `ws`" }).live

onStreams("A writer of small messages waits once 16 KB are buffered", () =>
  Effect.gen(function* () {
    const { write } = yield* writerFor(openWithoutReading)
    // Nothing leaves within one tick, as if the client didn't read.
    const unawaited = Array.from({ length: 100 }, () => hasNotWaited(write("x".repeat(1000))))
    assert.strictEqual(unawaited.filter(Boolean).length, 16)
  }))

onStreams(
  "A close waits for earlier messages, so that the server can cut the connection afterwards",
  () =>
    Effect.gen(function* () {
      const { write } = yield* writerFor(openWithoutReading)
      assert.isTrue(hasNotWaited(write("the last response")))
      const closing = Effect.runFork(write(new Socket.CloseEvent(1012)))
      assert.isUndefined(closing.pollUnsafe())
      assert.strictEqual((yield* waitUntil("the close returns", () => closing.pollUnsafe()))._tag, "Success")
    })
)
