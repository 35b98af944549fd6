/** The checkers of lives refuse each kind of wrong history, and accept its nearest right one. */
import { assert, describe, it } from "@effect/vitest"
import { checkers } from "./checkers.ts"
import type { Answer, Call, Ending, History, Seen } from "./history.ts"
import { checkOrder } from "./order.ts"
import { planOf, type RequestKind, SOCKET } from "./plan.ts"

/** A call that begins after `id` seconds, and takes 10 ms. */
const call = (id: number, kind: RequestKind, answer: string | Answer = "ok", more: Partial<Call> = {}): Call => ({
  id,
  kind,
  name: ["adopt", "close", "ping"].includes(kind) ? SOCKET : "x",
  node: "a",
  fromMs: id * 1000,
  toMs: id * 1000 + 10,
  nodeGoneMs: Infinity,
  isQuiet: true,
  ...typeof answer === "string" ? { outcome: answer } : answer,
  ...more
})
const saw = (life: number, log: ReadonlyArray<number> = [], more: Partial<Seen> = {}): Answer => ({
  outcome: "ok",
  seen: { life, log, args: life, entries: log, marks: [], ...more }
})
const runStops = (...log: ReadonlyArray<number>): { endings: ReadonlyArray<Ending> } => ({
  endings: [{ name: "x", node: "a", atMs: 1500, by: "run", content: { life: 1, log } }]
})
const fires = (firedIn: number) => ({ firings: [{ name: "x", node: "a", atMs: 0, setIn: 1, firedIn }] })
const notes = (...notes: ReadonlyArray<number>) => call(9, "notes", { outcome: "ok", notes })
const begins = (id: number) => call(id, "ensure", saw(id, [id]))

const historyOf = (calls: ReadonlyArray<Call>, more: Partial<History> = {}): History => ({
  setup: { ...planOf(2).setup, backend: "strict", leaseMs: 3000 },
  ...{ calls, endings: [], firings: [], faults: [], stuck: [] },
  ...more
})

const inFault = { isQuiet: false }
const split: Partial<History> = { faults: [{ kind: "split", node: "a", atMs: 0, forMs: 1 }] }
const one = [begins(1)]
const two = [...one, call(2, "append", saw(1, [1, 2]))]
const ended = [...one, call(2, "stop", saw(1, [1]))]
const leased = [call(1, "lease")]
const sent = [...one, call(2, "send", saw(1, [1, 2]))]
const marked = (kind: RequestKind, outcome = "ok") => [...one, call(2, kind, outcome), call(3, "unregister"), begins(4)]
const hasMark = call(5, "read", saw(4, [4], { marks: [2] }))
const open = [call(1, "adopt")]
const closed = [...open, call(2, "close", "ok", { id: 1 })]
const replacing = { replaces: true }
const replaced = [call(1, "adopt", "ok", replacing), call(2, "adopt", "ok", replacing)]
const pong: Answer = { outcome: "ok", socket: 1 }
const taken: Answer = { outcome: "NameTaken", holder: "a" }
const failed = call(1, "renew", "Unavailable")

type Case = readonly [title: string, kind: string, calls: ReadonlyArray<Call>, more?: Partial<History>]

