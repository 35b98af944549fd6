// H22: casts of one sender are handled in order and at most once, however they arrive and wherever the process moves.
import { assert, describe, it } from "@effect/vitest"
import { Schema } from "effect"
import { CastLog, type CastNumber, CastNumbers, REORDER_WAIT_MS } from "../../src/protocol/rules/casts.ts"
import { int, list } from "./support.ts"

const sender = "7/a"
const MINUTE_MS = 60_000

/** A numbered cast of a series, to a process whose state is unbroken. */
const numbered = (number: number, series = 1, first = 1): CastNumber => ({ series, number, first })

/** Returns the casts that the log releases when this one arrives. */
const arrives = <A>(log: CastLog<A>, cast: CastNumber, item: A, nowMs = 0, from = sender): Array<A> => {
  const handed: Array<A> = []
  for (let one = log.receive(from, cast, item, nowMs); one !== undefined; one = log.next(nowMs, from)) handed.push(one)
  return handed
}

const adopts = <A>(log: CastLog<A>, cast: CastNumber, item: A, nowMs = 0): Array<A> => {
  const handed: Array<A> = []
  for (let one = log.adopt(sender, cast, item, nowMs); one !== undefined; one = log.next(nowMs, sender)) {
    handed.push(one)
  }
  return handed
}

/** Returns the casts that need not wait any longer. */
const due = <A>(log: CastLog<A>, nowMs: number): Array<A> => {
  const handed: Array<A> = []
  for (let one = log.next(nowMs); one !== undefined; one = log.next(nowMs)) handed.push(one)
  return handed
}

/** A log that has come so far with a sender. */
const logAt = (last: number, series = 1): CastLog<number> => {
  const log = new CastLog<number>()
  log.mergeProgress([{ sender, series, last }], true, 0)
  return log
}

describe("CastNumbers", () => {
  it("numbers the casts to each name of each sworm separately, from 1", () => {
    const numbers = new CastNumbers()
    const one = numbers.next("s", "one", 0)
    assert.deepStrictEqual(one, { series: 1, number: 1, first: 1 })
    assert.deepStrictEqual(numbers.next("s", "one", 0), { ...one, number: 2 })
    assert.deepStrictEqual(numbers.next("s", "two", 0), { series: 2, number: 1, first: 1 })
    assert.deepStrictEqual(numbers.next("t", "one", 0), { series: 3, number: 1, first: 1 })
    assert.strictEqual(numbers.size, 3)
  })

  it("reuses the number of a cast that was not sent", () => {
    const numbers = new CastNumbers()
    numbers.next("s", "one", 0)
    numbers.next("s", "one", 0)
    numbers.releaseLast("s", "one")
    assert.strictEqual(numbers.next("s", "one", 0).number, 2)
    numbers.releaseLast("s", "nobody")
  })

  it("numbers local casts only while remote ones may still be on their way", () => {
    const numbers = new CastNumbers()
    assert.isUndefined(numbers.nextLocal("s", "one", 0))
    numbers.next("s", "one", 0)
    assert.strictEqual(numbers.nextLocal("s", "one", MINUTE_MS - 1)?.number, 2)
    // a cast that stays on this node is not in flight, so it doesn't prolong the series
    assert.isUndefined(numbers.nextLocal("s", "one", MINUTE_MS))
  })

  it("starts a new series after a minute without casts", () => {
    const numbers = new CastNumbers()
    const one = numbers.next("s", "one", 0)
    assert.strictEqual(numbers.next("s", "one", MINUTE_MS - 1).series, one.series)
    const other = numbers.next("s", "one", 2 * MINUTE_MS)
    assert.isAbove(other.series, one.series)
    assert.deepStrictEqual([other.number, other.first], [1, 1])
    assert.strictEqual(numbers.size, 1)
  })

  it("forgets a name once no cast to it can be on its way", () => {
    const numbers = new CastNumbers()
    numbers.next("s", "one", 0)
    numbers.next("s", "two", 1)
    numbers.expire(MINUTE_MS)
    assert.strictEqual(numbers.size, 1)
    assert.strictEqual(numbers.next("s", "two", MINUTE_MS).number, 2)
    numbers.expire(3 * MINUTE_MS)
    assert.strictEqual(numbers.size, 0)
  })

  it("reports the number of its first cast since the process was registered", () => {
    const numbers = new CastNumbers()
    assert.strictEqual(numbers.next("s", "one", 0, 100).first, 1)
    assert.strictEqual(numbers.next("s", "one", 0, 100).first, 1)
    assert.strictEqual(numbers.next("s", "one", 0, 200).first, 3)
    assert.strictEqual(numbers.next("s", "one", 0).first, 3)
    assert.strictEqual(numbers.next("s", "one", 0, 200).first, 3)
  })

  it("attributes its earlier casts to the first registration that it learns of", () => {
    const numbers = new CastNumbers()
    numbers.next("s", "one", 0)
    assert.strictEqual(numbers.next("s", "one", 0, 100).first, 1)
  })

  it("forgets the oldest name when it has more than 100,000", () => {
    const numbers = new CastNumbers()
    for (let i = 0; i <= 100_000; i++) numbers.next("s", String(i), 0)
    assert.strictEqual(numbers.size, 100_000)
    assert.isUndefined(numbers.nextLocal("s", "0", 0))
    assert.strictEqual(numbers.next("s", "1", 0).number, 2)
  })
})

