// The transitions between the states in which an instance can stand to its row.
import { assert, describe, it } from "@effect/vitest"
import { type RowBase, RowCursor, type RowStatus } from "../../../../src/model/rows/rowCursor.ts"
import { NO_HEAD, preconditionForNextCommit } from "../../../../src/protocol/rules/rows.ts"

const head = { ...NO_HEAD, id: "w.2", version: 8 }
const base: RowBase = { over: preconditionForNextCommit(head), head, continuity: 1, blocks: [], logs: [], parts: [] }

const events = {
  read: (cursor) => cursor.advance(base),
  commit: (cursor) => cursor.becomeLoaded(),
  failover: (cursor) => cursor.becomeExposed(),
  unansweredDeletion: (cursor) => cursor.becomeDeleting(),
  rejection: (cursor) => cursor.becomeRejected("first")
} satisfies Record<string, (cursor: RowCursor) => void>

type Event = keyof typeof events

const after = (...history: ReadonlyArray<Event>): RowCursor => {
  const cursor = new RowCursor(0)
  for (const event of history) events[event](cursor)
  return cursor
}

describe("a row cursor", () => {
  // The last column has the status after each of `events`, in their order.
  it.each<[RowStatus, ReadonlyArray<Event>, ReadonlyArray<RowStatus>]>([
    ["unread", [], ["loaded", "loaded", "unread", "deleting", "rejected"]],
    ["loaded", ["read"], ["loaded", "loaded", "exposed", "deleting", "rejected"]],
    ["exposed", ["read", "failover"], ["exposed", "loaded", "exposed", "deleting", "rejected"]],
    ["deleting", ["read", "unansweredDeletion"], ["deleting", "loaded", "deleting", "deleting", "rejected"]],
    ["rejected", ["read", "rejection"], ["rejected", "rejected", "rejected", "rejected", "rejected"]]
  ])("that is %s has the expected status after each event", (status, history, expected) => {
    assert.strictEqual(after(...history).status, status)
    const cursors = (Object.keys(events) as Array<Event>).map((event) => after(...history, event))
    assert.deepStrictEqual(cursors.map((cursor) => cursor.status), expected)
    for (const cursor of cursors) assert.strictEqual(cursor.whyRejected !== undefined, cursor.status === "rejected")
  })

  it("keeps the first reason of a rejection", () => {
    const cursor = after("read", "rejection")
    cursor.becomeRejected("second")
    assert.strictEqual(cursor.whyRejected, "first")
  })

  it("includes the row that it has read, and its own commits until its data is replaced", () => {
    const cursor = after("read")
    const own = { ...head, id: cursor.nextId({ newId: () => "own" }) }
    const included = () => [head, own, { ...head, id: "w.3" }].map((one) => cursor.includes(one))
    assert.deepStrictEqual(included(), [true, true, false])
    cursor.invalidateEarlierCommits()
    assert.deepStrictEqual(included(), [true, false, false])
  })

  it("that has arrived by a move knows the source's commits, but has to read the row", () => {
    const cursor = new RowCursor(0)
    cursor.arrive(after("read").moved)
    assert.deepStrictEqual([cursor.status, cursor.base, cursor.version, cursor.includes(head)], [
      "unread",
      undefined,
      8,
      true
    ])
  })
})
