// Dials that are interrupted, or meet. No timeout decides these tests, so a busy machine only makes them slower.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { SECRET } from "../../support/secrets.ts"
import { serveTcp } from "./raw.ts"
import { bytes, CHANNEL, open, waitUntil } from "./support.ts"

const patient = { secret: SECRET, handshakeTimeout: "1 hour" } as const

describe("dialling", () => {
  it.live("is cancelled immediately if it is interrupted", () =>
    Effect.gen(function* () {
      const node = yield* open({ handshakeTimeout: "1 hour" })
      const ended: Array<string> = []
      let dialled = 0
      const silent = yield* serveTcp((socket) => {
        dialled++
        socket.resume().on("close", () => ended.push("closed"))
      })
      const dialling = yield* Effect.forkChild(node.transport.connect(silent))
      yield* waitUntil("it is dialled", () => dialled === 1)
      assert.isEmpty(ended)
      yield* Fiber.interrupt(dialling)
      yield* waitUntil("it has let go", () => ended.length === 1)
    }))
})

describe("two nodes that dial each other concurrently", () => {
  it.live("have one connection each time, which isn't replaced", () =>
    Effect.gen(function* () {
      for (let round = 0; round < 10; round++) {
        yield* Effect.scoped(Effect.gen(function* () {
          const [a, b] = [yield* open({ id: "a", ...patient }), yield* open({ id: "b", ...patient })]
          const dials = Array.from({ length: 6 }, (_, i) => {
            const [from, to] = i % 2 === round % 2 ? [a, b] : [b, a]
            return Effect.andThen(
              Effect.forEach(Array.from({ length: i * round }), () => Effect.yieldNow, { discard: true }),
              from.transport.connect(to.address)
            )
          })
          yield* Effect.all(dials, { concurrency: "unbounded" })
          a.transport.send("b", CHANNEL, bytes("last"), "user")
          yield* waitUntil("the last is heard", () => b.received.some(({ text }) => text === "last"))
          for (const node of [a, b]) {
            assert.lengthOf(node.transport.peers(), 1)
            assert.lengthOf(node.reported.up, 1)
            assert.deepStrictEqual(node.reported.down, [])
          }
        }))
      }
    }))
})