describe("CastLog", () => {
  it("[H22] delivers casts in order, and holds those that arrive too early", () => {
    const log = new CastLog<number>()
    assert.deepStrictEqual(arrives(log, numbered(1), 1), [1])
    assert.deepStrictEqual(arrives(log, numbered(4), 4), [])
    assert.deepStrictEqual(arrives(log, numbered(3), 3), [])
    assert.strictEqual(log.dueMs, REORDER_WAIT_MS)
    assert.deepStrictEqual(arrives(log, numbered(2), 2), [2, 3, 4])
    assert.strictEqual(log.dueMs, Infinity)
    assert.strictEqual(log.takeLost(), 0)
  })

  it("[H22] drops duplicates, whether the first copy waits or was delivered", () => {
    const log = new CastLog<string>()
    assert.deepStrictEqual(arrives(log, numbered(1), "1"), ["1"])
    assert.deepStrictEqual(arrives(log, numbered(1), "1 again"), [])
    assert.deepStrictEqual(arrives(log, numbered(3), "3"), [])
    assert.deepStrictEqual(arrives(log, numbered(3), "3 again"), [])
    assert.deepStrictEqual(arrives(log, numbered(2), "2"), ["2", "3"])
    assert.deepStrictEqual(arrives(log, numbered(3), "3 again"), [])
  })

  it("[H22] waits half a second for a missing cast; then it counts as lost, and is dropped if it still arrives", () => {
    const log = logAt(1)
    arrives(log, numbered(4), 4, 10)
    arrives(log, numbered(7), 7, 20)
    assert.deepStrictEqual(due(log, 9 + REORDER_WAIT_MS), [])
    assert.deepStrictEqual(due(log, 10 + REORDER_WAIT_MS), [4])
    assert.strictEqual(log.takeLost(), 2)
    assert.strictEqual(log.dueMs, 20 + REORDER_WAIT_MS)
    assert.deepStrictEqual(due(log, 20 + REORDER_WAIT_MS), [7])
    assert.strictEqual(log.takeLost(), 2)
    assert.deepStrictEqual(arrives(log, numbered(5), 5, 600), [])
    assert.deepStrictEqual(arrives(log, numbered(8), 8, 600), [8])
    assert.strictEqual(log.takeLost(), 0)
  })

  it("keeps senders apart, two boots of one node included", () => {
    const log = logAt(3)
    assert.deepStrictEqual(arrives(log, numbered(1), 1, 0, "8/a"), [1])
    assert.deepStrictEqual(arrives(log, numbered(1), 1, 0, "7/b"), [1])
    assert.deepStrictEqual(arrives(log, numbered(4), 4), [4])
    assert.strictEqual(log.size, 3)
  })

  it("[H22] starts a new series at 1, after the remaining casts of the previous series", () => {
    const log = logAt(1, 5)
    arrives(log, numbered(3, 5), 53)
    assert.deepStrictEqual(arrives(log, numbered(1, 8), 81), [53, 81])
    assert.deepStrictEqual(arrives(log, numbered(4, 5), 54), [])
    assert.deepStrictEqual(arrives(log, numbered(3, 8), 83), [])
    assert.deepStrictEqual(arrives(log, numbered(2, 8), 82), [82, 83])
    assert.strictEqual(log.takeLost(), 1)
  })

  it("[H22] waits for the first cast of a new series, too", () => {
    const log = logAt(1, 5)
    assert.deepStrictEqual(arrives(log, numbered(2, 8), 82), [])
    assert.deepStrictEqual(due(log, REORDER_WAIT_MS), [82])
    assert.strictEqual(log.takeLost(), 1)
  })

  it("[H22] starts with the sender's first cast to this registration if it knows nothing of the sender", () => {
    const log = new CastLog<number>()
    assert.deepStrictEqual(arrives(log, numbered(6, 1, 5), 6), [])
    assert.deepStrictEqual(arrives(log, numbered(5, 1, 5), 5), [5, 6])
  })

  it("[H22] expects cast 1 from an unknown sender if its delivery history is complete", () => {
    const log = new CastLog<number>()
    log.mergeProgress([], true, 0)
    assert.deepStrictEqual(arrives(log, numbered(2, 1, 2), 2), [])
    assert.deepStrictEqual(arrives(log, numbered(1, 1, 1), 1), [1, 2])
  })

  it("delivers casts that arrive during delivery after those that wait", () => {
    const log = new CastLog<number>()
    arrives(log, numbered(1), 1)
    arrives(log, numbered(3), 3)
    assert.strictEqual(log.receive(sender, numbered(2), 2, 0), 2)
    // received while the log is in use, as when a handler casts to its own process
    assert.strictEqual(log.receive(sender, numbered(4), 4, 0), 3)
    assert.deepStrictEqual(due(log, 0), [4])
  })

  it("is bounded over all senders: past the limit it skips the oldest gap", () => {
    const log = logAt(0)
    for (let i = 0; i < 1024; i++) assert.deepStrictEqual(arrives(log, numbered(2 * i + 2), i), [])
    assert.deepStrictEqual(arrives(log, numbered(1), 1, 0, "7/b"), [1])
    assert.deepStrictEqual(arrives(log, numbered(5000), 5000), [0])
    assert.strictEqual(log.takeLost(), 1)
  })

  it("forgets a sender after two minutes of silence, and is then disposable itself", () => {
    const log = new CastLog<number>()
    arrives(log, numbered(1), 1, 0)
    arrives(log, numbered(1), 1, MINUTE_MS, "7/b")
    assert.isFalse(log.expire(2 * MINUTE_MS + 1))
    assert.strictEqual(log.size, 1)
    assert.isTrue(log.expire(3 * MINUTE_MS + 1))
  })

  it("keeps a sender whose casts wait", () => {
    const log = logAt(1)
    arrives(log, numbered(3), 3, 0)
    log.expire(10 * MINUTE_MS)
    assert.strictEqual(log.size, 1)
  })

  it("waits the full time again for a missing cast after `restartWaits`", () => {
    const log = logAt(1)
    arrives(log, numbered(3), 3, 0)
    log.restartWaits(400)
    assert.deepStrictEqual(due(log, REORDER_WAIT_MS), [])
    assert.deepStrictEqual(due(log, 400 + REORDER_WAIT_MS), [3])
  })
})

