import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { RejectedOffers } from "../../../src/handoff/rejectedOffers.ts"
import type { LocalProcess } from "../../../src/process/localProcess.ts"
import { sectionId } from "../../../src/protocol/rules/ids.ts"
import { stub, timeParts } from "../../support/stubs.ts"

const [a, b] = [sectionId("a", 1), sectionId("b", 1)]
const process = stub<LocalProcess>({ type: {} })
const pickFirst = (excluded: ReadonlyArray<string>) => ["a", "b"].find((id) => !excluded.includes(id))
const setUp = Effect.map(timeParts, ({ nowMs }) => {
  const present = [{ id: "a", boot: 1 }, { id: "b", boot: 1 }]
  return {
    present,
    offers: new RejectedOffers(
      stub({ hosts: { at: () => ({}), own: () => ({}) }, parts: { nowMs, members: { view: () => ({ present }) } } })
    )
  }
})

it.effect("all processes avoid an unresponsive node for 20 seconds", () =>
  Effect.gen(function* () {
    const { offers } = yield* setUp
    offers.record(process, a, "Unreachable", "")
    yield* TestClock.adjust(19_999)
    expect(offers.pickTarget(stub({}), pickFirst)).toEqual("b")
    yield* TestClock.adjust(1)
    expect([offers.pickTarget(stub({}), pickFirst), offers.pickTarget(process, pickFirst)]).toEqual(["a", "b"])
  }))

it.effect.each(["Encoding", "StateTooLarge"] as const)(
  "a rejection for %s isn't retried until it is cleared",
  (reason) =>
    Effect.gen(function* () {
      const { offers } = yield* setUp
      offers.record(process, b, "Refused", "temporary")
      offers.record(process, a, reason, "permanent")
      expect([offers.permanentReason(process), offers.pickTarget(process, pickFirst)]).toEqual(["permanent", "b"])
      offers.clear()
      expect(offers.pickTarget(process, pickFirst)).toEqual("a")
    })
)

it.effect("failures count against a node until it restarts, and being busy doesn't count", () =>
  Effect.gen(function* () {
    const { offers, present } = yield* setUp
    offers.record(process, a, "Refused", "")
    offers.record(process, b, "Busy", "")
    offers.recordAcquireFailures(process, ["a"])
    expect([offers.rejectingMembers(process), offers.hasFailedToAcquire(process, "a")]).toEqual([["a"], true])
    present[0] = { id: "a", boot: 2 }
    expect([offers.rejectingMembers(process), offers.hasFailedToAcquire(process, "a")]).toEqual([[], false])
  }))

it.effect("a leave counts only the refusals since its beginning, and silence is no refusal", () =>
  Effect.gen(function* () {
    const [{ offers }, { nowMs }] = [yield* setUp, yield* timeParts]
    offers.record(process, a, "Refused", "")
    yield* TestClock.adjust(1)
    const beganMs = nowMs()
    offers.record(process, b, "Unreachable", "")
    expect(offers.wasRefusedSince(process, beganMs)).toBe(false)
    offers.record(process, a, "Refused", "")
    offers.clear()
    expect(offers.wasRefusedSince(process, beganMs)).toBe(true)
  }))
