// Snapshots of other nodes' processes, and which states are contained in others, in any order of events.
import { assert, describe, it } from "@effect/vitest"
import { Schema } from "effect"
import type { ClaimId, SectionId } from "../../src/protocol/rules/ids.ts"
import { joinedBytes } from "../../src/protocol/wire/patchedBytes.ts"
import {
  decodeSnapshot,
  encodeSnapshot,
  type HolderState,
  includesState,
  isNewer,
  lineages,
  type Snapshot,
  SnapshotTable,
  withMergedStates
} from "../../src/protocol/rules/snapshots.ts"

const A: SectionId = "1/a"
const B: SectionId = "1/b"

const snapshot = (change: Partial<Snapshot> = {}): Snapshot => ({
  epoch: 1,
  seq: 1,
  holder: A,
  after: [],
  takenMs: 0,
  continuity: 0,
  isComplete: true,
  type: "T",
  state: new Uint8Array(10),
  handled: [],
  ...change
})

const gone = (holder: SectionId, epoch: number, seq = Infinity): HolderState => ({ holder, epoch, seq })

const small = Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 3 }))
const Goner = Schema.Struct({ holder: Schema.Literals([A, B, "2/a", "1/a/b"]), epoch: small, seq: small })

describe("the list of earlier instances that a state includes", () => {
  it("covers all snapshots of an instance that has stopped", () => {
    const after = withMergedStates([], [gone(A, 5)])
    assert.isTrue(includesState(after, gone(A, 5, 1000)))
    assert.isTrue(includesState(after, gone(A, 4, 1)))
    assert.isFalse(includesState(after, gone(A, 6, 1)))
    assert.isFalse(includesState(after, gone(B, 5, 1)))
    assert.isFalse(includesState(after, gone("2/a", 5, 1)), "another run of the same node")
  })

  it("covers an instance that may have continued only up to the snapshot that was found", () => {
    const after = withMergedStates([], [gone(A, 5, 7)])
    assert.isTrue(includesState(after, gone(A, 5, 7)))
    assert.isTrue(includesState(after, gone(A, 4, 100)))
    assert.isFalse(includesState(after, gone(A, 5, 8)))
    assert.isFalse(includesState(after, gone(A, 5)))
  })

  it("covers nothing of an instance without a snapshot, and says so", () => {
    const after = withMergedStates([], [gone(A, 5, 0)])
    assert.isTrue(includesState(after, gone(A, 5, 0)))
    assert.isFalse(includesState(after, gone(A, 5, 1)))
    assert.isFalse(includesState(after, gone(A, 4, 1)), "what it had kept before that epoch")
    const both = withMergedStates(after, [gone(A, 4, 7)])
    assert.isTrue(includesState(both, gone(A, 5, 0)))
    assert.isTrue(includesState(both, gone(A, 4, 7)))
    assert.isFalse(includesState(both, gone(A, 4, 8)))
  })

  it("doesn't grow with each move between the same nodes, and is bounded", () => {
    let after: ReadonlyArray<ClaimId> = []
    for (let epoch = 1; epoch < 100; epoch++) after = withMergedStates(after, [gone(epoch % 2 === 0 ? A : B, epoch)])
    assert.lengthOf(after, 2)
    for (let boot = 1; boot < 100; boot++) after = withMergedStates(after, [gone(`${boot}/c`, 100 + boot)])
    assert.lengthOf(after, 16)
    assert.isTrue(includesState(after, gone("99/c", 199)))
  })

  it("ignores malformed entries", () => {
    for (const id of ["", "/", "x/1/a", "1:x/1/a", ":/1/a", "1", "NaN/1/a"]) {
      assert.isFalse(includesState([id], gone(A, 1, 1)), id)
    }
  })

  it.prop(
    "covers exactly what its single entries cover, in any order",
    [Schema.Array(Goner).check(Schema.isMaxLength(8)), Goner],
    ([noted, asked]) => {
      const forth = withMergedStates([], noted)
      const back = withMergedStates([], [...noted].reverse())
      const expected = noted.some((one) => includesState(withMergedStates([], [one]), asked))
      assert.strictEqual(includesState(forth, asked), expected)
      assert.strictEqual(includesState(back, asked), expected)
      assert.strictEqual(includesState(withMergedStates(forth, [asked]), asked), true)
    }
  )
})

