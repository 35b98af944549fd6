import { expect, it } from "@effect/vitest"
import { packSync, unpackSync } from "../../../adapters/gossip/replication/deltaFrames.ts"
import { sectionId } from "../../../src/protocol/rules/ids.ts"
import { times } from "../../support/stubs.ts"

const frameOf = (count: number, to = 3) =>
  packSync({
    _tag: "Deltas",
    deltas: times(count, (boot) => ({ section: sectionId("a", boot + 1), from: 2, to, swept: 1, entries: [] })),
    complete: true,
    floor: 4,
    awaited: false
  })

it.each([1, 15, 16, 257])("a frame of %i deltas is forwarded unchanged", (count) => {
  const frame = frameOf(count)
  expect(packSync(unpackSync(frame)).join()).toEqual(frame.join())
})

it("trailing bytes and a delta that ends before it begins are rejected", () => {
  expect(() => unpackSync(Uint8Array.of(...frameOf(1), 0))).toThrow("nothing after the message")
  expect(() => unpackSync(frameOf(1, 1))).toThrow("ends at its last version")
})
