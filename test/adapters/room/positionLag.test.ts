import { expect, it } from "@effect/vitest"
import { PositionLag } from "../../../adapters/room/positionLag.ts"
import type { RoomEntry } from "../../../adapters/room/protocol.ts"

const broadcast = { seq: 1, event: "1" }
const small = { ...broadcast, to: [1] }
const large = { ...small, event: "1".repeat(600) }

it.each<[string, boolean, Array<RoomEntry>]>([
  ["less than a quarter of both replay limits", false, [small, large]],
  ["a quarter of the events", true, [small, { seq: 1 }, { ...broadcast, except: [1] }]],
  ["a quarter of the bytes", true, [large, large]],
  ["an event for everybody, which restarts both counts", false, [large, large, broadcast, large, small]]
])("After %s, a position is due: %s", (_, isDue, entries) => {
  const lag = new PositionLag({ maxReplayEvents: 12, maxReplayBytes: 4000 } as never)
  for (const entry of entries) lag.add(entry)
  expect(lag.dueLatch.isOpen()).toBe(isDue)
})
