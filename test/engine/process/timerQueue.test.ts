// Timers fire in order, once and on time; cleared and replaced ones don't.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Schema } from "effect"
import { TestClock } from "effect/testing"
import type { Timer } from "../../../src/protocol/rules/claims.ts"
import type { LocalProcess } from "../../../src/process/localProcess.ts"
import * as TimerQueues from "../../../src/process/timers/queue.ts"
import { makeSetClock } from "../setClock.ts"

/** As much of a process as timers know. */
interface Fake {
  readonly process: LocalProcess
  /** The ids of timers that fired, with when. */
  readonly fired: Array<readonly [id: string, atMs: number]>
  takes: boolean
  onFire: (timer: Timer) => void
}

/** A queue with a clock that is set by hand, and its processes. */
const setup = () => {
  const { alarms, clock, runTo } = makeSetClock()
  const queue = new TimerQueues.TimerQueue(alarms, () => clock.nowMs)
  const order: Array<string> = []
  const fake = (name = "p", nowMs = () => clock.nowMs): Fake => {
    const one: Fake = {
      process: {
        timetable: {
          takesTimer: () => one.takes,
          fire: (timer: Timer) => {
            one.fired.push([timer.id, nowMs()])
            order.push(`${name}:${timer.id}`)
            one.onFire(timer)
          }
        }
      } as unknown as LocalProcess,
      fired: [],
      takes: true,
      onFire: () => {}
    }
    return one
  }
  return { alarms, clock, fake, order, queue, runTo }
}

const once = (id: string, atMs: number): Timer => ({ id, atMs, everyMs: undefined, tag: "Tick", payload: null })
const every = (id: string, atMs: number, everyMs: number): Timer => ({ ...once(id, atMs), everyMs })

