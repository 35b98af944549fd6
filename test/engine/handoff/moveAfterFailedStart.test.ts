import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { moveAfterFailedStart } from "../../../src/handoff/moveAfterFailedStart.ts"
import type { Core } from "../../../src/node/core.ts"
import type { LocalProcess } from "../../../src/process/localProcess.ts"
import { sectionId } from "../../../src/protocol/rules/ids.ts"
import { stub, timeParts } from "../../support/stubs.ts"

it.effect.each([
  { tried: [], reason: "Refused", untilMs: 99, ruledOut: ["self", "source"] },
  { tried: ["source"], reason: "Refused", untilMs: 99, ruledOut: ["source", "self", "third"] },
  { tried: [], reason: "Busy", untilMs: 51, ruledOut: ["self"] },
  { tried: ["self"], reason: "Busy", untilMs: 50, ruledOut: ["self", "source"] }
])(
  "a move that fails as $reason with the deadline $untilMs rules out $ruledOut",
  ({ reason, ruledOut, tried, untilMs }) =>
    Effect.gen(function* () {
      const events: Array<unknown> = []
      const core = stub<Core>({
        nodeSelector: { pickOtherNode: () => ({ id: "third" }) },
        parts: {
          ...yield* timeParts,
          node: { id: "self" },
          members: { view: () => ({ present: [{ id: "source", boot: 1 }] }) }
        }
      })
      const process = stub<LocalProcess>({
        sworm: "s",
        name: "p",
        type: {},
        isUnstartedAfterMove: true,
        incomingMove: { recordFailedStart: (nodes: unknown) => events.push(nodes) },
        lifecycle: { freeze: () => {}, resume: () => events.push("resumed") }
      })
      moveAfterFailedStart(
        core,
        stub({ move: () => Effect.fail({ reason, message: "" }) }),
        process,
        stub({ tried, untilMs, from: sectionId("source", 1) })
      )
      yield* TestClock.adjust(50)
      expect(events.slice(-2)).toEqual([ruledOut, "resumed"])
    })
)
