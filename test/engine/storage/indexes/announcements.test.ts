import { expect, it } from "@effect/vitest"
import { announcedIndexes, announceIndexes } from "../../../../src/storage/indexes/announcements.ts"
import { INDEXES_KEY } from "../../../../src/protocol/wire/entries.ts"
import type { Core } from "../../../../src/node/core.ts"
import { stub } from "../../../support/stubs.ts"

it("a sworm's own announcement takes precedence over the list of all indexes that 0.5.0 reads and writes", () => {
  const entries = new Map<string, unknown>()
  const core = stub<Core>({
    parts: {
      sections: {
        write: entries.set.bind(entries),
        replica: { get: (_: string, key: string) => entries.get(key) }
      }
    }
  })
  announceIndexes(
    core,
    "s",
    new Map(["s", "t"].map((sworm) => [sworm, [{ prefix: `${sworm}1`, identity: undefined }]]))
  )
  expect(entries.get(INDEXES_KEY)).toEqual(["s1", "t1"])
  expect(["s", "t"].map((sworm) => announcedIndexes(core, stub({ id: "a", boot: 1 }), sworm))).toEqual([["s1"], [
    "s1",
    "t1"
  ]])
})
