// PROTOCOL R1 to R8: which claim has a name, and what a node does about it. `[H…]` names the failure history that a test
// covers.
import { assert, describe, it } from "@effect/vitest"
import { Schema } from "effect"
import {
  asTombstoneEntries,
  type Claim,
  compareClaims,
  hasOtherInstance,
  type Held,
  type NameEntry,
  type NameView,
  supersedes,
  union,
  viewOf
} from "../../src/protocol/rules/claims.ts"
import { decide, type Decision, type LocalState } from "../../src/protocol/rules/decide.ts"
import { nodeOf, toLapseMarker } from "../../src/protocol/rules/ids.ts"
import { adopted, claim, entry, held, int, list, modes, prepared, released, spec, tombstone } from "./support.ts"

const idOf = ({ claim, section }: Held): string => `${claim.epoch}/${section}`

/** Registrations, by short names. */
const r1 = "1/1/a"
const r2 = "1/1/b"
const r3 = "9/1/c"

const self = "1/m"

interface Situation {
  /** The name's entry in each section; `self` is this node's. */
  readonly entries: Readonly<Record<string, NameEntry>>
  readonly running?: LocalState["running"]
  readonly gone?: ReadonlyArray<string>
  readonly home?: boolean
  readonly from?: string
  readonly renewed?: boolean
}

const decideIn = (situation: Situation): Decision | undefined => {
  const { entries, from, gone = [], home = false, renewed = false, running = "no" } = situation
  return decide(viewOf(Object.entries(entries)), entries[self], {
    self,
    isGone: (section) => gone.includes(section),
    isHome: () => home,
    running,
    handoffSourceSection: from,
    isRenewed: () => renewed
  })
}

describe("compareClaims", () => {
  const base = held("5/b", claim(3, [r1], { start: 50 }))
  const tieBreaks: ReadonlyArray<readonly [string, Held]> = [
    ["the higher epoch, whatever else differs", held("1/z", claim(4, [r2], { start: 99 }))],
    [
      "[H6] [H30] at the same epoch the earlier start, whatever node and boot",
      held("1/z", claim(3, [r2], { start: 49 }))
    ],
    ["then the lower node id, whatever boot", held("1/a", claim(3, [r2], { start: 50 }))],
    ["[H8] then the later boot", held("6/b", claim(3, [r2], { start: 50 }))]
  ]
  it.each(tieBreaks)("ranks first %s", (_, first) => {
    assert.isBelow(compareClaims(first, base), 0)
    assert.isAbove(compareClaims(base, first), 0)
  })

  it("compares node ids by code unit, and boots as numbers", () => {
    assert.isBelow(compareClaims(held("1/B", claim(1, [r1])), held("1/a", claim(1, [r1]))), 0)
    assert.isBelow(compareClaims(held("10/a", claim(1, [r1])), held("9/a", claim(1, [r1]))), 0)
    assert.isBelow(compareClaims(held("1/a/b", claim(1, [r1])), held("1/a/c", claim(1, [r1]))), 0)
  })

  it("[D26] considers only epoch, start, node and boot", () => {
    const other = held("5/b", claim(3, [r2, r3], { start: 50, mode: "released", continuity: 1, groups: ["g"] }))
    assert.strictEqual(compareClaims(base, other), 0)
  })

  const anyHeld = Schema.Struct({
    epoch: int(1, 2),
    start: int(1, 2),
    node: Schema.Literals(["a", "b"]),
    boot: int(1, 2)
  })
  const made = ({ boot, epoch, node, start }: typeof anyHeld.Type): Held =>
    held(`${boot}/${node}`, claim(epoch, [r1], { start }))

  it.prop("[T7] [D26] is a total order", [anyHeld, anyHeld, anyHeld], ([x, y, z]) => {
    const [a, b, c] = [made(x), made(y), made(z)] as const
    assert.strictEqual(Math.sign(compareClaims(a, b)), -Math.sign(compareClaims(b, a)) + 0)
    assert.strictEqual(compareClaims(a, b) === 0, idOf(a) === idOf(b) && x.start === y.start)
    if (compareClaims(a, b) <= 0 && compareClaims(b, c) <= 0) assert.isAtMost(compareClaims(a, c), 0)
  }, { arbitrary: { runs: 500 } })
})

describe("supersedes", () => {
  const mine = held("1/b", claim(2, [r1, r2]))
  const cases: ReadonlyArray<readonly [string, Held, boolean]> = [
    ["holds for a claim before the other with all its registrations", held("1/a", claim(3, [r2, r1, r3])), true],
    ["[H16] doesn't hold without one of the other's registrations", held("1/a", claim(3, [r1, r3])), false],
    ["doesn't hold for a claim after the other", held("1/a", claim(1, [r1, r2])), false],
    ["doesn't hold for the claim itself", mine, false]
  ]
  it.each(cases)("%s", (_, other, expected) => assert.strictEqual(supersedes(other, mine), expected))
})

it("union keeps each registration once, in order of appearance", () => {
  assert.deepStrictEqual(union(["a", "b"], ["b", "c"], [], ["a"]), ["a", "b", "c"])
})

it("[H8] claimId differs for equal epochs of different nodes and boots", () => {
  const ids = [held("1/a", claim(1, [r1])), held("2/a", claim(1, [r1])), held("1/b", claim(1, [r1]))].map(idOf)
  assert.strictEqual(new Set(ids).size, 3)
})

describe("hasOtherInstance", () => {
  const source = "1/s"
  const coming = held(source, claim(5, [r1]))
  it.each([
    ["is false if only the source has the name", [coming], false],
    ["is false if the process was on this node before", [coming, held(self, released(3, [r1], source))], false],
    [
      "is false if it has reached the source through others",
      [coming, held("1/a", released(4, [r1], source)), held("1/b", released(3, [r1], "1/a"))],
      false
    ],
    ["is false if another node had given it to this one", [coming, held("1/a", released(2, [r1], self))], false],
    ["is true if another node runs the process", [coming, held("1/a", claim(4, [r1]))], true],
    ["is true if another node has prepared an instance", [coming, held("1/a", prepared(4, [r1]))], true],
    ["is true if another node gave it to an unknown one", [coming, held("1/a", released(4, [r1], "1/b"))], true],
    ["is true if another node released it to nobody", [coming, held("1/a", released(4, [r1]))], true]
  ])("%s", (_, claims, expected) => assert.strictEqual(hasOtherInstance({ claims }, [source, self]), expected))
})

