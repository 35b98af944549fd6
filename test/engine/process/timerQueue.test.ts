// The alarms of timers ring in order, once and on time. Cancelled and replaced ones don't ring.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Schema } from "effect"
import { TestClock } from "effect/testing"
import type { LocalProcess } from "../../../src/process/localProcess.ts"
import * as TimerQueues from "../../../src/process/timers/queue.ts"
import { makeSetClock } from "../setClock.ts"

const processOf = (fire: (id: string) => unknown, takesTimer = (): boolean => true): LocalProcess =>
  ({ timetable: { fire, takesTimer } }) as unknown as LocalProcess

const times = (byId: Readonly<Record<string, number>>): Map<string, number> => new Map(Object.entries(byId))

const upTo = (maximum: number) => Schema.Int.check(Schema.isBetween({ minimum: 0, maximum }))

describe("the queue of timers", () => {
  it("respects alarms that are set or cancelled by the message that it fires", () => {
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

  it.prop("fires the same as a list of times, and tries again for a busy process", [Schema.Array(Step)], ([steps]) => {
    const { alarms, clock, runTo } = makeSetClock()
    const queue = new TimerQueues.TimerQueue(alarms, () => clock.nowMs)
    const [expected, fired]: [Array<string>, Array<string>] = [[], []]
    const isBusy = [false, false, false]
    const models = isBusy.map(() => new Map<string, number>())
    const processes = isBusy.map((_, at) =>
      processOf((id) => fired.push(`${at} ${id} ${clock.nowMs}`), () => !isBusy[at])
    )
    const waitUntil = (untilMs: number): void => {
      for (const [at, model] of models.entries()) {
        for (const [id, atMs] of [...model].filter(([, atMs]) => atMs <= untilMs)) {
          if (isBusy[at]) model.set(id, atMs + 100 * (Math.floor((untilMs - atMs) / 100) + 1))
          else if (model.delete(id)) expected.push(`${at} ${id} ${atMs}`)
        }
      }
      runTo(untilMs)
    }
    for (const { id, ms, process, what } of steps) {
      const model = models[process]!
      if (what === "wait") waitUntil(clock.nowMs + ms)
      else if (what === "busy") isBusy[process] = !isBusy[process]
      else if (what === "set") model.set(id, clock.nowMs + ms)
      else if (what === "cancel") model.delete(id)
      else model.clear()
      if (what !== "wait") queue.replace(processes[process]!, what === "cancel all" ? undefined : new Map(model))
      assert.strictEqual(alarms.nextMs, Math.min(...models.flatMap((one) => [...one.values()])))
    }
    isBusy.fill(false)
    waitUntil(clock.nowMs + 500)
    assert.sameMembers(fired, expected)
  })

  it.effect("waits for the next alarm, also for days, and learns of earlier ones", () =>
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
