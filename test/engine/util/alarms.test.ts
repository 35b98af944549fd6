// Alarms ring in order, once and on time, whatever is set and cancelled meanwhile, with a single timer.
import { assert, describe, it } from "@effect/vitest"
import { Clock, Effect, Schema } from "effect"
import { TestClock } from "effect/testing"
import { afterInScope, type Alarm, Alarms } from "../../../src/util/time/alarms.ts"
import { makeSetClock } from "../setClock.ts"

describe("the engine's internal timers (alarms)", () => {
  const make = () => {
    const made = makeSetClock()
    const rung: Array<string> = []
    const add = (millis: number, what: string): Alarm => made.alarms.in(millis, () => void rung.push(what))
    return { ...made, add, rung }
  }

  it("fire at their time, in whatever order they were set", () => {
    const { add, rung, runTo } = make()
    add(50, "c")
    add(10, "a")
    add(30, "b")
    runTo(9)
    assert.deepStrictEqual(rung, [])
    runTo(10)
    assert.deepStrictEqual(rung, ["a"])
    runTo(35)
    assert.deepStrictEqual(rung, ["a", "b"])
    runTo(50)
    assert.deepStrictEqual(rung, ["a", "b", "c"])
  })

  it("neither fire nor stay in memory once cancelled, and ignore a cancellation after they have fired", () => {
    const { add, alarms, rung, runTo } = make()
    const first = add(10, "first")
    const second = add(10, "second")
    const { ring } = second
    alarms.cancel(second)
    assert.notStrictEqual(second.ring, ring)
    runTo(10)
    alarms.cancel(first)
    add(10, "third")
    runTo(20)
    assert.deepStrictEqual(rung, ["first", "third"])
    assert.deepStrictEqual([alarms.nextMs, alarms.size], [Infinity, 0])
  })

  it("use a single system timer for thousands of alarms that are cancelled before they are due", () => {
    const { add, alarms, clock, runTo, timers } = make()
    for (let i = 0; i < 10_000; i++) {
      alarms.cancel(add(5000, "never"))
      runTo(clock.nowMs + 1)
      assert.isAtMost(timers.length, 1)
      assert.isAtMost(alarms.size, 64)
    }
  })

  it("still fire if their system timer is lost and then replaced", () => {
    const { add, after, alarms, rung, runTo, timers } = make()
    add(10, "first")
    timers.length = 0
    alarms.replaceTimer(after)
    runTo(10)
    assert.deepStrictEqual(rung, ["first"])
  })

  it("fire within a minute if their clock was set forward past them, while later ones keep waiting", () => {
    const { add, alarms, clock, rung, timers } = make()
    add(3_600_000, "hour")
    add(86_400_000, "day")
    clock.nowMs = 3_700_000
    assert.isAtMost(timers[0]!.atMs, 60_000)
    alarms.set({ atMs: 3_700_010, isCancelled: false, ring: () => void rung.push("new") })
    const soonest = timers.map(({ atMs }) => atMs).filter((atMs) => atMs > 60_000)
    assert.deepStrictEqual(soonest, [3_700_000])
    clock.nowMs += 10
    for (const { run } of timers.splice(0)) run()
    assert.deepStrictEqual(rung, ["hour", "new"])
  })

  const step = Schema.Struct({
    what: Schema.Literals(["in", "in", "cancel", "wait", "repeat"]),
    which: Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 9 })),
    ms: Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 120 }))
  })

  it.prop("match a sorted list model for any sequence of operations", [Schema.Array(step)], ([steps]) => {
    const { alarms, clock, runTo } = makeSetClock()
    const rung: Array<string> = []
    const expected: Array<string> = []
    /** The step that lets them ring. */
    let now = 0
    let model: Array<{ readonly id: number; readonly alarm: Alarm; atMs: number; readonly everyMs: number }> = []
    for (const [id, { ms, what, which }] of steps.entries()) {
      if (what === "wait") {
        const to = clock.nowMs + ms
        for (;;) {
          const next = model.toSorted((a, b) => a.atMs - b.atMs)[0]
          if (next === undefined || next.atMs > to) break
          expected.push(`${id}: ${next.id} at ${next.atMs}`)
          next.atMs += next.everyMs
          if (next.everyMs === 0) model = model.filter((one) => one !== next)
        }
        now = id
        runTo(to)
      } else if (what === "cancel") {
        const one = model[which]
        if (one !== undefined) alarms.cancel(one.alarm)
        model = model.filter((other) => other !== one)
      } else {
        const everyMs = what === "repeat" ? ms + 1 : 0
        const alarm = alarms.in(ms, () => {
          rung.push(`${now}: ${id} at ${clock.nowMs}`)
          if (everyMs === 0) return
          alarm.atMs += everyMs
          alarms.set(alarm)
        })
        model.push({ id, alarm, atMs: clock.nowMs + ms, everyMs })
      }
      assert.strictEqual(alarms.nextMs, Math.min(Infinity, ...model.map(({ atMs }) => atMs)))
    }
    // two of one moment may ring in either order
    assert.deepStrictEqual(rung.toSorted(), expected.toSorted())
  })

  it("keep a system timer running only while an alarm is set", () => {
    const { add, alarms, runTo, timers } = make()
    add(100, "fires")
    const cancelled = add(200, "is cancelled")
    runTo(100)
    assert.lengthOf(timers, 1)
    alarms.cancel(cancelled)
    runTo(200)
    assert.lengthOf(timers, 0)
  })

  it.effect("fire to the millisecond on Effect's clock, whether they are due in seconds or in days", () =>
    Effect.gen(function* () {
      const clock = yield* Clock.Clock
      const alarms = new Alarms(() => clock.currentTimeMillisUnsafe(), yield* afterInScope)
      const rung: Array<string> = []
      yield* TestClock.adjust("1 second")
      alarms.in(3 * 86_400_000, () => rung.push("far"))
      yield* TestClock.adjust("1 second")
      alarms.in(2000, () => rung.push("soon"))
      yield* TestClock.adjust(1999)
      assert.deepStrictEqual(rung, [])
      yield* TestClock.adjust(1)
      assert.deepStrictEqual(rung, ["soon"])
      yield* TestClock.adjust(3 * 86_400_000 - 3001)
      assert.deepStrictEqual(rung, ["soon"])
      yield* TestClock.adjust(1)
      assert.deepStrictEqual(rung, ["soon", "far"])
    }))
})
