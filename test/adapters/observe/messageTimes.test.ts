import { expect, it } from "@effect/vitest"
import { messagesOf } from "../../../adapters/observe/messageTimes.ts"
import { zeroPhaseTimes } from "../../../src/services/inspection/callTimes.ts"

const recorded = (type: string, calls: number, parts: object) => ({
  sworm: "s",
  type,
  message: "Get",
  calls,
  errors: 1,
  latencies: [],
  parts: { ...zeroPhaseTimes(), ...parts }
})

it("Messages are averaged over all calls, and sorted by total time, with the slowest node first", () => {
  const nodes = [
    {
      node: "a",
      messages: [recorded("Idle", 0, {}), recorded("Rare", 1, { handler: 30 }), recorded("Busy", 9, { handler: 10 })]
    },
    { node: "b", messages: [recorded("Busy", 1, { store: 40 })] },
    { node: "idle", messages: [] },
    { node: "silent" }
  ]
  expect(messagesOf(nodes as never, 5)).toMatchObject({
    silent: ["silent"],
    messages: [
      {
        type: "Busy",
        calls: 10,
        errors: 2,
        mean: 5,
        mostly: "store",
        nodes: [{ node: "b", mean: 40 }, { node: "a", mean: 1.111 }]
      },
      { type: "Rare", mean: 30, mostly: "handler" },
      { type: "Idle", mean: 0 }
    ]
  })
})
