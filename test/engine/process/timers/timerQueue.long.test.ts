// The alarms of timers ring in order, once and on time. Cancelled and replaced ones don't ring.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Schema } from "effect"
import { TestClock } from "effect/testing"
import type { LocalProcess } from "../../../../src/process/localProcess.ts"
import * as TimerQueues from "../../../../src/process/timers/queue.ts"
import { makeSetClock } from "../../setClock.ts"

const processOf = (fire: (id: string) => unknown, mayFireTimer = (): boolean => true): LocalProcess =>
  ({ timerScheduler: { fire, mayFireTimer } }) as unknown as LocalProcess

const times = (byId: Readonly<Record<string, number>>): Map<string, number> => new Map(Object.entries(byId))

const upTo = (maximum: number) => Schema.Int.check(Schema.isBetween({ minimum: 0, maximum }))

describe("the queue of timers", () => {
  it("respects timers that are set or cancelled while another timer fires", () => {
    const { alarms, clock, runTo } = makeSetClock()
    const queue = new TimerQueues.TimerQueue(alarms, () => clock.nowMs)
    const fired: Array<string> = []
    const atMs = clock.nowMs + 10
    const process = processOf((id) => fired.push(id) === 1 && queue.replace(process, times({ first: atMs + 5 })))
    queue.replace(process, times({ first: atMs, second: atMs + 1 }))
    runTo(atMs + 100)
    assert.deepStrictEqual([fired, alarms.nextMs], [["first", "first"], Infinity])
  })

  const Step = Schema.Struct({
    what: Schema.Literals(["set", "cancel", "cancel all", "busy", "wait"]),
    process: upTo(2),
    id: Schema.Literals(["a", "b", "c"]),
    ms: upTo(300)
  })

  it.prop(
    "fires each timer once, in order and on time, and tries again for a busy process",
    [Schema.Array(Step).check(Schema.isMinLength(40))],
    ([steps]) => {
      const { alarms, clock, runTo } = makeSetClock()
      const queue = new TimerQueues.TimerQueue(alarms, () => clock.nowMs)
      const problems: Array<string> = []
      const models = [0, 1, 2].map(() => ({ due: new Map<string, number>(), busyUntilMs: -Infinity }))
      const processes = models.map((model) =>
        processOf((id) => {
          const { busyUntilMs, due } = model
          const dueMs = due.get(id) ?? Infinity
          if (clock.nowMs < Math.max(dueMs, busyUntilMs)) problems.push(`${id} is early or cancelled`)
          if (clock.nowMs > (dueMs > busyUntilMs ? dueMs : busyUntilMs + 100)) problems.push(`${id} is late`)
          if (dueMs > Math.min(...due.values())) problems.push(`${id} has overtaken another timer`)
          due.delete(id)
        }, () => model.busyUntilMs < Infinity)
      )
      for (const { id, ms, process, what } of steps) {
        const model = models[process]!
        if (what === "wait") runTo(clock.nowMs + ms)
        else if (what === "busy") model.busyUntilMs = model.busyUntilMs === Infinity ? clock.nowMs : Infinity
        else {
          if (what === "set") model.due.set(id, clock.nowMs + ms)
          else if (what === "cancel") model.due.delete(id)
          else model.due.clear()
          queue.replace(processes[process]!, what === "cancel all" ? undefined : new Map(model.due))
        }
        assert.strictEqual(alarms.nextMs < Infinity, models.some(({ due }) => due.size > 0))
      }
      for (const model of models) model.busyUntilMs = Math.min(model.busyUntilMs, clock.nowMs)
      runTo(clock.nowMs + 500)
      assert.deepStrictEqual([problems, models.flatMap(({ due }) => [...due])], [[], []])
    },
    { arbitrary: { runs: 2000 } }
  )

  it.effect("waits for the next timer, even for days, and notices an earlier timer that is set meanwhile", () =>
    Effect.gen(function* () {
      const queue = yield* TimerQueues.make()
      const fired: Array<string> = []
      const process = processOf((id) => fired.push(id))
      const far = 3 * 86_400_000
      queue.replace(process, times({ far }))
      yield* TestClock.adjust(2000)
      queue.replace(process, times({ far, soon: 3000, past: 1 }))
      for (const [atMs, count] of [[2000, 1], [2999, 1], [3000, 2], [far - 1, 2], [far, 3]] as const) {
        yield* TestClock.setTime(atMs)
        assert.deepStrictEqual(fired, ["past", "soon", "far"].slice(0, count))
      }
    }))
})
