// The list of a process's timers, and its encoded form among the answers.
import { assert, describe, it } from "@effect/vitest"
import { decodeAttachments, encodeAttachments } from "../../src/process/image/formats.ts"
import type { Timer } from "../../src/protocol/rules/claims.ts"
import { ResponseCache } from "../../src/protocol/rules/responseCache.ts"
import * as List from "../../src/protocol/rules/timers.ts"

const at = (atMs: number, everyMs?: number, id = "t"): Timer => ({ id, atMs, everyMs, tag: "Ring", payload: { n: 1 } })
const times = (timers: List.TimerList | undefined) => timers?.map(({ atMs }) => atMs)

describe("a timer that has fired", () => {
  it.each([
    ["is removed if it is not periodic", [at(10)], at(10), []],
    ["skips missed times if it is periodic", [at(10, 100)], at(10, 100), [310]],
    ["leaves the list unchanged if it was replaced", [at(20)], at(10), undefined],
    ["is removed once if set again for that time", List.withTimer([at(10)], at(10), () => true), at(10), [10]]
  ])("%s", (_, timers, firing, left) => assert.deepStrictEqual(times(List.consumeTimer(timers, firing, 250)), left))

  it("is cancelled by its id, also after another has replaced it", () => {
    assert.deepStrictEqual(List.withoutTimer(List.withTimer([at(10)], at(50), () => true), "t"), [])
  })
})

describe("a timer that `init` sets at 100 ms", () => {
  it.each([
    ["replaces one that is not due", at(200), at(500), [500]],
    ["keeps an overdue one beside it", at(50), at(500), [50, 500]],
    ["keeps the phase of the same periodic timer", at(150, 400), at(500, 400), [150]],
    ["replaces a periodic timer with another period", at(150, 300), at(500, 400), [500]]
  ])(
    "%s",
    (_, before, set, after) => assert.deepStrictEqual(times(List.withTimerOfInit([before], set, 100)), after)
  )
})

describe("the timers of two instances", () => {
  const after = (before: List.TimerList, timers: List.TimerList) => ({
    timers,
    ended: List.withEndedTimers([], before, timers)
  })
  it.each([
    ["a timer has fired on one", [at(10)], [], []],
    ["one has replaced a timer", [at(10)], [at(90)], [90]],
    ["a periodic timer has fired on one", [at(10, 100)], [at(110, 100)], [110]],
    ["one has cancelled a periodic timer", [at(10, 100)], [], []],
    ["one has set another timer", [at(10)], [at(10), at(20, undefined, "u")], [10, 20]]
  ])("are merged the same in either order if %s", (_, before, changed, merged) => {
    const [same, other] = [after(before, before), after(before, changed)]
    assert.deepStrictEqual(times(List.mergedTimers(same, other).timers), merged)
    assert.deepStrictEqual(times(List.mergedTimers(other, same).timers), merged)
  })
})

describe("the encoded attachments of a state", () => {
  const now = { nowMs: 0, wallMs: 1_800_000_000_000 }
  const answers = new ResponseCache()
  answers.add("Pay\n1", [0, "paid"], now)
  const timerState = { timers: [at(10), at(20, 100, "u")], ended: ["5 t"], isStopping: true }
  const bytes = encodeAttachments({ timerState, answers })!

  it("contain the timers and the stored responses", () => {
    const decoded = decodeAttachments(undefined, bytes, now)
    assert.deepStrictEqual([decoded.timerState, decoded.answers?.get("Pay\n1", 0)], [timerState, [0, "paid"]])
  })

  it("decode to the responses alone in a release that stores no timers there", () => {
    assert.deepStrictEqual(ResponseCache.decode(bytes, now).encode(), answers.encode())
  })
})

describe("a change of timers can stay out of the claim", () => {
  it.each([
    ["if a short period has ticked", at(10, 100), at(310, 100), true],
    ["unless its phase has changed", at(10, 100), at(320, 100), false],
    ["unless the period is long", at(10, 30_000), at(30_010, 30_000), false],
    ["unless a timer that fires once has moved", at(10), at(20), false],
    ["unless it is another timer", at(10, 100), at(110, 100, "other"), false]
  ])("%s", (_, before, after, mayStay) => assert.strictEqual(List.differOnlyInShortTicks([before], [after]), mayStay))
})
