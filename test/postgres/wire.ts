/** Connections of a client to PostgreSQL that have faults on demand. */
import { Effect } from "effect"
import { connect, type Socket } from "node:net"
import { Duplex } from "node:stream"

/**
 * - `unreachable`: connections break, and new ones are refused.
 * - `silent`: nothing arrives in either direction; it never will, also after the fault has ended.
 * - `answerLost`: requests arrive, and the connection breaks instead of an answer.
 * - `slow`: requests are delayed.
 */
export type WireFault = "unreachable" | "silent" | "answerLost" | { readonly slowMs: number }

class WireStream extends Duplex {
  readonly #socket: Socket
  readonly #fault: () => WireFault | undefined
  readonly #onRequest: () => void
  #isSilent = false

  constructor(port: number, fault: () => WireFault | undefined, onRequest: () => void) {
    super({ emitClose: true })
    this.#fault = fault
    this.#onRequest = onRequest
    this.#socket = connect({ host: "127.0.0.1", port, noDelay: true })
    this.#socket.on("data", (data) => {
      if (this.#fault() === "silent") this.#isSilent = true
      if (this.#isSilent) return
      if (this.#fault() === "answerLost" || this.#fault() === "unreachable") return void this.destroy()
      this.push(data)
    })
    // the end of a silent connection isn't heard either
    this.#socket.on("error", () => this.#isSilent || this.destroy()).on("close", () => this.#isSilent || this.destroy())
  }

  override _read(): void {}

  override _write(data: Uint8Array, _: string, done: (error?: Error | null) => void): void {
    this.#onRequest()
    const fault = this.#fault()
    if (fault === "silent") this.#isSilent = true
    if (fault === "unreachable") return void this.destroy(new Error("a fault of the test"))
    if (this.#isSilent) return done()
    const write = () => void this.#socket.write(data, () => done())
    if (typeof fault === "object") setTimeout(write, fault.slowMs)
    else write()
  }

  override _final(done: () => void): void {
    this.#socket.end(done)
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#socket.destroy()
    done(error)
  }
}

export interface Wire {
  /** For the option `stream` of `@effect/sql-pg`. */
  readonly stream: () => Duplex
  /** The number of writes so far. The client sends all that it can in one, and then waits for the answer. */
  readonly requests: () => number
  /** Sets the fault of all connections; `undefined` ends it. */
  readonly fault: (fault: WireFault | undefined) => Effect.Effect<void>
}

export const wireTo = (port: number): Wire => {
  const open = new Set<WireStream>()
  let now: WireFault | undefined
  let requests = 0
  return {
    requests: () => requests,
    stream: () => {
      const stream = new WireStream(port, () => now, () => requests++)
      open.add(stream)
      stream.once("close", () => open.delete(stream))
      return stream
    },
    fault: (fault) =>
      Effect.sync(() => {
        now = fault
        if (fault === "unreachable") { for (const stream of open) stream.destroy() }
      })
  }
}
