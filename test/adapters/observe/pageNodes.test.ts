import { expect, it } from "@effect/vitest"
import { summarise } from "../../../adapters/observe/page/browser/nodes.ts"

const node = (node: string, series: object = {}, fields: object = {}) => ({
  node,
  status: "alive",
  series: { calls: [7], errors: [0], lag: [0], p99: [20], ...series },
  ...fields
})

it.each([
  [{}, { status: "dead" }, "critical", "dead"],
  [{}, { status: "suspect" }, "warning", "suspect"],
  [{}, { isSilent: true }, "unknown", "no data"],
  [{}, { cordoned: true }, "ok", "cordoned"],
  [{ lag: [250], p99: [60] }, {}, "ok", "alive"],
  [{ lag: [251] }, {}, "warning", "overloaded"],
  [{ p99: [61] }, {}, "warning", "slow"],
  [{ p99: [null, 900] }, {}, "ok", "alive"],
  [{ p99: [900, 900, 1, 900, 1] }, {}, "ok", "alive"]
])("A node with %j and %j is %s (%s), and comes first if it needs attention", (series, fields, level, status) => {
  const summaries = summarise({ everyMs: 20_000, nodes: [node("a"), node("c", series, fields), node("b")] } as never)
  expect(summaries.at(level === "ok" ? -1 : 0)).toMatchObject({ node: { node: "c" }, level, status })
})

it.each([[{}, 7, 2], [{ status: "dead" }, null, null], [{ isSilent: true }, null, null]])(
  "A node with %j shows %j calls and %j failures per second",
  (fields, calls, errors) => {
    const [summary] = summarise({ everyMs: 20_000, nodes: [node("a", { errors: [0, 0, 6] }, fields)] } as never)
    expect(summary!.recent).toMatchObject({ calls, errors })
  }
)
