// Streams as server-sent events: admitted first, flushed then, and not run again once they are finished.
import { assert } from "@effect/vitest"
import { Clock, Effect, Fiber, Layer } from "effect"
import { CurrentShutdown, ServerShutdown } from "../../../adapters/web/serverShutdown.ts"
import { itVirtual } from "../../support/virtualTime.ts"
import { asking, startFeeds } from "./routes.ts"

const started = Effect.gen(function* () {
  const { layer, runs } = yield* startFeeds
  const leaving = new ServerShutdown()
  return { ...yield* asking(Layer.provide(layer(), Layer.succeed(CurrentShutdown)(leaving))), leaving, runs }
})

const withoutComments = (text: string): string => text.replace(/^:\n\n/gm, "")

itVirtual("A rejected stream gets the HTTP status of its error", () =>
  Effect.gen(function* () {
    const { ask } = yield* started
    const refusals = [
      ["GET /feeds/private/Quiet", 403, "NotAllowed"],
      ["GET /feeds/private/Count", 403, "NotAllowed"],
      ["GET /feeds/nobody/Quiet", 404, "CallError"],
      ["GET /feeds/nobody/Count", 404, "CallError"],
      ["POST /feeds/a/Events", 400, "CallError"],
      ["GET /feeds/a/Guarded", 422, "Closed"]
    ] as const
    for (const [line, expected, tag] of refusals) {
      const { status, text } = yield* ask(line)
      assert.deepStrictEqual([line, status, status === 200 ? text : JSON.parse(text)._tag], [line, expected, tag])
    }
  }))

itVirtual("A quiet stream begins immediately, and stays alive with comments", () =>
  Effect.gen(function* () {
    const { ask } = yield* started
    const beganMs = yield* Clock.currentTimeMillis
    const { headers, status, text } = yield* ask("GET /feeds/a/Quiet", { ms: 10 })
    assert.isBelow((yield* Clock.currentTimeMillis) - beganMs, 100)
    assert.deepStrictEqual([status, headers["content-type"], text], [200, "text/event-stream", ":\n\n"])
    // `Bun.serve` cuts a response after 10 silent seconds
    assert.strictEqual((yield* ask("GET /feeds/a/Quiet", { ms: 12_000 })).text, ":\n\n".repeat(3))
  }))

itVirtual("A finished stream is not run again for `last-event-id: end`", () =>
  Effect.gen(function* () {
    const { ask, runs } = yield* started
    const line = "GET /feeds/a/Events?topics=x"
    assert.strictEqual(withoutComments((yield* ask(line)).text), 'data: "x"\n\nevent: end\ndata: null\nid: end\n\n')
    assert.strictEqual((yield* ask(line, { headers: { "last-event-id": "end" } })).status, 204)
    assert.strictEqual((yield* ask("HEAD /feeds/a/Events?topics=x")).status, 200)
    assert.strictEqual(runs(), 1)
    const failed = yield* ask("GET /feeds/a/Failing")
    assert.strictEqual(withoutComments(failed.text), 'event: failure\ndata: {"_tag":"Closed"}\nid: end\n\n')
  }))

itVirtual("A view whose server leaves isn't marked as done or rejected", () =>
  Effect.gen(function* () {
    const { ask, leaving } = yield* started
    const following = yield* Effect.forkChild(ask("GET /feeds/a/Count", { ms: 60_000 }))
    yield* Effect.delay(leaving.finish, 1000)
    for (const { status, text } of [yield* Fiber.join(following), yield* ask("GET /feeds/a/Count")]) {
      assert.strictEqual(status, 200)
      assert.include(text, 'event: failure\ndata: {"_tag":"Unreachable"')
      assert.notInclude(text, "id:")
    }
  }))

itVirtual("Streams forbid buffering and compression, also for the typed client", () =>
  Effect.gen(function* () {
    const { ask } = yield* started
    const body = { _tag: "Request", id: "1", tag: "Quiet", payload: { name: "a", payload: null }, headers: [] }
    for (const { headers } of [yield* ask("GET /feeds/a/Quiet"), yield* ask("POST /feeds", { body })]) {
      assert.include(headers, { "x-accel-buffering": "no", "cache-control": "no-store, no-transform" })
    }
  }))
