import { expect, it } from "@effect/vitest"
import { ClockQueue, sortClocks } from "../../../adapters/workflow/durableClocks.ts"

const clocks = Object.entries({ d: 30, b: 20, a: 10, c: 20 }).map(([key, atMs]) => ({ key, atMs }))

it.each([
  ["the earliest clocks, if none is due", { nowMs: 0, count: 2, stored: "", fired: "", next: "ab" }],
  ["all due clocks and the requested number of later clocks", {
    nowMs: 20,
    count: 1,
    stored: "",
    fired: "",
    next: "abcd"
  }],
  ["an earlier clock although a later clock has a stored result", {
    nowMs: 0,
    count: 2,
    stored: "b",
    fired: "",
    next: "ac"
  }],
  ["no clock that has fired or has a stored result", { nowMs: 0, count: 1, stored: "a", fired: "b", next: "c" }]
])(
  "The queue returns %s",
  (_, { count, fired, next, nowMs, stored }) => {
    const queue = new ClockQueue((key) => stored.includes(key))
    for (const clock of clocks) queue.add(clock)
    expect(queue.next(nowMs, count, (key) => fired.includes(key)).map(({ key }) => key).join("")).toBe(next)
    // Only a stored result removes a clock, and a new clock may be earlier than the removed clocks.
    queue.add({ key: "e", atMs: 0 })
    expect(queue.next(0, 9, () => false).map(({ key }) => key).join("")).toBe("eabcd".replace(stored, ""))
  }
)

it("Of two clocks with one key, the earlier clock remains", () => {
  expect(sortClocks([...clocks, { key: "d", atMs: 5 }]).map(({ atMs }) => atMs)).toEqual([5, 10, 20, 20])
})
