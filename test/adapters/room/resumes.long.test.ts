// Nightly only.
// Many clients resume in one room.
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { vi } from "vitest"
import { itVirtual } from "../../support/virtualTime.ts"
import { until, Wire } from "../web/virtual/wire.ts"
import { serveChat } from "./served.ts"

const linesOf = (count: number, length = 0) => Array.from({ length: count }, (_, at) => String(at).padStart(length))
const positionFramesOn = ({ received }: Wire): number => received.join().match(/\{"seq":\d+\}/g)?.length ?? 0

for (const count of [3, 30]) {
  itVirtual(`${count} clients that resume from different positions read each row once`, () =>
    Effect.gen(function* () {
      const { join, room, store, wire } = yield* serveChat()
      const clients = yield* Effect.forEach(linesOf(count), (user) => join(user))
      const { items } = store
      let rows = 0
      vi.spyOn(store, "items").mockImplementation((...query) =>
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
