import { expect, it } from "@effect/vitest"
import { ConnectedNodes } from "../../../src/messaging/calls/connectedNodes.ts"
import { sectionId } from "../../../src/protocol/rules/ids.ts"
import { stub } from "../../support/stubs.ts"

it("a node is dialled at most every 100 ms while its boot is disconnected", () => {
  let nowMs = 0
  const dials: Array<number> = []
  const nodes = new ConnectedNodes(
    stub({ peers: () => [{ id: "a", boot: 1 }], send: () => dials.push(nowMs) }),
    () => nowMs
  )
  expect(nodes.checkOrDial(sectionId("a", 1))).toEqual(true)
  nodes.onUp(stub({ id: "a", boot: 2 }))
  nodes.onDown(stub({ id: "a", boot: 1 }))
  for (nowMs of [1, 100, 102]) {
    expect([1, 2].map((boot) => nodes.checkOrDial(sectionId("a", boot)))).toEqual([false, true])
  }
  expect(dials).toEqual([1, 102])
})