describe("TimerQueue", () => {
  it("has nothing due at first", () => {
    const { alarms, clock, runTo } = setup()
    runTo(clock.nowMs)
    assert.deepStrictEqual([alarms.nextMs, alarms.size], [Infinity, 0])
  })

  it("fires timers of all processes in order of time", () => {
    const { alarms, fake, order, queue, runTo } = setup()
    const [p, q] = [fake("p"), fake("q")]
    for (
      const [process, timer] of [[p, once("c", 30)], [q, once("a", 10)], [p, once("b", 20)], [
        q,
        once("d", 40)
      ]] as const
    ) {
      queue.set(process.process, timer)
    }
    assert.strictEqual(alarms.nextMs, 10)
    runTo(35)
    assert.deepStrictEqual(order, ["q:a", "p:b", "p:c"])
    assert.deepStrictEqual(p.fired, [["b", 20], ["c", 30]])
    runTo(40)
    assert.deepStrictEqual([order.at(-1), alarms.nextMs, alarms.size], ["q:d", Infinity, 0])
  })

  it("fires everything that is due when the clock jumps, also timers in the past", () => {
    const { alarms, clock, fake, order, queue, runTo } = setup()
    const p = fake()
    queue.set(p.process, once("b", 20))
    queue.set(p.process, once("past", -5))
    queue.set(p.process, once("a", 10))
    queue.set(p.process, once("later", 1001))
    clock.nowMs = 1000
    runTo(clock.nowMs)
    assert.deepStrictEqual([order, alarms.nextMs], [["p:past", "p:a", "p:b"], 1001])
    runTo(clock.nowMs)
    assert.strictEqual(order.length, 3, "and only once")
  })

  it("replaces a timer that is set again with its id", () => {
    const { alarms, fake, order, queue, runTo } = setup()
    const p = fake()
    queue.set(p.process, once("t", 100))
    queue.set(p.process, once("t", 50))
    queue.set(p.process, once("u", 10))
    queue.set(p.process, once("u", 70))
    assert.strictEqual(alarms.nextMs, 50)
    runTo(200)
    assert.deepStrictEqual(p.fired, [["t", 50], ["u", 70]])
    assert.strictEqual(order.length, 2)
  })

  it("keeps a timer that is read again, and its retry", () => {
    const { alarms, clock, fake, queue, runTo } = setup()
    const p = fake()
    const payload = { list: [1, { text: "x" }], bytes: new Uint8Array([1, 2]) }
    const [tick, beat] = [{ ...once("t", 10), payload }, every("e", 5, 20)]
    for (const timer of [tick, beat]) queue.set(p.process, timer)
    p.takes = false
    clock.nowMs = 10
    runTo(clock.nowMs)
    const next = alarms.nextMs
    for (const timer of [tick, beat]) queue.set(p.process, structuredClone(timer))
    assert.deepStrictEqual([alarms.nextMs, alarms.size], [next, 2])
    const sent: Array<unknown> = []
    p.onFire = ({ id, payload }) => void (id === "t" && sent.push(payload))
    queue.set(p.process, { ...tick, payload: { ...payload, bytes: new Uint8Array([1, 3]) } })
    p.takes = true
    runTo(200)
    assert.deepStrictEqual(sent, [{ ...payload, bytes: new Uint8Array([1, 3]) }], "another payload is another timer")
  })

  it("clears one timer, or all of a process, and no others with that id", () => {
    const { alarms, fake, order, queue, runTo } = setup()
    const [p, q] = [fake("p"), fake("q")]
    for (const { process } of [p, q]) for (const id of ["s", "t", "u"]) queue.set(process, once(id, 10))
    queue.clear(p.process, "s")
    queue.clear(p.process, "s")
    queue.clear(p.process, "unknown")
    queue.clear(q.process)
    queue.clear(q.process)
    queue.clear(fake("stranger").process)
    runTo(100)
    assert.deepStrictEqual(order.toSorted(), ["p:t", "p:u"])
    assert.deepStrictEqual([alarms.nextMs, alarms.size], [Infinity, 0])
  })

  it("can set a cleared timer again, also the same object", () => {
    const { fake, queue, runTo } = setup()
    const p = fake()
    const timer = once("t", 10)
    queue.set(p.process, timer)
    queue.clear(p.process, "t")
    queue.set(p.process, timer)
    runTo(20)
    queue.set(p.process, timer)
    runTo(20)
    assert.deepStrictEqual(p.fired, [["t", 10], ["t", 20]])
  })

  it("keeps the rhythm of a repeated timer, and skips missed times", () => {
    const { alarms, clock, fake, queue, runTo } = setup()
    const p = fake()
    queue.set(p.process, every("e", 10, 100))
    runTo(310)
    assert.deepStrictEqual(p.fired.splice(0), [["e", 10], ["e", 110], ["e", 210], ["e", 310]])
    clock.nowMs = 955
    runTo(clock.nowMs)
    assert.deepStrictEqual([p.fired.splice(0), alarms.nextMs], [[["e", 955]], 1010])
    runTo(1010)
    assert.deepStrictEqual(p.fired, [["e", 1010]])
  })

  it("fires a repeated timer that starts in the past at its next regular time", () => {
    const { alarms, clock, fake, queue, runTo } = setup()
    const p = fake()
    clock.nowMs = 1005
    queue.set(p.process, every("e", 10, 100))
    assert.strictEqual(alarms.nextMs, 1010)
    runTo(clock.nowMs)
    assert.deepStrictEqual(p.fired, [])
  })

  it("tries a single timer again if its process can't take the message, and a repeated one at its next time", () => {
    const { alarms, fake, queue, runTo } = setup()
    const p = fake()
    p.takes = false
    queue.set(p.process, once("t", 10))
    queue.set(p.process, every("e", 20, 1000))
    runTo(450)
    assert.deepStrictEqual(p.fired, [])
    p.takes = true
    runTo(1500)
    assert.deepStrictEqual(p.fired.map(([id]) => id), ["t", "e"])
    assert.strictEqual(p.fired[1]![1], 1020)
    assert.strictEqual(alarms.nextMs, 2020)
  })

  it("isn't delayed by a timer whose process can't take the message", () => {
    const { clock, fake, order, queue, runTo } = setup()
    const [stuck, free] = [fake("stuck"), fake("free")]
    stuck.takes = false
    queue.set(stuck.process, once("t", 10))
    queue.set(free.process, once("t", 11))
    clock.nowMs = 11
    runTo(clock.nowMs)
    assert.deepStrictEqual(order, ["free:t"])
  })

  it("respects timers that are set or cleared by the message that it fires", () => {
    const { alarms, fake, order, queue, runTo } = setup()
    const p = fake()
    queue.set(p.process, once("again", 10))
    queue.set(p.process, every("stops", 10, 10))
    queue.set(p.process, once("last", 60))
    queue.set(p.process, once("never", 61))
    p.onFire = ({ atMs, id }) => {
      if (id === "again" && atMs < 40) queue.set(p.process, once("again", atMs + 10))
      if (id === "stops" && p.fired.filter((one) => one[0] === "stops").length === 3) queue.clear(p.process, "stops")
      if (id === "last") queue.clear(p.process)
    }
    runTo(1000)
    const times = (id: string): Array<number> => p.fired.filter((one) => one[0] === id).map(([, at]) => at)
    assert.deepStrictEqual([times("again"), times("stops"), times("last")], [[10, 20, 30, 40], [10, 20, 30], [60]])
    assert.strictEqual(order.length, 8)
    assert.strictEqual(alarms.nextMs, Infinity)
  })

  const step = Schema.Struct({
    what: Schema.Literals(["once", "every", "clear", "clear all", "wait", "wait", "busy"]),
    process: Schema.Literals([0, 1, 2]),
    id: Schema.Literals(["a", "b", "c"]),
    ms: Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 120 }))
  })

  it.prop("fires the same as a sorted list, for any use", [Schema.Array(step)], ([steps]) => {
    const { alarms, clock, fake, order, queue, runTo } = setup()
    const fakes = ["p", "q", "r"].map((name) => fake(name))
    let model: Array<
      { readonly key: string; readonly timer: Timer; atMs: number; readonly everyMs: number | undefined }
    > = []
    const expected: Array<string> = []
    const waitTo = (ms: number): void => {
      for (;;) {
        const next = model.toSorted((a, b) => a.atMs - b.atMs)[0]
        if (next === undefined || next.atMs > ms) return
        const isTaken = fakes[["p", "q", "r"].indexOf(next.key[0]!)]!.takes
        if (isTaken) expected.push(`${next.key}@${next.atMs}`)
        if (next.everyMs !== undefined) next.atMs += next.everyMs
        else if (isTaken) model = model.filter((one) => one !== next)
        else next.atMs += 100
      }
    }
    const actual = (): Array<string> =>
      fakes.flatMap(({ fired }, i) => fired.map(([id, at]) => `${"pqr"[i]}:${id}@${at}`))
    for (const { id, ms, process, what } of steps) {
      const one = fakes[process]!
      const key = `${"pqr"[process]}:${id}`
      const now = clock.nowMs
      if (what === "wait") {
        waitTo(now + ms)
        runTo(now + ms)
      } else if (what === "busy") one.takes = !one.takes
      else {
        const timer = what === "once" ? once(id, now + ms) : every(id, now + ms + 1, ms + 10)
        const before = model.find((other) => other.key === key)?.timer
        const isSet = what === "once" || what === "every"
        if (isSet) queue.set(one.process, timer)
        if (isSet && before?.atMs === timer.atMs && before.everyMs === timer.everyMs) continue
        model = model.filter((other) => what === "clear all" ? other.key[0] !== key[0] : other.key !== key)
        if (what === "clear all") queue.clear(one.process)
        else if (what === "clear") queue.clear(one.process, id)
        else model.push({ key, timer, atMs: timer.atMs, everyMs: timer.everyMs })
      }
      assert.strictEqual(alarms.nextMs, Math.min(Infinity, ...model.map(({ atMs }) => atMs)))
    }
    for (const one of fakes) one.takes = true
    waitTo(clock.nowMs + 500)
    runTo(clock.nowMs + 500)
    // two of one moment may fire in either order
    assert.deepStrictEqual(actual().toSorted(), expected.toSorted())
    assert.strictEqual(order.length, expected.length)
  })
})

