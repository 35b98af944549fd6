/**
 * Ends the WebSockets of clients that have vanished or never read. One timer serves all sockets of a server.
 *
 * Silence is counted in checks instead of being read from a clock, because a stalled server couldn't have received
 * anything.
 */
import type { Socket as NetSocket } from "node:net"
import type { RawSocket } from "./rawSocket.ts"

/** Each socket is checked this many times within the silence timeout. */
const CHECKS_PER_TIMEOUT = 4

/** The sockets are checked in this many groups, one after another, so that thousands of pings don't block the event loop. */
const GROUP_COUNT = 10

interface WatchedSocket {
  readonly stream: Pick<NetSocket, "bytesRead">
  readonly group: number
  /** The stream's `bytesRead` at the previous check. */
  bytesRead: number
  /** Whether a message or a pong has arrived since the previous check. Bun doesn't count the bytes of an upgraded connection. */
  hasReceived: boolean
  /** The number of consecutive checks that found no sign of life. */
  silentChecks: number
}

/** Checks the WebSockets of one server for signs of life, and terminates the silent sockets. */
export class SilenceWatch {
  readonly #stepMs: number
  readonly #sockets = new Map<RawSocket, WatchedSocket>()
  /** All sockets share these listeners, which saves two closures for each client. */
  readonly #onReceive: (this: RawSocket) => void
  readonly #onClose: (this: RawSocket) => void
  /** Invariant: the timer runs exactly while there are sockets. */
  #timer: ReturnType<typeof setInterval> | undefined
  #lastAddedGroup = 0
  #lastCheckedGroup = 0

  /** A socket is terminated after a silence of between three quarters of `limitMs` and all of it. */
  constructor(limitMs: number) {
    this.#stepMs = limitMs / CHECKS_PER_TIMEOUT / GROUP_COUNT
    const sockets = this.#sockets
    const remove = (socket: RawSocket): void => this.#remove(socket)
    this.#onReceive = function () {
      const watched = sockets.get(this)
      if (watched !== undefined) watched.hasReceived = true
    }
    this.#onClose = function () {
      remove(this)
    }
  }

  /** The sockets that have not closed yet. */
  get sockets(): ReadonlyArray<RawSocket> {
    return [...this.#sockets.keys()]
  }

  /** Watches a socket until it closes. */
  add(socket: RawSocket, stream: WatchedSocket["stream"]): void {
    const group = this.#lastAddedGroup = (this.#lastAddedGroup + 1) % GROUP_COUNT
    this.#sockets.set(socket, { stream, group, bytesRead: stream.bytesRead, hasReceived: true, silentChecks: 0 })
    socket.on("message", this.#onReceive)
    socket.on("pong", this.#onReceive)
    socket.on("close", this.#onClose)
    this.#timer ??= setInterval(() => this.#checkNextGroup(), this.#stepMs)
  }

  #remove(socket: RawSocket): void {
    this.#sockets.delete(socket)
    if (this.#sockets.size > 0) return
    clearInterval(this.#timer)
    this.#timer = undefined
  }

  #checkNextGroup(): void {
    const group = this.#lastCheckedGroup = (this.#lastCheckedGroup + 1) % GROUP_COUNT
    this.#sockets.forEach((watched, socket) => {
      if (watched.group === group) check(socket, watched)
    })
  }
}

const check = (socket: RawSocket, watched: WatchedSocket): void => {
  const { bytesRead } = watched.stream
  // A socket that the server has paused counts as alive, because the client's pong isn't read until the server has
  // caught up with the earlier messages.
  const isPausedByServer = socket.isPaused && socket.bufferedAmount === 0
  // Any byte from the client counts as a sign of life, because on a slow link a pong can wait behind a large message.
  const isAlive = watched.hasReceived || isPausedByServer || bytesRead !== watched.bytesRead
  watched.bytesRead = bytesRead
  watched.hasReceived = false
  watched.silentChecks = isAlive ? 0 : watched.silentChecks + 1
  // The socket is terminated one check before the full timeout, because the silence may have begun up to one interval
  // before the last check that found a sign of life.
  if (watched.silentChecks >= CHECKS_PER_TIMEOUT - 1) socket.terminate()
  else if (!isAlive) socket.ping()
}