describe("viewOf", () => {
  const view = (entries: Record<string, NameEntry>): NameView => viewOf(Object.entries(entries))
  const sections = (of: NameView): ReadonlyArray<string> => of.claims.map(({ section }) => section)

  it("is empty if nothing is known", () => {
    assert.deepStrictEqual(view({}), {
      claims: [],
      deletedIds: [],
      lapsed: [],
      deletedEpoch: 0,
      endReason: undefined,
      highestEpoch: 0
    })
  })

  it("lists the claims in order, and has the highest epoch", () => {
    const of = view({
      "1/a": entry(claim(2, [r1])),
      "1/b": entry(claim(7, [r1])),
      "1/c": entry(claim(2, [r1], { start: 1 }))
    })
    assert.deepStrictEqual(sections(of), ["1/b", "1/c", "1/a"])
    assert.strictEqual(of.highestEpoch, 7)
    assert.strictEqual(of.deletedEpoch, 0)
  })

  it("[H3] hides a claim if all its registrations have ended, whatever its epoch", () => {
    const of = view({ "1/a": entry(claim(9, [r1])), "1/b": entry(undefined, tombstone(2, [r1])) })
    assert.deepStrictEqual(sections(of), [])
    assert.strictEqual(of.deletedEpoch, 9, "the covered claim's epoch has ended too")
    assert.strictEqual(of.highestEpoch, 9)
  })

  it("[H3] shows a newer registration beside the tombstone of an older one, whatever its epoch", () => {
    const of = view({ "1/a": entry(claim(3, [r2]), tombstone(5, [r1])) })
    assert.deepStrictEqual(sections(of), ["1/a"])
    assert.strictEqual(of.deletedEpoch, 5)
    assert.strictEqual(of.highestEpoch, 5)
  })

  it("[H16] shows a claim that has one living registration", () => {
    const of = view({ "1/a": entry(claim(3, [r1, r2])), "1/b": entry(undefined, tombstone(4, [r1, r3])) })
    assert.deepStrictEqual(sections(of), ["1/a"])
  })

  it("[H16] hides a claim that several tombstones cover only together", () => {
    const of = view({
      "1/a": entry(claim(3, [r1, r2])),
      "1/b": entry(undefined, tombstone(1, [r1])),
      "1/c": entry(undefined, tombstone(2, [r2]))
    })
    assert.deepStrictEqual(sections(of), [])
    assert.deepStrictEqual([...of.deletedIds].sort(), [r1, r2].sort())
    assert.strictEqual(of.deletedEpoch, 3)
  })

  it("[H17] takes the deleted epoch from tombstones and deleted claims, and not from live claims", () => {
    const of = view({
      "1/a": entry(claim(3, [r1])),
      "1/b": entry(claim(8, [r2])),
      "1/c": entry(undefined, tombstone(5, [r1]))
    })
    assert.strictEqual(of.deletedEpoch, 5)
    assert.strictEqual(of.highestEpoch, 8)
    assert.deepStrictEqual(sections(of), ["1/b"])
  })

  it("hides lapsed registrations like deleted ones, and lists them as lapsed unless they were deleted", () => {
    const lapse = tombstone(4, [toLapseMarker(r1), r2])
    const of = view({ "1/a": entry(claim(3, [r1, r2])), "1/b": entry(undefined, lapse) })
    assert.deepStrictEqual(sections(of), [])
    assert.deepStrictEqual([[...of.deletedIds].sort(), of.lapsed], [[r1, r2], [r1]])
    assert.deepStrictEqual(asTombstoneEntries(of, [r1, r2]), [toLapseMarker(r1), r2])
    const both = view({ "1/b": entry(undefined, lapse), "1/c": entry(undefined, tombstone(2, [r1])) })
    assert.deepStrictEqual([[...both.deletedIds].sort(), both.lapsed], [[r1, r2], []])
  })

  it("counts claims of every mode", () => {
    for (const mode of modes) {
      assert.strictEqual(view({ "1/a": entry(claim(4, [r1], { mode })) }).highestEpoch, 4)
      assert.deepStrictEqual(sections(view({ "1/a": entry(claim(4, [r1], { mode })) })), ["1/a"])
    }
  })
})

interface Case extends Situation {
  readonly name: string
  readonly decision: Decision | undefined
}

const check = (cases: ReadonlyArray<Case>): void => {
  for (const one of cases) it(one.name, () => assert.deepStrictEqual(decideIn(one), one.decision))
}

describe("decide: nothing to do", () => {
  check([
    { name: "for a name that nobody knows", entries: {}, home: true, decision: undefined },
    {
      name: "for a name that has ended",
      entries: { "1/a": entry(undefined, tombstone(3, [r1])) },
      home: true,
      decision: undefined
    },
    {
      name: "when my copy is the only one",
      entries: { [self]: entry(claim(1, [r1])) },
      running: "live",
      decision: undefined
    },
    {
      name: "when another node runs the process",
      entries: { "1/a": entry(claim(1, [r1])) },
      home: true,
      decision: undefined
    },
    {
      name: "when another node has adopted the name",
      entries: { "1/a": entry(adopted(1, [r1])) },
      home: true,
      decision: undefined
    },
    {
      name: "when another node prepares the process for a living source",
      entries: { "1/a": entry(prepared(2, [r1])), "1/b": entry(claim(1, [r1])) },
      home: true,
      decision: undefined
    },
    {
      name: "[H17] when my copy's epoch is above every tombstone's",
      entries: { [self]: entry(claim(6, [r2]), tombstone(5, [r1])) },
      running: "live",
      decision: undefined
    }
  ])
})

describe("decide R3: a tombstone covers the claim", () => {
  check([
    {
      name: "[H3] stops my copy at once, though its epoch is above the tombstone's",
      entries: { [self]: entry(claim(9, [r1])), "1/b": entry(undefined, tombstone(2, [r1])) },
      running: "live",
      decision: { _tag: "Stop" }
    },
    {
      name: "[H4] stops it because of a tombstone in a dead node's section",
      entries: { [self]: entry(claim(1, [r1])), "1/b": entry(undefined, tombstone(2, [r1])) },
      running: "live",
      gone: ["1/b"],
      decision: { _tag: "Stop" }
    },
    {
      name: "[H12] stops it because of a tombstone in the same entry",
      entries: { [self]: entry(claim(1, [r1]), tombstone(1, [r1])) },
      running: "live",
      decision: { _tag: "Stop" }
    },
    {
      name: "[H16] stops it when several tombstones cover it together",
      entries: {
        [self]: entry(claim(1, [r1, r2])),
        "1/b": entry(undefined, tombstone(1, [r1])),
        "1/c": entry(undefined, tombstone(1, [r2]))
      },
      running: "frozen",
      decision: { _tag: "Stop" }
    },
    {
      name: "stops it before any other rule applies, also when another copy is first",
      entries: { [self]: entry(claim(1, [r1])), "1/a": entry(claim(5, [r2]), tombstone(1, [r1])) },
      running: "live",
      decision: { _tag: "Stop" }
    },
    ...modes.map((mode): Case => ({
      name: `stops a ${mode} claim of mine`,
      entries: { [self]: entry(claim(1, [r1], { mode })), "1/b": entry(undefined, tombstone(1, [r1])) },
      running: mode === "prepared" ? "prepared" : mode === "released" ? "no" : "live",
      decision: { _tag: "Stop" }
    })),
    {
      name: "keeps a copy that has lapsed elsewhere and was renewed here: it continues under another registration",
      entries: { [self]: entry(claim(1, [r1, r2])), "1/b": entry(undefined, tombstone(2, [toLapseMarker(r1), r2])) },
      running: "live",
      renewed: true,
      decision: { _tag: "Reregister", epoch: 3 }
    },
    {
      name: "stops a lapsed copy that nobody has renewed here",
      entries: { [self]: entry(claim(1, [r1])), "1/b": entry(undefined, tombstone(2, [toLapseMarker(r1)])) },
      running: "live",
      decision: { _tag: "Stop" }
    },
    {
      name: "stops a copy that was renewed here and unregistered elsewhere",
      entries: { [self]: entry(claim(1, [r1])), "1/b": entry(undefined, tombstone(2, [toLapseMarker(r1), r1])) },
      running: "live",
      renewed: true,
      decision: { _tag: "Stop" }
    },
    {
      name: "[R3] doesn't stop a claim without registrations if there is no tombstone",
      entries: { [self]: entry(claim(3, [])) },
      running: "live",
      decision: undefined
    },
    {
      name: "[H11] leaves another node's covered claim to that node",
      entries: { "1/a": entry(claim(1, [r1])), "1/b": entry(undefined, tombstone(1, [r1])) },
      home: true,
      decision: undefined
    },
    {
      name: "[H3] [H27] doesn't restart an ended process whose holder is gone",
      entries: { "1/a": entry(claim(9, [r1])), "1/b": entry(undefined, tombstone(1, [r1])) },
      gone: ["1/a"],
      home: true,
      decision: undefined
    }
  ])
})

