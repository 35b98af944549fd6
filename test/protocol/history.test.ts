import { describe, expect, it } from "vitest"
import type { Claim, Held } from "../../src/protocol/rules/claims.ts"
import { historyOf, type HistoryReport, type HolderChange, reportOf } from "../../src/protocol/rules/history.ts"
import { sectionId } from "../../src/protocol/rules/ids.ts"
import { processReport } from "../../src/messaging/requests/messages/reports.ts"

const [A, B] = [sectionId("a", 1), sectionId("b", 1)]

const held = (section: string, epoch: number, continuityMs: number, startMs = continuityMs): Held => ({
  section,
  claim: { epoch, start: startMs * 1024, continuity: continuityMs * 1024 } as Claim
})
const change = (atMs: number, before: Held | undefined, after: Held | undefined, endReason?: string): HolderChange => ({
  atMs,
  before,
  after,
  endReason
})
const seenOn = (section: string, ...changes: ReadonlyArray<HolderChange>): ReadonlyArray<HistoryReport> =>
  changes.flatMap((one) => reportOf(one, section) ?? [])

describe("the history of a name", () => {
  const [first, moved, again] = [held(A, 5, 10_000), held(B, 6, 10_000), held(B, 7, 30_000, 10_000)]

  it("has the times of the nodes where each event happened, whichever nodes are asked", () => {
    const onA = seenOn(A, change(10_003, undefined, first), change(20_050, first, moved), change(30_010, moved, again))
    const onB = seenOn(B, change(10_020, undefined, first), change(20_000, first, moved), change(30_001, moved, again))
    const told = [
      { atMs: 10_003, what: 'started on "a"' },
      { atMs: 20_000, what: 'moved from "a" to "b"' },
      { atMs: 30_001, what: 'started again on "b"' }
    ]
    expect(historyOf([...onA, ...onB], again.claim)).toEqual(told)
    expect(historyOf([...onB, ...onA].reverse(), again.claim)).toEqual(told)
  })

  it("has the true time of a start even if only a node is left that learned of it late", () => {
    const late = seenOn(B, change(90_000, undefined, first))
    expect(historyOf(late, first.claim)).toEqual([{ atMs: 10_000, what: 'started; later on "a"' }])
    const witnessed = seenOn(B, change(10_400, undefined, first))
    expect(historyOf([...late, ...witnessed], first.claim)).toEqual([{
      atMs: 10_000,
      what: 'started on "a"'
    }])
  })

  it("begins with the registration if no earlier event is known, and ends with the deletion", () => {
    const seen = seenOn(B, change(30_001, moved, again), change(40_000, again, undefined, "Unregistered"))
    expect(historyOf(seen, again.claim).map(({ what }) => what)).toEqual([
      "registered",
      'started again on "b"',
      "ended: Unregistered (its name was freed by a request)"
    ])
    expect(historyOf([], again.claim)).toEqual([{ atMs: 10_000, what: "registered" }])
    expect(historyOf([], undefined)).toEqual([])
  })

  it("is limited to 100 events, also in a report to another node", () => {
    const many = Array.from({ length: 300 }, (_, i) => change(i, held(A, i + 1, 0), held(A, i + 2, 0)))
    const accounts = seenOn(A, ...many)
    expect(historyOf(accounts, undefined)).toHaveLength(100)
    expect(processReport.decode(processReport.encode({ waiting: 0, status: undefined, accounts })).accounts).toEqual(
      accounts.slice(-100)
    )
    expect(() => processReport.decode([0, null, [["x"]]])).toThrow("Expected a count")
  })
})
