// What a server keeps for an open stream, and what it sends to a client that speaks the protocol itself.
import { assert } from "@effect/vitest"
import { Effect, ErrorReporter, Fiber, Metric } from "effect"
import { HEARTBEAT } from "../../../../adapters/remote/frames.ts"
import { vi } from "vitest"
import { itVirtual } from "../../../support/virtualTime.ts"
import { asking, startFeeds } from "../routes.ts"
import { office } from "./desks.ts"
import { until, type Wire } from "./wire.ts"

const request = (tag: string, payload: unknown): object => ({ _tag: "Request", id: "1", tag, payload, headers: [] })
const TICKS = request("Ticks", { name: "a", payload: { ms: 10 } })

/** Opens a WebSocket that acknowledges nothing by itself, and ignores heartbeats. */
const rawClient = (wire: Wire, first: object) => {
  const socket = wire.open("ws://server.test/rooms")
  const send = (message: object): void => socket.send(JSON.stringify(message))
  const received: Array<string> = []
  socket.onmessage = ({ data }: { readonly data: string }) => void (data === HEARTBEAT || received.push(data))
  send(first)
  return { received, send }
}

const typed = request("Count", { name: "a", payload: {} })

for (const [line, body] of [["GET /feeds/a/Count", undefined], ["POST /feeds", typed]] as const) {
  itVirtual(`A follower via ${line} needs two fibers, which end with its request`, () =>
    Effect.gen(function* () {
      // `ask` runs in one fiber, and reads the body with two more.
      const FIBERS_OF_ASK = 3
      const { ask } = yield* asking((yield* startFeeds).layer())
      let fibers = 0
      const counting = { recordFiberStart: () => void fibers++, recordFiberEnd: () => void fibers-- }
      const follow = Effect.provideService(
        Effect.forkChild(ask(line, { body, ms: 60_000 })),
        Metric.FiberRuntimeMetrics,
        counting
      )
      for (const count of [10, 100]) {
        const followers = yield* Effect.replicateEffect(follow, count)
        yield* Effect.sleep("32 seconds")
        assert.strictEqual(fibers / count - FIBERS_OF_ASK, 2)
        yield* Fiber.joinAll(followers)
        yield* Effect.sleep("1 second")
        assert.strictEqual(fibers, 0)
      }
    }))
}

itVirtual(
  "A stream sends one chunk for each acknowledgement, and ends when its client interrupts it",
  () =>
    Effect.gen(function* () {
      const { received, send } = rawClient((yield* office("websocket")).wire, TICKS)
      for (const count of [1, 2]) {
        yield* Effect.sleep("1 second")
        assert.deepStrictEqual(received, Array(count).fill('{"_tag":"Chunk","requestId":"1","values":["tick"]}'))
        send({ _tag: count === 1 ? "Ack" : "Interrupt", requestId: "1" })
      }
      yield* until(() => received.length === 3)
      assert.include(received[2], '"cause":[{"_tag":"Interrupt"')
    })
)

itVirtual("A revoked stream ends even if its client acknowledges nothing", () =>
  Effect.gen(function* () {
    let asked = 0
    const { wire } = yield* office("websocket", { allow: () => Effect.succeed(asked++ === 0) })
    const { received } = rawClient(wire, TICKS)
    yield* Effect.sleep("16 seconds")
    assert.include(received[1], "NotAllowed")
  }))

itVirtual("A defect ends only its own request, and is reported", () => {
  const reported: Array<unknown> = []
  return Effect.gen(function* () {
    const { desks, wire } = yield* office("websocket")
    vi.spyOn(desks, "keyOf").mockReturnValueOnce(Effect.die("a bug"))
    const { received, send } = rawClient(wire, request("Notes", { name: "a", payload: null }))
    yield* until(() => received.length === 1)
    assert.include(received[0], '"cause":[{"_tag":"Die"')
    assert.lengthOf(reported, 1)
    send(request("Notes", { name: "a", payload: null }))
    yield* until(() => received.length === 2)
    assert.strictEqual(received[1], '{"_tag":"Exit","requestId":"1","exit":{"_tag":"Success","value":[]}}')
  }).pipe(Effect.provide(ErrorReporter.layer([ErrorReporter.make(({ cause }) => void reported.push(cause))])))
})

itVirtual(
  "A request whose payload is null fails with an error, so a client can't fill the log with defects",
  () =>
    Effect.gen(function* () {
      const { received } = rawClient((yield* office("websocket")).wire, request("Notes", null))
      yield* until(() => received.length === 1)
      assert.include(received[0], '"cause":[{"_tag":"Fail"')
    })
)