describe("decide R4: the top claim's holder is gone", () => {
  const lost = claim(4, [r1])
  const orphan = { "1/a": entry(lost) }
  check([
    {
      name: "the home starts it above every known epoch, from the lost claim",
      entries: orphan,
      gone: ["1/a"],
      home: true,
      decision: { _tag: "TakeOver", epoch: 5, registrations: [r1], from: lost }
    },
    {
      name: "[H13] [H14] a node that isn't the home, or isn't synced, doesn't start it",
      entries: orphan,
      gone: ["1/a"],
      home: false,
      decision: undefined
    },
    {
      name: "[H17] the home starts it above a tombstone's epoch, too",
      entries: { ...orphan, "1/b": entry(undefined, tombstone(8, [r2])) },
      gone: ["1/a"],
      home: true,
      decision: { _tag: "TakeOver", epoch: 9, registrations: [r1], from: lost }
    },
    {
      name: "[H17] the home starts it above a covered claim's epoch, too",
      entries: { ...orphan, "1/b": entry(claim(11, [r2])), "1/c": entry(undefined, tombstone(1, [r2])) },
      gone: ["1/a"],
      home: true,
      decision: { _tag: "TakeOver", epoch: 12, registrations: [r1], from: lost }
    },
    {
      name: "[H16] the home starts it with the registrations of all lost claims, from the first of them",
      entries: { ...orphan, "1/b": entry(claim(2, [r2, r1])), "1/c": entry(released(1, [r3])) },
      gone: ["1/a", "1/b", "1/c"],
      home: true,
      decision: { _tag: "TakeOver", epoch: 5, registrations: [r1, r2, r3], from: lost }
    },
    {
      name: "[H10] the home starts it from a released claim when the newer copy has died",
      entries: { "1/a": entry(released(4, [r1])) },
      gone: ["1/a"],
      home: true,
      decision: { _tag: "TakeOver", epoch: 5, registrations: [r1], from: released(4, [r1]) }
    },
    {
      name: "[H10] the home starts it from its own released claim when the target of its move has died",
      entries: { [self]: entry(released(3, [r1])), "1/a": entry(lost) },
      gone: ["1/a"],
      home: true,
      decision: { _tag: "TakeOver", epoch: 5, registrations: [r1], from: lost }
    },
    {
      name: "[H6] my live copy below it renews itself with its state instead of a start from args, as the home",
      entries: { ...orphan, [self]: entry(claim(2, [r2])) },
      running: "live",
      gone: ["1/a"],
      home: true,
      decision: { _tag: "Renew", epoch: 5, registrations: [r1, r2] }
    },
    {
      name: "[H6] my live copy below it renews itself, also if this node is not the home",
      entries: { ...orphan, [self]: entry(claim(2, [r2])) },
      running: "live",
      gone: ["1/a"],
      home: false,
      decision: { _tag: "Renew", epoch: 5, registrations: [r1, r2] }
    },
    {
      name: "[H18] my copy that was frozen for a surviving copy renews itself when that has died",
      entries: { ...orphan, [self]: entry(claim(2, [r2])) },
      running: "frozen",
      gone: ["1/a"],
      decision: { _tag: "Renew", epoch: 5, registrations: [r1, r2] }
    },
    {
      name: "my adopted copy yields to the process, which its home starts",
      entries: { ...orphan, [self]: entry(adopted(2, [r2])) },
      running: "live",
      gone: ["1/a"],
      decision: { _tag: "Stop" }
    },
    {
      name: "[H6] my adopted copy renews itself above another adopted one",
      entries: { "1/a": entry(adopted(4, [r1])), [self]: entry(adopted(2, [r2])) },
      running: "live",
      gone: ["1/a"],
      decision: { _tag: "Renew", epoch: 5, registrations: [r1, r2] }
    },
    {
      name: "[H6] the home leaves the name to another node's live copy",
      entries: { ...orphan, "1/b": entry(claim(2, [r2])) },
      gone: ["1/a"],
      home: true,
      decision: undefined
    },
    {
      name: "[H6] of several live copies only the first renews itself: mine is the second",
      entries: { ...orphan, "1/b": entry(claim(3, [r2])), [self]: entry(claim(2, [r2])) },
      running: "live",
      gone: ["1/a"],
      home: true,
      decision: undefined
    },
    {
      name: "[H6] of several live copies only the first renews itself: mine is the first",
      entries: { ...orphan, "1/b": entry(claim(2, [r2])), [self]: entry(claim(3, [r2])) },
      running: "live",
      gone: ["1/a"],
      decision: { _tag: "Renew", epoch: 5, registrations: [r1, r2] }
    },
    {
      name: "a live copy whose holder is gone doesn't count as one",
      entries: { ...orphan, "1/b": entry(claim(2, [r2])) },
      gone: ["1/a", "1/b"],
      home: true,
      decision: { _tag: "TakeOver", epoch: 5, registrations: [r1, r2], from: lost }
    },
    {
      name: "[H16] one start carries the registrations of two lost epochs",
      entries: { "1/a": entry(claim(4, [r1])), "2/a": entry(claim(4, [r2])) },
      gone: ["1/a", "2/a"],
      home: true,
      decision: { _tag: "TakeOver", epoch: 5, registrations: [r2, r1], from: claim(4, [r2]) }
    },
    {
      name: "[H27] the home writes a tombstone for an adopted process, since nobody else can start it",
      entries: { "1/a": entry(adopted(4, [r1])) },
      gone: ["1/a"],
      home: true,
      decision: { _tag: "DeleteOrphan", epoch: 4, registrations: [r1] }
    },
    {
      name: "[H27] a node that isn't the home writes no such tombstone",
      entries: { "1/a": entry(adopted(4, [r1])) },
      gone: ["1/a"],
      home: false,
      decision: undefined
    },
    {
      name: "[H27] the home writes a tombstone for a lost claim without a spec",
      entries: { "1/a": entry(claim(4, [r1], { spec: undefined, mode: "released" })) },
      gone: ["1/a"],
      home: true,
      decision: { _tag: "DeleteOrphan", epoch: 4, registrations: [r1] }
    },
    {
      name: "[H27] a tombstone for an adopted process covers the claims that it had superseded",
      entries: { "1/a": entry(adopted(4, [r1])), "1/b": entry(claim(2, [r2])) },
      gone: ["1/a", "1/b"],
      home: true,
      decision: { _tag: "DeleteOrphan", epoch: 4, registrations: [r1, r2] }
    },
    {
      name: "the home starts it from the next claim that has a spec",
      entries: {
        "1/a": entry(claim(4, [r1], { spec: undefined, mode: "released" })),
        "1/b": entry(claim(2, [r2]))
      },
      gone: ["1/a", "1/b"],
      home: true,
      decision: { _tag: "TakeOver", epoch: 5, registrations: [r1, r2], from: claim(2, [r2]) }
    },
    {
      name: "[H7] the node of a prepared copy fails the process over, and knows that the offer was withdrawn",
      entries: { "1/a": entry(claim(4, [r1])), [self]: entry(prepared(3, [r1])) },
      running: "prepared",
      gone: ["1/a"],
      from: "1/a",
      home: true,
      decision: { _tag: "TakeOver", epoch: 5, registrations: [r1], from: prepared(3, [r1]), isWithdrawn: true }
    },
    {
      name: "[H7] my prepared copy waits for a living source whose claim is unknown, though the first holder is gone",
      entries: { "1/a": entry(claim(4, [r2])), [self]: entry(prepared(3, [r1])) },
      running: "prepared",
      gone: ["1/a"],
      from: "1/s",
      home: true,
      decision: undefined
    },
    {
      name: "[H7] my prepared copy renews itself once that source has released the name",
      entries: {
        "1/a": entry(claim(4, [r2])),
        [self]: entry(prepared(3, [r1])),
        "1/s": entry(released(2, [r1], self))
      },
      running: "prepared",
      gone: ["1/a"],
      from: "1/s",
      decision: { _tag: "Renew", epoch: 5, registrations: [r2, r1] }
    },
    {
      name: "[H7] my prepared copy leaves the name to another node's live copy, whether the source is gone or not",
      entries: { "1/a": entry(claim(4, [r1])), "1/b": entry(claim(2, [r2])), [self]: entry(prepared(3, [r1])) },
      running: "prepared",
      gone: ["1/a"],
      from: "1/a",
      decision: undefined
    },
    {
      name: "[H7] the home leaves the name to another node's prepared copy",
      entries: { "1/a": entry(claim(4, [r1])), "1/b": entry(prepared(3, [r1])) },
      gone: ["1/a"],
      home: true,
      decision: undefined
    }
  ])

  it("keeps start, metadata and groups of the claim that it takes over", () => {
    const lost = claim(4, [r1], { start: 77, metadata: { colour: "red" }, groups: ["pages"], spec })
    const decision = decideIn({ entries: { "1/a": entry(lost) }, gone: ["1/a"], home: true })
    assert.isTrue(decision?._tag === "TakeOver" && decision.from === lost)
  })

  it("determines the home only when that matters", () => {
    for (const running of ["live", "frozen"] as const) {
      const entries = { [self]: entry(claim(2, [r1])), "1/a": entry(claim(4, [r1])) }
      const decision = decide(viewOf(Object.entries(entries)), entries[self], {
        self,
        isGone: (section) => section === "1/a",
        isHome: () => assert.fail("placement is not asked"),
        running,
        handoffSourceSection: undefined
      })
      assert.strictEqual(decision?._tag, "Renew")
    }
  })
})

