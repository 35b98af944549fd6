// When the web server pings a quiet WebSocket, and when it gives the client up.
import { EventEmitter } from "node:events"
import { afterEach, assert, beforeEach, it, vi } from "vitest"
import type { WebSocket } from "ws"
import { SilenceWatch } from "../../adapters/web/silence.ts"

const LIMIT_MS = 20_000

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

/** A socket and its stream in one. */
class FakeSocket extends EventEmitter {
  bytesRead = 0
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

  ping(): void {
    this.pingedAt.push(Date.now())
    if (this.pongMs !== undefined) setTimeout(() => this.emit("pong"), this.pongMs)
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
