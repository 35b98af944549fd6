// Records of durable names: what a write makes of them, and their format.
import { assert, describe, it } from "vitest"
import type { Claim } from "../../src/protocol/rules/claims.ts"
import { NO_EXTRAS } from "../../src/protocol/rules/claimExtras.ts"
import {
  applyWrite,
  combineWrites,
  decodeDurableName,
  DELETION_RETENTION_MS,
  dueAt,
  type DurableName,
  encodeDurableName,
  hasEndedByForce,
  type NameWrite
} from "../../src/protocol/rules/durableNames.ts"
import { toLapseMarker } from "../../src/protocol/rules/ids.ts"
import { seededRandom } from "../../src/protocol/rules/random.ts"
import { BadFrame } from "../../src/protocol/wire/decoders.ts"

const [A, B] = ["1/a", "2/b"]

const claim = (epoch: number, ...registrations: ReadonlyArray<string>): Claim => ({
  epoch,
  start: 1,
  registrations,
  mode: "live",
  merged: [],
  continuity: 1,
  spec: { type: "Room", args: {}, restart: "transient" },
  metadata: undefined,
  groups: [],
  successor: undefined,
  extras: undefined
})
const running = (holder: string, epoch: number, ...registrations: ReadonlyArray<string>): NameWrite => ({
  ...{ holder, atMs: 0, claim: claim(epoch, ...registrations), ended: [], deletedEpoch: 0 }
})
const ending = (holder: string, epoch: number, ...ended: ReadonlyArray<string>): NameWrite => ({
  ...{ holder, atMs: 0, claim: undefined, ended, deletedEpoch: epoch }
})
const after = (...writes: ReadonlyArray<NameWrite>): DurableName =>
  writes.reduce<DurableName | undefined>((before, write) => applyWrite(before, write)[0], undefined)!

describe("a process with pending sends (hasSends)", () => {
  const marked: NameWrite = {
    ...running(A, 5, "1"),
    claim: { ...claim(5, "1"), extras: { ...NO_EXTRAS, hasSends: true } }
  }

  it.each([
    ["its deletion is stored", true, [marked, ending(A, 5, "1")], []],
    ["only a tombstone has its deletion", true, [marked], ["1"]],
    ["its next registration is stored before its deletion", true, [marked, running(B, 6, "2")], []],
    ["it runs elsewhere", false, [marked, running(B, 6, "1")], []],
    ["its flag was removed before its deletion", false, [marked, running(A, 5, "1"), ending(A, 5, "1")], ["1"]]
  ])("counts as forcibly deleted if %s: %s", (_, isForced, writes, deletedIds) => {
    assert.strictEqual(hasEndedByForce(after(...writes), deletedIds, -1), isForced)
  })

  it.each([true, false])("keeps the flag until the next write without mayBeOutdated: %s", (mayBeOutdated) => {
    const { claim } = after(marked, { ...running(B, 6, "1"), mayBeOutdated })
    assert.strictEqual(claim?.extras?.hasSends === true, mayBeOutdated)
  })
})

describe("a record with a timer of another instance", () => {
  const timed = (write: NameWrite, atMs: number): NameWrite => {
    const timers = [{ id: "ring", atMs, everyMs: undefined, tag: "Ring", payload: null }]
    return { ...write, claim: { ...write.claim!, extras: { ...NO_EXTRAS, timers } } }
  }
  const current = running(B, 6, "1")
  const outdated = { ...current, mayBeOutdated: true }

  it.each([
    ["stays due while the writer may be outdated", [outdated, outdated], 500],
    ["stays due before a later timer of that writer", [timed(outdated, 900)], 500],
    ["is due for an earlier timer of that writer", [timed(outdated, 100)], 100],
    ["is no longer due once the writer has stored a row without timers", [outdated, current], undefined]
  ])("%s", (_, writes, dueMs) => {
    assert.strictEqual(dueAt(after(timed(running(A, 5, "1"), 500), ...writes).claim!, 0), dueMs)
  })
})

