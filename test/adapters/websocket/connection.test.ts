import { expect, it, vi } from "@effect/vitest"
import { Buffer } from "node:buffer"
import { setImmediate } from "node:timers/promises"
import { BATCH_BYTES, Connection, lend, unpack } from "../../../adapters/websocket/connection.ts"

const setUp = (maxBufferedBytes = Infinity) => {
  /** The channels of the frames in each message. */
  const messages: Array<Array<number>> = []
  const send = (message: Buffer): void => {
    messages.push([])
    unpack(message, (channel) => messages.at(-1)!.push(channel))
  }
  const [socket, onSlow, countSent] = [{ bufferedAmount: 0, send, close: vi.fn() }, vi.fn(), vi.fn()]
  const connection = new Connection(
    {} as never,
    socket as never,
    true,
    { beforeSend: () => {} } as never,
    { countSent } as never,
    maxBufferedBytes,
    onSlow
  )
  return { connection, countSent, messages, onSlow, socket }
}
const bytes = (length: number): Uint8Array => new Uint8Array(length)

it("Protocol frames overtake user frames, and are counted with their headers", async () => {
  const { connection, countSent, messages } = setUp()
  connection.send(1, bytes(1), "user")
  connection.send(2, bytes(2), "protocol")
  await Promise.resolve()
  expect([messages, connection.waitingBytes]).toEqual([[[2, 1]], 0])
  expect(countSent.mock.calls).toEqual([["user", 6], ["protocol", 7]])
})

it("An idle connection sends in a microtask, and the other frames of that iteration share one message", async () => {
  const { connection, messages } = setUp()
  const sendAndRunMicrotasks = async (channel: number): Promise<void> => {
    connection.send(channel, bytes(1), "user")
    await Promise.resolve()
  }
  for (const channel of [1, 2, 3]) await sendAndRunMicrotasks(channel)
  expect(messages).toEqual([[1]])
  await setImmediate()
  await sendAndRunMicrotasks(4)
  expect(messages).toEqual([[1], [2, 3], [4]])
})

it.each([
  ["fills a batch", () => bytes(BATCH_BYTES - 10), [[0, 1], [2]]],
  ["exceeds a batch", () => bytes(BATCH_BYTES - 9), [[0], [1], [2]]],
  ["is pooled", () => lend(8192)!, [[0], [1], [2]]]
])("Messages are split where a frame %s", (_, makeBody, expected) => {
  const { connection, messages } = setUp()
  for (const [channel, body] of [bytes(0), makeBody(), bytes(0)].entries()) connection.send(channel, body, "user")
  connection.flush()
  expect(messages).toEqual(expected)
})

it("A connection is slow once its queue and its socket together exceed the limit", () => {
  const { connection, onSlow, socket } = setUp(100)
  socket.bufferedAmount = 50
  expect([45, 0, 0].map((length) => connection.send(1, bytes(length), "user"))).toEqual([true, true, false])
  expect(onSlow).toHaveBeenCalledOnce()
})

it("Closing sends the queue, shortens the reason, and happens once", () => {
  const { connection, messages, socket } = setUp()
  connection.send(1, bytes(1), "user")
  connection.close(1001, "é".repeat(100))
  connection.close(1001, "again")
  expect([connection.send(2, bytes(1), "user"), messages]).toEqual([false, [[1]]])
  expect(socket.close.mock.calls).toEqual([[1001, "é".repeat(61)]])
})
