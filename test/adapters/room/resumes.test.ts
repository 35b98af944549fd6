// What resumes cost in rows, frames and snapshots.
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { itVirtual } from "../../support/virtualTime.ts"
import { protocols, until, Wire } from "../web/virtual/wire.ts"
import { serveChat } from "./served.ts"

const linesOf = (count: number, length = 0) => Array.from({ length: count }, (_, at) => String(at).padStart(length))

for (const protocol of protocols) {
  for (const limits of [{ maxReplayEvents: 20 }, { maxReplayBytes: 2000 }]) {
    itVirtual(
      `A client needs no snapshot after events for others exceed ${Object.keys(limits)} (${protocol})`,
      () =>
        Effect.gen(function* () {
          const { join, room, wire } = yield* serveChat(limits)
          const [ada, bob] = [yield* join("ada"), yield* join("bob", wire, protocol)]
          const value = yield* bob.value
          yield* room.Say({ lines: linesOf(50, 100), to: [ada.id] })
          yield* Effect.sleep("2 seconds")
          assert.strictEqual(yield* bob.value, value)
          wire.cut()
          yield* room.Say({ lines: ["missed"] })
          yield* until(() => bob.seen.length > 1)
          assert.deepStrictEqual(bob.seen, ["snapshot 0", "missed"])
        })
    )
  }
}

itVirtual(
  "Events for others don't count as the lag of a client that is busy with a download",
  () =>
    Effect.gen(function* () {
      const { join, room, wire } = yield* serveChat({ maxLagBytes: 20_000, maxReplayBytes: 20_000 })
      const slowWire = yield* Wire.make(wire.server!)
      const [ada, bob] = [yield* join("ada"), yield* join("bob", slowWire)]
      const download = "x".repeat(5000)
      slowWire.bytesPerSecond = 1000
      yield* room.Say({ lines: [download], to: [bob.id] })
      for (const line of linesOf(50, 1000)) yield* Effect.delay(room.Say({ lines: [line], to: [ada.id] }), 80)
      yield* Effect.sleep("10 seconds")
      // The client has received the position after its download, so this resume needs no snapshot either.
      slowWire.cut()
      yield* room.Say({ lines: ["last"] })
      yield* until(() => bob.seen.length > 2)
      assert.deepStrictEqual(bob.seen, ["snapshot 0", download, "last"])
    })
)
