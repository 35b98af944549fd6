import { expect, it } from "@effect/vitest"
import { Context, Metric } from "effect"
import { Traffic } from "../../../adapters/websocket/trafficMetrics.ts"

const setUp = () => {
  const context = Context.make(Metric.MetricRegistry, new Map())
  /** Returns the values of a metric by their labels. */
  const read = (name: string) =>
    Object.fromEntries(
      Metric.snapshotUnsafe(context).filter(({ id }) => id === name).map((
        { attributes, state }
      ) => [Object.values(attributes ?? {}).join(), Object(state).count ?? Object(state).value])
    )
  return { traffic: new Traffic(context), read }
}
const backlog = (id: string, waitingBytes: number, visitor?: object) => ({
  peer: { id, visitor } as never,
  waitingBytes
})

it("Each byte is published once, by lane and direction", () => {
  const { read, traffic } = setUp()
  for (const bytes of [1, 2]) {
    traffic.countSent("protocol", bytes)
    traffic.countSent("user", 10 * bytes)
    traffic.countReceived(100 * bytes)
  }
  traffic.publish([])
  traffic.publish([])
  expect(read("sworm_sent_bytes")).toEqual({ protocol: 3, user: 30 })
  expect(read("sworm_received_bytes")).toEqual({ "": 300 })
})

it("The gauge of unsent bytes omits visitors, and returns to zero when a backlog drains or its node disconnects", () => {
  const { read, traffic } = setUp()
  traffic.publish([backlog("a", 1), backlog("b", 2), backlog("c", 3), backlog("idle", 0), backlog("visitor", 4, {})])
  expect(read("sworm_unsent_bytes")).toEqual({ a: 1, b: 2, c: 3 })
  traffic.publish([backlog("a", 0), backlog("c", 5)])
  expect(read("sworm_unsent_bytes")).toEqual({ a: 0, b: 0, c: 5 })
})
