import { expect, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { TestClock } from "effect/testing"
import { ClosingProcesses } from "../../../src/node/closingProcesses.ts"
import type { LocalProcess } from "../../../src/process/localProcess.ts"
import { sectionId } from "../../../src/protocol/rules/ids.ts"
import { stub, timeParts, times } from "../../support/stubs.ts"

it.effect.each(
  [
    [300, 100, 200],
    [100, 300, 200],
    [100, 200, 300]
  ].map(([closeMs, ...tasksMs]) => ({ closeMs, tasksMs }))
)(
  "a name is marked until its close ($closeMs ms) and its tasks ($tasksMs ms) have ended",
  ({ closeMs, tasksMs }) =>
    Effect.gen(function* () {
      const { fork, nowMs } = yield* timeParts
      const writes: Array<[number, unknown]> = []
      const sections = {
        write: (_: string, mark: unknown) => writes.push([nowMs(), mark]),
        replica: { get: () => writes.at(-1)?.[1] }
      }
      const closing = new ClosingProcesses(stub({ fork, sections }))
      let closes = 0
      const process = stub<LocalProcess>({
        sworm: "s",
        name: "p",
        lifecycle: { close: () => Effect.map(Effect.sleep(closeMs!), () => closes++) }
      })
      closing.mark(process)
      times(2, () => fork(closing.close(process, "Unregistered")))
      for (const taskMs of tasksMs) closing.hold("s", "p", Effect.sleep(taskMs))
      expect(closing.closed("s", "p")).toBeDefined()
      yield* TestClock.adjust(1000)
      expect(writes).toEqual([[0, true], [300, undefined]])
      expect([closes, closing.closed("s", "p")]).toEqual([1, undefined])
    })
)

it.effect.each([
  { diesAtMs: 600, endMs: 750 },
  { diesAtMs: Infinity, endMs: 5000 }
])(
  "a wait for a name whose node dies at $diesAtMs ms ends at $endMs ms",
  ({ diesAtMs, endMs }) =>
    Effect.gen(function* () {
      const { nowMs } = yield* timeParts
      const directory = {
        changed: () => Effect.never,
        isGone: () => nowMs() >= diesAtMs,
        closing: { of: () => new Set([sectionId("a", 1)]) }
      }
      const wait = yield* Effect.forkChild(
        Effect.map(new ClosingProcesses(stub({ directory })).awaitFree("s", "p"), nowMs)
      )
      yield* TestClock.adjust(10_000)
      expect(yield* Fiber.join(wait)).toEqual(endMs)
    })
)
