import { expect, it, vi } from "@effect/vitest"
import { Context } from "effect"
import { HubMembers } from "../../../adapters/room/hubMembers.ts"
import { Metric } from "effect"
import { HubMember } from "../../../adapters/room/hubMember.ts"
import { stub } from "../../support/stubs.ts"

const makeHub = (maxLagBytes = 1e6) =>
  new HubMembers("room", stub({ maxLagBytes }), Context.make(Metric.MetricRegistry, new Map()))

/** Adds a client whose welcome, at position 5 of the log, is still being written. */
const join = (hub: HubMembers, id = 1) => {
  const writes: Array<string> = []
  const pending: Array<() => void> = []
  const stream = {
    setBacklog: vi.fn(),
    write: (text: string, done: () => void) => (writes.push(text), pending.push(done))
  }
  const member: HubMember = new HubMember(
    stub({ welcome: { id, seq: 5 }, position: hub.lastFrame, signalPosition: hub.lastSignal, stream }),
    () => hub.remove(member)
  )
  hub.add(member)
  member.write("welcome")
  const read = () => {
    while (pending.length > 0) pending.shift()!()
    return writes.slice(1)
  }
  return { member, read }
}

it("A client gets the events and signals for it in order, except for events that its welcome includes", () => {
  const hub = makeHub()
  const clients = [join(hub, 1), join(hub, 2)]
  hub.append("old", stub({ seq: 5, event: "" }))
  hub.append("a", stub({ seq: 6, event: "" }))
  hub.appendSignal(stub({ signal: "1", to: [1] }))
  hub.append("b", stub({ seq: 7, event: "", except: [2] }))
  hub.deliver()
  expect(clients.map(({ read }) => read())).toEqual([['a,{"signal":1},b'], ["a"]])
})

it("A write takes no further frame once it has 6,000 characters", () => {
  const hub = makeHub()
  const { read } = join(hub)
  for (const length of [6000, 5999, 1, 1]) hub.append("x".repeat(length))
  expect(read().map(({ length }) => length)).toEqual([6000, 6001, 1])
})

it("A busy client gets only the latest of the frames that merely carry a position", () => {
  const hub = makeHub()
  const { read } = join(hub)
  for (const seq of [6, 7]) hub.append(`at ${seq}`, stub({ seq }))
  hub.deliver()
  expect(read()).toEqual(["at 7"])
})

it("A closing frame ends only its own client, and makes a report of the sockets due", () => {
  const hub = makeHub()
  const [closed, other] = [join(hub, 1), join(hub, 2)]
  hub.append("bye", stub({ seq: 6, closed: { id: 1 } }))
  hub.append("later")
  expect([closed.read(), other.read()]).toEqual([["bye"], ["later"]])
  expect([hub.all.map(({ id }) => id), hub.socketReportLatch.isOpen()]).toEqual([[2], true])
})

it("A resumed connection replaces its old socket, whose late removal changes nothing", () => {
  const hub = makeHub()
  const [old, resumed] = [join(hub), join(hub)]
  hub.remove(old.member)
  hub.append("a")
  expect([old.read(), resumed.read(), hub.all.length]).toEqual([[], ["a"], 1])
})

it.each([
  ["keeps its signals within a quarter of maxLagBytes", 1076, ['a,{"signal":1}']],
  ["loses its signals beyond that quarter", 1075, ["a"]],
  ["stays connected at maxLagBytes", 129, ["a"]],
  ["is disconnected beyond maxLagBytes", 128, []]
])("A slow client %s", (_, maxLagBytes, writes) => {
  const hub = makeHub(maxLagBytes)
  const { read } = join(hub)
  // With their overhead, these frames count as 129 and 140 bytes.
  hub.append("a")
  hub.appendSignal(stub({ signal: "1" }))
  hub.deliver()
  expect(read()).toEqual(writes)
})
