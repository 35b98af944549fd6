// Durations are measured by clocks that nobody can set.
import { assert, it } from "@effect/vitest"
import { Clock, Context } from "effect"
import { Machine } from "../../../src/testing/simulation/Machine.ts"
import { Timeline } from "../../../src/testing/simulation/Timeline.ts"
import { exactMs, monotonicMs, wallMs } from "../../../src/util/time/clocks.ts"

it.each([3_600_000, -3_600_000])("[H30] only the wall clock jumps when the time is set by %i ms", (byMs) => {
  const machine = new Machine("a", new Timeline(1), 1)
  const clocks = [wallMs, monotonicMs, exactMs].map((of) => of(Context.get(machine.context, Clock.Clock)))
  const before = clocks.map((read) => read())
  machine.jump(byMs)
  assert.deepStrictEqual(clocks.map((read, at) => read() - before[at]!), [byMs, 0, 0])
})