describe("the record of delivered casts that moves with a process", () => {
  it("[H22] covers handled casts, not those that wait in the mailbox", () => {
    const log = logAt(3)
    for (const number of [4, 5, 6]) arrives(log, numbered(number), number)
    arrives(log, numbered(8), 8)
    const waiting = [5, 6].map((number) => [sender, numbered(number)] as const)
    assert.deepStrictEqual(log.progress(waiting), [{ sender, series: 1, last: 4 }])
    assert.deepStrictEqual(log.progress([]), [{ sender, series: 1, last: 6 }])
    assert.deepStrictEqual(log.takeOutOfOrder(), [8])
    assert.strictEqual(log.dueMs, Infinity)
  })

  it("[H22] covers nothing of a series that began while an earlier one waits", () => {
    const log = logAt(3)
    arrives(log, numbered(1, 2), 21)
    const waiting = [[sender, numbered(3)], [sender, numbered(1, 2)]] as const
    assert.deepStrictEqual(log.progress(waiting), [{ sender, series: 1, last: 2 }])
  })

  it("[H22] delivers casts from the old mailbox before those that arrived directly, and waits for no lost one", () => {
    const log = logAt(3)
    assert.deepStrictEqual(arrives(log, numbered(8), 8), [])
    assert.deepStrictEqual(arrives(log, numbered(9), 9), [])
    assert.deepStrictEqual(adopts(log, numbered(5), 5), [5])
    assert.deepStrictEqual(adopts(log, numbered(7), 7), [7, 8, 9])
    assert.deepStrictEqual(adopts(log, numbered(7), 7), [])
    assert.strictEqual(log.takeLost(), 0, "that is counted where it was waited for")
  })

  it("[H22] keeps the higher number if two instances have both continued", () => {
    const log = logAt(3, 2)
    arrives(log, numbered(6, 2), 6)
    log.mergeProgress([{ sender, series: 2, last: 5 }, { sender: "7/b", series: 1, last: 9 }], false, 0)
    assert.deepStrictEqual(due(log, 0), [6])
    log.mergeProgress([{ sender, series: 2, last: 4 }, { sender, series: 1, last: 70 }], false, 0)
    assert.deepStrictEqual(arrives(log, numbered(7, 2), 7), [7])
    assert.deepStrictEqual(arrives(log, numbered(9), 9, 0, "7/b"), [])
    log.mergeProgress([{ sender, series: 3, last: 1 }], false, 0)
    assert.deepStrictEqual(arrives(log, numbered(8, 2), 8), [])
  })
})

