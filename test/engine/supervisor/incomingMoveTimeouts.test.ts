import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { IncomingMoveTimeouts } from "../../../src/supervisor/incomingMoveTimeouts.ts"
import type { LocalProcess } from "../../../src/process/localProcess.ts"
import { stub, timeParts } from "../../support/stubs.ts"

it.effect("an instance times out once, counted from its preparation, and is overdue only without its source's claim", () =>
  Effect.gen(function* () {
    const time = yield* timeParts
    const process = stub<LocalProcess>({
      status: "prepared",
      incomingMove: { preparedMs: 100, handoffSourceSection: "source" }
    })
    const timedOut: Array<number> = []
    const timeouts = new IncomingMoveTimeouts(
      stub({
        parts: {
          ...time,
          members: { backstopMs: 1000 },
          options: { handoffTimeoutMs: 300 },
          processes: { get: () => process }
        }
      }),
      () => timedOut.push(time.nowMs())
    )
    const isOverdue = (section: string) => timeouts.isOverdue(stub({ view: { claims: [{ section }] } }))
    yield* TestClock.adjust(500)
    expect([timeouts.awaits(process), timeouts.awaits(process), isOverdue("other")]).toEqual([true, true, false])
    yield* TestClock.adjust(2000)
    expect([timedOut, timeouts.awaits(process), isOverdue("other"), isOverdue("source")]).toEqual([
      [1100],
      false,
      true,
      false
    ])
  }))
