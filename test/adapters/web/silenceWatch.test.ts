// When the web server pings a quiet WebSocket, and when it gives the client up.
import { EventEmitter } from "node:events"
import { afterEach, assert, beforeEach, it, vi } from "vitest"
import type { WebSocket } from "ws"
import { SilenceWatch } from "../../../adapters/web/silenceWatch.ts"

const LIMIT_MS = 20_000

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

/** A socket and its stream in one. */
class FakeSocket extends EventEmitter {
  bytesRead = 0
  downloadBytes = 0
  bufferedAmount = 0
  isPaused = false
  /** The delay of a pong, or `undefined` if none comes. */
  pongMs: number | undefined
  readonly pingedAt: Array<number> = []
  terminatedAt: number | undefined

  constructor(watch: SilenceWatch) {
    super()
    watch.add(this as unknown as WebSocket, this)
  }

  ping(data: string): void {
    this.pingedAt.push(Date.now())
    if (this.pongMs !== undefined) setTimeout(() => this.emit("pong", data), this.pongMs)
  }

  terminate(): void {
    this.terminatedAt = Date.now()
    this.emit("close")
  }
}

it("A silent client is terminated after 15 to 20 seconds, whenever its silence begins", () => {
  for (let lastMs = 0; lastMs < 12_000; lastMs += 250) {
    const socket = new FakeSocket(new SilenceWatch(LIMIT_MS))
    vi.advanceTimersByTime(lastMs)
    socket.emit("message")
    const sinceMs = Date.now()
    vi.advanceTimersByTime(LIMIT_MS)
    assert.isAtLeast(socket.terminatedAt! - sinceMs, 15_000)
  }
})

it.each<[string, (socket: FakeSocket) => unknown]>([
  ["responds to pings within half of the limit", (socket) => socket.pongMs = LIMIT_MS / 2 - 1],
  ["sends messages", (socket) => setInterval(() => socket.emit("message"), 14_000)],
  ["uploads a large message slowly", (socket) => setInterval(() => socket.bytesRead++, 14_000)],
  ["waits for the app to read", (socket) => socket.isPaused = true]
])("A client that %s stays connected", (_, behave) => {
  const socket = new FakeSocket(new SilenceWatch(LIMIT_MS))
  behave(socket)
  vi.advanceTimersByTime(10 * LIMIT_MS)
  assert.isUndefined(socket.terminatedAt)
})

it("A client that holds up the app by not reading is terminated", () => {
  const socket = Object.assign(new FakeSocket(new SilenceWatch(LIMIT_MS)), { isPaused: true, bufferedAmount: 1 })
  vi.advanceTimersByTime(LIMIT_MS)
  assert.isDefined(socket.terminatedAt)
})

/** The data for which a client gets another `LIMIT_MS`. */
const BYTES_PER_LIMIT = 128 * 1024

/** Returns a socket whose pings wait behind the data that `send` has put on a link of the given speed. */
const socketOnLink = (bytesPerMs: number) => {
  const socket = new FakeSocket(new SilenceWatch(LIMIT_MS))
  let idleAtMs = 0
  Object.defineProperty(socket, "pongMs", { get: () => Math.max(0, idleAtMs - Date.now()) })
  const send = (bytes: number): void => {
    socket.downloadBytes += bytes
    idleAtMs = Math.max(idleAtMs, Date.now()) + bytes / bytesPerMs
  }
  return { send, socket }
}

it.each([[1, 1e5], [1, 1e6], [7, 1e6], [100, 70_000]])(
  "A client that reads %i messages of %i bytes at the lowest speed stays connected, whenever they begin",
  (count, bytes) => {
    for (let startMs = 0; startMs < 12_000; startMs += 2500) {
      const { send, socket } = socketOnLink(BYTES_PER_LIMIT / LIMIT_MS)
      for (let at = 0; at < count; at++) setTimeout(() => send(bytes), startMs + 3000 * at)
      vi.advanceTimersByTime((2 + count * bytes / BYTES_PER_LIMIT) * LIMIT_MS)
      assert.isUndefined(socket.terminatedAt)
      socket.terminate()
    }
  }
)

it.each([[1, 1], [10, 10], [1000, 64]])(
  "A client that vanishes with %i times 128 KiB unread gets at most %i more timeouts, although data keeps coming",
  (size, extraLimits) => {
    const socket = Object.assign(new FakeSocket(new SilenceWatch(LIMIT_MS)), { downloadBytes: size * BYTES_PER_LIMIT })
    vi.advanceTimersByTime(LIMIT_MS / 2)
    setInterval(() => socket.downloadBytes += BYTES_PER_LIMIT, 1000)
    vi.advanceTimersByTime((extraLimits + 0.5) * LIMIT_MS)
    assert.isDefined(socket.terminatedAt)
    assert.lengthOf(socket.pingedAt, 2)
  }
)

it.each([false, true])("A finished download gives a client no extra time (the client sends messages: %s)", (sends) => {
  const socket = Object.assign(new FakeSocket(new SilenceWatch(LIMIT_MS)), { downloadBytes: 5e6 })
  socket.pongMs = 10
  const timer = setInterval(() => sends && socket.emit("message"), 1000)
  vi.advanceTimersByTime(LIMIT_MS)
  clearInterval(timer)
  socket.pongMs = undefined
  vi.advanceTimersByTime(LIMIT_MS)
  assert.isDefined(socket.terminatedAt)
})

it("All sockets share one timer, which spreads their pings and ends with the last socket", () => {
  const watch = new SilenceWatch(LIMIT_MS)
  for (let round = 0; round < 2; round++) {
    const sockets = Array.from({ length: 100 }, () => new FakeSocket(watch))
    assert.strictEqual(vi.getTimerCount(), 1)
    vi.advanceTimersByTime(LIMIT_MS)
    assert.strictEqual(new Set(sockets.map(({ pingedAt }) => pingedAt[0])).size, 10)
    assert.strictEqual(vi.getTimerCount(), 0)
  }
})
