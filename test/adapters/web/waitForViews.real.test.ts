// Nightly only.
// With `waitForViews`, a reply comes after the client's stores show the call's change.
import { assert, it } from "@effect/vitest"
import { Clock, Effect } from "effect"
import { WebSocket } from "ws"
import * as Remote from "@sworm/sworm/remote"
import { makeLink } from "../../../adapters/remote/clientLink.ts"
import { ViewStores } from "../../../adapters/remote/viewStores.ts"
import { waitUntil } from "../../cluster/wait.ts"
import { itVirtual } from "../../support/virtualTime.ts"
import { Latest, node, RoomApi, serve } from "./rooms.ts"

const WAIT = { waitForViews: true }
/** Less than the limit of the wait. */
const SOON = "4500 millis"

it.live.each(["websocket", "http"] as const)(
  "A call with `waitForViews` returns once the views are up to date, even if they haven't changed, over %s",
  (protocol) =>
    Effect.gen(function* () {
      const { url } = yield* serve(yield* node)
      const rooms = Remote.client(RoomApi, { url, protocol, webSocket: (url) => new WebSocket(url) as never })
      yield* Effect.addFinalizer(() => Effect.promise(rooms.close))
      const { getSnapshot, subscribe } = rooms.view(Latest, "kitchen", { atMost: "1 minute" })
      const connections: Array<string> = []
      subscribe(({ connection, value }) => void (value && connections.push(connection)))
      yield* waitUntil("it has a value", () => getSnapshot().value)
      const say = Effect.promise(async () =>
        assert.isAtMost(await rooms("kitchen").Say({ text: "a" }, WAIT), getSnapshot().value!.count)
      )
      yield* Effect.timeout(say, SOON)
      yield* Effect.replicateEffect(say, 50, { concurrency: 20 })
      const before = getSnapshot().value
      yield* Effect.timeout(Effect.promise(() => rooms("kitchen").Lines(undefined, WAIT)), SOON)
      assert.strictEqual(getSnapshot().value, before)
      assert.deepStrictEqual(new Set(connections), new Set(["live"]))
    })
)

it.live("`waitForViews` stops waiting when the connection breaks, and the view keeps its value", () =>
  Effect.gen(function* () {
    const stores = new ViewStores()
    let streams = 0
    const { getSnapshot, subscribe } = stores.get(
      "V",
      {
        link: yield* makeLink({ url: "/" }),
        decode: (_, value) => Effect.succeed(value),
        follow: (_, { onBreak, onValue }) =>
          Effect.andThen(streams++ === 0 ? onValue(1) : Effect.sync(() => onBreak?.("broken", false)), Effect.never)
      },
      "a",
      0
    )
    const unsubscribe = subscribe(() => {})
    yield* waitUntil("it has a value", () => getSnapshot().value)
    yield* Effect.timeout(Effect.replicateEffect(stores.refresh("a"), 3, { concurrency: 2 }), SOON)
    assert.deepStrictEqual(getSnapshot(), { value: 1, error: "broken", connection: "reconnecting" })
    unsubscribe()
  }))

itVirtual("The wait for a silent view ends after 5 seconds", () =>
  Effect.gen(function* () {
    const stores = new ViewStores()
    const source = { link: yield* makeLink({ url: "/" }), decode: () => Effect.void, follow: () => Effect.never }
    const unsubscribe = stores.get("V", source, "a", 0).subscribe(
      () => {}
    )
    const beganMs = yield* Clock.currentTimeMillis
    yield* stores.refresh("a")
    assert.closeTo((yield* Clock.currentTimeMillis) - beganMs, 5000, 10)
    unsubscribe()
  }))
