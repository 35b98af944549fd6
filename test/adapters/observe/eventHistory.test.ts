import { expect, it } from "@effect/vitest"
import { mergeEvents, pageOf } from "../../../adapters/observe/eventHistory.ts"

const event = (atMs: number, fields: object = {}): never =>
  ({
    atMs,
    untilMs: atMs,
    kind: "NodeDied",
    node: "c",
    boot: 1,
    sworm: "",
    count: 1,
    names: [],
    detail: "",
    ...fields
  }) as never

it.each([
  [{ limit: 1 }, [4], 4],
  [{ limit: 2 }, [4, 3, 3], 3],
  [{ limit: 2, before: 3 }, [2, 1], undefined],
  [{ limit: 1, kinds: new Set(["NodeLeft"]) }, [2], undefined]
])("The page for %o has the times %j, and never splits a millisecond", (query, timesMs, next) => {
  const page = pageOf([event(4), event(3), event(3), event(2, { kind: "NodeLeft" }), event(1)], {
    before: Infinity,
    ...query
  })
  expect([page.events.map(({ untilMs }) => untilMs), page.next]).toEqual([timesMs, next])
})

it.each([[59_999, {}, [0]], [60_000, {}, [60_000, 0]], [-60_000, {}, [0, -60_000]], [1, { node: "d" }, [1, 0]], [1, {
  kind: "NodeLeft"
}, [1, 0]], [1, { boot: 2 }, [1, 0]]])(
  "Reports about a member merge within a minute: a second one at %i ms with %j gives %j",
  (atMs, fields, timesMs) => {
    const merged = mergeEvents(
      [{ node: "a", events: [event(0)] }, { node: "b", events: [event(atMs, fields)] }] as never
    )
    expect(merged.map(({ atMs }) => atMs)).toEqual(timesMs)
  }
)

it.each([[[0, 30], [1, 31], [30, 0]], [[31], [0, 30], [30, 0]], [[0, 30], [], [30, 0]]])(
  "Deaths that one node reports at %j s and another at %j s have happened at %j s",
  (first, second, seconds) => {
    const nodes = [first, second].map((times, node) => ({ node, events: times.map((time) => event(time * 1000)) }))
    expect(mergeEvents(nodes as never).map(({ atMs }) => atMs / 1000)).toEqual(seconds)
  }
)

it("Events of processes never merge, and belong to the reporting node", () => {
  const events = [event(0, { sworm: "s" }), event(1, { sworm: "s" })]
  expect(mergeEvents([{ node: "a", events }] as never).map(({ node }) => node)).toEqual(["a", "a"])
})
