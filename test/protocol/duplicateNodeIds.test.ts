// Tests which of two runs of a node id takes part, from what each learns about the other.
import { assert, describe, it } from "@effect/vitest"
import {
  IdConflict,
  type IdConflictOutput,
  isSameIdReason,
  mustYield,
  type ReportedRun,
  type Run,
  sameIdReason
} from "../../src/protocol/rules/duplicateNodeIds.ts"

const member = (boot: number): Run => ({ boot, hasJoined: true })
const newcomer = (boot: number): Run => ({ boot, hasJoined: false })

describe("two running nodes with the same id that meet", () => {
  const cases: ReadonlyArray<readonly [what: string, self: Run, other: Run, isWithdrawn: boolean]> = [
    ["a newcomer gives way to a member", newcomer(2), member(1), true],
    ["a newcomer whose clock was set back gives way to a member", newcomer(1), member(2), true],
    ["a member stays when a newcomer arrives", member(1), newcomer(2), false],
    ["the earlier of two newcomers stays", newcomer(1), newcomer(2), false],
    ["the later of two newcomers gives way", newcomer(2), newcomer(1), true],
    ["the earlier of two members gives way, since others believe the later one", member(1), member(2), true],
    ["the later of two members stays", member(2), member(1), false]
  ]
  it.each(cases)("%s", (_, self, other, isWithdrawn) => {
    assert.strictEqual(mustYield(self, other), isWithdrawn)
    assert.strictEqual(mustYield(other, self), !isWithdrawn, "one of them goes on")
  })
})

describe("a node that learns of another node with its id", () => {
  const told = (change: Partial<ReportedRun> = {}): ReportedRun => ({
    boot: 9,
    status: "alive",
    address: "other:1",
    ...change
  })
  type Step = (contest: IdConflict) => ReadonlyArray<IdConflictOutput>
  const out: IdConflictOutput = { _tag: "StepOut" }
  const ask: IdConflictOutput = { _tag: "Ask", address: "other:1" }
  const comeIn = (above?: number): IdConflictOutput => ({ _tag: "ComeIn", above })
  const joined: Step = (contest) => {
    contest.onJoined()
    return []
  }
  const look: Step = (contest) => contest.onDialRoundEnded()
  const hear = (change?: Partial<ReportedRun>): Step => (contest) => contest.onReport(told(change))
  const refuse = (isHeard = false, atMs = 0): Step => (contest) => contest.onRejected(isHeard, atMs)
  const connect: Step = (contest) => {
    contest.onConnected()
    return []
  }
  const answer = (given: "Alive" | "Silent" | "Itself"): Step => (contest) => contest.onProbeResult(given)
  const meet = (run: Run): Step => (contest) => contest.onRunFound(run)

  const cases: ReadonlyArray<
    readonly [string, ReadonlyArray<Step>, ReadonlyArray<IdConflictOutput>, isWithdrawn: boolean]
  > = [
    ["does nothing if there is none", [look, look, look], [], false],
    ["ignores an earlier boot", [hear({ boot: 4 })], [], false],
    ["ignores updates about itself", [hear({ boot: 5 })], [], false],
    ["rejoins above a later boot that has left", [hear({ status: "left" })], [comeIn(9)], false],
    ["withdraws, and contacts a later boot that members consider alive", [hear()], [out, ask], true],
    ["rejoins if the other node doesn't answer", [hear(), answer("Silent")], [out, ask, comeIn(9)], false],
    ["rejoins if the other had this node's address", [hear(), answer("Itself")], [out, ask, comeIn(9)], false],
    ["stays out if the other node rejects it", [hear(), meet(member(9)), answer("Silent")], [out, ask], true],
    ["stays out if members are connected to the other node", [hear(), refuse(), answer("Silent")], [out, ask], true],
    ["rejoins if the other node is silent, even if it is reported again meanwhile", [
      hear(),
      hear(),
      answer("Silent")
    ], [
      out,
      ask,
      comeIn(9)
    ], false],
    ["waits for the members if the other node doesn't listen", [hear({ address: "" })], [out], true],
    ["rejoins when members report the other node as dead", [hear({ address: "" }), hear({ status: "dead" })], [
      out,
      comeIn(9)
    ], false],
    ["stays out if an earlier boot is dead and a later one alive", [hear(), hear({ boot: 7, status: "dead" })], [
      out,
      ask
    ], true],
    ["withdraws as a newcomer if a member rejects it", [refuse(true)], [out], true],
    ["joins as a newcomer once nobody has rejected it for two rounds", [
      refuse(),
      look,
      look,
      refuse(),
      look,
      look,
      look
    ], [
      out,
      comeIn()
    ], false],
    ["stays in if one member rejects it and others are connected to it", [joined, refuse(true)], [], false],
    ["stays in if all members reject it for a moment", [joined, refuse(), refuse(false, 999)], [], false],
    ["withdraws if all members reject it for a second", [joined, refuse(), refuse(false, 1000)], [out], true],
    [
      "stays in if a member has connected to it during that second",
      [joined, refuse(), connect, refuse(false, 1000)],
      [],
      false
    ],
    [
      "rejoins as a member if a later boot doesn't answer",
      [joined, hear(), answer("Silent")],
      [out, ask, comeIn(9)],
      false
    ],
    ["withdraws as a member for a boot that advertises the same address", [joined, hear(), answer("Itself")], [
      out,
      ask
    ], true]
  ]
  it.each(cases)("%s", (_, steps, outputs, isWithdrawn) => {
    const contest = new IdConflict(5)
    assert.deepStrictEqual(steps.flatMap((step) => step(contest)), outputs)
    assert.strictEqual(contest.isWithdrawn, isWithdrawn)
  })

  it("counts as displaced if it was a member, until it has rejoined", () => {
    const newcomer = new IdConflict(5)
    newcomer.onRejected(false, 0)
    assert.isFalse(newcomer.isDisplaced)
    const contest = new IdConflict(5)
    contest.onJoined()
    contest.onReport(told())
    assert.isTrue(contest.isDisplaced)
    contest.onReport(told({ status: "left" }))
    contest.onRenewed(10)
    contest.onJoined()
    assert.isFalse(contest.isDisplaced)
    assert.deepStrictEqual(contest.onReport(told()), [], "it is above that one now")
  })
})

it("a rejection because of the same id is recognised by its text, even if that was cut", () => {
  const id = "x".repeat(128)
  assert.isTrue(isSameIdReason(sameIdReason("a"), "a"))
  assert.isTrue(isSameIdReason(sameIdReason(id).slice(0, 123), id))
  for (const other of ["", "two nodes", sameIdReason("b"), "the nodes belong to different clusters"]) {
    assert.isFalse(isSameIdReason(other, "a"), other)
  }
})
