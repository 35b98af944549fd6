// The rules of rows, their stored form, and a model of commits that the rules drive.
import { assert, describe, it } from "@effect/vitest"
import { Buffer } from "node:buffer"
import * as Rows from "../../src/protocol/rules/rows.ts"
import { encodeSnapshot } from "../../src/protocol/rules/snapshots.ts"
import { msgpack } from "../../src/protocol/wire/codec.ts"
import { asArray, asCount, asText } from "../../src/protocol/wire/decoders.ts"
import { decodeRow, encodeRow } from "../../src/protocol/wire/rows.ts"
import { explore, rowOf, type Rules } from "./rowModel.ts"
import { claim } from "./support.ts"

type Found = Rows.ProcessRow | undefined

const details = { metadata: "stored", groups: ["g"], aliases: ["x"], claimVersion: 6 }
const live = rowOf({ version: 8, id: "w.2", registrations: ["r"], ended: ["q"], details })
const ended = rowOf({ version: 9, id: "e.0", ended: ["q"] }, { type: "" })
const headless = rowOf({})

describe("the precondition of a commit", () => {
  const over = (id: string, version: number, fence: Rows.Precondition["fence"] = "none", rejectionCount = 0) => ({
    id,
    version,
    fence,
    rejectionCount
  })
  it.each<[string, Found, Rows.Precondition | undefined, Rows.Precondition]>([
    ["no row", undefined, undefined, over("", 1)],
    ["a row", live, undefined, over("w.2", 9)],
    ["another row than before", live, over("w.1", 8, "set", 2), over("w.2", 9)],
    ["a row that a fence has read", live, over("other.1", 20, "due"), over("w.2", 20, "set")],
    ["a row that has reached the fence", live, over("w.1", 8, "due"), over("w.2", 9)],
    ["a rejection by an unknown fence", live, over("w.2", 9), over("w.2", 25, "due", 1)],
    ["a second such rejection", live, over("w.2", 25, "set", 1), over("w.2", 5000, "due", 2)],
    ["many such rejections", live, over("w.2", 1, "set", 20), over("w.2", 1 + 2 ** 32, "due", 21)]
  ])(
    "is correct after %s",
    (_, row, before, expected) => assert.deepStrictEqual(Rows.preconditionOf(row, before, 5000.5), expected)
  )
})

describe("an instance's verdict on a stored row", () => {
  const copy: Rows.InstanceFacts = {
    epoch: 4,
    continuity: 1,
    registrations: ["r"],
    included: [],
    version: 7,
    isReset: false
  }
  const registered = rowOf({ version: 8, id: "n.0", registrations: ["r"] }, { type: "" })
  const laterLife = rowOf({ version: 8, id: "w.2", registrations: ["s", "#6"] })
  it.each<[string, Rows.RowVerdict, Found, Partial<Rows.InstanceFacts>]>([
    ["an unknown commit", "restart", live, { included: [["w", 1, 1], ["w", 3, 4], ["v", 2, 2]] }],
    ["an unknown commit of a higher epoch", "restart", live, { epoch: 2 }],
    ["an unknown commit of the version that it knows", "restart", live, { version: 8 }],
    ["an unknown commit of its lineage", "restart", live, { registrations: ["s"], continuity: 4 }],
    ["an earlier version from a higher epoch", "restart", live, { version: 9, epoch: 2 }],
    ["its own commit, whose response was lost", "overwrite", live, { epoch: 1, included: [["w", 2, 2]] }],
    ["an amendment of its own commit", "overwrite", rowOf({ ...live.head, id: "w.2+x" }), { included: [["w", 1, 2]] }],
    ["an included commit of another registration", "overwrite", live, {
      registrations: ["s"],
      included: [["w", 2, 2]]
    }],
    ["the empty row of its registration", "overwrite", registered, {}],
    ["an unknown commit, after a reset", "overwrite", live, { isReset: true }],
    ["an earlier version than the store has confirmed", "rewrite", live, { version: 9, epoch: 3 }],
    ["an earlier commit of its own", "rewrite", live, { version: 9, included: [["w", 1, 3]] }],
    ["no row", "ask the record", undefined, {}],
    ["another registration", "ask the record", live, { registrations: ["s"] }],
    ["another registration, after a reset", "ask the record", live, { registrations: ["s"], isReset: true }],
    ["an earlier life", "ask the record", laterLife, { registrations: ["t", "#7"] }],
    ["the deletion of one of its registrations", "ask the record", ended, { registrations: ["q", "r"] }],
    ["its own deletion", "end", ended, { registrations: ["q"] }],
    ["its own deletion, after a reset", "end", ended, { registrations: ["q"], isReset: true }],
    ["the registration after its deletion", "end", live, { registrations: ["q"], included: [["w", 2, 2]] }],
    ["a later life", "end", laterLife, { registrations: ["r", "#5"] }]
  ])("on %s is %s", (_, verdict, row, facts) => assert.strictEqual(Rows.verdictOn(row, { ...copy, ...facts }), verdict))
})

describe("tombstones", () => {
  it.each<[string, boolean, Rows.ProcessRow, Array<string>, number]>([
    ["of its registration", true, live, ["r", "q"], 3],
    ["below its epoch", false, live, ["r"], 2],
    ["of the registration before it", false, live, ["p", "q"], 9],
    ["of a later registration that has stored nothing", true, live, ["q", "s"], 9],
    ["without a registration", false, live, [], 9]
  ])("%s delete a stored row: %s", (_, expected, row, deletedIds, deletedEpoch) => {
    assert.strictEqual(
      Rows.isRowDeletedByTombstones(row, { deletedIds, deletedEpoch, endReason: "Unregistered" }),
      expected
    )
    assert.isFalse(Rows.isRowDeletedByTombstones(row, { deletedIds, deletedEpoch, endReason: "GivenUp" }))
  })
})

