// Healthy connections are not cut, dead ones are noticed, no wait is endless, and views go on.
import { assert, describe } from "@effect/vitest"
import { Effect, Fiber, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Process, View } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import { itVirtual } from "../../../support/virtualTime.ts"
import { Desk, DeskApi, failureOf, Last, office, reading, reasonOf } from "./desks.ts"
import { protocols, until } from "./wire.ts"

/** Long enough for several parts, with surrogate pairs across each of their limits. */
const LARGE = "😀".repeat(30_000) + "x" + "😀".repeat(30_000)

describe.for(protocols)("over %s", (protocol) => {
  itVirtual("a quiet stream and a slow call are not cut", () =>
    Effect.gen(function* () {
      const { remote, wire } = yield* office(protocol)
      const ticks = yield* reading(Stream.take(remote("a").Ticks({ ms: 25_000 }), 2))
      assert.strictEqual(yield* remote("b").Note({ text: "slow", ms: 40_000 }), "slow")
      yield* until(() => ticks.end !== undefined)
      assert.deepStrictEqual(ticks, { values: ["tick", "tick"], end: "done" })
      assert.isTrue(wire.received.some((text) => text.includes("Heartbeat")))
    }))

  itVirtual("a large value arrives over a slow link", () =>
    Effect.gen(function* () {
      const { note, remote, wire } = yield* office(protocol)
      yield* note(LARGE)
      wire.bytesPerSecond = 4000
      const [value] = yield* Stream.runCollect(Stream.take(remote.follow(Last, "a"), 1))
      assert.isTrue(value === LARGE)
      assert.strictEqual(wire.connections, 1)
    }))

  itVirtual("a silent connection fails its call, and its view continues", () =>
    Effect.gen(function* () {
      const { handled, note, remote, wire } = yield* office(protocol)
      const view = yield* reading(remote.follow(Last, "a"))
      yield* until(() => view.values.length === 1)
      const call = yield* Effect.forkChild(failureOf(remote("b").Note({ text: "lost", ms: 1000 })))
      yield* until(() => handled.length > 0)
      wire.silence()
      yield* note("news")
      yield* Effect.timeout(until(() => view.values.at(-1) === "news"), "21 seconds")
      assert.strictEqual(yield* Effect.timeout(Fiber.join(call), "1 second"), "may have run")
    }))

  itVirtual(
    "a view continues after a long time without a server, and after one that is not ready",
    () =>
      Effect.gen(function* () {
        const { desks, note, remote, wire } = yield* office(protocol, {}, { connectTimeout: "5 seconds" })
        const view = yield* reading(remote.follow(Last, "a"))
        yield* until(() => view.values.length === 1)
        const { server } = wire
        wire.server = undefined
        wire.cut()
        yield* Effect.sleep("20 seconds")
        // as a server does that registers its names after it has opened its port
        yield* desks.unregister("a")
        wire.received.length = 0
        wire.server = server
        yield* until(() => wire.received.some((text) => text.includes("NotRegistered")))
        yield* desks.register("a", Desk, {})
        yield* note("back")
        yield* until(() => view.values.at(-1) === "back" || view.end !== undefined)
        assert.isUndefined(view.end)
        yield* desks.unregister("a")
        yield* until(() => view.end !== undefined)
        assert.strictEqual(view.end, "Stopped")
      })
  )

  itVirtual("a slow reader of a view gets the latest value next", () =>
    Effect.gen(function* () {
      const { note, remote } = yield* office(protocol)
      const view = yield* reading(Stream.tap(remote.follow(Last, "a"), () => Effect.sleep("5 seconds")))
      yield* Effect.sleep(500)
      for (let n = 1; n <= 30; n++) yield* Effect.delay(note(`${n}`), 100)
      yield* until(() => view.values.at(-1) === "30")
      assert.deepStrictEqual(view.values, ["", "30"])
    }))

  itVirtual(
    "a response that an old page can't decode is a CallError, and so is an invalid payload",
    () =>
      Effect.gen(function* () {
        const { note, remote, wire } = yield* office(protocol)
        const Known = Schema.Literal("known")
        const Old = Process.make("Desk", {
          protocol: [
            Rpc.make("Note", { payload: { text: Schema.String }, success: Known }),
            Rpc.make("Ticks", { payload: { ms: Schema.Int }, success: Known, stream: true }),
            Rpc.make("Pay", { payload: { text: Schema.String } })
          ]
        })
        const OldLast = View.of(Old, "Last", Known, () => "known" as const)
        const old = yield* Remote.connect(
          Remote.expose(Old, ["Note", "Ticks", "Pay"], { views: [OldLast] }),
          wire.options(protocol)
        )
        yield* note("new")
        const failing: ReadonlyArray<readonly [Effect.Effect<unknown, unknown>, string]> = [
          [Stream.runHead(old.follow(OldLast, "a")), 'view "Last"'],
          [old("a").Note({ text: "new" }), 'reply to "Note"'],
          [Stream.runHead(old("a").Ticks({ ms: 1 })), 'elements of "Ticks"'],
          [old("a").Pay({ text: "new" }), 'error of "Pay"'],
          [remote("a").Bid({ cents: -5 }), 'greater than 0\n  at ["cents"]']
        ]
        for (const [call, text] of failing) {
          const error = yield* Effect.flip(call)
          assert.strictEqual(reasonOf(error), "Encoding")
          assert.include(String(error), text)
        }
      })
  )

  itVirtual(
    "a call fails immediately if its url is invalid, and after connectTimeout without a server",
    () =>
      Effect.gen(function* () {
        const { remote, wire } = yield* office(protocol, {}, { connectTimeout: "7 seconds" })
        for (const url of ["localhost:8080/rooms", "/rooms", "ftp://server.test"]) {
          const lost = yield* Remote.connect(DeskApi, { ...wire.options(protocol), url })
          assert.match(String(yield* Effect.flip(lost("a").Notes())), /must begin with http:.*not executed/)
        }
        wire.server = undefined
        assert.strictEqual(yield* Effect.timeout(failureOf(remote("a").Note({ text: "" })), 7300), "not executed")
      })
  )
})

