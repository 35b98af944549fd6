/**
 * Monitors all connections of a node with a single timer, which sends pings and reports the connections that have
 * become silent.
 */
import { clearInterval, setInterval } from "node:timers"
import type { Connection } from "./connection.ts"
import { LivenessCheck } from "./livenessCheck.ts"

const TICKS_PER_TIMEOUT = 16

export interface HeartbeatsParts {
  readonly timeoutMs: number
  readonly connections: () => Iterable<Connection>
  readonly onTick: () => void
  /** Runs when a pong is overdue. A second connection can then show whether the connection or the node has failed. */
  readonly onDoubt: (connection: Connection) => void
  readonly onSilence: (connection: Connection) => void
}

export class Heartbeats {
  readonly #timeoutMs: number
  readonly #intervalMs: number
  readonly #timer: ReturnType<typeof setInterval>

  constructor({ connections, onDoubt, onTick, onSilence, timeoutMs }: HeartbeatsParts) {
    this.#timeoutMs = timeoutMs
    this.#intervalMs = timeoutMs / TICKS_PER_TIMEOUT
    this.#timer = setInterval(() => {
      const now = performance.now()
      for (const connection of [...connections()]) {
        const verdict = connection.liveness.tick(now)
        if (verdict === "ping") connection.socket.ping(connection.liveness.ping())
        if (verdict === "doubted") onDoubt(connection)
        if (verdict === "silent") onSilence(connection)
      }
      onTick()
    }, this.#intervalMs).unref()
  }

  /** Starts to monitor a new connection. On an idle connection, the side that has dialled pings first. */
  begin(socket: Connection["socket"], isOutgoing: boolean): LivenessCheck {
    const liveness = new LivenessCheck(this.#timeoutMs, this.#intervalMs, performance.now(), isOutgoing)
    socket.on("ping", (data) => liveness.onPing(String(data)))
    socket.on("pong", (data) => liveness.onPong(String(data)))
    return liveness
  }

  stop(): void {
    clearInterval(this.#timer)
  }
}