const cases: ReadonlyArray<Case> = [
  ["a new registration after a deletion", "right", [...ended, begins(3)]],
  ["a new registration without a deletion", "lost", [...one, begins(3)]],
  ["a missing value", "lost", [...two, call(3, "append", saw(1, [1, 3]))]],
  ["a late value", "right", [...one, call(2, "append", "Timeout"), call(4, "read", saw(1, [1, 2]))]],
  ["a rejected value", "forked", [...one, call(2, "append", "Stopped"), call(3, "append", saw(1, [1, 2, 3]))]],
  ["an overtaken call", "right", [call(1, "append", saw(2, [2, 1]), { toMs: 3000 }), begins(2)]],
  ["a value from the future", "forked", [call(1, "append", saw(2, [2, 1])), begins(2)]],
  ["a stop in run on the latest state", "right", [...two, begins(3)], runStops(1, 2)],
  ["a stop in run on an earlier state", "lost", [...two, begins(3)], runStops(1)],
  ["a late unregister", "right", [...one, call(2, "unregister", "Unavailable"), begins(3)]],
  ["a late unregister of the next registration", "lost", [call(1, "unregister", "Unavailable"), begins(2), begins(3)]],
  ["a deleted process that returns", "undone", [...ended, call(3, "append", saw(1, [1, 3]))]],
  ["a reset", "right", [...one, call(2, "reset"), call(3, "append", saw(1, [3]))]],
  ["a reset without effect", "undone", [...one, call(2, "reset"), call(3, "append", saw(1, [1, 3]))]],
  ["a reset that revives", "undone", [...ended, call(3, "reset"), call(4, "append", saw(1, [4]))]],
  ["NotRegistered after a deletion", "right", [...ended, call(3, "read", "NotRegistered")]],
  ["NotRegistered while registered", "denied", [...one, call(3, "read", "NotRegistered", inFault)]],
  ["an old read in a fault", "right", [...two, call(3, "read", saw(1, [1]), inFault)]],
  ["an old read", "stale", [...two, call(3, "read", saw(1, [1]))]],
  ["a read of no state", "dirty", [...two, call(3, "read", saw(1, [2]), inFault)]],
  ["NameTaken after a deletion", "stale", [...ended, call(3, "register", taken)]],
  ["NameTaken with an effect", "taken stale", [call(1, "register", taken), call(2, "read", saw(1))]],
  ["an expiry", "right", [...leased, begins(5)]],
  ["an early expiry", "lost", [...leased, begins(3)]],
  ["an expiry after a renewal", "expired", [...leased, call(3, "renew"), begins(5)]],
  ["an expiry of the next registration", "lost", [...leased, call(2, "unregister"), begins(3), begins(9)]],
  ["ensureAll after a deletion", "right", [...ended, call(3, "ensureAll"), call(4, "read", saw(3))]],
  ["ensureAll without effect", "phantom", [...ended, call(3, "ensureAll"), begins(4)]],
  ["ensureAll without effect in a fault", "cut phantom", [
    ...ended,
    call(3, "whereisOrRegister", "ok", inFault),
    begins(4)
  ]],
  ["a value twice", "doubled forked", [call(1, "ensure", saw(1, [1, 1]))]],
  ["an old entry", "torn", [...ended, call(3, "ensure", saw(3, [3], { entries: [1, 3] }))]],
  ["old args", "mixed", [...ended, call(3, "ensure", saw(3, [3], { args: 1 }))]],
  ["a defect", "defect", [call(1, "read", "Defect")]],
  ["an interruption", "defect", [call(1, "read", "Interrupted")]],
  ["an interruption by a leave", "right", [call(1, "read", "Interrupted", { nodeGoneMs: 1005 })]],
  ["a renewal that fails for good", "stuck", [failed], { stuck: [failed] }],
  ["an old group", "inherited", [...marked("join"), hasMark]],
  ["a late join", "right", [...marked("join", "Unavailable"), hasMark]],
  ["an old alias", "inherited", [...marked("alias"), call(5, "byAlias", saw(4, [4]), { id: 2 })]],
  ["a timer", "right", [], fires(1)],
  ["an old timer", "inherited", [], fires(2)],
  ["a send", "right", [...sent, notes(2)]],
  ["a send twice", "repeated", [...sent, notes(2, 2)]],
  ["a send that unregister drops", "undelivered", [...sent, call(3, "unregister"), notes()]],
  ["a send that reset drops", "right", [...sent, call(3, "reset"), notes()]],
  ["a send of a rejected call", "executed", [call(1, "send", "Stopped"), notes(1)]],
  ["an open socket", "right", [...open, call(2, "ping", pong), call(3, "adopt", taken)]],
  ["a replaced socket that answers", "outlived", [...replaced, call(3, "ping", pong)]],
  ["a replaced socket that is not told", "outlived", [...replaced, call(3, "close", "ok", { id: 1 })]],
  ["a replaced socket that is told", "right", [...replaced, call(3, "close", "ok", { id: 1, wasTold: true })]],
  ["the newest socket is told", "deaf", [...replaced, call(3, "close", "ok", { id: 2, wasTold: true })]],
  ["an earlier socket that rejects a replacement", "locked out", [...open, call(2, "adopt", taken, replacing)], split],
  ["a silent socket", "deaf", [...open, call(2, "ping", "Timeout")]],
  ["a silent socket in a partition", "right", [...open, call(2, "ping", "Timeout")], split],
  ["a closed socket that answers", "outlived", [...closed, call(3, "ping", pong)]],
  ["a closed socket that rejects its node", "locked out", [...closed, call(3, "adopt", taken)], split],
  ["a closed socket that rejects the other side", "right", [...closed, call(3, "adopt", taken, { node: "b" })], split]
]

describe("the checkers of deletion and re-registration", () => {
  for (const [title, expected, calls, more] of cases) {
    it(`judge ${title}: ${expected}`, () => {
      const kinds = checkers.flatMap(({ check }) => check(historyOf(calls, more))).map(({ kind }) => kind)
      assert.strictEqual(kinds.toReversed().join(" ") || "right", expected)
    })
  }

  it("report a search that gives up", () => {
    assert.deepStrictEqual(checkOrder(historyOf(two), { budget: 1 }).map(({ kind }) => kind), ["undecided"])
  })
})
