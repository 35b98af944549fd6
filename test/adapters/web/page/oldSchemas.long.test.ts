// An open page after a deploy has changed the schemas of its room.
import { assert, describe } from "@effect/vitest"
import { Effect, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import * as Room from "@sworm/sworm/room"
import { itVirtual } from "../../../support/virtualTime.ts"
import { protocols } from "../virtual/wire.ts"
import { historyOf, serveSite, untilAll } from "./site.ts"

const Join = Rpc.make("Join", { success: Schema.Int.check(Schema.isLessThan(300)) })
const OldType = Process.make("Chat", { protocol: [] })
const OldChat = Room.from(OldType, {
  join: Join,
  event: Schema.Literal("known"),
  reduce: (said) => said + 1,
  presence: Schema.Struct({ mood: Schema.optionalKey(Schema.Literal("known")) })
})
const OldApi = Remote.expose(OldChat, [], { room: true })

describe.for(protocols)("over %s", (protocol) => {
  const openOldPage = Effect.gen(function* () {
    const site = yield* serveSite(protocol)
    site.setCookie("ada")
    const room = (yield* site.connect(OldApi)).join("r")
    const history = historyOf(room)
    yield* untilAll([room], "live")
    return { ...site, history, room }
  })

  itVirtual(
    "200 unknown events cost few snapshots and one warning, and the store stays live",
    () =>
      Effect.gen(function* () {
        const { history, logs, process, room } = yield* openOldPage
        let snapshots = 0
        room.listen({ snapshot: () => snapshots++ })
        yield* Effect.replicateEffect(Effect.delay(process.Say({ lines: ["new"] }), 50), 200)
        yield* Effect.delay(process.Say({ lines: ["known"] }), "6 seconds")
        yield* Effect.sleep("1 second")
        assert.deepStrictEqual([room.getSnapshot().value?.state, history], [201, ["connecting", "live"]])
        assert.isBelow(snapshots, 15)
        assert.lengthOf(logs.filter((line) => line.includes("unknown event")), 1)
      })
  )

  itVirtual("a snapshot that can't be decoded ends the store", () =>
    Effect.gen(function* () {
      const { process, room } = yield* openOldPage
      yield* process.Say({ lines: Array(300).fill("new") })
      yield* untilAll([room], "ended Encoding")
    }))

  itVirtual("a peer whose presence can't be decoded is hidden", () =>
    Effect.gen(function* () {
      const { open, room } = yield* openOldPage
      const other = yield* open()
      for (const [mood, count] of [["new", 1], ["known", 2]] as const) {
        other.room.setPresence({ mood })
        yield* Effect.sleep("1 second")
        assert.lengthOf(Object.keys(room.getSnapshot().value!.peers), count)
      }
    }))
})
