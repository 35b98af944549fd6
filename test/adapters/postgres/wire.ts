/** Connections of a client to PostgreSQL that have faults on demand. */
import { Effect } from "effect"
import { Buffer } from "node:buffer"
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
  /** Returns whether the connection is to break instead of passing the response on. */
  readonly #onRequest: (data: Uint8Array) => boolean
  #losesAnswer = false
  #isSilent = false

  constructor(port: number, fault: () => WireFault | undefined, onRequest: (data: Uint8Array) => boolean) {
    super({ emitClose: true })
    this.#fault = fault
    this.#onRequest = onRequest
    this.#socket = connect({ host: "127.0.0.1", port, noDelay: true })
    this.#socket.on("data", (data) => {
      if (this.#fault() === "silent") this.#isSilent = true
      if (this.#isSilent) return
      if (this.#losesAnswer || this.#fault() === "answerLost" || this.#fault() === "unreachable") {
        return void this.destroy()
      }
      this.push(data)
    })
    // the end of a silent connection isn't heard either
    this.#socket.on("error", () => this.#isSilent || this.destroy()).on("close", () => this.#isSilent || this.destroy())
  }

  override _read(): void {}

  override _write(data: Uint8Array, _: string, done: (error?: Error | null) => void): void {
    if (this.#onRequest(data)) this.#losesAnswer = true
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
  /** Breaks the connection of the next request with this text, when its response arrives. */
  readonly loseAnswerTo: (text: string) => void
  /** Sets the fault of all connections; `undefined` ends it. */
  readonly fault: (fault: WireFault | undefined) => Effect.Effect<void>
}

/** `listener` gets the bytes of each write. */
export const wireTo = (port: number, listener: (data: Uint8Array) => void = () => {}): Wire => {
  const open = new Set<WireStream>()
  let now: WireFault | undefined
  let requests = 0
  let doomed: string | undefined
  const onRequest = (data: Uint8Array): boolean => {
    requests++
    listener(data)
    const isDoomed = doomed !== undefined && Buffer.from(data).includes(doomed)
    if (isDoomed) doomed = undefined
    return isDoomed
  }
  return {
    requests: () => requests,
    loseAnswerTo: (text) => void (doomed = text),
    stream: () => {
      const stream = new WireStream(port, () => now, onRequest)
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