describe("a deletion", () => {
  it.each<[string, boolean, Found, Array<string>, number]>([
    ["a missing row", true, undefined, ["r"], 1],
    ["its registration's row of a higher epoch", true, live, ["r"], 1],
    ["the row that its registration has continued", true, live, ["s"], 3],
    ["a later registration's row", false, live, ["s"], 2],
    ["a row that lists it", false, live, ["q"], 9],
    ["a row by its epoch alone", true, live, [], 3],
    ["the row of another deletion", true, ended, ["r"], 1],
    ["its own row", false, ended, ["q"], 9],
    ["its own row while items are left", true, { ...ended, head: { ...ended.head, garbage: ["k"] } }, ["q"], 1]
  ])(
    "erases %s: %s",
    (_, is, row, registrations, epoch) =>
      assert.strictEqual(Rows.isRowErasedByDeletion(row, { registrations, epoch }), is)
  )

  it("leaves no data except the ids of the last eight registrations", () => {
    const before = { ...live.head, ended: [..."abcdefgh"], setAside: ["k"] }
    const row = Rows.endedRow(before, { registrations: ["s"], epoch: 3 }, { holder: "5/a", id: "e.0", wallMs: 1.5 })
    assert.deepStrictEqual(row.head, { ...Rows.NO_HEAD, id: "e.0", ended: [..."cdefghsr"] })
    assert.isTrue(Rows.isEmptyRow(decodeRow(encodeRow(row, row.head))))
  })
})

describe("pending changes of a claim", () => {
  const [join, leave] = [{ _tag: "Join", group: "g" }, { _tag: "Leave", group: "g" }] as const

  it("replace earlier ones of the same subject", () => {
    const alias = { _tag: "Alias", alias: "g" } as const
    assert.deepStrictEqual(Rows.withPendingChange([join, alias], leave), [alias, leave])
  })

  it("are applied on top of the stored details", () => {
    const after = Rows.withDetails(claim(1, ["r"], { metadata: "own", groups: ["own"] }), details, [leave])
    assert.deepStrictEqual(Rows.detailsOf(after, 6), { ...details, groups: [] })
  })

  it("give the row a new id, which still identifies the commit of its state", () => {
    const row = Rows.amendedRow(Rows.amendedRow(live, claim(1, ["r"]), [leave], "u"), claim(1, ["r"]), [], "v")
    assert.deepStrictEqual(
      row,
      rowOf({ ...live.head, id: "w.2+v", details: { ...details, groups: [], claimVersion: 0 } })
    )
    assert.deepStrictEqual(Rows.commitOf(row.head), ["w", 2, 2])
    assert.deepStrictEqual([row.head, live.head].map(Rows.isAmendment), [true, false])
  })
})

describe("the stored format of a row", () => {
  const head = { ...live.head, setAside: ["s"], garbage: ["k"], collections: new Map([["c", "1"]]) }
  const full = rowOf(head, { handled: [[["5/b", 1, 900, [0, 2]]], [], [["5/b", 1]]] })
  const bytes = encodeRow(full, head)
  const packed = (fields: unknown) => new Uint8Array(msgpack.encode(fields))

  it("decodes to what was encoded", () => {
    const others = [undefined, null].map((metadata) => rowOf({ version: 2 ** 52, details: { ...details, metadata } }))
    for (const row of [full, ended, ...others]) assert.deepStrictEqual(decodeRow(encodeRow(row, row.head)), row)
  })

  it("never changes", () => {
    assert.strictEqual(
      Buffer.from(bytes).toString("base64"),
      "mgMBozUvYZAJBMOhVMQBB5OSlKUwL3JvdwMAkgCYCKN3LjKRoXKRoXGUBpGhZ5GheKZzdG9yZWSRoXORoWuRkqFjoTGUozUvYgHNA4SSAAKQkZKjNS9iAQ=="
    )
  })

  it("has ten fields, and encodes the head as an expired call", () => {
    const fields = asArray(msgpack.decode(bytes), 10)
    assert.deepStrictEqual(fields.slice(0, -1), [3, 1, "5/a", [], 9, 4, true, "T", Uint8Array.of(7)])
    const calls = asArray(asArray(fields[9], 3)[0]).map((call) => asArray(call, 4))
    const read = calls.map(([caller, seq, remainingMs]) => [asText(caller), asCount(seq), asCount(remainingMs)])
    assert.deepStrictEqual(read, [["0/row", 3, 0], ["5/b", 1, 900]])
  })

  it("has no head if none was stored, or if the stored head has another epoch", () => {
    assert.deepStrictEqual(decodeRow(packed(encodeSnapshot(headless))), headless)
    const passedOn = decodeRow(packed(asArray(msgpack.decode(bytes)).with(0, 4)))
    assert.deepStrictEqual(passedOn, { ...full, epoch: 4, head: Rows.NO_HEAD })
  })
})

describe("in all histories of two instances", () => {
  const setup = { hasOldRow: false, changes: 3, faults: 1 }

  it.each<[string, string, Partial<Rules>]>([
    ["a rejected instance keeps its state", "lost", {
      verdictOn: (row, copy) => Rows.verdictOn(row, { ...copy, isReset: true })
    }],
    ["a deletion replaces any row", "lost", { isRowErasedByDeletion: () => true }],
    ["a deletion lists no registration", "back after its end", {
      endedRow: (...all) => ({ ...Rows.endedRow(...all), head: ended.head })
    }]
  ])("the search finds a violation if %s", (_, fault, broken) => {
    assert.include(explore({ ...setup, faults: 0 }, { ...Rows, ...broken }).fault ?? "none", fault)
  })
})
