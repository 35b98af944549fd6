import { expect, it } from "@effect/vitest"
import { ChartCache, chartsOf, endOf } from "../../../adapters/observe/overview.ts"

const record = (node: string, slot: number, fields: object = {}, isSilent = false): never =>
  ({ node, isSilent, points: [{ slot, latencies: [], ...fields }] }) as never

it.each([[99, false, 100], [97, false, 98], [50, false, 97], [97, true, 100]])(
  "At period 100, with a node at period %i (silent: %s), charts end at %i",
  (slot, isSilent, end) => {
    expect(endOf([record("a", slot, {}, isSilent), record("b", 99)], 100)).toBe(end)
  }
)

it("The cluster has the sum of the processes, the worst lag, and each move once", () => {
  const { cluster, everyMs, nodes } = chartsOf(
    [
      record("a", 99, { processes: 1, lagMs: 7, arrived: 0, departed: 10 }),
      record("b", 99, { processes: 2, lagMs: 5, arrived: 10, departed: 0 })
    ],
    1,
    100
  )
  expect([cluster.processes, cluster.lag, cluster.roomEvents].map((values) => values.slice(-2))).toEqual([[null, 3], [
    null,
    7
  ], [null, null]])
  expect([cluster, ...nodes.values()].map(({ moves }) => moves.at(-1))).toEqual(Array(3).fill(10_000 / everyMs))
})

it("Four charts are cached, until a period ends or a node joins", () => {
  const cache = new ChartCache()
  const charts = [1, 2, 3, 4, 5].map((minutes) => cache.chartsFor([], minutes, 100))
  expect(cache.chartsFor([], 2, 100)).toBe(charts[1])
  expect(cache.chartsFor([], 3, 101)).not.toBe(charts[2])
  expect(cache.chartsFor([record("a", 99)], 4, 100)).not.toBe(charts[3])
  expect(cache.chartsFor([], 1, 100)).not.toBe(charts[0])
})
