// PROTOCOL R9 and R10: which data of a dead node, and which tombstones, can be dropped, and the marks of dropped
// sections.
import { assert, describe, it } from "@effect/vitest"
import { type Claim, type NameEntry, type Tombstone, viewOf } from "../../src/protocol/rules/claims.ts"
import {
  covers,
  type DeadSections,
  isTombstoneUnneeded,
  neededPartOfDeadEntry
} from "../../src/protocol/rules/garbageCollection.ts"
import type { SectionId } from "../../src/protocol/rules/ids.ts"
import { Replica } from "../../src/protocol/rules/replica.ts"

const [dead, living, other]: [SectionId, SectionId, SectionId] = ["1/a", "1/b", "1/c"]

const claim = (epoch: number, registrations: ReadonlyArray<string>, mode: Claim["mode"] = "live"): Claim => ({
  epoch,
  start: 1,
  registrations,
  mode,
  merged: [],
  continuity: 1,
  spec: undefined,
  metadata: undefined,
  groups: []
})

const tombstone = (epoch: number, registrations: ReadonlyArray<string>): Tombstone => ({
  epoch,
  registrations,
  reason: "Unregistered"
})

const entry = (claim?: Claim, tombstone?: Tombstone): NameEntry => ({ claim, tombstone })

const graveyard = (discharged = false): DeadSections => ({
  isGone: (section) => section === dead,
  isDischarged: () => discharged
})

type Told = ReadonlyArray<readonly [SectionId, NameEntry]>

describe("the cleanup of a dead node's registry entries", () => {
  const cases: ReadonlyArray<readonly [what: string, dead: NameEntry, others: Told, expected: string]> = [
    ["[R9] keeps a claim that nobody has taken over", entry(claim(5, ["r"])), [], "Claim"],
    [
      "[R9] drops a claim that a living one supersedes",
      entry(claim(5, ["r"])),
      [[living, entry(claim(6, ["r"]))]],
      "Nothing"
    ],
    ["[R9] keeps a claim above the living one", entry(claim(7, ["r"])), [[living, entry(claim(6, ["r"]))]], "Claim"],
    [
      "[R9] [H16] keeps a claim with a registration that the living one lacks",
      entry(claim(5, ["r", "s"])),
      [[living, entry(claim(6, ["r"]))]],
      "Claim"
    ],
    [
      "[R9] [H10] keeps a claim that only a prepared one supersedes, since the move may be undone",
      entry(claim(5, ["r"])),
      [[living, entry(claim(6, ["r"], "prepared"))]],
      "Claim"
    ],
    ["[R9] [H4] keeps a tombstone that exists nowhere else", entry(undefined, tombstone(5, ["r"])), [], "Tombstone"],
    [
      "[R9] [H4] keeps a tombstone with more registrations than the living ones have",
      entry(undefined, tombstone(5, ["r", "s"])),
      [[living, entry(undefined, tombstone(5, ["r"]))]],
      "Tombstone"
    ],
    [
      "[R9] [H17] keeps a tombstone with a higher epoch than the living ones",
      entry(undefined, tombstone(6, ["r"])),
      [[living, entry(undefined, tombstone(5, ["r"]))]],
      "Tombstone"
    ],
    [
      "[R9] drops a tombstone that living ones cover together",
      entry(undefined, tombstone(5, ["r", "s"])),
      [[living, entry(undefined, tombstone(5, ["r"]))], [other, entry(undefined, tombstone(4, ["s"]))]],
      "Nothing"
    ],
    [
      "[R9] [H17] keeps the epoch of a covered claim above the living tombstones'",
      entry(claim(6, ["r"])),
      [[living, entry(undefined, tombstone(5, ["r"]))]],
      "Tombstone"
    ]
  ]
  const leftOf = (mine: NameEntry, others: Told, discharged = false) => {
    const all: Told = [[dead, mine], ...others]
    return neededPartOfDeadEntry(all, viewOf(all), dead, mine, graveyard(discharged))._tag
  }
  it.each(cases)("%s", (_, mine, others, expected) => assert.strictEqual(leftOf(mine, others), expected))

  it("[R9] drops a tombstone that a peer has copied before it dropped the section", () =>
    assert.strictEqual(leftOf(entry(undefined, tombstone(5, ["r"])), [], true), "Nothing"))
})

describe("a tombstone", () => {
  const mine = tombstone(5, ["r"])
  const cases: ReadonlyArray<readonly [what: string, others: Told, expected: boolean]> = [
    ["[R10] is dropped if nothing else of the name is left", [], true],
    ["[R10] is dropped beside a later registration with a higher epoch", [[other, entry(claim(6, ["s"]))]], true],
    [
      "[R10] [H17] is kept beside a later registration without a higher epoch",
      [[other, entry(claim(5, ["s"]))]],
      false
    ],
    ["[R10] [H4] is kept if it covers a claim", [[other, entry(claim(9, ["r"]))]], false],
    ["[R10] is dropped beside another living one", [[other, entry(undefined, tombstone(5, ["r"]))]], true],
    ["[R10] [H4] is kept beside a dead node's", [[dead, entry(undefined, tombstone(5, ["r"]))]], false]
  ]
  it.each(cases)("%s", (_, others, expected) => {
    const all: Told = [[living, entry(undefined, mine)], ...others]
    assert.strictEqual(isTombstoneUnneeded(all, viewOf(all), mine, graveyard()), expected)
  })
})

describe("deleted registrations among a dead node's entries", () => {
  const ends = tombstone(5, ["r"])
  const cases: ReadonlyArray<readonly [what: string, mine: NameEntry, others: Told, expected: boolean]> = [
    ["cover nothing if nothing else is known", entry(undefined, ends), [], false],
    ["don't cover that section's own claim", entry(claim(5, ["r"]), ends), [], false],
    ["cover a claim in another section", entry(undefined, ends), [[other, entry(claim(9, ["r"]))]], true],
    ["cover a claim of another registration at the same epoch", entry(undefined, ends), [[
      other,
      entry(claim(5, ["s"]))
    ]], true],
    ["don't cover a later registration", entry(undefined, ends), [[other, entry(claim(6, ["s"]))]], false]
  ]
  it.each(cases)("%s", (_, mine, others, expected) => {
    const all: Told = [[dead, mine], ...others]
    assert.strictEqual(covers(all, viewOf(all), ends, dead), expected)
  })
})

describe("a dead node's dropped registry section", () => {
  const dropped = () => {
    const writer = new Replica(dead, () => {})
    writer.write("key", "value")
    const deltas = () => writer.deltasFor(new Map(), 1000)
    const reader = new Replica(living, () => {})
    for (const delta of deltas()) reader.apply(delta)
    reader.bury(dead)
    return { reader, deltas }
  }

  it("[R9] isn't stored again when a peer still sends it", () => {
    const { deltas, reader } = dropped()
    for (const delta of deltas()) assert.isTrue(reader.apply(delta))
    assert.strictEqual(reader.version(dead), 0)
    assert.isUndefined(reader.get(dead, "key"))
  })

  it("[R9] [R14] is stored again when its node turns out to be alive", () => {
    const { deltas, reader } = dropped()
    reader.exhume(dead)
    for (const delta of deltas()) reader.apply(delta)
    assert.strictEqual(reader.get(dead, "key"), "value")
  })
})
