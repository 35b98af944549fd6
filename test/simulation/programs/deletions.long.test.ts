/** Programs in which a deletion waits for sends. They are written by hand, because few seeds reach these situations. */
import { expect, it } from "@effect/vitest"
import { describeViolation, judge, violationsOf } from "./judge.ts"
import type { Program, Script } from "./program.ts"

const programOf = (node: number, body: Script): Program => ({
  seed: 1,
  backend: "strict",
  durable: true,
  nodes: 2,
  storeMs: 2,
  names: ["x", "y", "z"],
  options: {},
  hooks: [],
  clients: [{ node, atMs: 500, body }]
})

const slowSend = (ms: number): Script => [{ kind: "send", target: "z", body: [{ kind: "sleep", ms }] }]

it("the guarantees hold if a stopping process sends with `start` to a receiver that is stopping", async () => {
  const program = programOf(0, [
    { kind: "call", target: "y", body: [...slowSend(1000), { kind: "stop" }] },
    { kind: "call", target: "x", body: [{ kind: "send", target: "y", variant: "start" }, { kind: "stop" }] }
  ])
  expect(await violationsOf(program)).toEqual([])
})

it.each([0, 1])("a process stays registered if the error of unregister on node %i says so", async (node) => {
  const outcomes = new Set<string>()
  for (const ms of [9950, 10_020, 10_080, 14_000]) {
    const { history, violations } = await judge(
      programOf(node, [{ kind: "call", target: "x", body: slowSend(ms) }, { kind: "unregister", target: "x" }])
    )
    expect(violations.map(describeViolation)).toEqual([])
    const { detail, outcome } = [...history.steps.values()].find(({ operation }) => operation.kind === "unregister")!
    outcomes.add(detail?.match(/stays registered/)?.[0] ?? outcome)
  }
  expect([...outcomes]).toEqual(["ok", "stays registered"])
})
