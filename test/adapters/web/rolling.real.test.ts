// Nightly only.
// The configurations of examples/deploy/README.md: what passes through them, and a rolling restart behind them.
import { afterAll, assert } from "@effect/vitest"
import { Effect, Fiber, Option, Stream } from "effect"
import { WebSocket } from "ws"
import * as Remote from "@sworm/sworm/remote"
import { survivors, timeout_ms } from "../../cluster/harness.ts"
import { waitUntil } from "../../cluster/wait.ts"
import { needing } from "../../support/needs.ts"
import { startBalancer, withBalancer } from "./balancer.ts"
import { HTTP_CALLERS, notOnce, restartAll } from "./rolling.ts"
import { Latest, node, Room, RoomApi, serve } from "./rooms.ts"

for (const balancer of ["haproxy", "nginx"] as const) {
  const { live } = needing(withBalancer(balancer))
  const fails = balancer === "haproxy" ? "fails no call" : "fails only calls that meet a closing port"

  live(
    `${balancer} passes same-origin sockets and names with a slash, and doesn't buffer streams`,
    () =>
      Effect.gen(function* () {
        const rooms = yield* node
        yield* rooms.register("a/b", Room, {})
        const { port } = yield* serve(rooms, {}, { notice: 0 })
        const origin = `http://127.0.0.1:${yield* startBalancer(balancer, [port, port, port])}`
        const url = `${origin}/rooms`
        const webSocket = (url: string) => new WebSocket(url, { headers: { origin } }) as never
        for (const protocol of ["websocket", "http"] as const) {
          const client = yield* Remote.connect(RoomApi, { url, protocol, webSocket })
          const first = yield* Effect.timeout(Stream.runHead(client.follow(Latest, "a/b")), "30 seconds")
          assert.deepStrictEqual(first, Option.some({ count: 0, last: "" }))
        }
        const quiet = yield* Effect.promise(() => fetch(`${url}/a%2Fb/Listen?from=0`))
        assert.strictEqual(quiet.status, 200)
        yield* Effect.promise(() => quiet.body!.cancel())
      }).pipe(Effect.scoped),
    timeout_ms
  )

  live(
    `${balancer} tells the server that a caller has left, which interrupts its handler`,
    () =>
      Effect.gen(function* () {
        const rooms = yield* node
        const { port } = yield* serve(rooms, { timeout: "10 minutes" }, { notice: 0 })
        const url = `http://127.0.0.1:${yield* startBalancer(balancer, [port, port, port])}/rooms/kitchen/Wait`
        const init = { method: "POST", headers: { "content-type": "application/json" }, body: '{"ms":600000}' }
        const waiting = yield* Effect.forkChild(Effect.promise((signal) => fetch(url, { ...init, signal })))
        const isFree = Effect.isSuccess(rooms.client(Room, "kitchen", { timeout: 200 }).Wait({ ms: 0 }))
        yield* waitUntil("the room is busy", Effect.map(isFree, (is) => !is))
        yield* Fiber.interrupt(waiting)
        yield* Effect.timeout(waitUntil("the room is free", isFree), "30 seconds")
      }).pipe(Effect.scoped),
    timeout_ms
  )

  live(
    `A rolling restart behind ${balancer} ${fails}, runs no call twice, and interrupts no listener`,
    () =>
      Effect.gen(function* () {
        const restarted = yield* restartAll(1, balancer)
        assert.deepStrictEqual(restarted.exits, [0, 0, 0])
        // nginx has no health checks, so each caller's one request may arrive in the instant in which a server closes
        const reset = restarted.failures.filter((failure) =>
          balancer === "nginx" && / http .*status 502.*may have been executed/s.test(failure)
        )
        assert.deepStrictEqual(restarted.failures, reset.slice(0, restarted.exits.length * HTTP_CALLERS))
        assert.strictEqual(notOnce(restarted), 0)
        assert.lengthOf(restarted.heard, 9)
        for (const { lines, room } of restarted.heard) assert.deepStrictEqual(lines, restarted.said[room])
      }).pipe(Effect.scoped),
    timeout_ms
  )
}

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))
