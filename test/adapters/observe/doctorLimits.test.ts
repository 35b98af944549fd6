// The limits from which the doctor reports a node.
import { expect, it } from "@effect/vitest"
import { diagnose } from "../../../adapters/observe/doctor.ts"
import { times } from "../../support/stubs.ts"

const HEALTHY = { answeredInMs: 0, clockAheadMs: 0, newsBehind: 0, sees: {} }
const problemsOf = (...reports: Array<object>): Array<string> =>
  diagnose({
    ...{ self: { id: "a", synced: true }, members: [], differences: [], warnings: [], nowMs: 0 },
    conditions: reports.map((report, at) => ({ node: "bcd"[at], ...HEALTHY, ...report }))
  } as never).flatMap(({ isWell, text }) => isWell ? [] : text)

it.each([
  [{ clockAheadMs: 1400, answeredInMs: 400 }, { clockAheadMs: 1401, answeredInMs: 400 }, '"c" is 1 s ahead'],
  [{ clockAheadMs: -1000 }, { clockAheadMs: -1001 }, '"c" is 1 s behind'],
  [{ answeredInMs: 500 }, { answeredInMs: 501 }, '"c" takes 501 ms'],
  [{ newsBehind: 1000 }, { newsBehind: 1001 }, '1001 changes of "c"'],
  [{ memoryFull: 0.99 }, { memoryFull: 1 }, '"c" has little memory'],
  [{ sees: { gone: "dead", c: "leaving" } }, { sees: { b: "suspect" } }, '"c" considers "b" suspect']
])("A node with %j is healthy, but one with %j is not", (healthy, unhealthy, text) => {
  expect(problemsOf(healthy, unhealthy)).toEqual([expect.stringContaining(text)])
})

it("The nodes that have warnings share 30 lines equally, and show their latest", () => {
  const warningsOf = (node: string, count: number) => times(count, (at) => `${node} w${"x".repeat(at)}`)
  const [noisy, quiet] = [warningsOf("b", 40), warningsOf("c", 2)]
  const reportOf = (texts: Array<string>) => ({ problems: { warnings: texts.map((text) => ({ atMs: 0, text })) } })
  expect(problemsOf(reportOf(noisy), reportOf(quiet), {}))
    .toEqual([...noisy.slice(25).map((text) => `On "b": ${text}`), ...quiet.map((text) => `On "c": ${text}`)])
})