const assertRising = (numbers: ReadonlyArray<number>): void =>
  numbers.forEach((number, at) => at > 0 && assert.isAbove(number, numbers[at - 1]!, numbers.join()))

describe("CastLog, for any arrivals", () => {
  it.prop(
    "[H22] delivers in rising order, and everything that arrived if nothing waits too long",
    [list(Schema.Struct({ number: int(1, 12), afterMs: int(0, 700) }), 0, 40), Schema.Boolean],
    ([arrivals, isSlow]) => {
      const log = new CastLog<number>()
      const handed: Array<number> = []
      let nowMs = 0
      for (const { afterMs, number } of arrivals) {
        if (isSlow) nowMs += afterMs
        handed.push(...due(log, nowMs), ...arrives(log, numbered(number), number, nowMs))
      }
      const whole = handed.length
      handed.push(...due(log, nowMs + REORDER_WAIT_MS))
      assertRising(handed)
      const came = new Set(arrivals.map(({ number }) => number))
      if (isSlow) return
      // no time has passed, so gaps are skipped only at the end
      assert.deepStrictEqual(handed, [...came].sort((a, b) => a - b))
      assertRising(handed.slice(0, whole))
      handed.slice(0, whole).forEach((number, at) => assert.strictEqual(number, at + 1))
    }
  )

  it.prop(
    "[H22] handles each cast once and in order while the process moves back and forth and moves are rolled back",
    [
      list(
        Schema.Struct({
          what: Schema.Literals(["cast", "cast", "again", "handle", "move", "commit", "abort"]),
          at: int(0, 9)
        }),
        0,
        80
      )
    ],
    ([steps]) => {
      const history = new Moving()
      for (const { at, what } of steps) history.step(what, at)
      history.end()
      assert.deepStrictEqual(history.handled, Array.from({ length: history.sent }, (_, index) => index + 1))
    }
  )
})

/** A process that moves between two nodes: the cast logs, the waiting casts, and those in flight. */
class Moving {
  sent = 0
  readonly handled: Array<number> = []
  #holder = { log: new CastLog<number>(), mailbox: [] as Array<number> }
  #target: { readonly log: CastLog<number>; readonly mailbox: Array<number> } | undefined
  readonly #underWay: Array<number> = []

  step(what: "cast" | "again" | "handle" | "move" | "commit" | "abort", at: number): void {
    if (what === "cast") this.#underWay.push(++this.sent)
    else if (what === "handle" && this.#target === undefined) this.#handle()
    else if (what === "move" && this.#target === undefined) this.#prepare()
    else if (what === "commit") this.#commit()
    else if (what === "abort") this.#abort()
    // a cast in flight arrives, at the holder or at the target of its move; sometimes it is sent again
    const [number] = what === "again" ? this.#underWay.slice(at) : this.#underWay.splice(at, at % 2)
    if (number !== undefined) this.#arrive(number, at % 3 === 0 ? this.#target ?? this.#holder : this.#holder)
  }

  end(): void {
    this.#commit()
    for (const number of this.#underWay.splice(0).reverse()) this.#arrive(number, this.#holder)
    this.#handle(Infinity)
  }

  #arrive(number: number, { log, mailbox }: { readonly log: CastLog<number>; readonly mailbox: Array<number> }): void {
    mailbox.push(...arrives(log, numbered(number), number))
  }

  #handle(count = 1): void {
    this.handled.push(...this.#holder.mailbox.splice(0, count))
  }

  #prepare(): void {
    const { log, mailbox } = this.#holder
    this.#target = { log: new CastLog(), mailbox: [] }
    this.#target.log.mergeProgress(log.progress(mailbox.map((number) => [sender, numbered(number)] as const)), true, 0)
  }

  #commit(): void {
    if (this.#target === undefined) return
    const { log, mailbox } = this.#holder
    const { log: there, mailbox: arrived } = this.#target
    const moved = mailbox.flatMap((number) => adopts(there, numbered(number), number))
    const early = log.takeOutOfOrder().flatMap((number) => arrives(there, numbered(number), number))
    this.#holder = { log: there, mailbox: [...arrived, ...moved, ...early] }
    this.#target = undefined
  }

  /** Undoes the move: the casts that the ending copy has received go back. */
  #abort(): void {
    if (this.#target === undefined) return
    const { log, mailbox } = this.#target
    this.#target = undefined
    for (const number of [...mailbox, ...log.takeOutOfOrder()]) this.#arrive(number, this.#holder)
  }
}
