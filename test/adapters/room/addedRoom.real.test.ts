// A deploy adds a room to a process type, while a node whose program has no room is still in the cluster.
import { afterAll, assert, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { fileURLToPath } from "node:url"
import { WebSocket } from "ws"
import * as Remote from "@sworm/sworm/remote"
import { same, seeEachOther, start, survivors, type TestNode, timeout_ms, waitUntil } from "../../cluster/harness.ts"
import { becomes } from "../../cluster/wait.ts"
import { newFile } from "../setup/support.ts"
import type { Commands } from "./counterNode.ts"
import { CounterApi } from "./counters.ts"

const program = fileURLToPath(new URL("counterNode.ts", import.meta.url))

const startNode = Effect.fnUntraced(function* (id: string, place: string, beside?: TestNode) {
  const options = { id, place, join: beside === undefined ? [] : [beside.address()] }
  const node = yield* start(same, options, { program })
  if (beside !== undefined) yield* seeEachOther([node, beside])
  const commands = node as unknown as TestNode<Commands>
  return { node, take: (name: string) => commands.ask("take", name), url: yield* commands.ask("url", undefined) }
})

/** Joins a counter in the background. The client opens each socket at the current `url`, as through a load balancer. */
const visit = Effect.fnUntraced(function* (name: string, url: () => string) {
  const page = { seen: [] as Array<string>, rejections: 0 }
  const webSocket = (): never =>
    new WebSocket(url()).on(
      "message",
      (data) => void (String(data).includes("UnknownMessage") && page.rejections++)
    ) as never
  const client = yield* Remote.connect(CounterApi, {
    url: url(),
    protocol: "websocket",
    webSocket,
    connectTimeout: timeout_ms
  })
  yield* Stream.unwrap(Effect.map(client.join(name), ({ updates }) => updates)).pipe(
    Stream.runForEach((update) =>
      Effect.sync(() => page.seen.push(update._tag === "Event" ? `event ${update.event}` : `snapshot ${update.state}`))
    ),
    Effect.forkScoped
  )
  const sees = (...expected: Array<string>) => becomes("the page sees", Effect.sync(() => [...page.seen]), expected)
  return { add: (name: string) => client(name).Add(), page, sees }
})

it.live(
  "calls work beside a node without the room, and clients that can't join yet get in after its replacement",
  () =>
    Effect.gen(function* () {
      const place = yield* newFile
      const old = yield* startNode("old", place)
      const first = yield* startNode("first", place, old.node)
      yield* old.take("on old")
      yield* first.take("on first")
      let replaced = old.url
      const oldHost = yield* visit("on old", () => first.url)
      const oldServer = yield* visit("on first", () => replaced)
      const neither = yield* visit("on first", () => first.url)

      yield* neither.sees("snapshot 0")
      yield* waitUntil("both pages have retried", () => oldHost.page.rejections > 1 && oldServer.page.rejections > 1)
      assert.deepStrictEqual([oldHost.page.seen, oldServer.page.seen], [[], []])
      for (const name of ["on old", "on first"]) {
        assert.deepStrictEqual([yield* oldHost.add(name), yield* oldServer.add(name)], [1, 2])
      }
      yield* neither.sees("snapshot 0", "event 1", "event 2")
      // The old node takes a room that has a connection, and has to keep its hidden data.
      yield* old.take("on first")

      yield* old.node.terminate
      replaced = (yield* startNode("second", place, first.node)).url
      for (const { sees } of [oldHost, oldServer]) yield* sees("snapshot 2")
      for (const name of ["on old", "on first"]) assert.strictEqual(yield* oldServer.add(name), 3)
      for (const { sees } of [oldHost, oldServer]) yield* sees("snapshot 2", "event 3")
      yield* neither.sees("snapshot 0", "event 1", "event 2", "event 3")
    }),
  timeout_ms
)

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))
