import { expect, it } from "@effect/vitest"
import { decodeDedup, encodeDedup, withoutLapsedCalls } from "../../../../src/process/image/dedupTable.ts"
import { STREAM } from "../../../../src/protocol/wire/callFrames.ts"
import { sectionId } from "../../../../src/protocol/rules/ids.ts"
import { stub } from "../../../support/stubs.ts"

const caller = sectionId("a", 1)
const call = { caller, seq: 1, deadlineMs: 1500, reply: [-1] }
const encode = (answered: Array<typeof call>, isForFailover = false) =>
  encodeDedup<undefined>(stub({ dispatch: { calls: {} }, nowMs: () => 1000 }), "s", "p", undefined, {
    answered,
    watermarks: [[caller, 1]],
    isForFailover
  })

it("a response keeps its remaining time on another clock, and lapses after that time", () => {
  expect(decodeDedup(encode([call, { ...call, deadlineMs: 0 }]), 20)).toEqual({
    calls: [{ ...call, deadlineMs: 520 }, { ...call, deadlineMs: 20 }],
    casts: [],
    watermarks: [[caller, 1]]
  })
  expect([499, 500].map((ageMs) => decodeDedup(withoutLapsedCalls(encode([call]), ageMs), 0).calls.length)).toEqual([
    1,
    0
  ])
})

it("an open stream is retried after a move, and has an unknown outcome after a failover", () => {
  const streams = [{ ...call, reply: [STREAM] }]
  expect(decodeDedup(encode(streams), 0).calls).toEqual([])
  expect(String(decodeDedup(encode(streams, true), 0).calls[0]!.reply)).toContain("OutcomeUnknown")
})
