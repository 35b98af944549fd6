// Messages that arrive faster than they are handled: in order and once, without blocking others, and refused in time.
import { assert, describe, it } from "@effect/vitest"
import { InboundQueue } from "../../../src/messaging/calls/inboundQueue.ts"
import { CALL, CAST } from "../../../src/protocol/wire/callFrames.ts"
import { seededRandom } from "../../../src/protocol/rules/random.ts"
import { Pacer, UNMEASURED } from "../../../src/util/pacing/pacer.ts"

const measured = (pacer: Pacer, work: () => unknown): void => {
  const beganMs = pacer.begin()
  work()
  if (beganMs !== UNMEASURED) pacer.end(beganMs)
}

/** A node on which each message takes this long, and time passes only through that. */
const makeNode = (takesMs: () => number) => {
  const handled: Array<number> = []
  const refused: Array<number> = []
  const broke: Array<string> = []
  /** How often calls came again while they waited, by their numbers. */
  const copies = new Map<number, number>()
  const due: Array<() => void> = []
  let now = 0
  const pacer = new Pacer({ nowMs: () => now, soon: (run) => void due.push(run), after: () => {} })
  const inbox = new InboundQueue({
    nowMs: () => Math.floor(now),
    pacer,
    onProtocolViolation: (caller) => void broke.push(caller),
    refuse: (_, frame, __, times) => {
      refused.push(frame[1] as number)
      copies.set(frame[1] as number, times)
    },
    handle: (_, frame, times) => {
      copies.set(frame[1] as number, times)
      measured(pacer, () => now += takesMs())
      if (frame[2] === "broken") throw new TypeError("Not a message")
      handled.push(frame[1] as number)
    }
  })
  /** Runs all callbacks that are due; returns how long they blocked the node. */
  const turn = (): number => {
    const beganMs = now
    for (const run of due.splice(0)) run()
    return now - beganMs
  }
  const frameOf = (seq: number, timeoutMs: number) => [CALL, seq, 0, "", "", "", "", null, timeoutMs]
  const call = (seq: number, timeoutMs = 5000): void => inbox.take("5/a", frameOf(seq, timeoutMs))
  /** Sends another copy of the call; returns whether it shares the outcome of the first. */
  const again = (seq: number, timeoutMs = 5000): boolean => inbox.addDuplicate("5/a", frameOf(seq, timeoutMs))
  return { inbox, lane: pacer.messages, handled, refused, broke, due, turn, call, again, copies, nowMs: () => now }
}

const upTo = (count: number): ReadonlyArray<number> => Array.from({ length: count }, (_, i) => i)