describe("decide R5: this node's claim ranks first", () => {
  check([
    {
      name: "[H17] a tombstone has the same epoch: raises my epoch above it",
      entries: { [self]: entry(claim(5, [r1]), tombstone(5, [r2])) },
      running: "live",
      decision: { _tag: "Renew", epoch: 6, registrations: [r1] }
    },
    {
      name: "[H17] another node's tombstone has a higher epoch: raises mine above it",
      entries: { [self]: entry(claim(5, [r1])), "1/a": entry(undefined, tombstone(9, [r2])) },
      running: "live",
      decision: { _tag: "Renew", epoch: 10, registrations: [r1] }
    },
    {
      name: "[H17] a covered claim has a higher epoch: raises mine above it",
      entries: {
        [self]: entry(claim(5, [r1])),
        "1/a": entry(claim(7, [r2])),
        "1/b": entry(undefined, tombstone(1, [r2]))
      },
      running: "live",
      decision: { _tag: "Renew", epoch: 8, registrations: [r1] }
    },
    {
      name: "[H8] a lost claim has the same epoch: raises mine",
      entries: { [self]: entry(claim(5, [r1], { start: 1 })), "1/a": entry(claim(5, [r1])) },
      running: "live",
      gone: ["1/a"],
      decision: { _tag: "Renew", epoch: 6, registrations: [r1] }
    },
    {
      name: "[H16] a lost claim below has registrations that mine lacks: adds them at the same epoch",
      entries: { [self]: entry(claim(5, [r1])), "1/a": entry(claim(3, [r2])), "1/b": entry(released(2, [r3])) },
      running: "live",
      gone: ["1/a", "1/b"],
      decision: { _tag: "Renew", epoch: 5, registrations: [r1, r2, r3] }
    },
    {
      name: "[H16] [H8] a lost claim has the same epoch and other registrations: raises mine and adds them",
      entries: { [self]: entry(claim(5, [r1], { start: 1 })), "1/a": entry(claim(5, [r2])) },
      running: "live",
      gone: ["1/a"],
      decision: { _tag: "Renew", epoch: 6, registrations: [r1, r2] }
    },
    {
      name: "a lost claim below has nothing that mine lacks: does nothing",
      entries: { [self]: entry(claim(5, [r1, r2])), "1/a": entry(claim(3, [r2])) },
      running: "live",
      gone: ["1/a"],
      decision: undefined
    },
    {
      name: "[H18] leaves the registrations of a superseded living copy until that merges",
      entries: { [self]: entry(claim(5, [r1])), "1/a": entry(claim(3, [r2])) },
      running: "live",
      decision: undefined
    },
    {
      name: "doesn't raise the epoch for a living copy at the same one: that copy merges",
      entries: { [self]: entry(claim(5, [r1], { start: 1 })), "1/a": entry(claim(5, [r2])) },
      running: "live",
      decision: undefined
    },
    {
      name: "raises the epoch of an adopted process like that of any other",
      entries: { [self]: entry(adopted(5, [r1]), tombstone(5, [r2])) },
      running: "live",
      decision: { _tag: "Renew", epoch: 6, registrations: [r1] }
    }
  ])
})

