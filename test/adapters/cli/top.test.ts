import { expect, it } from "@effect/vitest"
import { formatLoad } from "../../../adapters/cli/top.ts"

const report = (fields: object) => ({
  node: "a",
  cpuMs: 1000,
  memoryBytes: 100 * 2 ** 20,
  processes: 3,
  waiting: 4,
  answeredInMs: 5,
  busiest: [],
  ...fields
})
const rowsOf = (now: ReadonlyArray<object>, before: ReadonlyArray<object> = []) =>
  formatLoad({ atMs: 3000, nodes: now as never }, { atMs: 1000, nodes: before as never }).split("\n").map((line) =>
    line.split(/ {2,}/)
  )

it.each([["a busy", "25 %", { cpuMs: 500 }], ["an idle", "0 %", {}], ["a restarted", "-", { cpuMs: 1001 }], [
  "a new",
  "-",
  { node: "b" }
], ["a recovered", "-", { error: "silent" }]])("The processor use of %s node is %s", (_, usage, before) => {
  expect(rowsOf([report({})], [report(before)]).slice(1)).toEqual([["a", usage, "100 MiB", "3", "4", "5 ms"]])
})

it("The ten busiest and the five slowest processes of all nodes are listed, the worst first", () => {
  const reports = Array.from({ length: 12 }, (_, load) => {
    const processes = [{
      name: `p${load}`,
      sworm: "s",
      waiting: load,
      calls: 1,
      ms: load,
      longestMs: 20,
      mostly: "store"
    }]
    return report({ busiest: processes, times: { processes } })
  })
  const rows = rowsOf(reports).filter(([, sworm]) => sworm === "s")
  expect(rows.map(([name]) => name).join(" ")).toBe("p11 p10 p9 p8 p7 p6 p5 p4 p3 p2 p11 p10 p9 p8 p7")
  expect(rows.at(-1)).toEqual(["p7", "s", "a", "1", "7 ms", "20 ms", "store"])
})
