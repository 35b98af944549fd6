// Nightly only.
// Over HTTP, the client tells a frozen server from a slow one without heartbeats.
import { afterEach, assert, it, vi } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { TestClock } from "effect/testing"
import * as Remote from "@sworm/sworm/remote"
import { RoomApi } from "./rooms.ts"

afterEach(() => void vi.unstubAllGlobals())

/** Makes a call, whose response is held back, and lets time pass. */
const callFor = Effect.fnUntraced(function* (seconds: number, probed: () => Promise<Response>) {
  let respond = (_: Response): void => {}
  vi.stubGlobal(
    "fetch",
    (_: string, { method }: RequestInit) => method === "POST" ? new Promise((resolve) => respond = resolve) : probed()
  )
  const rooms = yield* Remote.connect(RoomApi, { url: "http://127.0.0.1/rooms", protocol: "http" })
  const call = yield* Effect.forkScoped(rooms("kitchen").Say({ text: "hello" }))
  const settle = Effect.promise(() => new Promise((resolve) => setTimeout(resolve)))
  yield* Effect.replicateEffect(Effect.andThen(settle, TestClock.adjust("1 second")), seconds)
  respond(new Response(`${JSON.stringify({ _tag: "Exit", exit: { _tag: "Success", value: 1 } })}\n`))
  return yield* Fiber.join(call)
})

it.effect("A frozen server is noticed within 20 seconds", () =>
  Effect.map(Effect.flip(callFor(20, () => new Promise(() => {}))), (error) => assert.include(error.message, "silent")))

it.effect.each(
  [
    ["answers other requests", () => Promise.resolve(new Response(null, { status: 404 }))],
    ["accepts no more connections", () => Promise.reject(new TypeError("fetch failed"))]
  ] as const
)(
  "A slow call succeeds if the server %s",
  ([, probed]) => Effect.map(callFor(50, probed), (reply) => assert.strictEqual(reply, 1))
)
