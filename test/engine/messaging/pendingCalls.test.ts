/** When calls are sent again, and when a refusal proves that they were not executed (PROTOCOL H21). */
import { assert, describe, it } from "@effect/vitest"
import { overloadResponse, readReply, type Reply } from "../../../src/protocol/wire/callFrames.ts"
import { PendingCalls } from "../../../src/messaging/calls/pendingCalls.ts"

const NOT_HERE: Reply = { _tag: "NotHere" }
const ANSWER: Reply = { _tag: "Answer", kind: 0, value: 1 }
const REFUSED_FOR_ALL = readReply(...overloadResponse(""))

/** Sets up a call to node b. `look` lets time pass as on a node without stalls. */
const calling = () => {
  let nowMs = 0
  const calls = new PendingCalls(() => nowMs)
  const replies: Array<Reply> = []
  let sent = 1
  const seq = calls.next()
  calls.reserve(seq, "one")
  calls.set(seq, { name: "one", node: "b", resume: (reply) => replies.push(reply), resend: () => sent++ })
  const look = (times: number, everyMs = 250): void => {
    for (let i = 0; i < times; i++) {
      nowMs += everyMs
      calls.resend()
    }
  }
  return { calls, look, replies, seq, sent: () => sent }
}

describe("calls that wait for a response from another node", () => {
  it("are sent again twice a second", () => {
    const { look, sent } = calling()
    look(1)
    assert.strictEqual(sent(), 1)
    look(1)
    assert.strictEqual(sent(), 2)
    look(4)
    assert.strictEqual(sent(), 4)
  })

  it("aren't resent by a node that was suspended until it has read the responses that arrived meanwhile", () => {
    const { calls, look, replies, sent, seq } = calling()
    look(1, 3000)
    assert.strictEqual(sent(), 1)
    calls.reply("b", seq, ANSWER)
    assert.deepStrictEqual(replies, [ANSWER])
  })

  it("are still resent by a node that is suspended again and again", () => {
    const { look, sent } = calling()
    look(2, 3000)
    assert.strictEqual(sent(), 2)
    look(2, 3000)
    assert.strictEqual(sent(), 3)
  })

  it("fail as not executed if each attempt was rejected", () => {
    const { calls, replies, seq } = calling()
    calls.reply("b", seq, NOT_HERE)
    assert.deepStrictEqual(replies, [NOT_HERE])
    assert.isFalse(calls.isUncertain(seq))
    const twice = calling()
    twice.look(2)
    twice.calls.reply("b", twice.seq, NOT_HERE)
    assert.deepStrictEqual(twice.replies, [])
    twice.calls.reply("b", twice.seq, NOT_HERE)
    assert.deepStrictEqual(twice.replies, [NOT_HERE])
    assert.isFalse(twice.calls.isUncertain(twice.seq))
  })

  it("[H21] fail as not executed if a node rejects all attempts with a single response", () => {
    const known = calling()
    known.look(2)
    known.calls.reply("b", known.seq, REFUSED_FOR_ALL)
    assert.deepStrictEqual(known.replies, [REFUSED_FOR_ALL])
  })

  it("keep waiting after a rejected attempt while another may still arrive", () => {
    const { calls, look, replies, seq } = calling()
    look(3)
    calls.reply("b", seq, NOT_HERE)
    look(1)
    assert.deepStrictEqual(replies, [])
    look(1)
    assert.deepStrictEqual(replies, [NOT_HERE])
  })

  it("succeed if one attempt gets a response and another is rejected", () => {
    const { calls, look, replies, seq } = calling()
    look(2)
    calls.reply("b", seq, NOT_HERE)
    calls.reply("b", seq, ANSWER)
    assert.deepStrictEqual(replies, [ANSWER])
  })

  it("fail as possibly executed if one attempt is rejected and another gets no response", () => {
    const { calls, look, replies, seq, sent } = calling()
    look(2)
    calls.reply("b", seq, NOT_HERE)
    look(2)
    assert.deepStrictEqual(replies, [NOT_HERE])
    assert.isTrue(calls.isUncertain(seq))
    assert.strictEqual(sent(), 2)
  })

  it("ignore a rejection from a node to which they are no longer sent", () => {
    const { calls, replies, seq } = calling()
    calls.reply("a", seq, NOT_HERE)
    assert.deepStrictEqual(replies, [])
    calls.reply("a", seq, ANSWER)
    assert.deepStrictEqual(replies, [ANSWER])
  })

  it("to a lost node fail as possibly executed, and others continue", () => {
    const { calls, replies, seq } = calling()
    calls.onNodeLost("a", { _tag: "Lost" })
    assert.deepStrictEqual(replies, [])
    calls.onNodeLost("b", { _tag: "Lost" })
    assert.deepStrictEqual(replies, [{ _tag: "Lost" }])
    calls.delete(seq)
    assert.strictEqual(calls.watermark(), seq + 1)
  })
})
