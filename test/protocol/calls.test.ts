// H21: a call is executed at most once, however often it arrives, and its response moves with the process.
import { assert, describe, it } from "@effect/vitest"
import { Schema } from "effect"
import { CALL_ERROR, readReply } from "../../src/protocol/wire/callFrames.ts"
import { CallTable } from "../../src/protocol/rules/calls.ts"
import { int, list } from "./support.ts"

const caller = "7/a"

describe("CallTable", () => {
  it("[H21] recognises a retried call, running or answered", () => {
    const table = new CallTable()
    assert.isUndefined(table.receive(caller, 1, "p", 100))
    const running = { _tag: "Running", process: "p", deadlineMs: 100, reply: undefined } as const
    assert.include(table.receive(caller, 1, "p", 100), running)
    table.recordResponse(caller, 1, "done")
    const answered = { _tag: "Answered", process: "p", deadlineMs: 100, reply: "done" } as const
    assert.include(table.receive(caller, 1, "p", 100), answered)
    assert.include(table.receive(caller, 1, "p", 999), answered)
    assert.strictEqual(table.size, 1)
  })

  it("keeps the calls of each caller apart, two boots of one node included", () => {
    const table = new CallTable()
    assert.isUndefined(table.receive("7/a", 1, "p", 100))
    assert.isUndefined(table.receive("8/a", 1, "p", 100))
    assert.isUndefined(table.receive("7/b", 1, "p", 100))
    table.recordResponse("8/a", 1, "of 8/a")
    assert.strictEqual(table.receive("7/a", 1, "p", 100)?._tag, "Running")
    assert.strictEqual(table.receive("8/a", 1, "p", 100)?._tag, "Answered")
    assert.strictEqual(table.size, 3)
  })

  it("remembers that a call was answered with undefined", () => {
    const table = new CallTable()
    table.receive(caller, 1, "p", 100)
    table.recordResponse(caller, 1, undefined)
    assert.strictEqual(table.receive(caller, 1, "p", 100)?._tag, "Answered")
  })

  it("ignores a response to a call that it doesn't know", () => {
    const table = new CallTable()
    table.recordResponse(caller, 1, "stray")
    table.receive(caller, 2, "p", 100)
    table.recordResponse(caller, 1, "stray")
    assert.strictEqual(table.size, 1)
    assert.isUndefined(table.receive(caller, 1, "p", 100))
  })

  it("treats a call as new after `forget`, and still knows the other calls", () => {
    const table = new CallTable()
    table.receive(caller, 1, "p", 100)
    table.receive(caller, 2, "p", 100)
    table.forget(caller, 1)
    table.forget(caller, 9)
    table.forget("1/nobody", 1)
    assert.isUndefined(table.receive(caller, 1, "p", 100))
    assert.strictEqual(table.receive(caller, 2, "p", 100)?._tag, "Running")
  })

  it("drops responses below a caller's watermark, but no running calls and no other caller's responses", () => {
    const table = new CallTable()
    for (const seq of [1, 2, 3, 4]) table.receive(caller, seq, "p", 100)
    table.receive("7/b", 1, "p", 100)
    for (const seq of [1, 3, 4]) table.recordResponse(caller, seq, seq)
    table.recordResponse("7/b", 1, 1)
    table.raiseWatermark(caller, 4)
    table.raiseWatermark("1/nobody", 4)
    assert.strictEqual(table.size, 3)
    assert.strictEqual(table.receive(caller, 2, "p", 100)?._tag, "Running")
    assert.strictEqual(table.receive(caller, 4, "p", 100)?._tag, "Answered")
    assert.strictEqual(table.receive("7/b", 1, "p", 100)?._tag, "Answered")
  })

  it("[H21] never executes a call below its caller's watermark, whether it knows the call or not", () => {
    const table = new CallTable()
    table.receive(caller, 1, "p", 100)
    table.receive(caller, 2, "p", 100)
    table.recordResponse(caller, 1, "done")
    table.raiseWatermark(caller, 4)
    assert.deepStrictEqual(table.receive(caller, 1, "p", 100), { _tag: "Settled" }, "answered, and its answer dropped")
    assert.strictEqual(table.receive(caller, 2, "p", 100)?._tag, "Running", "what still runs is not answered yet")
    assert.deepStrictEqual(table.receive(caller, 3, "p", 100), { _tag: "Settled" }, "never seen: its caller gave up")
    assert.isUndefined(table.receive(caller, 4, "p", 100), "at the floor: it is waited for")
    assert.strictEqual(table.size, 2)
  })

  it("[H21] never lowers a caller's watermark, and accepts one before the first call", () => {
    const table = new CallTable()
    table.raiseWatermark(caller, 5)
    table.raiseWatermark(caller, 2)
    assert.strictEqual(table.receive(caller, 4, "p", 100)?._tag, "Settled")
    assert.isUndefined(table.receive(caller, 5, "p", 100))
    for (const other of ["8/a", "7/b"]) assert.isUndefined(table.receive(other, 4, "p", 100), other)
  })

  it("[D14] [H21] remembers the watermark of a silent caller for ten minutes after its last call", () => {
    const table = new CallTable()
    const minutes = (count: number): number => count * 60_000
    const settled = (): boolean => table.receive(caller, 1, "p", minutes(99))?._tag === "Settled"
    table.receive(caller, 5, "p", minutes(3))
    table.raiseWatermark(caller, 5)
    table.expire(minutes(4))
    assert.isTrue(settled())
    table.expire(minutes(4) + 1)
    assert.strictEqual(table.size, 0)
    assert.isTrue(settled())
    table.expire(minutes(14) + 1)
    assert.isTrue(settled(), "ten minutes: not longer yet")
    table.expire(minutes(14) + 2)
    assert.isFalse(settled())
  })

  it("[H21] restarts a caller's ten-minute expiry with each call", () => {
    const table = new CallTable()
    table.raiseWatermark(caller, 5)
    table.expire(0)
    table.receive(caller, 5, "p", 340_000)
    table.expire(400_000)
    table.expire(400_001)
    table.expire(1_000_000)
    assert.strictEqual(table.receive(caller, 1, "p", 9e9)?._tag, "Settled")
    table.expire(1_000_002)
    assert.isUndefined(table.receive(caller, 1, "p", 9e9))
  })

  it("[H21] remembers an answer until a minute after the call's deadline, because duplicates may be that late", () => {
    const table = new CallTable()
    table.receive(caller, 1, "p", 100)
    table.receive(caller, 2, "p", 200)
    table.recordResponse(caller, 1, "x")
    table.recordResponse(caller, 2, "y")
    table.expire(60_100)
    assert.strictEqual(table.size, 2)
    table.expire(60_101)
    assert.strictEqual(table.size, 1)
    assert.strictEqual(table.receive(caller, 2, "p", 200)?._tag, "Answered")
    table.expire(70_000)
    assert.strictEqual(table.size, 0)
  })

  it("[H21] hands the responses of a process to another table, which then answers retries", () => {
    const source = new CallTable()
    for (const seq of [1, 2, 3]) source.receive(caller, seq, seq === 3 ? "other" : "p", 100 + seq)
    source.receive("7/b", 9, "p", 500)
    source.receive("7/b", 10, "p", 500)
    for (const seq of [1, 2, 3]) source.recordResponse(caller, seq, `reply ${seq}`)
    source.recordResponse("7/b", 9, ["b"])
    const moved = source.movingWith("p")
    assert.deepStrictEqual(moved, [
      { caller, seq: 1, deadlineMs: 101, reply: "reply 1" },
      { caller, seq: 2, deadlineMs: 102, reply: "reply 2" },
      { caller: "7/b", seq: 9, deadlineMs: 500, reply: ["b"] }
    ])
    const target = new CallTable()
    target.mergeMoved("p", moved)
    assert.include(target.receive(caller, 2, "p", 102), {
      _tag: "Answered",
      process: "p",
      deadlineMs: 102,
      reply: "reply 2"
    })
    assert.isUndefined(target.receive(caller, 3, "other", 103), "another process's answer stays where that is")
    assert.isUndefined(target.receive("7/b", 10, "p", 500), "a call that was never executed is executed")
    assert.deepStrictEqual(target.movingWith("p"), moved)
    assert.strictEqual(source.movingWith("p").length, 3, "the source still answers if the move fails")
  })

  it("[H21] accepts moved answers in any order, and drops those below a later watermark", () => {
    const table = new CallTable()
    table.receive(caller, 5, "q", 1000)
    table.mergeMoved(
      "p",
      [3, 2, 7].map((seq) => ({ caller, seq, deadlineMs: 1000, reply: seq }))
    )
    assert.deepStrictEqual(table.movingWith("p").map(({ seq }) => seq), [2, 3, 7])
    table.raiseWatermark(caller, 4)
    assert.strictEqual(table.size, 2)
    for (const seq of [2, 3]) assert.strictEqual(table.receive(caller, seq, "p", 1000)?._tag, "Settled")
    assert.strictEqual(table.receive(caller, 5, "q", 1000)?._tag, "Running")
    assert.strictEqual(table.receive(caller, 7, "p", 1000)?._tag, "Answered")
  })

  it("does the same work for each arriving process, however many responses their caller has yet to confirm", () => {
    const countWritesPerProcess = (count: number): number => {
      const table = new CallTable()
      const { set } = Map.prototype
      let writes = 0
      Map.prototype.set = function (key, value) {
        writes++
        return set.call(this, key, value)
      }
      try {
        for (let index = 0; index < count; index++) {
          table.mergeMoved(`p${index}`, [{ caller, seq: 2 * count - index, deadlineMs: 1000, reply: index }])
          table.raiseWatermark(caller, index + 1)
        }
        table.raiseWatermark(caller, 2 * count)
      } finally {
        Map.prototype.set = set
      }
      assert.strictEqual(table.size, 1)
      return Math.round(writes / count)
    }
    assert.strictEqual(countWritesPerProcess(1000), countWritesPerProcess(100))
  })

  it("[H21] drops a moved response if its caller has settled that call here", () => {
    const table = new CallTable()
    table.raiseWatermark(caller, 3)
    table.mergeMoved("p", [
      { caller, seq: 2, deadlineMs: 1000, reply: "old" },
      { caller, seq: 3, deadlineMs: 1000, reply: "new" },
      { caller: "8/a", seq: 2, deadlineMs: 1000, reply: "another's" }
    ])
    assert.strictEqual(table.size, 2)
    assert.deepStrictEqual(table.receive(caller, 2, "p", 1000), { _tag: "Settled" })
    assert.strictEqual(table.receive(caller, 3, "p", 1000)?._tag, "Answered")
    assert.strictEqual(table.receive("8/a", 2, "p", 1000)?._tag, "Answered")
  })

  it("[H21] rejects each retry of a rejected call with the same error", () => {
    const table = new CallTable()
    table.reject(caller, 2)
    for (const known of [table.find(caller, 2), table.receive(caller, 2, "p", 100)]) {
      assert.deepStrictEqual(
        known?._tag === "Answered" ? readReply(...known.reply as readonly [number, unknown]) : known,
        {
          _tag: "Answer",
          kind: CALL_ERROR,
          value: ["Overloaded", "it was overloaded", false]
        }
      )
    }
    assert.isUndefined(table.receive(caller, 1, "p", 100))
    assert.isUndefined(table.receive("7/b", 2, "p", 100))
    table.raiseWatermark(caller, 3)
    assert.strictEqual(table.receive(caller, 2, "p", 100)?._tag, "Settled")
  })

  it.prop(
    "[H21] executes no call twice, in whatever order calls, responses and watermarks arrive",
    [
      list(
        Schema.Struct({ what: Schema.Literals(["call", "call", "answer", "settle", "expire"]), seq: int(1, 9) }),
        0,
        60
      )
    ],
    ([steps]) => {
      const table = new CallTable()
      const executed = new Set<number>()
      const answered = new Set<number>()
      let floor = 0
      for (const [now, { seq, what }] of steps.entries()) {
        if (what === "call") {
          const known = table.receive(caller, seq, "p", 1000)
          if (known === undefined) {
            assert.isFalse(executed.has(seq), "executed twice")
            assert.isAtLeast(seq, floor, "nobody waits for it")
            executed.add(seq)
          } else if (known._tag === "Settled") assert.isBelow(seq, floor)
          else assert.strictEqual(known._tag === "Answered", answered.has(seq))
        } else if (what === "answer" && executed.has(seq)) {
          answered.add(seq)
          table.recordResponse(caller, seq, seq)
        } else if (what === "settle") {
          floor = Math.max(floor, seq)
          table.raiseWatermark(caller, seq)
        } else if (what === "expire") table.expire(now)
      }
    },
    { arbitrary: { runs: 300 } }
  )

  it.prop(
    "[H21] executes no call twice while its process moves back and forth",
    [list(Schema.Struct({ what: Schema.Literals(["call", "answer", "move"]), seq: int(1, 6), who: int(0, 1) }), 0, 60)],
    ([steps]) => {
      const tables = [new CallTable(), new CallTable()] as const
      let at = 0
      const executed = new Map<string, number>()
      const answers = new Map<string, unknown>()
      for (const [step, { seq, what, who }] of steps.entries()) {
        const from = `7/${who}`
        const key = `${from} ${seq}`
        const table = tables[at]!
        if (what === "call") {
          const known = table.receive(from, seq, "p", 1000)
          if (known === undefined) executed.set(key, (executed.get(key) ?? 0) + 1)
          else if (known._tag === "Answered") assert.strictEqual(known.reply, answers.get(key))
          else assert.isFalse(answers.has(key))
        } else if (what === "answer" && executed.has(key) && !answers.has(key)) {
          answers.set(key, step)
          table.recordResponse(from, seq, step)
        } else if (what === "move" && answers.size === executed.size) {
          // a frozen process has no call at hand
          tables[1 - at]!.mergeMoved("p", table.movingWith("p"))
          at = 1 - at
        }
      }
      for (const [key, times] of executed) assert.strictEqual(times, 1, key)
    }
  )

  it("finds the responses of a process after a time without moves, too", () => {
    const table = new CallTable()
    const call = (seq: number, process: string): void => {
      table.receive("1/a", seq, process, 60_000)
      table.recordResponse("1/a", seq, seq)
    }
    const answersOf = (process: string): ReadonlyArray<number> => table.movingWith(process).map(({ seq }) => seq)
    call(1, "p")
    call(2, "q")
    assert.deepStrictEqual(answersOf("p"), [1])
    call(3, "p")
    assert.deepStrictEqual(answersOf("p"), [1, 3])
    // without moves, the table checks twice whether it still has to keep track
    for (const now of [250, 500]) table.expire(now)
    call(4, "p")
    table.raiseWatermark("1/a", 3)
    call(5, "q")
    assert.deepStrictEqual(answersOf("p"), [3, 4])
    assert.deepStrictEqual(answersOf("q"), [5])
    table.forget("1/a", 4)
    assert.deepStrictEqual(answersOf("p"), [3])
  })

  it("[H21] keeps the watermark of a caller that calls all the time", () => {
    const table = new CallTable()
    for (let now = 0, seq = 1; now <= 11 * 60_000; now += 1000, seq++) {
      table.receive("1/a", seq, "p", now + 5000)
      table.recordResponse("1/a", seq, 1)
      table.raiseWatermark("1/a", seq + 1)
      table.expire(now)
      assert.strictEqual(table.receive("1/a", seq, "p", now + 5000)?._tag, "Settled")
    }
  })
})