describe("decide R6: moves", () => {
  const target = entry(prepared(5, [r1]))
  const failover = { _tag: "TakeOver", epoch: 6, registrations: [r1], from: target.claim!, isWithdrawn: false } as const
  check([
    {
      name: "[H7] my prepared copy waits while the source holds its claim",
      entries: { [self]: target, "1/a": entry(claim(4, [r1])) },
      running: "prepared",
      from: "1/a",
      decision: undefined
    },
    {
      name: "[H7] it waits while the source's claim is unknown, since that doesn't prove a release",
      entries: { [self]: target },
      running: "prepared",
      from: "1/a",
      home: true,
      decision: undefined
    },
    {
      name: "[H7] it serves once the source has released the name to it, though the commit was lost",
      entries: { [self]: target, "1/a": entry(released(4, [r1], self)) },
      running: "prepared",
      from: "1/a",
      decision: { _tag: "GoLive" }
    },
    {
      name: "[H7] its node fails the process over if the source has released the name to nobody",
      entries: { [self]: target, "1/a": entry(released(4, [r1])) },
      running: "prepared",
      from: "1/a",
      decision: failover
    },
    {
      name: "[H7] its node fails the process over once the source is gone, whose claim is still live",
      entries: { [self]: target, "1/a": entry(claim(4, [r1])) },
      running: "prepared",
      from: "1/a",
      gone: ["1/a"],
      decision: failover
    },
    {
      name: "[H7] its node fails the process over once the source is gone, whose claim is unknown",
      entries: { [self]: target },
      running: "prepared",
      from: "1/a",
      gone: ["1/a"],
      decision: failover
    },
    {
      name: "[H7] it doesn't serve because of another node's released claim",
      entries: { [self]: target, "1/a": entry(claim(4, [r1])), "1/b": entry(released(3, [r1])) },
      running: "prepared",
      from: "1/a",
      decision: undefined
    },
    {
      name: "[H7] it closes when the source has resumed above the offer",
      entries: { [self]: target, "1/a": entry(claim(6, [r1])) },
      running: "prepared",
      from: "1/a",
      decision: { _tag: "Close" }
    },
    {
      name: "[H7] it closes also when the source has other registrations",
      entries: { [self]: target, "1/a": entry(claim(6, [r2])) },
      running: "prepared",
      from: "1/a",
      decision: { _tag: "Close" }
    },
    {
      name: "[H6] [H7] it serves beside another live copy if its source is gone, since it may have the only state",
      entries: { [self]: target, "1/a": entry(claim(4, [r1])), "1/b": entry(claim(6, [r2])) },
      running: "prepared",
      from: "1/a",
      gone: ["1/a"],
      decision: { _tag: "GoLive" }
    },
    {
      name: "[H6] [H7] it serves beside such a copy also if that has its registrations, but another lineage",
      entries: { [self]: target, "1/a": entry(claim(4, [r1])), "1/b": entry(claim(6, [r1, r2], { continuity: 5000 })) },
      running: "prepared",
      from: "1/a",
      gone: ["1/a"],
      decision: { _tag: "GoLive" }
    },
    {
      name: "[H7] it closes if that copy continues its lineage",
      entries: { [self]: target, "1/a": entry(claim(4, [r1])), "1/b": entry(claim(6, [r1, r2])) },
      running: "prepared",
      from: "1/a",
      gone: ["1/a"],
      decision: { _tag: "Close" }
    },
    {
      name: "[H6] [H7] it serves beside such a copy also if nothing is known of its source",
      entries: { [self]: target, "1/b": entry(claim(6, [r2])) },
      running: "prepared",
      from: "1/a",
      gone: ["1/a"],
      decision: { _tag: "GoLive" }
    },
    {
      name: "[H6] [H7] it serves beside another live copy if the source has released the name to me",
      entries: { [self]: target, "1/a": entry(released(4, [r1], self)), "1/b": entry(claim(6, [r2])) },
      running: "prepared",
      from: "1/a",
      decision: { _tag: "GoLive" }
    },
    {
      name: "[H6] [H7] it serves above another node's prepared copy if the source has released the name to me",
      entries: { [self]: target, "1/a": entry(released(4, [r1], self)), "1/b": entry(prepared(6, [r1])) },
      running: "prepared",
      from: "1/a",
      decision: { _tag: "Renew", epoch: 7, registrations: [r1] }
    },
    {
      name: "[H7] it closes when the source moves the process to another node, whose prepared copy supersedes it",
      entries: { [self]: target, "1/a": entry(claim(6, [r1])), "1/b": entry(prepared(7, [r1])) },
      running: "prepared",
      from: "1/a",
      decision: { _tag: "Close" }
    },
    {
      name: "[H7] [H16] it waits for its source if that other copy lacks its registration",
      entries: { [self]: target, "1/a": entry(claim(4, [r1])), "1/b": entry(prepared(7, [r2])) },
      running: "prepared",
      from: "1/a",
      decision: undefined
    },
    {
      name: "[H7] the frozen source continues above the prepared copy when it no longer moves the process",
      entries: { [self]: entry(claim(4, [r1])), "1/b": target },
      running: "frozen",
      decision: { _tag: "Resume", epoch: 6 }
    },
    {
      name: "[H7] the source that runs again continues above the prepared copy",
      entries: { [self]: entry(claim(4, [r1])), "1/b": target, "1/c": entry(undefined, tombstone(9, [r2])) },
      running: "live",
      decision: { _tag: "Resume", epoch: 10 }
    },
    {
      name: "[H7] my live copy does nothing below a prepared copy and another live copy",
      entries: { [self]: entry(claim(3, [r1])), "1/b": target, "1/c": entry(claim(4, [r1])) },
      running: "live",
      decision: undefined
    },
    {
      name: "[H7] a released or prepared claim is no live copy: mine continues above it",
      entries: {
        [self]: entry(claim(3, [r1])),
        "1/b": target,
        "1/c": entry(released(4, [r1], self)),
        "1/d": entry(prepared(4, [r2]))
      },
      running: "live",
      decision: { _tag: "Resume", epoch: 6 }
    },
    {
      name: "[H7] an adopted copy is a live copy",
      entries: { [self]: entry(claim(3, [r1])), "1/b": target, "1/c": entry(adopted(4, [r1])) },
      running: "live",
      decision: undefined
    },
    {
      name: "[H7] a copy whose holder is gone is no live copy",
      entries: { [self]: entry(claim(3, [r1])), "1/b": target, "1/c": entry(claim(4, [r1])) },
      running: "live",
      gone: ["1/c"],
      decision: { _tag: "Resume", epoch: 6 }
    },
    {
      name: "[H7] the frozen source continues above the offer when the target has died",
      entries: { [self]: entry(claim(4, [r1])), "1/b": target },
      running: "frozen",
      gone: ["1/b"],
      decision: { _tag: "Renew", epoch: 6, registrations: [r1] }
    },
    {
      name: "[H7] a frozen copy that is first and doesn't move resumes above all others",
      entries: { [self]: entry(claim(4, [r1])), "1/a": entry(undefined, tombstone(7, [r2])) },
      running: "frozen",
      decision: { _tag: "Resume", epoch: 8 }
    },
    {
      name: "[H10] a released claim of the source stays while the target prepares",
      entries: { [self]: entry(released(4, [r1])), "1/b": entry(prepared(5, [r2])) },
      home: true,
      decision: undefined
    },
    {
      name: "[H10] a released claim of the source that is first leaves the name to a prepared copy below it",
      entries: { [self]: entry(released(6, [r1])), "1/b": target },
      home: true,
      decision: undefined
    },
    {
      name: "[R8] the home starts the process again above my released claim if nothing else is known",
      entries: { [self]: entry(released(4, [r1])) },
      home: true,
      decision: { _tag: "TakeOver", epoch: 5, registrations: [r1], from: released(4, [r1]) }
    },
    {
      name: "[H10] a node that isn't the home doesn't start the process above its released claim",
      entries: { [self]: entry(released(4, [r1])) },
      home: false,
      decision: undefined
    },
    {
      name: "[R8] my released claim waits for its living successor, whose claim is on its way",
      entries: { [self]: entry(released(4, [r1], "1/b")) },
      home: true,
      decision: undefined
    },
    {
      name: "[R8] my released claim waits also when the successor's entry is here without a claim",
      entries: { [self]: entry(released(4, [r1], "1/b")), "1/b": entry(undefined, tombstone(1, [r2])) },
      home: true,
      decision: undefined
    },
    {
      name: "[R8] the home starts the process again when the successor of my released claim is gone",
      entries: { [self]: entry(released(4, [r1], "1/b")) },
      gone: ["1/b"],
      home: true,
      decision: { _tag: "TakeOver", epoch: 5, registrations: [r1], from: released(4, [r1], "1/b") }
    },
    {
      name: "[R8] a node that isn't the home doesn't start it for a gone successor",
      entries: { [self]: entry(released(4, [r1], "1/b")) },
      gone: ["1/b"],
      home: false,
      decision: undefined
    },
    {
      name: "[H10] a start from a released claim takes over the registrations of lost claims below it",
      entries: { [self]: entry(released(4, [r1])), "1/a": entry(claim(3, [r2])), "1/b": entry(released(2, [r3])) },
      gone: ["1/a"],
      home: true,
      decision: { _tag: "TakeOver", epoch: 5, registrations: [r1, r2, r3], from: released(4, [r1]) }
    },
    {
      name: "[H10] a living copy below my released claim continues, and nothing is started",
      entries: { [self]: entry(released(4, [r1])), "1/a": entry(claim(3, [r2])) },
      home: true,
      decision: undefined
    },
    {
      name: "[H27] the home writes a tombstone for an adopted process that was released here without a spec",
      entries: { [self]: entry(claim(4, [r1], { mode: "released", spec: undefined })) },
      home: true,
      decision: { _tag: "DeleteOrphan", epoch: 4, registrations: [r1] }
    }
  ])

  it("[H6] [H7] merges a prepared instance that started to serve below another live instance like any other", () => {
    const other = claim(6, [r2])
    const below = { "1/a": entry(released(4, [r1], self)), "1/b": entry(other) }
    const before = { [self]: target, ...below }
    assert.deepStrictEqual(decideIn({ entries: before, running: "prepared", from: "1/a" }), { _tag: "GoLive" })
    const after = { [self]: entry(claim(5, [r1])), ...below }
    assert.deepStrictEqual(decideIn({ entries: after, running: "live", from: "1/a" }), {
      _tag: "Settle",
      survivor: held("1/b", other)
    })
  })

  it("[H6] renews this node's live instance below another node's released claim", () => {
    const entries = { [self]: entry(claim(2, [r1])), "1/a": entry(released(4, [r2])) }
    assert.deepStrictEqual(decideIn({ entries, running: "live" }), {
      _tag: "Renew",
      epoch: 5,
      registrations: [r2, r1]
    })
  })
})

