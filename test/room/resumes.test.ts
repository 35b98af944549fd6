// What resumes cost in rows, frames and snapshots.
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { vi } from "vitest"
import { transactionsOf } from "../../src/model/rows/transactions.ts"
import { itVirtual } from "../support/virtualTime.ts"
import { protocols, until, Wire } from "../web/virtual/wire.ts"
import { serveChat } from "./served.ts"

const linesOf = (count: number, length = 0) => Array.from({ length: count }, (_, at) => String(at).padStart(length))
const positionFramesOn = ({ received }: Wire): number => received.join().match(/\{"seq":\d+\}/g)?.length ?? 0

for (const count of [3, 30]) {
  itVirtual(`${count} clients that resume from different positions read each row once`, () =>
    Effect.gen(function* () {
      const { join, room, store, wire } = yield* serveChat()
      const clients = yield* Effect.forEach(linesOf(count), (user) => join(user))
      const transactions = transactionsOf(store)!
      const { items } = transactions
      let rows = 0
      vi.spyOn(transactions, "items").mockImplementation((...query) =>
        Effect.tap(items(...query), (found) => Effect.sync(() => rows += found.items.length))
      )
      wire.silence()
      const lines = linesOf(200)
      yield* room.Say({ lines })
      yield* room.Say({ lines: ["private"], to: [clients[0]!.id] })
      yield* room.Say({ lines: ["last"] })
      wire.cut()
      yield* until(() => clients.every(({ seen }) => seen.includes("last")))
      for (const [at, { seen }] of clients.entries()) {
        assert.deepStrictEqual(seen, ["snapshot 0", ...lines, ...at === 0 ? ["private"] : [], "last"])
      }
      // Each join but the first is an entry of the log, too.
      assert.strictEqual(rows, lines.length + 2 + count - 1)
    }))

  itVirtual(
    `${count} clients get no position updates for broadcasts, and one a second for private events`,
    () =>
      Effect.gen(function* () {
        const { join, room, wire } = yield* serveChat()
        const [first] = yield* Effect.forEach(linesOf(count), (user) => join(user))
        yield* room.Say({ lines: linesOf(300) })
        yield* Effect.sleep("5 seconds")
        assert.strictEqual(positionFramesOn(wire), 0)
        for (let turn = 0; turn < 5; turn++) {
          yield* Effect.delay(room.Say({ lines: linesOf(300), to: [first!.id] }), 100)
        }
        yield* Effect.sleep("5 seconds")
        assert.strictEqual(positionFramesOn(wire), 2 * count)
      })
  )
}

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
