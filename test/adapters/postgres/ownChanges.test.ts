// A node's watch gets the node's own changes from memory, if the transaction alone tells what they were.
import { assert, describe, it } from "@effect/vitest"
import { OwnChanges } from "../../../adapters/postgres/OwnChanges.ts"
import type { Step } from "../../../src/membership/strict/sharedStore.ts"

const WATCHED = { from: "b", to: "x" }
const value = Uint8Array.of(1)
const put = (key: string): Step => ({ put: key, value })

describe("a node's own changes", () => {
  it("are delivered for the watched keys, directly after the revision before them", () => {
    const own = new OwnChanges()
    own.add([put("a"), put("b"), { range: { key: "c" } }, { deleteRange: { key: "d" } }, put("x")], 7)
    assert.isUndefined(own.next(WATCHED, 5))
    assert.deepStrictEqual(own.next(WATCHED, 6), {
      revision: 7,
      events: [
        { type: "put", kv: { key: "b", value, createRevision: 7, modRevision: 7 } },
        { type: "delete", key: "d", revision: 7 }
      ]
    })
  })

  it.each<[string, Array<Step>]>([
    ["only deletes, so that the revision may be that of another node", [{ deleteRange: { key: "b" } }]],
    ["only compares", []],
    ["deletes keys that it does not name", [put("b"), { deleteRange: { prefix: "c" } }]]
  ])("are read from the server if the transaction %s", (_, steps) => {
    const own = new OwnChanges()
    own.add(steps, 7)
    assert.isUndefined(own.next(WATCHED, 6))
  })

  it("are forgotten if the watch falls far behind", () => {
    const own = new OwnChanges()
    for (let revision = 1; revision <= 100; revision++) own.add([put("b")], revision)
    assert.isUndefined(own.next(WATCHED, 0))
    assert.strictEqual(own.next(WATCHED, 99)?.revision, 100)
  })
})