describe("decide R7: merging", () => {
  const mine = entry(claim(3, [r1]))
  const winner = claim(4, [r2])
  const mineId = "3/1/m"
  check([
    {
      name: "merges with another live copy that is before mine",
      entries: { [self]: mine, "1/a": entry(winner) },
      running: "live",
      home: true,
      decision: { _tag: "Settle", survivor: held("1/a", winner) }
    },
    {
      name: "[H18] repeats that until the other copy has merged mine",
      entries: { [self]: mine, "1/a": entry(claim(4, [r2], { merged: ["3/1/b", "2/1/m", "3/2/m"] })) },
      running: "frozen",
      decision: { _tag: "Settle", survivor: held("1/a", claim(4, [r2], { merged: ["3/1/b", "2/1/m", "3/2/m"] })) }
    },
    {
      name: "[H18] closes my copy once the other has merged it",
      entries: { [self]: mine, "1/a": entry(claim(5, [r2, r1], { merged: [mineId] })) },
      running: "frozen",
      decision: { _tag: "Close" }
    },
    {
      name: "[H18] [H16] closes my copy if its claim id alone is listed as merged",
      entries: { [self]: mine, "1/a": entry(claim(5, [r2], { merged: [mineId, "1/1/z"] })) },
      running: "live",
      decision: { _tag: "Close" }
    },
    {
      name: "merges with an adopted copy, too",
      entries: { [self]: mine, "1/a": entry(adopted(4, [r2])) },
      running: "live",
      decision: { _tag: "Settle", survivor: held("1/a", adopted(4, [r2])) }
    },
    {
      name: "merges an adopted copy, too",
      entries: { [self]: entry(adopted(3, [r1])), "1/a": entry(adopted(5, [r2])) },
      running: "live",
      decision: { _tag: "Settle", survivor: held("1/a", adopted(5, [r2])) }
    },
    {
      name: "doesn't merge an adopted copy with a process",
      entries: { [self]: entry(adopted(3, [r1])), "1/a": entry(winner) },
      running: "live",
      decision: { _tag: "Stop" }
    },
    {
      name: "merges with the first of several copies",
      entries: { [self]: mine, "1/a": entry(winner), "1/b": entry(claim(6, [r3])) },
      running: "live",
      decision: { _tag: "Settle", survivor: held("1/b", claim(6, [r3])) }
    },
    {
      name: "[H30] keeps the copy with the earlier start if epochs are equal",
      entries: { [self]: mine, "1/z": entry(claim(3, [r2], { start: 999 })) },
      running: "live",
      decision: { _tag: "Settle", survivor: held("1/z", claim(3, [r2], { start: 999 })) }
    },
    {
      name: "[H8] doesn't merge with the claim of an earlier boot, since that copy is gone",
      entries: { [self]: entry(claim(4, [r1], { start: 1 })), "0/m": entry(claim(4, [r1])) },
      running: "live",
      gone: ["0/m"],
      decision: { _tag: "Renew", epoch: 5, registrations: [r1] }
    }
  ])
})

describe("decide R8: an orphaned claim that a live node has released", () => {
  const orphan = released(4, [r1])
  const handed = released(4, [r1], "1/b")
  check([
    {
      name: "[R8] waits if a living successor's claim isn't here yet",
      entries: { "1/a": entry(handed) },
      home: true,
      decision: undefined
    },
    {
      name: "[R8] waits also when an older claim of the successor is here",
      entries: { "1/a": entry(handed), "1/b": entry(released(2, [r1], "1/a")) },
      home: true,
      decision: undefined
    },
    {
      name: "[R8] waits also when claims of dead nodes are below",
      entries: { "1/a": entry(handed), "1/c": entry(claim(3, [r2])) },
      gone: ["1/c"],
      home: true,
      decision: undefined
    },
    {
      name: "[R8] without a successor: the home starts it from its spec",
      entries: { "1/a": entry(orphan) },
      home: true,
      decision: { _tag: "TakeOver", epoch: 5, registrations: [r1], from: orphan }
    },
    {
      name: "[R8] with a successor that is gone: the home starts it from its spec",
      entries: { "1/a": entry(handed) },
      gone: ["1/b"],
      home: true,
      decision: { _tag: "TakeOver", epoch: 5, registrations: [r1], from: handed }
    },
    {
      name: "[R8] with an earlier boot of the successor, which is gone: the home starts it from its spec",
      entries: { "1/a": entry(released(4, [r1], "1/b")), "2/b": entry(undefined, tombstone(1, [r2])) },
      gone: ["1/b"],
      home: true,
      decision: { _tag: "TakeOver", epoch: 5, registrations: [r1], from: handed }
    },
    ...[orphan, handed].map((claim): Case => ({
      name: `[H14] [R8] a node that isn't the home doesn't start it: successor ${claim.successor ?? "none"}`,
      entries: { "1/a": entry(claim) },
      gone: ["1/b"],
      home: false,
      decision: undefined
    })),
    {
      name: "[R8] released to me, but I have no copy: I start it if I am its home",
      entries: { "1/a": entry(released(4, [r1], self)) },
      home: true,
      decision: { _tag: "TakeOver", epoch: 5, registrations: [r1], from: released(4, [r1], self) }
    },
    {
      name: "[R8] released to me, but I have no copy: otherwise I say so, since all others wait for me (Decline)",
      entries: { "1/a": entry(released(4, [r1], self)), "1/c": entry(claim(3, [r2])) },
      gone: ["1/a", "1/c"],
      home: false,
      decision: { _tag: "Decline", epoch: 5, registrations: [r1, r2], from: released(4, [r1], self) }
    },
    {
      name: "[R8] once the successor has declined it, the home starts it",
      entries: { "1/a": entry(released(4, [r1], "1/b")), "1/b": entry(released(5, [r1])) },
      home: true,
      decision: { _tag: "TakeOver", epoch: 6, registrations: [r1], from: released(5, [r1]) }
    },
    {
      name: "[R8] released to me, but I have no copy, and a living one waits for me: I decline it",
      entries: { "1/a": entry(released(4, [r1], self)), "1/c": entry(claim(3, [r1])) },
      home: false,
      decision: { _tag: "Decline", epoch: 5, registrations: [r1], from: released(4, [r1], self) }
    },
    {
      name:
        "[R11] released to me, whose copy has continued below it: others had kept the claim for me, so my copy renews itself",
      entries: { "1/a": entry(released(4, [r1], self)), [self]: entry(claim(3, [r2])) },
      running: "live",
      decision: { _tag: "Renew", epoch: 5, registrations: [r1, r2] }
    },
    {
      name: "[H27] [R8] without a successor or a spec: the home writes a tombstone",
      entries: { "1/a": entry(claim(4, [r1], { mode: "released", spec: undefined })) },
      home: true,
      decision: { _tag: "DeleteOrphan", epoch: 4, registrations: [r1] }
    },
    {
      name: "[R8] my live copy below it waits for the successor's claim, to merge with it",
      entries: { "1/a": entry(handed), [self]: entry(claim(3, [r2])) },
      running: "live",
      home: true,
      decision: undefined
    },
    {
      name: "[H6] [R8] my live copy renews itself when the successor is gone",
      entries: { "1/a": entry(handed), [self]: entry(claim(3, [r2])) },
      running: "live",
      gone: ["1/b"],
      home: true,
      decision: { _tag: "Renew", epoch: 5, registrations: [r1, r2] }
    },
    {
      name: "[H7] [R8] my prepared copy of it serves, though the commit was lost and its holder's claim is first",
      entries: { "1/a": entry(released(6, [r1], self)), [self]: entry(prepared(5, [r1])) },
      running: "prepared",
      from: "1/a",
      decision: { _tag: "Renew", epoch: 7, registrations: [r1] }
    }
  ])
})

describe("decide R6: withdrawn moves, and claims in transit", () => {
  const moved = { "1/a": entry(released(6, [r1], "1/b")), "1/b": entry(claim(7, [r1])) }
  check([
    {
      name: "[H7] closes my prepared copy when the source has resumed above it and moved the process elsewhere",
      entries: { [self]: entry(prepared(5, [r1])), ...moved },
      running: "prepared",
      from: "1/a",
      decision: { _tag: "Close" }
    },
    {
      name: "[H7] closes it also when the source is gone since",
      entries: { [self]: entry(prepared(5, [r1])), ...moved },
      running: "prepared",
      gone: ["1/a"],
      from: "1/a",
      decision: { _tag: "Close" }
    },
    {
      name: "[H6] waits below another live copy while a living source may have released the name",
      entries: { [self]: entry(prepared(5, [r1])), "1/a": entry(claim(4, [r1])), "1/b": entry(claim(6, [r2])) },
      running: "prepared",
      from: "1/a",
      decision: undefined
    },
    {
      name: "[H6] waits for the claim of a living successor if the holder that released the name is gone",
      entries: { "1/a": entry(released(4, [r1], "1/b")) },
      gone: ["1/a"],
      home: true,
      decision: undefined
    }
  ])
})

