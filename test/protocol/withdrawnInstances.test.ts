// PROTOCOL R6: prepared copies that have the only state, or whose offer was withdrawn.
import { assert, describe, it } from "@effect/vitest"
import { type NameEntry, viewOf } from "../../src/protocol/rules/claims.ts"
import { decide, type Decision, type LocalState } from "../../src/protocol/rules/decide.ts"
import { claim, entry, prepared, released } from "./support.ts"

const r1 = "1/1/a"
const decideAt = (
  self: string,
  entries: Readonly<Record<string, NameEntry>>,
  standing: Partial<LocalState> & { readonly gone?: ReadonlyArray<string> }
): Decision | undefined =>
  decide(viewOf(Object.entries(entries)), entries[self], {
    ...standing,
    self,
    isGone: (section) => (standing.gone ?? []).includes(section),
    isHome: standing.isHome ?? (() => false),
    running: standing.running ?? "no",
    handoffSourceSection: standing.handoffSourceSection,
    handoffSourceEpoch: standing.handoffSourceEpoch
  })

const s = "1/s"
const t = "1/t"
const u = "1/u"

describe("an instance that a move has prepared, and that has the only state", () => {
  it("1a. may be replaced by a new process of its source, if that wrongly considers this node dead", () => {
    // how it comes about, and right as such: released to a node that it thinks gone, it is the home
    const decision = decideAt(s, { [s]: entry(released(1, [r1], t)), [t]: entry(prepared(2, [r1])) }, {
      gone: [t],
      isHome: () => true
    })
    assert.strictEqual(decision?._tag, "TakeOver")
  })
  it("1b. doesn't close for a new process of its source, since its own state is older", () => {
    const anew = claim(3, [r1], { continuity: 5000 }) // the prepared one: 1000
    const decision = decideAt(t, { [s]: entry(anew), [t]: entry(prepared(2, [r1])) }, {
      running: "prepared",
      handoffSourceSection: s
    })
    assert.notStrictEqual(decision?._tag, "Close")
  })
  it("1c. doesn't close for a new process on a third node after the source has erased its claim", () => {
    const anew = claim(3, [r1], { continuity: 5000 })
    const decision = decideAt(t, { [u]: entry(anew), [t]: entry(prepared(2, [r1])) }, {
      running: "prepared",
      handoffSourceSection: s
    })
    assert.notStrictEqual(decision?._tag, "Close")
  })
  it("2. keeps the source's released claim, which is not erased for a copy that is only prepared", () => {
    const decision = decideAt(s, { [s]: entry(released(1, [r1], t)), [t]: entry(prepared(2, [r1])) }, {})
    // if the claim were erased, a target that missed the commit would never learn of the release, and stay prepared for
    // ever
    assert.strictEqual(
      decideAt(t, { [t]: entry(prepared(2, [r1])) }, { running: "prepared", handoffSourceSection: s }),
      undefined
    )
    assert.notStrictEqual(decision?._tag, "Erase")
  })
  it("2. keeps the source's claim if the target has released its own, unless an unrelated instance has run since", () => {
    const mine = released(1, [r1])
    const decisionBelow = (continuity: number) =>
      decideAt(s, { [s]: entry(mine), [t]: entry({ ...released(2, [r1], u), continuity }) }, {})?._tag
    assert.deepStrictEqual([decisionBelow(mine.continuity), decisionBelow(mine.continuity + 1)], [undefined, "Erase"])
  })
  it("3. keeps a claim that was released to nobody, or to a node without an instance", () => {
    for (const mine of [released(1, [r1]), released(1, [r1], u)]) {
      assert.isUndefined(decideAt(s, { [s]: entry(mine), [t]: entry(prepared(2, [r1])) }, {}))
      // once it serves
      const served = { [s]: entry(mine), [t]: entry(claim(2, [r1])) }
      assert.strictEqual(decideAt(s, served, {})?._tag, "Erase")
    }
  })
})