describe("messages from other nodes", () => {
  it("are handled immediately if the node is idle", () => {
    const { call, handled, lane } = makeNode(() => 0.01)
    for (const seq of upTo(100)) call(seq)
    assert.deepStrictEqual(handled, upTo(100))
    assert.strictEqual(lane.size, 0)
  })

  it("are handled once and in order, in short time slices", () => {
    for (const seed of upTo(20)) {
      const random = seededRandom(seed + 1)
      const { call, due, handled, turn } = makeNode(() => random() * 2)
      let seq = 0
      while (seq < 3000) {
        for (let more = random() * 40; more > 0; more--) call(seq++)
        assert.isBelow(turn(), 10)
      }
      while (due.length > 0) assert.isBelow(turn(), 10)
      assert.deepStrictEqual(handled, upTo(seq))
    }
  })

  it("are rejected while they would time out in the queue, and accepted again afterwards", () => {
    const { again, call, due, handled, lane, nowMs, turn } = makeNode(() => 1)
    for (const seq of upTo(3000)) call(seq)
    // a burst is left alone until it has outlasted the timeout
    assert.isUndefined(lane.whyRejected(1000, false))
    while (nowMs() < 1050) turn()
    assert.match(lane.whyRejected(1000, false)!, /^19\d\d messages .* for about 19\d\d ms$/)
    assert.isUndefined(lane.whyRejected(5000, false))
    assert.isTrue(again(1999))
    assert.isFalse(again(handled.at(-1)!))
    while (due.length > 0) turn()
    assert.isUndefined(lane.whyRejected(1, false))
    assert.isFalse(again(1999))
    assert.lengthOf(handled, 3000)
  })

  it("are rejected after being queued if the queue turns out to be too long", () => {
    const { again, call, due, handled, nowMs, refused, turn } = makeNode(() => 8)
    for (const seq of upTo(2500)) {
      call(seq)
      if (seq % 17 === 0) turn()
    }
    assert.isAbove(refused.length, 1400)
    assert.isFalse(again(refused[0]!))
    while (due.length > 0) turn()
    assert.sameMembers([...handled, ...refused], [...upTo(2500)])
    assert.isBelow(nowMs(), 6300)
  })

  it("[H21] take only one place in the queue, however many duplicates arrive", () => {
    const { again, call, copies, due, handled, refused, turn } = makeNode(() => 8)
    for (const seq of upTo(1000)) call(seq)
    const waiting = upTo(1000).filter((seq) => !handled.includes(seq))
    assert.isAbove(waiting.length, 990)
    for (const seq of upTo(1000)) assert.strictEqual(again(seq), waiting.includes(seq))
    again(999)
    // only a queue that grows refuses calls
    for (let seq = 1000; seq < 1300; seq++) {
      call(seq)
      if (seq % 2 === 0) turn()
    }
    while (due.length > 0) turn()
    assert.sameMembers([...handled, ...refused], [...upTo(1300)])
    assert.isAbove(refused.length, 300)
    for (const seq of waiting) assert.strictEqual(copies.get(seq), seq === 999 ? 2 : 1)
  })

  it("are not handled if a later duplicate shows that their caller has timed out", () => {
    const { again, call, due, handled, turn } = makeNode(() => 3)
    for (const seq of upTo(10)) call(seq)
    again(8, 5)
    while (due.length > 0) turn()
    assert.deepStrictEqual(handled, upTo(10).filter((seq) => seq !== 8))
  })

  it("are handled in time or rejected on a machine that stalls repeatedly", () => {
    let [now, ranMs] = [0, 0]
    const lateness: Array<number> = []
    const due: Array<() => void> = []
    // runs for 12 ms, then is interrupted for twice as long
    const work = (ms: number): void => {
      ranMs += ms
      now += ms + (ranMs >= 12 ? 24 : 0)
      ranMs %= 12
    }
    const pacer = new Pacer({ nowMs: () => now, soon: (run) => void due.push(run), after: () => {} })
    const inbox = new InboundQueue({
      nowMs: () => Math.floor(now),
      pacer,
      onProtocolViolation: () => {},
      refuse: () => {},
      handle: (_, frame) => {
        measured(pacer, () => work(2))
        lateness.push(now - Number(frame[1]))
      }
    })
    for (let cameMs = 0; now < 20_000;) {
      // 5,000 a second, in time or as soon as this node looks
      for (; cameMs <= now; cameMs += 0.2) {
        if (pacer.messages.whyRejected(5000, false) === undefined) {
          inbox.take("5/a", [CALL, cameMs, 0, "", "", "", "", null, 5000])
        }
      }
      work(1)
      for (const run of due.splice(0)) run()
    }
    assert.isAbove(lateness.length, 2000)
    assert.isBelow(Math.max(...lateness), 5000)
  })

  it("are not rejected because of occasional stalls", () => {
    for (const stoodAt of [[0], [1], [40], [200], [3, 4, 10]]) {
      let count = 0
      const { call, due, lane, refused, turn } = makeNode(() => stoodAt.includes(count++) ? 1000 : 0.1)
      for (const seq of upTo(500)) call(seq)
      while (due.length > 0) {
        turn()
        assert.isUndefined(lane.whyRejected(5000, false))
      }
      assert.deepStrictEqual(refused, [])
    }
  })

  it("are dropped if they are invalid, and delay no others", () => {
    const { broke, call, due, handled, inbox, turn } = makeNode(() => 3)
    for (const seq of upTo(10)) call(seq)
    inbox.take("5/b", [CAST, 10, "broken"])
    call(11)
    while (due.length > 0) turn()
    assert.deepStrictEqual(broke, ["5/b"])
    assert.deepStrictEqual(handled, [...upTo(10), 11])
  })
})