describe("decide R8: released claims", () => {
  const by = held("1/a", claim(5, [r1, r2]))
  check([
    {
      name: "[H10] may be erased if a living claim supersedes them",
      entries: { [self]: entry(released(4, [r1])), "1/a": entry(by.claim) },
      decision: { _tag: "Erase", by }
    },
    {
      name: "[H16] stay if they have a registration that no other claim has",
      entries: { [self]: entry(released(4, [r1, r3])), "1/a": entry(by.claim) },
      decision: undefined
    },
    {
      name: "[H10] stay if only a lost claim supersedes them",
      entries: {
        [self]: entry(released(4, [r1])),
        "1/a": entry(claim(6, [r2])),
        "1/b": entry(claim(5, [r1]))
      },
      gone: ["1/b"],
      decision: undefined
    },
    {
      name: "[H10] may be erased if a living claim below the first supersedes them",
      entries: { [self]: entry(released(4, [r1])), "1/z": entry(claim(6, [r2])), "1/a": entry(by.claim) },
      decision: { _tag: "Erase", by }
    },
    {
      name: "[H10] don't include a superseded live claim, which is merged instead of erased",
      entries: { [self]: entry(claim(4, [r1])), "1/a": entry(claim(5, [r1])) },
      running: "live",
      decision: { _tag: "Settle", survivor: held("1/a", claim(5, [r1])) }
    }
  ])
})

// ---- properties

const registrations = [r1, r2, r3] as const
/** Two boots of this node, and three others; of two boots only the later one can be there. */
const sectionIds = [self, "0/m", "1/a", "1/b", "2/b"] as const

const someRegistrations = (mask: number): Array<string> => registrations.filter((_, i) => (mask & (1 << i)) !== 0)

const anyEntry = Schema.Struct({
  claim: Schema.Boolean,
  epoch: int(1, 5),
  start: int(1, 3),
  carries: int(1, 7),
  mode: Schema.Literals(["live", "live", "prepared", "released", "adopted"]),
  tombstone: int(0, 20),
  tombEpoch: int(1, 5),
  frozen: Schema.Boolean,
  /** The section that continues a released claim; none for 5 and above. */
  successor: int(0, 9)
})

const anySituation = Schema.Struct({
  entries: list(Schema.NullOr(anyEntry), 5, 5),
  gone: int(0, 31),
  home: Schema.Boolean,
  from: int(0, 5)
})

interface World {
  entries: Map<string, NameEntry>
  running: LocalState["running"]
  readonly gone: ReadonlySet<string>
  readonly home: boolean
  readonly from: string | undefined
}

const worldOf = ({ entries, from, gone, home }: typeof anySituation.Type): World => {
  const world: World = {
    entries: new Map(),
    running: "no",
    gone: new Set(sectionIds.filter((id, i) => id !== self && ((gone & (1 << i)) !== 0 || id === "0/m"))),
    home,
    from: sectionIds[from]
  }
  for (const [i, any] of entries.entries()) {
    if (any === null) continue
    const { carries, claim: has, epoch, frozen, mode, start, successor, tombstone: ended, tombEpoch } = any
    if (!has && ended > 7) continue
    const section = sectionIds[i]!
    const made = claim(epoch, someRegistrations(carries), {
      mode,
      start,
      spec: mode === "adopted" ? undefined : spec,
      successor: mode === "released" ? sectionIds[successor] : undefined
    })
    const over = ended === 0 || ended > 7 ? undefined : tombstone(tombEpoch, someRegistrations(ended))
    world.entries.set(section, entry(has ? made : undefined, over))
    if (section === self && has) {
      world.running = mode === "released" ? "no" : mode === "prepared" ? "prepared" : frozen ? "frozen" : "live"
    }
  }
  return world
}

const standingIn = (world: World): LocalState => ({
  self,
  isGone: (section) => world.gone.has(section),
  isHome: () => world.home,
  running: world.running,
  handoffSourceSection: world.from
})

const decideWorld = (world: World): Decision | undefined =>
  decide(viewOf(world.entries), world.entries.get(self), standingIn(world))

/**
 * Carries out a decision: writes the entry and updates the process. A surviving copy on another node answers `Settle`
 * at once.
 */
const perform = (world: World, decision: Decision): void => {
  const view = viewOf(world.entries)
  const own = world.entries.get(self)
  const mine = own?.claim
  const write = (claim: Claim | undefined, running: LocalState["running"]): void => {
    world.entries.set(self, entry(claim, own?.tombstone))
    world.running = running
  }
  const bury = (ended: ReadonlyArray<string>, epoch: number): void => {
    const before = own?.tombstone
    world.entries.set(
      self,
      entry(undefined, tombstone(Math.max(epoch, before?.epoch ?? 0), union(before?.registrations ?? [], ended)))
    )
    world.running = "no"
  }
  const serving = (claim: Claim): Claim["mode"] => claim.mode === "adopted" ? "adopted" : "live"
  switch (decision._tag) {
    case "Stop":
      return bury(mine!.registrations, mine!.epoch)
    case "Reregister":
      throw new Error("nothing has a lease here")
    case "DeleteOrphan":
      return bury(decision.registrations, decision.epoch)
    case "TakeOver": {
      const { epoch, from, registrations } = decision
      return write({ ...from, epoch, registrations, mode: "live", merged: [], successor: undefined }, "live")
    }
    case "Decline": {
      const { epoch, from, registrations } = decision
      return write({ ...from, epoch, registrations, mode: "released", successor: undefined }, "no")
    }
    case "Renew": {
      const { epoch, registrations } = decision
      return write({ ...mine!, epoch, registrations, mode: serving(mine!) }, "live")
    }
    case "GoLive":
      return write({ ...mine!, mode: "live" }, "live")
    case "Resume":
      return write({ ...mine!, epoch: decision.epoch, mode: serving(mine!) }, "live")
    case "Settle": {
      const { claim: theirs, section } = decision.survivor
      world.entries.set(
        section,
        entry({
          ...theirs,
          epoch: view.highestEpoch + 1,
          registrations: union(theirs.registrations, mine!.registrations),
          merged: [...theirs.merged, idOf(held(self, mine!))]
        }, world.entries.get(section)?.tombstone)
      )
      world.running = "frozen"
      return
    }
    case "Close":
      return write({ ...mine!, mode: "released", successor: view.claims[0]!.section }, "no")
    case "Erase":
      return write(undefined, "no")
  }
}

const serves = ({ claim }: Held): boolean => claim.mode === "live" || claim.mode === "adopted"