describe("the fiber that fires timers", () => {
  const make = Effect.map(TimerQueues.make(), (queue) => {
    const fired: Array<string> = []
    const process = {
      timetable: {
        takesTimer: () => true,
        fire: ({ id }: Timer) => void fired.push(id)
      }
    } as unknown as LocalProcess
    return { fired, process, queue }
  })

  it.effect("waits for the next timer, and learns of earlier ones", () =>
    Effect.gen(function* () {
      const { fired, process, queue } = yield* make
      yield* TestClock.adjust("1 second")
      queue.set(process, once("late", 10_000))
      yield* TestClock.adjust("1 second")
      queue.set(process, once("soon", 3000))
      yield* TestClock.adjust(999)
      assert.deepStrictEqual(fired, [])
      yield* TestClock.adjust(1)
      assert.deepStrictEqual(fired, ["soon"])
      yield* TestClock.adjust("7 seconds")
      assert.deepStrictEqual(fired, ["soon", "late"])
    }))

  it.effect("fires a repeated timer at each of its times, and what is already due at once", () =>
    Effect.gen(function* () {
      const { fired, process, queue } = yield* make
      queue.set(process, every("e", 100, 100))
      for (let i = 1; i <= 5; i++) {
        yield* TestClock.adjust(100)
        assert.strictEqual(fired.length, i)
      }
      queue.set(process, once("past", 1))
      yield* TestClock.adjust(0)
      assert.strictEqual(fired.at(-1), "past")
    }))

  it.effect("fires a timer that is days away on its day", () =>
    Effect.gen(function* () {
      const { fired, process, queue } = yield* make
      queue.set(process, once("far", 3 * 86_400_000))
      yield* TestClock.adjust(3 * 86_400_000 - 1)
      assert.deepStrictEqual(fired, [])
      yield* TestClock.adjust(1)
      assert.deepStrictEqual(fired, ["far"])
    }))

  it.effect("doesn't fire a cleared timer, and fires later ones", () =>
    Effect.gen(function* () {
      const { fired, process, queue } = yield* make
      queue.set(process, once("gone", 100))
      queue.set(process, once("stays", 200))
      queue.clear(process, "gone")
      yield* TestClock.adjust(150)
      assert.deepStrictEqual(fired, [])
      yield* TestClock.adjust(50)
      assert.deepStrictEqual(fired, ["stays"])
    }))
})
