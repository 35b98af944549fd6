// The option `rateLimit` of `Web.layer`.
import { assert, it } from "@effect/vitest"
import { Cause, Effect } from "effect"
import { RpcClient } from "effect/rpc"
import * as Remote from "@sworm/sworm/remote"
import * as Web from "@sworm/sworm/web"
import { TokenBuckets } from "../../../../adapters/web/rateLimits.ts"
import { allowAll } from "../../room/chat.ts"
import { serveChat } from "../../room/served.ts"
import { itVirtual } from "../../../support/virtualTime.ts"
import { asking, startFeeds } from "../routes.ts"
import { DeskApi, Last, office, reading } from "./desks.ts"
import { serverOf, until } from "./wire.ts"

/** Makes a call ten times, and returns how often it has succeeded. */
const successesOf = (call: Effect.Effect<unknown, unknown>): Effect.Effect<number> =>
  Effect.map(Effect.replicateEffect(Effect.isSuccess(call), 10), (outcomes) => outcomes.filter(Boolean).length)

itVirtual(
  "a socket's calls above the limit fail before `allow` and can be retried, while other sockets are served",
  () =>
    Effect.gen(function* () {
      let checks = 0
      const allow = () => Effect.sync(() => ++checks > 0)
      const { handled, remote, wire } = yield* office("websocket", { allow, rateLimit: { perSecond: 3 } })
      assert.deepStrictEqual([yield* successesOf(remote("a").Notes()), checks], [3, 3])
      const note = remote("b").Note({ text: "once" })
      const error = yield* Effect.flip(note)
      assert.include(error, { reason: "MailboxFull", mayHaveRun: false })
      assert.include(error.message, "rate limit of 3 calls per second")
      const other = yield* Remote.connect(DeskApi, wire.options("websocket"))
      assert.strictEqual(yield* successesOf(other("a").Notes()), 3)
      yield* Remote.retrySafely(note)
      assert.deepStrictEqual(handled, ["once"])
    })
)

itVirtual(
  "calls with one rate limit key share a limit across sockets and HTTP, and calls without a key use their socket's",
  () =>
    Effect.gen(function* () {
      const { wire } = yield* office("websocket", {
        rateLimit: { perSecond: 0.01, key: (headers) => headers["authorization"] }
      })
      const [first, second, http] = yield* Effect.forEach(
        ["websocket", "websocket", "http"] as const,
        (protocol) => Effect.map(Remote.connect(DeskApi, wire.options(protocol)), (client) => client("a").Notes())
      )
      const successesAs = (authorization?: string) =>
        Effect.forEach(
          [first!, second!, http!],
          (call) => successesOf(RpcClient.withHeaders(call, authorization ? { authorization } : {}))
        )
      for (const user of ["ada", "0", `${"long".repeat(50)}1`, `${"long".repeat(50)}2`]) {
        assert.deepStrictEqual(yield* successesAs(user), [1, 0, 0])
      }
      assert.deepStrictEqual(yield* successesAs(), [1, 1, 10])
    })
)

itVirtual("views and streams neither use up the limit nor are rejected by it", () =>
  Effect.gen(function* () {
    const { remote } = yield* office("websocket", { rateLimit: { perSecond: 0.01 } })
    for (const expected of [1, 0]) {
      const readers = [yield* reading(remote.follow(Last, "a")), yield* reading(remote("a").Ticks({ ms: 50 }))]
      yield* Effect.timeout(until(() => readers.every(({ values }) => values.length > 0)), 1000)
      assert.strictEqual(yield* successesOf(remote("a").Notes()), expected)
    }
  }))

itVirtual(
  "a client at its limit still joins and leaves a room, and its presence has a separate limit",
  () =>
    Effect.gen(function* () {
      const { ChatApi, Chats, chats, connect, untilHooks, wire } = yield* serveChat()
      const rateLimit = { perSecond: 0.01, presencePerSecond: 0.5 }
      const routes = Web.layer(Chats, ChatApi, { path: "/rooms", allow: allowAll, rateLimit })
      wire.server = yield* Effect.provideService(serverOf(routes), Chats, chats)
      const untilReceived = (part: string) =>
        Effect.timeout(until(() => wire.received.some((text) => text.includes(part))), 5000)
      const { client } = yield* connect("ada")
      assert.strictEqual(yield* successesOf(client.create("r")), 1)
      yield* Effect.scoped(Effect.gen(function* () {
        const room = yield* client.join("r")
        assert.strictEqual(yield* successesOf(room.call.Who()), 0)
        yield* untilReceived('"user":"ada"')
        yield* room.setPresence({ mood: "patient" })
        yield* untilReceived("0.5 presence updates per second")
        yield* untilReceived("patient")
      }))
      assert.deepStrictEqual(yield* untilHooks(2), ["connect ada", "close ada Left"])
    })
)

const failingKeys = { "throws": () => JSON.parse("{"), "returns a promise": () => Promise.resolve("ada") as never }
for (const [mistake, key] of Object.entries(failingKeys)) {
  itVirtual(
    `if \`key\` ${mistake}, HTTP requests share one limit, and the server warns once`,
    () =>
      Effect.gen(function* () {
        const { ask, log } = yield* asking((yield* startFeeds).layer({ rateLimit: { perSecond: 1, key } }))
        assert.strictEqual((yield* ask("POST /feeds/a/Clear")).status, 204)
        const { headers, status } = yield* ask("POST /feeds/a/Clear")
        assert.deepStrictEqual([status, headers["sworm-refused"]], [503, "not-begun"])
        yield* until(() => log.length > 0)
        assert.deepStrictEqual(log.map((line) => line.includes("rateLimit.key")), [true])
      })
  )
}

itVirtual("an invalid rate limit fails the layer, and the error names the field", () =>
  Effect.gen(function* () {
    const { layer } = yield* startFeeds
    const cases = [
      [20, " of Web.layer can't be 20. Give { perSecond"],
      [{ perSecond: 0 }, ".perSecond"],
      [{ perSecond: 1, presencePerSecond: NaN }, ".presencePerSecond"],
      [{ perSecond: 1, key: "cookie" }, ".key"]
    ]
    for (const [rateLimit, field] of cases) {
      const start = Effect.suspend(() => asking(layer({ rateLimit: rateLimit as never })))
      assert.include(Cause.pretty(yield* Effect.flip(Effect.sandbox(start))), `rateLimit${field}`)
    }
  }))

it("a client that never pauses gets one burst and then its rate, and a long pause earns only one burst", () => {
  const buckets = new TokenBuckets(20)
  const admitted = (length: number, timeOf: (index: number) => number): number =>
    Array.from({ length }, (_, index) => buckets.take("ada", timeOf(index))).filter(Boolean).length
  assert.strictEqual(admitted(10_025, (index) => index), 20 + 200)
  assert.strictEqual(admitted(100, () => 60_000), 20)
})

it.for([1000, 10_000])(
  "of %i clients that each call once, only those with a partly empty bucket take memory",
  (clients) => {
    const buckets = new TokenBuckets(10)
    for (let client = 0; client < clients; client++) buckets.take(client, client)
    assert.strictEqual(buckets.size, 100)
  }
)
