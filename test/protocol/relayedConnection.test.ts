import { expect, it } from "@effect/vitest"
import { RelayedConnection } from "../../src/protocol/rules/relayedConnection.ts"
import { stub, times } from "../support/stubs.ts"

const KB = 1024

const connect = (maxFrameBytes: number) => {
  const sent: Array<Parameters<RelayedConnection["receive"]>[0]> = []
  const confirmed: Array<number> = []
  const connection = new RelayedConnection(
    stub({}),
    "relay",
    1,
    { maxFrameBytes, maxQueuedBytes: 1100 * KB },
    (message) => {
      if (message._tag === "Data") sent.push(message)
      if (message._tag === "Got") confirmed.push(message.bytes)
    }
  )
  return { confirmed, connection, sent }
}

it("1 MB is in flight, the queue is bounded, and protocol frames go first", () => {
  const { connection, sent } = connect(KB * KB)
  const body = new Uint8Array(512 * KB)
  expect(times(5, (channel) => connection.send(channel, body, channel === 3 ? "protocol" : "user")).indexOf(false))
    .toEqual(4)
  connection.confirm(body.length)
  expect(sent.map(({ channel }) => channel)).toEqual([0, 1, 3])
  expect(connection.send(5, body, "user")).toEqual(true)
})

it("large frames arrive in parts, and every 128 KB are confirmed", () => {
  const { confirmed, connection, sent } = connect(64 * KB)
  times(5, () => connection.send(0, new Uint8Array(64 * KB), "user"))
  expect(sent.map((part) => connection.receive(part)?.length)).toEqual(times(5, () => [undefined, 64 * KB]).flat())
  expect(confirmed).toEqual([128 * KB, 128 * KB])
})
