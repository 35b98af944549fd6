import { expect, it } from "@effect/vitest"
import { clearedLog, fullParts, withParts } from "../../src/protocol/rules/logs.ts"

const log = {
  id: "x",
  parts: 1,
  sealed: 5,
  tail: [8184, 8183, 0, 1].map((length) => "a".repeat(length)),
  cleared: [{ id: "old", parts: 2 }]
}

it("a part is cut at 8 KiB, with 8 bytes of overhead for each entry", () => {
  expect(fullParts(log).map(({ length }) => length)).toEqual([1, 2])
  expect(withParts(log, fullParts(log))).toEqual({ ...log, parts: 3, sealed: 8, tail: ["a"] })
})

it("a cleared log lists every part that may be in the store", () => {
  expect(clearedLog(clearedLog(log)).cleared).toEqual([...log.cleared, { id: "x", parts: 3 }])
})
