/**
 * Ends the WebSockets of clients that have vanished or never read. One timer serves all sockets of a server.
 *
 * Silence is counted in checks instead of being read from a clock, because a stalled server couldn't have received
 * anything.
 *
 * A ping waits behind all earlier data, and the server can't see how far a client has read, because kernels and proxies
 * buffer megabytes. A client therefore gets extra time for the data before a ping. Pings between the data would show its
 * progress, but a pong that reaches a stopped server resets the connection, which discards the data behind that ping.
 */
import type { RawSocket } from "./rawSocket.ts"

/** Each socket is checked this many times within the silence timeout. */
const CHECKS_PER_TIMEOUT = 4

/** The sockets are checked in this many groups, one after another, so that thousands of pings don't block the event loop. */
const GROUP_COUNT = 10

/** A client must read this much between two checks. With the default timeout, that is about 50 kbit/s. */
const MIN_BYTES_PER_CHECK = 32 * 1024

/** The most data that kernels and proxies are assumed to buffer. It limits the extra time after a fast transfer. */
const MAX_BYTES_IN_TRANSIT = 8 * 1024 * 1024

/** The traffic of a socket since it was opened. */
export interface SocketTraffic {
  readonly bytesRead: number
  /** The bytes that were sent to the client, and that the client may read without a sign of life. */
  readonly downloadBytes: number
}

interface WatchedSocket {
  readonly traffic: SocketTraffic
  readonly group: number
  /** The counts of `traffic` at the previous check. */
  bytesRead: number
  downloadBytes: number
  /** How much of `downloadBytes` the slowest acceptable client has yet to read. */
  unreadBytes: number
  /** The `downloadBytes` before the oldest ping without a pong, or `undefined` if there is no such ping. */
  bytesBeforePing: number | undefined
  /** The number of checks that are still skipped, because that ping may not have reached the client. */
  extraChecks: number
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
  readonly #onPong: (this: RawSocket, data: unknown) => void
  readonly #onClose: (this: RawSocket) => void
  /** Invariant: the timer runs exactly while there are sockets. */
  #timer: ReturnType<typeof setInterval> | undefined
  #lastAddedGroup = 0
  #lastCheckedGroup = 0

  /** A socket is terminated after a silence of between three quarters of `limitMs` and all of it, plus its extra time. */
  constructor(limitMs: number) {
    this.#stepMs = limitMs / CHECKS_PER_TIMEOUT / GROUP_COUNT
    const sockets = this.#sockets
    const remove = (socket: RawSocket): void => this.#remove(socket)
    this.#onReceive = function () {
      const watched = sockets.get(this)
      if (watched !== undefined) watched.hasReceived = true
    }
    this.#onPong = function (data) {
      const watched = sockets.get(this)
      if (watched !== undefined) recordPong(watched, Number(String(data)) || 0)
    }
    this.#onClose = function () {
      remove(this)
    }
  }

  /** The sockets that have not closed yet. */
  get sockets(): ReadonlyMap<RawSocket, unknown> {
    return this.#sockets
  }

  /** Watches a socket until it closes. */
  add(socket: RawSocket, traffic: SocketTraffic): void {
    const group = this.#lastAddedGroup = (this.#lastAddedGroup + 1) % GROUP_COUNT
    this.#sockets.set(socket, {
      traffic,
      group,
      bytesRead: traffic.bytesRead,
      downloadBytes: 0,
      unreadBytes: 0,
      bytesBeforePing: undefined,
      extraChecks: 0,
      hasReceived: true,
      silentChecks: 0
    })
    socket.on("message", this.#onReceive)
    socket.on("pong", this.#onPong)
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

/** A pong repeats the data of its ping (RFC 6455, 5.5.3), which is the number of bytes before that ping. */
const recordPong = (watched: WatchedSocket, confirmedBytes: number): void => {
  watched.hasReceived = true
  watched.unreadBytes = Math.min(watched.unreadBytes, watched.downloadBytes - confirmedBytes)
  if (confirmedBytes < (watched.bytesBeforePing ?? 0)) return
  watched.bytesBeforePing = undefined
  watched.extraChecks = 0
}

const ping = (socket: RawSocket, watched: WatchedSocket): void => {
  if (watched.bytesBeforePing === undefined) {
    watched.bytesBeforePing = watched.downloadBytes
    watched.extraChecks = Math.floor(watched.unreadBytes / MIN_BYTES_PER_CHECK)
  }
  socket.ping(String(watched.downloadBytes))
}

const check = (socket: RawSocket, watched: WatchedSocket): void => {
  const { bytesRead, downloadBytes } = watched.traffic
  const olderUnreadBytes = Math.max(0, watched.unreadBytes - MIN_BYTES_PER_CHECK)
  const maxUnreadBytes = socket.bufferedAmount + MAX_BYTES_IN_TRANSIT
  watched.unreadBytes = Math.min(maxUnreadBytes, olderUnreadBytes + downloadBytes - watched.downloadBytes)
  watched.downloadBytes = downloadBytes
  // A socket that the server has paused counts as alive, because the client's pong isn't read until the server has
  // caught up with the earlier messages.
  const isPausedByServer = socket.isPaused && socket.bufferedAmount === 0
  // Any byte from the client counts as a sign of life, because on a slow link a pong can wait behind a large message.
  const isAlive = watched.hasReceived || isPausedByServer || bytesRead !== watched.bytesRead
  watched.bytesRead = bytesRead
  watched.hasReceived = false
  if (isAlive) watched.silentChecks = 0
  if (watched.extraChecks > 0) return void watched.extraChecks--
  if (!isAlive) watched.silentChecks++
  // The socket is terminated one check before the full timeout, because the silence may have begun up to one interval
  // before the last check that found a sign of life.
  if (watched.silentChecks >= CHECKS_PER_TIMEOUT - 1) socket.terminate()
  // A client that receives much is pinged even if it is alive, so that it doesn't accumulate extra time.
  else if (!isAlive || (olderUnreadBytes > 0 && watched.bytesBeforePing === undefined)) ping(socket, watched)
}