describe("the independent histories among snapshots", () => {
  it("are the newest snapshots of the instances that no other state includes", () => {
    const old = snapshot({ seq: 1 })
    const own = snapshot({ seq: 2 })
    const next = snapshot({ holder: B, epoch: 2, after: withMergedStates([], [gone(A, 1, 2)]) })
    assert.deepStrictEqual(lineages([old, next, own]), [next])
    const later = snapshot({ seq: 3 })
    assert.deepStrictEqual(lineages([old, next, later]), [next, later])
    assert.deepStrictEqual(lineages([]), [])
  })

  it.prop("cover every instance, in any order", [Schema.Array(Goner).check(Schema.isMaxLength(6))], ([all]) => {
    const found = all.map((one, at) =>
      snapshot({ ...one, seq: at, after: withMergedStates([], all.filter(({ holder }) => holder !== one.holder)) })
    )
    const left = lineages(found)
    assert.strictEqual(left.length > 0, found.length > 0)
    for (const one of found) {
      const covers = (other: Snapshot): boolean =>
        includesState(other.after, one) || (other.holder === one.holder && !isNewer(one, other))
      // through one that has itself gone into another
      const covered = left.some(covers) || found.some((middle) => middle !== one && covers(middle))
      assert.isTrue(covered)
    }
    assert.deepStrictEqual(new Set(lineages([...found].reverse())), new Set(left))
  })
})

describe("a table of snapshots", () => {
  it("keeps the newest snapshot of each instance, even if it is sent again", () => {
    const table = new SnapshotTable(1000)
    assert.strictEqual(table.put("n", snapshot({ seq: 2 })), "kept")
    assert.strictEqual(table.put("n", snapshot({ seq: 2 })), "kept")
    assert.strictEqual(table.put("n", snapshot({ seq: 1 })), "stale")
    assert.strictEqual(table.put("n", snapshot({ holder: B, seq: 1 })), "kept")
    assert.strictEqual(table.put("n", snapshot({ seq: 1, epoch: 2 })), "kept")
    assert.deepStrictEqual(table.of("n").map(({ epoch, seq }) => [epoch, seq]), [[2, 1], [1, 1]])
    assert.strictEqual(table.size, 2)
  })

  it("rejects snapshots below the epoch that it has promised, which only rises", () => {
    const table = new SnapshotTable(1000)
    table.put("n", snapshot())
    assert.lengthOf(table.promise("n", 5), 1)
    assert.lengthOf(table.promise("n", 3), 1)
    assert.strictEqual(table.promised("n"), 5)
    assert.strictEqual(table.put("n", snapshot({ epoch: 4, seq: 100 })), "stale")
    assert.strictEqual(table.put("n", snapshot({ epoch: 5 })), "kept")
    assert.strictEqual(table.put("other", snapshot()), "kept")
  })

  it("keeps spare copies in its free room, whatever it has promised, and drops them for other snapshots", () => {
    const table = new SnapshotTable(1000)
    const ofSize = (bytes: number) => snapshot({ state: new Uint8Array(bytes), handled: [] })
    table.promise("a", 5)
    assert.deepStrictEqual([..."abcd"].map((name) => table.putSpare(name, ofSize(300))), [
      "kept",
      "kept",
      "kept",
      "full"
    ])
    assert.strictEqual(table.put("n", ofSize(1001)), "full")
    assert.strictEqual(table.size, 3, "a rejected snapshot displaces nothing")
    assert.strictEqual(table.put("n", ofSize(500)), "kept")
    assert.deepStrictEqual([table.size, table.bytes, table.promised("a")], [2, 800, 5])
    assert.strictEqual(table.put("c", ofSize(500)), "kept")
    assert.strictEqual(table.put("m", ofSize(1)), "full")
  })

  it("never turns an ordinary snapshot into a spare copy", () => {
    const table = new SnapshotTable(1000)
    const held = () => table.of("n").map((one) => [one.seq, table.isSpare(one)])
    for (const seq of [1, 3, 2]) table.putSpare("n", snapshot({ seq }))
    assert.deepStrictEqual(held(), [[3, true]])
    table.inherit("n", snapshot({ seq: 3 }))
    assert.deepStrictEqual(held(), [[3, false]])
    table.putSpare("n", snapshot({ seq: 4 }))
    assert.deepStrictEqual(held(), [[4, false]])
  })

  it("is bounded, counts the remembered responses, and has room again after a snapshot is dropped", () => {
    const table = new SnapshotTable(1000)
    assert.strictEqual(table.put("n", snapshot({ state: new Uint8Array(400) })), "kept")
    assert.strictEqual(table.put("m", snapshot({ state: new Uint8Array(1000) })), "full")
    assert.strictEqual(table.put("m", snapshot({ handled: [["1/c", 1, 0, [0, "x".repeat(1000)]]] })), "full")
    assert.isFalse(table.has("m"))
    assert.strictEqual(
      table.put("n", snapshot({ seq: 2, state: new Uint8Array(900) })),
      "kept",
      "in place of the other"
    )
    table.drop("n", B)
    assert.strictEqual(table.size, 1)
    table.drop("n", A)
    assert.strictEqual(table.bytes, 0)
    table.drop("n")
    assert.isTrue(table.isEmpty)
  })

  it("separates the sworm from a name that contains a line break", () => {
    const table = new SnapshotTable(1000)
    table.put("s\na\nb", snapshot())
    assert.deepStrictEqual([...table.names()], [["s", "a\nb"]])
  })

  const Step = Schema.Struct({
    what: Schema.Literals(["keep", "promise", "drop", "dropAll"]),
    name: Schema.Literals(["n", "m"]),
    holder: Schema.Literals([A, B]),
    epoch: small,
    seq: small,
    bytes: Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 400 }))
  })

  it.prop("counts its size correctly, keeps no older snapshot, and is empty after all are dropped", [
    Schema.Array(Step)
  ], ([steps]) => {
    const table = new SnapshotTable(1000)
    for (const { bytes, epoch, holder, name, seq, what } of steps) {
      const before = table.of(name).find((one) => one.holder === holder)
      if (what === "keep") {
        const one = snapshot({ epoch, seq, holder, state: new Uint8Array(bytes) })
        const kept = table.put(name, one)
        const now = table.of(name).find((other) => other.holder === holder)
        assert.strictEqual(now, kept === "kept" ? one : before)
        if (before !== undefined) assert.isFalse(now === undefined || isNewer(before, now))
        if (kept === "kept") assert.isAtLeast(epoch, table.promised(name))
      }
      if (what === "promise") table.promise(name, epoch)
      if (what === "drop") table.drop(name, holder)
      if (what === "dropAll") table.drop(name)
      assert.strictEqual(table.size, table.of("n").length + table.of("m").length)
      assert.isAtMost(table.bytes, 1000)
    }
    for (const name of ["n", "m"]) table.drop(name)
    assert.strictEqual(table.bytes, 0)
    assert.isTrue(table.isEmpty)
  })
})