describe("a WebSocket", () => {
  itVirtual("that the runtime refuses to open fails its calls", () =>
    Effect.gen(function* () {
      const webSocket = (): never => {
        throw new Error("SecurityError")
      }
      const { remote } = yield* office("websocket", {}, { webSocket })
      for (const _ of [1, 2]) {
        assert.match(String(yield* Effect.flip(remote("a").Notes())), /SecurityError.*not executed/)
      }
    }))

  itVirtual("that never opens fails its calls after connectTimeout", () =>
    Effect.gen(function* () {
      const webSocket = () => ({ send() {}, close() {}, onopen: null, onmessage: null, onclose: null, onerror: null })
      const { remote } = yield* office("websocket", {}, { webSocket, connectTimeout: "1 second" })
      assert.strictEqual(yield* Effect.timeout(failureOf(remote("a").Notes()), 1300), "not executed")
    }))

  itVirtual("that is closed during a call doesn't hold up a leaving server", () =>
    Effect.gen(function* () {
      const { handled, remote, wire } = yield* office("websocket")
      yield* Effect.forkChild(remote("a").Note({ text: "slow", ms: 60_000 }))
      yield* until(() => handled.length > 0)
      const leaving = yield* Effect.forkChild(wire.server!.leave)
      yield* Effect.delay(Effect.sync(() => wire.cut(1001)), 200)
      yield* Effect.timeout(Fiber.join(leaving), "1 second")
    }))

  itVirtual("whose page reads a stream slowly doesn't hold up a leaving server", () =>
    Effect.gen(function* () {
      const { remote, wire } = yield* office("websocket")
      yield* reading(Stream.tap(remote("a").Ticks({ ms: 1 }), () => Effect.never))
      yield* Effect.delay(Effect.timeout(wire.server!.leave, "1 second"), "1 second")
    }))
})
