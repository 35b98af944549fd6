// When the scheduler for Deno pauses for I/O: on an event loop that the test turns by hand.
import { assert, describe, it } from "@effect/vitest"
import { MAX_BUSY_MS, TaskQueue } from "../../../src/util/pacing/scheduler.ts"

class Loop {
  nowMs = 0
  pauses = 0
  #next: Array<() => void> = []
  readonly tasks = new TaskQueue({
    nowMs: () => this.nowMs,
    setImmediate: (run) => this.#next.push(run),
    afterPoll: (run) => {
      assert.isEmpty(this.#next, "Deno polls only if no immediate is pending")
      this.pauses++
      this.#next.push(run)
    }
  })

  turn(): void {
    for (const run of this.#next.splice(0)) run()
  }

  drain(): void {
    while (this.#next.length > 0) this.turn()
  }

  /** Schedules a task of this duration that schedules itself again, until it has run this many times. */
  chain(times: number, ms: number): void {
    if (times === 0) return
    this.tasks.schedule(() => {
      this.nowMs += ms
      this.chain(times - 1, ms)
    })
  }
}

describe("the scheduler for Deno", () => {
  it("runs tasks in order, and the tasks that they schedule in the next round", () => {
    const loop = new Loop()
    const ran: Array<string> = []
    loop.tasks.schedule(() => {
      ran.push("a")
      loop.tasks.schedule(() => ran.push("c"))
    })
    loop.tasks.schedule(() => ran.push("b"))
    loop.turn()
    assert.deepStrictEqual(ran, ["a", "b"])
    loop.drain()
    assert.deepStrictEqual(ran, ["a", "b", "c"])
  })

  it("skips a task that was cancelled, even within the same round", () => {
    const loop = new Loop()
    loop.tasks.schedule(() => assert.fail("cancelled before"))()
    loop.tasks.schedule(() => cancel())
    const cancel = loop.tasks.schedule(() => assert.fail("cancelled meanwhile"))
    loop.drain()
  })

  it("still runs the other tasks of a round if one throws", () => {
    const loop = new Loop()
    loop.tasks.schedule(() => assert.fail("thrown"))
    loop.chain(1, 7)
    assert.throws(() => loop.turn(), "thrown")
    loop.drain()
    assert.strictEqual(loop.nowMs, 7)
  })

  it("yields to the event loop once for all fibers, each time they have been busy for the time limit", () => {
    const loop = new Loop()
    loop.chain(50, MAX_BUSY_MS / 10)
    loop.chain(50, MAX_BUSY_MS / 10)
    loop.drain()
    assert.deepStrictEqual([loop.nowMs, loop.pauses], [10 * MAX_BUSY_MS, 9])
  })

  it("counts the microtasks between two rounds of tasks as busy time", () => {
    const loop = new Loop()
    loop.chain(1, 0)
    loop.turn()
    loop.nowMs += MAX_BUSY_MS
    loop.chain(1, 0)
    loop.drain()
    assert.strictEqual(loop.pauses, 1)
  })

  it("never pauses a node that is idle between its tasks", () => {
    const loop = new Loop()
    for (let round = 0; round < 10; round++) {
      loop.chain(2, MAX_BUSY_MS / 2)
      loop.drain()
      loop.nowMs += 1000
    }
    assert.strictEqual(loop.pauses, 0)
  })
})
