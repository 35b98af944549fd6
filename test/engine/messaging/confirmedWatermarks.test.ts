import { expect, it } from "@effect/vitest"
import { ConfirmedWatermarks } from "../../../src/messaging/calls/confirmedWatermarks.ts"
import { stub, times } from "../../support/stubs.ts"

const calls = { watermarks: () => [["a", 5], ["b", 7]], watermarkOf: () => 1 }

it("a node gets only the watermarks that exceed its highest confirmations", () => {
  const confirmed = new ConfirmedWatermarks(stub({ calls }))
  confirmed.confirm("x", [["a", 5], ["b", 6]])
  confirmed.confirm("x", [["a", 4]])
  expect(confirmed.watermarksUnconfirmedByNode("x")).toEqual([["b", 7]])
  expect(confirmed.watermarksUnconfirmedByNode("y")).toEqual(calls.watermarks())
})

it.each([[64, 0], [65, 2]])(
  "after confirmations by %i nodes, the first node gets %i watermarks again",
  (nodes, count) => {
    const confirmed = new ConfirmedWatermarks(stub({ calls }))
    times(nodes, (node) => times(2, () => confirmed.confirm(`${node}`, [["a", 5], ["b", 7]])))
    expect(confirmed.watermarksUnconfirmedByNode("0").length).toEqual(count)
  }
)