describe("a snapshot in a frame", () => {
  it("is unchanged after it was sent", () => {
    const one = snapshot({ after: ["5:7/1/b"], state: new Uint8Array([1, 2, 255]), handled: [["1/c", 1, 0, [0, "x"]]] })
    assert.deepStrictEqual(decodeSnapshot(encodeSnapshot(one)), one)
  })

  it("is rejected if it is truncated, and is never decoded with a field of the wrong type", () => {
    const fields = encodeSnapshot(snapshot())
    for (let at = 0; at < fields.length; at++) {
      for (const bad of [null, undefined, {}, -1, 0.5, NaN, "x", [{}], [-1], ["1", 256], true, 2 ** 60]) {
        const frame = [...fields]
        frame[at] = bad
        try {
          const decoded = decodeSnapshot(frame)
          for (const count of [decoded.epoch, decoded.seq, decoded.takenMs, decoded.continuity]) {
            assert.isTrue(Number.isSafeInteger(count) && count >= 0, `field ${at} as ${String(bad)}`)
          }
          assert.instanceOf(decoded.state, Uint8Array)
          assert.isTrue([decoded.holder, decoded.type, ...decoded.after].every((text) => typeof text === "string"))
        } catch (error) {
          assert.notInstanceOf(error, TypeError, `field ${at} as ${String(bad)}`)
        }
      }
      assert.throws(() => decodeSnapshot(fields.slice(0, at)))
    }
    for (const bad of [null, undefined, 1, "x", {}, new Uint8Array(3)]) assert.throws(() => decodeSnapshot(bad))
  })

  it("has a copy of its bytes, and rejects a state that doesn't consist of bytes", () => {
    const bytes = new Uint8Array([1, 2, 3])
    const decoded = decodeSnapshot(encodeSnapshot(snapshot({ state: bytes })))
    bytes[0] = 9
    assert.deepStrictEqual([...joinedBytes(decoded.state)], [1, 2, 3])
    const frame = [...encodeSnapshot(snapshot())]
    frame[8] = [1, 300]
    assert.throws(() => decodeSnapshot(frame))
  })
})