describe("an instance that was prepared for a cancelled move", () => {
  const late = { running: "prepared", handoffSourceSection: s } as const

  it("closes even when the node that got the process instead is gone, since all would wait for it otherwise", () => {
    const entries = { [s]: entry(released(3, [r1], u)), [t]: entry(prepared(2, [r1])), [u]: entry(prepared(4, [r1])) }
    assert.strictEqual(decideAt(t, entries, { ...late, gone: [u] })?._tag, "Close")
    // the home waits until the prepared copy has closed
    assert.strictEqual(decideAt(s, entries, { gone: [u], isHome: () => true }), undefined)
    const closed = { ...entries, [t]: entry(released(2, [r1])) }
    assert.strictEqual(decideAt(s, closed, { gone: [u], isHome: () => true })?._tag, "TakeOver")
  })

  it("closes even if the source's epoch is not higher, and its own claim ranks first", () => {
    const entries = { [s]: entry(released(1, [r1], u)), [t]: entry(prepared(2, [r1])), [u]: entry(prepared(2, [r1])) }
    assert.strictEqual(decideAt(t, entries, { ...late, gone: [u], handoffSourceEpoch: 1 })?._tag, "Close")
    const closed = { ...entries, [t]: entry(released(2, [r1])) }
    assert.strictEqual(decideAt(s, closed, { gone: [u], isHome: () => true })?._tag, "TakeOver")
  })

  it("waits while the known claim of the source is older than the move", () => {
    const entries = { [s]: entry(released(1, [r1], u)), [t]: entry(prepared(4, [r1])) }
    assert.strictEqual(decideAt(t, entries, { ...late, handoffSourceEpoch: 3 }), undefined)
  })

  it("closes for a newer process that has continued from the source's stored state", () => {
    const recalled = claim(5, [r1], { continuity: 5000, merged: [`4/${s}`] })
    for (const holder of [s, u]) {
      const entries = { [t]: entry(prepared(2, [r1])), [holder]: entry(recalled) }
      assert.strictEqual(decideAt(t, entries, late)?._tag, "Close")
      // if the node of that process is gone, the prepared copy is still needed
      assert.notStrictEqual(decideAt(t, entries, { ...late, gone: [holder, s] })?._tag, "Close")
    }
  })

  it("doesn't close for a process that has continued from an earlier move", () => {
    const recalled = claim(7, [r1], { continuity: 5000, merged: [`4/${s}`] })
    const entries = { [s]: entry(recalled), [t]: entry(prepared(6, [r1])) }
    assert.notStrictEqual(decideAt(t, entries, late)?._tag, "Close")
  })
})

describe("an instance whose source is lost before it has released the name", () => {
  const abandoned = { running: "prepared", handoffSourceSection: s, handoffSourceEpoch: 1, gone: [s] } as const
  const entries = { [s]: entry(claim(1, [r1])), [t]: entry(prepared(2, [r1])) }

  it("is failed over by its own node once that has the source's last writes, while the home waits", () => {
    assert.isUndefined(decideAt(t, entries, { ...abandoned, hasLastWrites: () => false }))
    assert.strictEqual(decideAt(t, entries, abandoned)?._tag, "TakeOver")
    assert.isUndefined(decideAt(u, entries, { gone: [s], isHome: () => true }))
  })

  it("is failed over by only one of two targets", () => {
    const both = { ...entries, [u]: entry(prepared(2, [r1])) }
    assert.deepStrictEqual([t, u].map((self) => decideAt(self, both, abandoned)?._tag), ["TakeOver", undefined])
  })

  it("leaves the name to the target that the source has released it to, unless that target is gone too", () => {
    const elsewhere = { ...entries, [s]: entry(released(1, [r1], u)), [u]: entry(prepared(2, [r1])) }
    assert.isUndefined(decideAt(t, elsewhere, abandoned))
    assert.strictEqual(decideAt(t, elsewhere, { ...abandoned, gone: [s, u] })?._tag, "TakeOver")
  })

  it("waits for an instance that serves below it to raise its claim", () => {
    const beside = { ...entries, [u]: entry(claim(1, [r1])) }
    assert.isUndefined(decideAt(t, beside, abandoned))
    assert.strictEqual(decideAt(u, beside, { gone: [s], running: "live" })?._tag, "Resume")
  })

  it("never serves below a higher epoch on a strict backend", () => {
    const anew = { ...entries, [u]: entry(claim(3, [r1], { continuity: 5000 })) }
    const tags = [false, true].map((isStrict) => decideAt(t, anew, { ...abandoned, isStrict })?._tag)
    assert.deepStrictEqual(tags, ["GoLive", "Close"])
  })
})

describe("a node to which a name was released, and that has no instance", () => {
  it("declines the name, even while another instance waits for it", () => {
    const left = entry(released(3, [r1], t))
    assert.strictEqual(decideAt(t, { [s]: left }, {})?._tag, "Decline")
    assert.strictEqual(decideAt(t, { [s]: left, [u]: entry(claim(1, [r1])) }, {})?._tag, "Decline")
  })
})
