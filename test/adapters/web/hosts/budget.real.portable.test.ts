// Nightly only.
// Each kind of server disconnects the clients whose unsent data exceeds `maxUnsentBytes`.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { waitUntil } from "../../../cluster/wait.ts"
import { head, upgradeOf } from "../wire.ts"
import { userHosts } from "./servers.ts"
import { JOIN, requestOf, serveShows, stallAfter } from "./shows.ts"

const silenceTimeout = "1 hour"
const POST_JOIN = head("POST /shows", "content-type: application/json", `content-length: ${JOIN.length}`) + JOIN

describe.each(["layerServer" as const, ...userHosts])("In %s", (kind) => {
  it.live.each(["websocket", "http"] as const)(
    "a room's stalled client over %s is disconnected, and a reader misses nothing",
    (protocol) =>
      Effect.gen(function* () {
        const { clientOver, emit, memberCount, port, stalledCount } = yield* serveShows(kind, {
          maxUnsentBytes: 1e6,
          silenceTimeout
        })
        const seen = { snapshots: 0, events: 0 }
        const reader = yield* clientOver(protocol)
        reader.join("a").listen({ snapshot: () => seen.snapshots++, event: () => seen.events++ })
        const { send, stream } = yield* stallAfter(port, protocol === "http" ? POST_JOIN : upgradeOf("/shows"))
        if (protocol === "websocket") send(JOIN)
        yield* waitUntil("both clients join", () => memberCount() === 2)
        let events = 0
        for (; events < 300 && stalledCount() === 0; events++) yield* emit(100_000)
        yield* waitUntil("only the reader is left", () => memberCount() === 1 && seen.events === events, "20 seconds")
        assert.deepStrictEqual([seen.snapshots, stalledCount()], [1, 1])
        let tail = ""
        stream.on("data", (data) => tail = (tail + data).slice(-100)).resume()
        // Deno can only send a close frame, and a fetch handler can only end its body.
        const hasEnded = (): boolean => stream.destroyed || tail.endsWith("\r\n0\r\n\r\n") || tail.includes("\x02\x03")
        yield* waitUntil("the stalled client notices", hasEnded, "20 seconds")
      })
  )

  it.live("queued responses count toward maxUnsentBytes, and responses that were read don't", () =>
    Effect.gen(function* () {
      const { clientOver, port, stalledCount } = yield* serveShows(kind, { maxUnsentBytes: 12e6, silenceTimeout })
      const reader = (yield* clientOver("websocket"))("a")
      yield* Effect.replicateEffect(Effect.promise(() => reader.Read()), 30, { concurrency: 5, discard: true })
      const { send } = yield* stallAfter(port, upgradeOf("/shows"))
      for (let id = 0; id < 80; id++) send(requestOf("Read", null, id))
      assert.strictEqual(yield* waitUntil("a client is disconnected", () => stalledCount() || false, "20 seconds"), 1)
    }))

  it.live.each(["flood", "push"])(
    "a stalled client of the route /own/%s is disconnected",
    (mode) =>
      Effect.gen(function* () {
        const { own, port, stalledCount } = yield* serveShows(kind, { maxUnsentBytes: 1, silenceTimeout })
        yield* stallAfter(port, upgradeOf(`/own/${mode}`))
        yield* waitUntil("the route ends", () => stalledCount() === 1 && own.open === 0, "20 seconds")
      })
  )
})
