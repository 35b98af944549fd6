// The benchmarks show the logs of their nodes only after a failure.
import process from "node:process"
import { expect, it, onTestFinished, vi } from "vitest"
import { HeldLogs, KEPT_LINES, notify, reportFailure } from "../../bench/logs.ts"

const holdStderr = (): { readonly logs: HeldLogs; readonly shown: ReadonlyArray<string> } => {
  const shown: Array<string> = []
  const logs = new HeldLogs((line) => shown.push(line))
  const write = vi.spyOn(process.stderr, "write").mockImplementation((text) => {
    for (const line of String(text).trimEnd().split("\n")) logs.take(line)
    return true
  })
  onTestFinished(() => write.mockRestore())
  return { logs, shown }
}

it("a benchmark shows its notices immediately, and its nodes' logs only with a failure", () => {
  const { logs, shown } = holdStderr()
  logs.take("a node has joined")
  notify("etcd is left out")
  expect(shown).toEqual(["[bench] etcd is left out"])
  reportFailure("a round failed\nits stack")
  logs.take("a node has left")
  expect(shown.slice(1)).toEqual(["a node has joined", "[bench failure] a round failed", "[bench failure] its stack"])
})

it("a benchmark keeps the latest log lines, and says how many it has omitted", () => {
  const { logs, shown } = holdStderr()
  const lines = Array.from({ length: KEPT_LINES + 2 }, (_, index) => `line ${index}`)
  for (const line of lines) logs.take(line)
  logs.release()
  expect(shown).toEqual(["[bench] 2 earlier log lines are omitted", ...lines.slice(2)])
})
