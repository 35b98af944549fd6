// Nightly only.
// A store doesn't call its view live while the server can't reach the process.
import { assert, it } from "@effect/vitest"
import { Context, Effect, Exit, Layer, Scope } from "effect"
import { WebSocket } from "ws"
import { Memory } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import { waitUntil } from "../../cluster/wait.ts"
import { Latest, Room, RoomApi, RoomLayer, Rooms, serve } from "./rooms.ts"

it.live.each(["websocket", "http"] as const)(
  "A view's store is reconnecting while no node runs its process, over %s",
  (protocol) =>
    Effect.gen(function* () {
      const node = Layer.succeedContext(yield* Layer.build(Layer.fresh(Memory.layer)))
      const host = Layer.build(Layer.fresh(Layer.provide(Rooms.layer, [RoomLayer, node])))
      const hosting = yield* Scope.fork(yield* Effect.scope)
      const served = Context.get(yield* Scope.provide(host, hosting), Rooms)
      yield* served.register("kitchen", Room, {})
      const { url } = yield* serve(served)
      const rooms = Remote.client(RoomApi, { url, protocol, webSocket: (url) => new WebSocket(url) as never })
      yield* Effect.addFinalizer(() => Effect.promise(rooms.close))
      const { getSnapshot, subscribe } = rooms.view(Latest, "kitchen")
      subscribe(() => {})
      yield* waitUntil("it is live", () => getSnapshot().connection === "live")

      yield* Scope.close(hosting, Exit.void)
      yield* waitUntil("it is reconnecting", () => getSnapshot().connection === "reconnecting")
      assert.isDefined(getSnapshot().value)

      yield* host
      yield* waitUntil("it is live again", () => getSnapshot().connection === "live")
    }),
  60_000
)
