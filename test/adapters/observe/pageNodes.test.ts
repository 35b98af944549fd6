import { expect, it } from "@effect/vitest"
import { summarise } from "../../../adapters/observe/page/browser/nodes.ts"

const node = (node: string, series: object = {}, fields: object = {}) => ({
  node,
  status: "alive",
  series: { lag: [0], p99: [20], ...series },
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