describe("the reconciliation of a name (`decide`), for any registry contents", () => {
  const options = { arbitrary: { runs: 1000 } }

  it.prop("doesn't depend on the order in which claims became known", [anySituation], ([situation]) => {
    const world = worldOf(situation)
    const first = decideWorld(world)
    assert.deepStrictEqual(decideWorld(world), first)
    const turned = viewOf([...world.entries].reverse())
    assert.deepStrictEqual(decide(turned, world.entries.get(self), standingIn(world)), first)
  }, options)

  it.prop(
    "[H6] [H13] [H14] takes over only as the home or the target of a move, and only what no present node runs",
    [anySituation],
    ([situation]) => {
      const world = worldOf(situation)
      const decision = decideWorld(world)
      if (decision?._tag !== "TakeOver" && decision?._tag !== "DeleteOrphan") return
      const { claims } = viewOf(world.entries)
      assert.isFalse(
        claims.some((held) => serves(held) && !world.gone.has(held.section)),
        "a live copy of a present node"
      )
      if (world.running === "prepared") return
      assert.isTrue(world.home)
      assert.strictEqual(world.running, "no")
      const { claim: { mode, successor }, section } = claims[0]!
      if (mode !== "released" || world.gone.has(section)) return
      const goesOn = successor !== undefined && !world.gone.has(successor) && successor !== self
      assert.isFalse(goesOn, "one that its successor goes on with")
    },
    options
  )

  it.prop(
    "[H5] [H16] [H17] raises epochs, never lowers them, and loses no registration",
    [anySituation],
    ([situation]) => {
      const world = worldOf(situation)
      const decision = decideWorld(world)
      const view = viewOf(world.entries)
      if (decision === undefined || !("epoch" in decision)) return
      const mine = world.entries.get(self)?.claim
      if (decision._tag === "DeleteOrphan") assert.strictEqual(decision.epoch, view.highestEpoch)
      else if (decision._tag === "Renew" && decision.epoch === mine!.epoch) {
        assert.isAbove(mine!.epoch, view.deletedEpoch)
        assert.isAbove(decision.registrations.length, mine!.registrations.length)
      } else assert.strictEqual(decision.epoch, view.highestEpoch + 1)
      if (!("registrations" in decision)) return
      const carried = decision.registrations
      for (const { claim, section } of view.claims) {
        // registrations of a living copy stay in its own claim until the conflict is resolved
        if (section !== self && !world.gone.has(section)) continue
        for (const registration of claim.registrations) assert.include(carried, registration)
      }
    },
    options
  )

  it.prop("[H3] stops only deleted instances, and adopted ones in a conflict", [anySituation], ([situation]) => {
    const world = worldOf(situation)
    const mine = world.entries.get(self)?.claim
    const ended = new Set([...world.entries.values()].flatMap(({ tombstone }) => tombstone?.registrations ?? []))
    const covered = mine !== undefined && mine.registrations.every((registration) => ended.has(registration))
    const ofProcesses = viewOf(world.entries).claims.flatMap(({ claim }) =>
      claim.mode === "adopted" ? [] : claim.registrations
    )
    const yields = mine?.mode === "adopted" && ofProcesses.some((id) => !mine.registrations.includes(id))
    assert.strictEqual(decideWorld(world)?._tag === "Stop", covered || yields)
  }, options)

  it.prop(
    "[H7] [H10] erases claims and starts prepared instances only when that is safe",
    [anySituation],
    ([situation]) => {
      const world = worldOf(situation)
      const decision = decideWorld(world)
      const mine = world.entries.get(self)?.claim
      if (decision?._tag === "Erase") {
        assert.isFalse(world.running === "live" || world.running === "frozen")
        assert.isFalse(world.gone.has(decision.by.section))
        assert.isTrue(supersedes(decision.by, held(self, mine!)))
      }
      if (decision?._tag === "GoLive") {
        assert.strictEqual(world.running, "prepared")
        const from = world.from
        const source = from === undefined ? undefined : world.entries.get(from)?.claim
        assert.isTrue(from === undefined || world.gone.has(from) || source?.mode === "released")
      }
      if (decision?._tag === "Close" && world.running !== "prepared") {
        const [top] = viewOf(world.entries).claims
        assert.include(top!.claim.merged, idOf(held(self, mine!)))
      }
      if (decision?._tag === "Settle") {
        assert.isBelow(compareClaims(decision.survivor, held(self, mine!)), 0)
        assert.isTrue(serves(decision.survivor) && !world.gone.has(decision.survivor.section))
      }
    },
    options
  )

  it.prop("converges: a few steps lead to a state that needs no further action", [anySituation], ([situation]) => {
    const world = worldOf(situation)
    const trace: Array<string> = []
    for (let step = 0; step < 6; step++) {
      const decision = decideWorld(world)
      if (decision === undefined) return
      trace.push(decision._tag)
      perform(world, decision)
    }
    assert.fail(trace.join(", "))
  }, options)

  it.prop(
    "[H6] [H16] leads nodes with the same knowledge to one live instance with every registration",
    [
      list(Schema.NullOr(anyEntry), 5, 5),
      int(0, 31),
      list(int(0, 4), 4, 12)
    ],
    ([any, gone, turns]) => {
      const start = worldOf({ entries: any, gone, home: false, from: 5 })
      // moves end by messages between two nodes, which this test doesn't have
      for (const [section, { claim, tombstone }] of start.entries) {
        if (claim?.mode === "prepared") start.entries.set(section, entry({ ...claim, mode: "live" }, tombstone))
      }
      // adds the claim of each living successor, above the released one and for the same registrations, since it was
      // prepared earlier
      for (const [section, { claim, tombstone }] of start.entries) {
        const successor = claim?.successor
        if (claim === undefined || successor === undefined || start.gone.has(successor)) continue
        const next = start.entries.get(successor)?.claim
        const goesOn = next !== undefined && next.mode !== "released" &&
          supersedes(held(successor, next), held(section, claim))
        if (!goesOn) start.entries.set(section, entry({ ...claim, successor: undefined }, tombstone))
      }
      const nodes = sectionIds.filter((id) => !start.gone.has(id) && !(id === "1/b" && start.entries.has("2/b")))
      const away = (id: string): boolean => !nodes.includes(id as never)
      const running = new Map<string, LocalState["running"]>()
      for (const id of nodes) {
        const mode = start.entries.get(id)?.claim?.mode
        running.set(id, mode === undefined || mode === "released" ? "no" : "live")
      }
      const before = viewOf(start.entries)
      const home = nodes[turns[0]! % nodes.length]
      const entries = start.entries
      const schedule = turns.slice(1).map((turn) => nodes[turn % nodes.length]!)
      for (let quiet = 0, step = 0; quiet < nodes.length; step++) {
        assert.isBelow(step, 100, "never at rest")
        const acting = schedule[step] ?? nodes[step % nodes.length]!
        const view = viewOf(entries)
        const decision = decide(view, entries.get(acting), {
          self: acting,
          isGone: away,
          isHome: () => acting === home,
          running: running.get(acting)!,
          handoffSourceSection: undefined
        })
        if (decision === undefined) {
          if (step >= schedule.length) quiet++
          continue
        }
        quiet = 0
        performAs(acting, entries, running, decision)
      }
      const after = viewOf(entries)
      const living = after.claims.filter((held) => serves(held) && !away(held.section))
      assert.isAtMost(living.length, 1)
      for (const { claim, section } of living) {
        assert.strictEqual(running.get(section), "live")
        assert.isAbove(claim.epoch, after.deletedEpoch)
        assert.strictEqual(after.claims[0]!.section, section)
      }
      // dead sections may be dropped now: their registrations are in living ones, or have ended with an adopted process
      const stands = after.claims.filter(({ section }) => !away(section))
      const carried = new Set([...stands.flatMap(({ claim }) => claim.registrations), ...after.deletedIds])
      for (const { claim } of before.claims) {
        for (const registration of claim.registrations) assert.isTrue(carried.has(registration), registration)
      }
    },
    options
  )
})

/** As `perform`, by any node. */
const performAs = (
  me: string,
  entries: Map<string, NameEntry>,
  running: Map<string, LocalState["running"]>,
  decision: Decision
): void => {
  const swap = (id: string): string => id === me ? self : id === self ? me : id
  const world: World = {
    entries: new Map([...entries].map(([id, value]) => [swap(id), value])),
    running: running.get(me)!,
    gone: new Set(),
    home: false,
    from: undefined
  }
  if (decision._tag === "Settle") {
    const mine = entries.get(me)!.claim!
    const { claim: theirs, section } = decision.survivor
    entries.set(
      section,
      entry({
        ...theirs,
        epoch: viewOf(entries).highestEpoch + 1,
        registrations: union(theirs.registrations, mine.registrations),
        merged: [...theirs.merged, idOf(held(me, mine))]
      }, entries.get(section)?.tombstone)
    )
    running.set(me, "frozen")
    return
  }
  perform(world, decision)
  entries.set(me, world.entries.get(self)!)
  running.set(me, world.running)
}

it("the section ids of one node differ only in the boot", () => assert.strictEqual(nodeOf("0/m"), nodeOf(self)))
