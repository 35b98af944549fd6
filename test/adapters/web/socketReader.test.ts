import { expect, it, vi } from "@effect/vitest"
import { Effect } from "effect"
import { EventEmitter } from "node:events"
import { SocketReader } from "../../../adapters/web/socketReader.ts"

const setUp = (canPause = true) => {
  const socket = Object.assign(new EventEmitter(), {
    isPaused: false,
    pause: (): void => void (socket.isPaused = canPause),
    resume: (): void => void (socket.isPaused = false),
    close: vi.fn()
  })
  const onClosed = vi.fn()
  const receive = (data: string | Uint8Array) => socket.emit("message", data, typeof data !== "string")
  return { socket, onClosed, receive, reader: new SocketReader(socket as never, { onClosed }) }
}

it("A socket is paused from 64 KiB of unread messages until a pull or the release, and empty messages count", () => {
  const { reader, receive, socket } = setUp()
  for (const resume of [() => Effect.runSync(reader.pull), () => reader.release()]) {
    receive("x".repeat(65_535))
    expect(socket.isPaused).toBe(false)
    receive("")
    expect(socket.isPaused).toBe(true)
    resume()
    expect(socket.isPaused).toBe(false)
  }
})

it.each([true, false])("A socket with 16 MiB of unread messages is closed unless it can pause: %s", (canPause) => {
  const { receive, socket } = setUp(canPause)
  receive("x".repeat(2 ** 24))
  expect(socket.close).not.toHaveBeenCalled()
  receive("x")
  expect(socket.close).toHaveBeenCalledTimes(canPause ? 0 : 1)
})

it("Copies of the unread messages come before the first reason for the end", () => {
  const { onClosed, reader, receive, socket } = setUp()
  const bytes = Uint8Array.of(1)
  receive(bytes)
  bytes.fill(0)
  socket.emit("close", 1001)
  receive("late")
  reader.release()
  expect(Effect.runSync(reader.pull)).toEqual([Uint8Array.of(1)])
  expect(Effect.runSync(Effect.flip(reader.pull)).reason).toMatchObject({ code: 1001 })
  expect(onClosed).toHaveBeenCalledOnce()
})
