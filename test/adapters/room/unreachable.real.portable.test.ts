// Nightly only.
// The status of a store whose web server runs, but can't reach the room.
import { Effect } from "effect"
import { assert, it, vi } from "vitest"
import { WebSocket } from "ws"
import * as Remote from "@sworm/sworm/remote"
import { serveFromRemoteHost } from "./remoteHost.ts"

const soon = (holds: () => unknown): Promise<unknown> => vi.waitUntil(holds, { timeout: 30_000, interval: 10 })

it('a room store is "reconnecting" while only the room is unreachable, and keeps its socket and its connection', () =>
  Effect.runPromise(Effect.scoped(Effect.gen(function* () {
    const { ChatApi, host, room, startHost, url } = yield* serveFromRemoteHost()
    const webSocket = vi.fn((url: string) => new WebSocket(url) as never)
    const client = Remote.client(ChatApi, { url: `${url}/chats`, headers: { authorization: "ada" }, webSocket })
    yield* Effect.addFinalizer(() => Effect.promise(() => client.close()))
    const store = client.join("r")
    const seen: Array<unknown> = []
    store.listen({ snapshot: (said) => seen.push(said), event: (line) => seen.push(line) })
    const becomes = (status: string) => Effect.promise(() => soon(() => store.getSnapshot().connection === status))
    yield* becomes("live")
    const { id } = store.getSnapshot().value!

    yield* host.kill
    yield* becomes("reconnecting")
    const { error, value } = store.getSnapshot()
    assert.deepStrictEqual([error?._tag, value?.id], ["Unreachable", id])

    yield* startHost
    yield* becomes("live")
    yield* room.Say({ lines: ["back"] })
    yield* Effect.promise(() => soon(() => seen.includes("back")))
    assert.deepStrictEqual([seen, store.getSnapshot().error, webSocket.mock.calls.length], [[0, "back"], undefined, 1])
    assert.deepStrictEqual((yield* room.Audit()).hooks, ["connect ada"])
  }))))