describe("writing to a durable name's record", () => {
  it.each([
    ["the first claim", [], running(A, 5, "1"), "written", 5],
    ["a change by the same instance", [running(A, 5, "1")], running(A, 5, "1"), "written", 5],
    ["a higher epoch of another instance", [running(A, 5, "1")], running(B, 6, "1"), "written", 6],
    ["the same epoch of another instance", [running(A, 5, "1")], running(B, 5, "1"), "outdated", 5],
    ["a lower epoch", [running(A, 5, "1")], running(B, 4, "1"), "outdated", 5],
    [
      "a deleted registration, at any epoch",
      [running(A, 5, "1"), ending(A, 5, "1")],
      running(B, 9, "1"),
      "ended",
      undefined
    ],
    ["a registration after a deletion", [running(A, 5, "1"), ending(A, 5, "1")], running(B, 6, "2"), "written", 6],
    [
      "a claim with one registration left",
      [running(A, 5, "1"), ending(A, 5, "1")],
      running(B, 6, "1", "2"),
      "written",
      6
    ],
    ["the deletion of another registration", [running(A, 5, "1")], ending(B, 4, "0"), "written", 5],
    ["its expiry", [running(A, 5, "1")], ending(A, 5, toLapseMarker("1")), "written", undefined],
    ["its expiry after a failover", [running(B, 6, "1")], ending(A, 5, toLapseMarker("1")), "written", 6],
    ["its expiry and its deletion", [running(B, 6, "1")], ending(A, 5, toLapseMarker("1"), "1"), "written", undefined],
    ["a failover after its expiry", [ending(A, 5, toLapseMarker("1"))], running(B, 6, "1"), "ended", undefined],
    ["its deletion by a node with an older view", [running(A, 5, "1")], ending(B, 3, "1"), "written", undefined]
  ])("gives the expected outcome and epoch for %s", (_, before, write, outcome, epoch) => {
    const [record, became] = applyWrite(before.length === 0 ? undefined : after(...before), write)
    assert.strictEqual(became, outcome)
    assert.strictEqual(record.claim?.epoch, epoch)
  })

  it("forgets deletions after a week", () => {
    const ended = after(running(A, 5, "1"), ending(A, 5, "1"))
    const later = applyWrite(ended, { ...running(B, 6, "2"), atMs: DELETION_RETENTION_MS })
    assert.deepStrictEqual(later[0].ended, [])
  })

  it("gives the same record, whether writes of a node are combined or not", () => {
    for (let seed = 1; seed <= 300; seed++) {
      const random = seededRandom(seed)
      const pick = (n: number): number => Math.floor(random() * n)
      let [epoch, registration, hasEnded] = [5, 1, false]
      // a name that has ended is registered anew, above the epoch of its end
      const write = (): NameWrite => {
        if (!hasEnded && pick(3) === 0) {
          hasEnded = true
          return ending(A, epoch, `${registration}`)
        }
        epoch += hasEnded ? 1 : pick(2)
        registration += hasEnded ? 1 : 0
        hasEnded = false
        return running(A, epoch, `${registration}`)
      }
      const before = pick(2) === 0 ? undefined : after(running(B, 3 + pick(5), "1"))
      const writes = Array.from({ length: 1 + pick(4) }, write)
      const alone = writes.reduce<DurableName | undefined>((record, one) => applyWrite(record, one)[0], before)!
      const together = applyWrite(before, writes.reduce(combineWrites))[0]
      // a claim in between may have been written before its registration ended
      assert.deepStrictEqual(together.claim, alone.claim, `seed ${seed}`)
      assert.sameDeepMembers([...together.ended], [...alone.ended], `seed ${seed}`)
    }
  })
})

describe("a durable name's record", () => {
  it("decodes to what was written, and invalid data is rejected", () => {
    const { owner: _, ...record } = after(ending(A, 5, "1"), running(B, 6, "2", "#6"))
    assert.deepStrictEqual(decodeDurableName(encodeDurableName(record)), record)
    assert.throws(() => decodeDurableName(Uint8Array.of(1, 2, 3)))
    assert.throws(() => decodeDurableName(encodeDurableName({ ...record, holder: 7 as unknown as string })), BadFrame)
  })

  it("that was stored without a life gets the number of its epoch", () => {
    const { claim } = decodeDurableName(encodeDurableName(after(running(B, 6, "2"))))
    assert.deepStrictEqual(claim?.registrations, ["2", "#6"])
  })

  it("is due for its next timer, or when nobody renews its lease", () => {
    const timer = { id: "t", tag: "Say", payload: null }
    const withTimers = (...timers: ReadonlyArray<{ readonly atMs: number; readonly everyMs?: number }>): Claim => ({
      ...claim(1, "1"),
      extras: { ...NO_EXTRAS, timers: timers.map((one) => ({ ...timer, everyMs: undefined, ...one })) }
    })
    assert.strictEqual(dueAt(claim(1, "1"), 1000), undefined)
    assert.strictEqual(dueAt(withTimers({ atMs: 500 }), 1000), 500)
    assert.strictEqual(dueAt(withTimers({ atMs: 9000 }, { atMs: 500, everyMs: 1000 }), 1000), 1500)
    assert.strictEqual(dueAt({ ...claim(1, "1"), extras: { ...NO_EXTRAS, leaseMs: 700 } }, 1000), 1700)
  })
})
