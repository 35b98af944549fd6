// A call from outside is never executed twice, never falsely "not executed", and keeps its place among those to its name.
import { assert, describe } from "@effect/vitest"
import { Effect, Fiber, Stream } from "effect"
import { itVirtual } from "../../../support/virtualTime.ts"
import { failureOf, office } from "./desks.ts"
import { protocols, until } from "./wire.ts"

const NOT_BEGUN = { "sworm-refused": "not-begun" }

describe("a status over HTTP", () => {
  itVirtual(
    "without Sworm's not-begun header leaves the outcome unknown, and the call is not retried",
    () =>
      Effect.gen(function* () {
        const { handled, remote, wire } = yield* office("http")
        const statuses = [503, 502, 429, 408, 403]
        for (const status of statuses) {
          let isFirst = true
          wire.proxy = async (pass) => {
            const response = await pass()
            if (!isFirst) return response
            isFirst = false
            return new Response("upstream reset", { status })
          }
          assert.strictEqual(yield* failureOf(remote("a").Note({ text: `${status}` })), "may have run")
        }
        assert.deepStrictEqual(handled, statuses.map(String))
      })
  )

  itVirtual("with the not-begun header is retried for 503, and final for 403", () =>
    Effect.gen(function* () {
      const { handled, remote, wire } = yield* office("http")
      const statuses = [503, 503, undefined, 403]
      wire.proxy = (pass) => {
        const status = statuses.shift()
        return status === undefined ? pass() : Promise.resolve(new Response("", { status, headers: NOT_BEGUN }))
      }
      yield* remote("a").Note({ text: "one" })
      assert.strictEqual(yield* failureOf(remote("a").Note({ text: "two" })), "not executed")
      assert.deepStrictEqual(handled, ["one"])
    }))

  itVirtual("of 503 doesn't prevent the retry of a message with an idempotency key", () =>
    Effect.gen(function* () {
      const { handled, remote, wire } = yield* office("http")
      let lost = 2
      wire.proxy = (pass) => pass().then((response) => lost-- > 0 ? new Response("", { status: 503 }) : response)
      assert.strictEqual(yield* remote("a").Pay({ text: "order" }), "order")
      assert.deepStrictEqual(handled, ["order"])
    }))
})

describe.for(protocols)("a call over %s that may have run", (protocol) => {
  const begun = Effect.gen(function* () {
    let isAllowed = true
    const made = yield* office(protocol, { allow: () => Effect.succeed(isAllowed) }, { connectTimeout: "2 seconds" })
    const call = yield* Effect.forkChild(failureOf(made.remote("a").Pay({ text: "order", ms: 1000 })))
    yield* until(() => made.handled.length > 0)
    return { ...made, outcome: Fiber.join(call), withdraw: () => isAllowed = false }
  })

  itVirtual("keeps mayHaveRun when its retries find no server", () =>
    Effect.gen(function* () {
      const { outcome, wire } = yield* begun
      wire.server = undefined
      wire.cut()
      assert.strictEqual(yield* outcome, "may have run")
    }))

  itVirtual("keeps mayHaveRun when its retry is rejected", () =>
    Effect.gen(function* () {
      for (const by of ["allow", "middleware", "registry"]) {
        const { desks, outcome, tokens, wire, withdraw } = yield* begun
        const { server } = wire
        wire.server = undefined
        wire.cut()
        if (by === "allow") withdraw()
        else if (by === "middleware") tokens.clear()
        else yield* desks.unregister("a")
        wire.server = server
        assert.strictEqual(yield* outcome, "may have run", by)
      }
    }))
})

itVirtual(
  "A call keeps mayHaveRun when the next server leaves before beginning its retry",
  () =>
    Effect.gen(function* () {
      const { handled, remote, wire } = yield* office("websocket", {}, { connectTimeout: "2 seconds" })
      const call = yield* Effect.forkChild(failureOf(remote("a").Pay({ text: "order", ms: 60_000 })))
      yield* until(() => handled.length > 0)
      wire.cut()
      yield* until(() => wire.received.length > 1)
      wire.server = undefined
      wire.restart()
      assert.strictEqual(yield* Fiber.join(call), "may have run")
    })
)

describe("calls of one connection", () => {
  const texts = Array.from({ length: 20 }, (_, at) => `${at}`)

  itVirtual("keep their order for a name when allow waits, and when it rejects some", () =>
    Effect.gen(function* () {
      let asked = 0
      const allow = () => Effect.delay(Effect.succeed(asked !== 5), 100 - (asked++ * 37) % 100)
      const { handled, remote } = yield* office("websocket", { allow })
      const calls = texts.map((text) =>
        text === "9" ? Stream.runHead(remote("a").Ticks({ ms: 1 })) : Effect.asVoid(remote("a").Note({ text }))
      )
      yield* Effect.forEach(calls, (call) => Effect.exit(Effect.asVoid(call)), { concurrency: "unbounded" })
      assert.deepStrictEqual(handled, texts.with(9, "ticks").toSpliced(5, 1))
    }))

  itVirtual("keep their order when the client's headers take a while", () =>
    Effect.gen(function* () {
      let asked = 0
      const headers = Effect.suspend(() => Effect.delay(Effect.succeed({}), 100 - (asked++ * 37) % 100))
      const { handled, remote } = yield* office("websocket", {}, { headers })
      yield* Effect.forEach(texts, (text) => remote("a").Note({ text }), { concurrency: "unbounded" })
      assert.deepStrictEqual(handled, texts)
    }))

  itVirtual(
    "don't wait for other processes, for an earlier handler to end, or forever for `allow`",
    () =>
      Effect.gen(function* () {
        let isFirst = true
        const allow = () => isFirst ? (isFirst = false, Effect.never) : Effect.succeed(true)
        const { handled, remote } = yield* office("websocket", { allow })
        const now = { startImmediately: true }
        const stuck = yield* Effect.forkChild(failureOf(remote("a").Note({ text: "stuck" })), now)
        const later = yield* Effect.forkChild(remote("a").Note({ text: "later" }), now)
        yield* Effect.forkChild(remote("b").Note({ text: "slow", ms: 60_000 }), now)
        yield* Effect.timeout(remote("b").Notes(), "1 second")
        assert.strictEqual(yield* Fiber.join(stuck), "MailboxFull")
        yield* Fiber.join(later)
        assert.deepStrictEqual(handled, ["slow", "later"])
      })
  )
})
