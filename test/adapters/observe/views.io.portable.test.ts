// What the page shows of one process, also on nodes that don't host its sworm: the reason for its place, its mailbox, and
// its state as far as a view shows it.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm, View } from "@sworm/sworm"
import { waitUntil } from "../../cluster/wait.ts"
import { start } from "./support.ts"

const Room = Process.make("Room", {
  state: Schema.Struct({ topic: Schema.String, secret: Schema.String }),
  protocol: [Rpc.make("Name", { payload: { topic: Schema.String } }), Rpc.make("Wait")]
})
View.of(Room, "Board", Schema.Struct({ topic: Schema.String }), (state) => state)

class Rooms extends Sworm.Service<Rooms>()("Rooms", { processes: [Room] }) {}

const Hosting = Layer.provide(
  Layer.effectDiscard(
    Effect.gen(function* () {
      const rooms = yield* Rooms
      yield* rooms.register("hall", Room, {})
      const waiting = yield* rooms.register("busy", Room, {}).pipe(Effect.as(rooms.client(Room, "busy")))
      for (let i = 0; i < 3; i++) yield* Effect.forkScoped(Effect.exit(waiting.Wait()))
    }).pipe(Effect.orDie)
  ),
  Layer.provide(
    Rooms.layer,
    Rooms.toLayer(Room, {
      init: () => Effect.succeed({ topic: "<b>none</b>", secret: "s3cret" }),
      handlers: {
        Name: ({ topic }, { state }) => Ref.update(state, (all) => ({ ...all, topic })),
        Wait: () => Effect.never
      }
    })
  )
)

describe("a process on the dashboard", () => {
  it.live("is explained by any node, and shows only its declared views", () =>
    Effect.gen(function* () {
      const host = yield* start({ id: "host", also: Hosting })
      const other = yield* start({ id: "other", join: [host.nodeAddress] })
      for (const { ask, read } of [host, other]) {
        const why = (name: string) => read(`/why?sworm=Rooms&name=${name}`)
        yield* waitUntil("both know it", Effect.map(why("busy"), ({ waiting }) => waiting === 2))
        const { mailbox, views, ...busy } = yield* why("busy")
        assert.match(String(busy["why"]), /^"host" is the only node that hosts "Rooms"$/)
        assert.deepStrictEqual([mailbox, views], [[{ message: "Wait" }, { message: "Wait" }], ["Board"]])

        const view = (name: string) => ask(`/view?sworm=Rooms&name=hall&view=${name}`)
        const response = yield* view("Board")
        const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader()
        let text = ""
        while (!text.includes("data:")) text += (yield* Effect.promise(() => reader.read())).value
        assert.include(text, `event: value\ndata: {"topic":"<b>none</b>"}\n\n`)
        yield* Effect.promise(() => reader.cancel())
        assert.strictEqual((yield* ask("/view?sworm=Rooms&name=nobody&view=Board")).status, 404)
      }
      assert.strictEqual((yield* host.ask("/view?sworm=Rooms&name=hall&view=state")).status, 404)
      const refused = yield* other.ask("/view?sworm=Rooms&name=hall&view=state")
      assert.match(yield* Effect.promise(() => refused.text()), /event: end\ndata: ".*view \\"state\\"/)
    }))
})
