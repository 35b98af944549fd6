// The order of lives in the registry, the record and the row.
import { assert, describe, it } from "@effect/vitest"
import { type Claim, type NameEntry, viewOf } from "../../src/protocol/rules/claims.ts"
import {
  applyWrite,
  DELETION_RETENTION_MS,
  type DurableName,
  type NameWrite
} from "../../src/protocol/rules/durableNames.ts"
import { haveRegistrationsEnded } from "../../src/protocol/rules/lives.ts"
import {
  endedRow,
  firstRow,
  headShowsDeleted,
  isRowDeletedByTombstones,
  isRowErasedByDeletion,
  NO_HEAD
} from "../../src/protocol/rules/rows.ts"

const idsOf = (text: string): ReadonlyArray<string> => text === "" ? [] : text.split(" ")

/** A claim from a text like `"a #5@7"`: its registrations, and its epoch. The registration `socket` is adopted. */
const claimOf = (text: string): Claim => {
  const [ids = "", epoch] = text.split("@")
  const mode = ids === "socket" ? "adopted" : "live"
  const rest = { start: 1, merged: [], continuity: 1, spec: undefined, metadata: undefined, groups: [] }
  return { ...rest, epoch: Number(epoch), registrations: idsOf(ids), mode }
}

it.each([
  ["a #5", "", false],
  ["a #5", "a #5", true],
  ["a #5", "b #10", true],
  ["a #10", "b #5", false],
  ["a #5", "a", true],
  ["a b #5", "a", false],
  ["#5", "b", false],
  ["a", "b #5", false],
  ["a", "a #5", true]
])(
  "whether the registrations %j count as deleted after the deletion of %j: %s",
  (registrations, ended, expected) =>
    assert.strictEqual(haveRegistrationsEnded(idsOf(registrations), idsOf(ended)), expected)
)

it.each<[string, Array<string>, string, Array<string>]>([
  ["a later registration supersedes an earlier one at any epoch", ["a #5@90", "b #7@7"], "", ["b #7@7"]],
  ["a later tombstone deletes an earlier registration", ["a #5@90"], "b #7", []],
  ["an earlier tombstone deletes no later registration", ["b #7@7"], "a #5", ["b #7@7"]],
  ["separately numbered instances are one registration", ["a #7@7", "a #5@5"], "", ["a #7@7", "a #5@5"]],
  ["a numbered registration supersedes an earlier unnumbered claim", ["a@6", "b #7@7"], "", ["b #7@7"]],
  ["an unnumbered claim that may be later stays", ["c@8", "b #7@7"], "", ["c@8", "b #7@7"]],
  ["an adopted name yields to a durable one", ["socket@8", "b #7@7"], "", ["b #7@7"]],
  ["an adopted name doesn't yield to a deleted one", ["socket@8", "b #7@7"], "b #7", ["socket@8"]]
])("In the registry, %s", (_, claims, ended, left) => {
  const entries: Array<NameEntry> = [
    ...claims.map((text) => ({ claim: claimOf(text), tombstone: undefined })),
    { claim: undefined, tombstone: { registrations: idsOf(ended), epoch: 1, reason: "Ended" } }
  ]
  const view = viewOf(entries.map((entry, at) => [`1/${at}`, entry] as const))
  assert.deepStrictEqual(view.claims.map(({ claim }) => claim), left.map(claimOf))
})

describe("a durable name's record", () => {
  const recordOf = (claim: string): DurableName => ({
    epoch: 8,
    holder: "1/a",
    claim: claim === "" ? undefined : claimOf(claim),
    ended: []
  })
  const write: NameWrite = { holder: "1/b", atMs: DELETION_RETENTION_MS, claim: undefined, ended: [], deletedEpoch: 0 }

  it.each([
    ["b #7@8", "b #7@9", "written"],
    ["b #7@8", "b #7@7", "outdated"],
    ["b #7@8", "a #5@90", "ended"],
    ["b #7@8", "a@90", "ended"],
    ["b@8", "b #9@9", "written"],
    ["b@8", "a #5@90", "ended"],
    ["", "a #5@90", "ended"],
    // as after a restore
    ["b #7@8", "c #9@9", "written"]
  ])(
    "that holds %j gives a write of the claim %j the outcome %s",
    (stored, claim, outcome) =>
      assert.strictEqual(applyWrite(recordOf(stored), { ...write, claim: claimOf(claim) })[1], outcome)
  )

  it("keeps its epoch when the deletion of an earlier registration arrives late", () => {
    const [{ claim, epoch }] = applyWrite(recordOf("b #7@8"), { ...write, ended: idsOf("a #5"), deletedEpoch: 90 })
    assert.deepStrictEqual([claim, epoch], [claimOf("b #7@8"), 8])
  })

  it.each([[0, "ended"], [1, "written"]])(
    "that is missing gives a write of a registration stored at %i ms the outcome %s",
    (livedMs, outcome) =>
      assert.strictEqual(applyWrite(undefined, { ...write, claim: claimOf("a #5@5"), livedMs })[1], outcome)
  )
})

describe("the stored row of a registration", () => {
  const stamp = { holder: "1/a", id: "w.0", wallMs: 0 }
  const row = firstRow(NO_HEAD, undefined, claimOf("b #7@7"), stamp)

  it("implies the deletion of earlier registrations, but never of later ones", () => {
    const ends = (head: typeof NO_HEAD) =>
      ["a #5", "b #7", "b #6", "c #9"].map((ids) => headShowsDeleted(head, idsOf(ids)))
    assert.deepStrictEqual(ends(row.head), [true, false, false, false])
    assert.deepStrictEqual(ends(endedRow(row.head, claimOf("b #7@7"), stamp).head), [true, true, true, false])
  })

  it("is erased by its own deletion or a later registration's, whatever the epoch", () => {
    assert.deepStrictEqual(["b #7@1", "a #5@90", "a@90"].map((end) => isRowErasedByDeletion(row, claimOf(end))), [
      true,
      false,
      false
    ])
    assert.isTrue(isRowErasedByDeletion(row, claimOf("c #9@9")))
    assert.isFalse(isRowDeletedByTombstones(row, { deletedEpoch: 90, endReason: "Ended", deletedIds: idsOf("a #5") }))
  })
})
