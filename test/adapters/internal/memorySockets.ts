/** Connects clients to a `node:http` server without a port. */
import type { Server } from "node:http"
import { Duplex } from "node:stream"

/** One end of a connection. Like a TCP socket, it ends the other end's input when it is ended or destroyed. */
class MemorySocket extends Duplex {
  readonly remoteAddress = "127.0.0.1"
  peer!: MemorySocket

  /** The server calls this method for idle connections, which never time out here. */
  setTimeout(): void {}

  override _read(): void {}

  override _write(chunk: Uint8Array, _: string, done: () => void): void {
    this.#deliver(chunk)
    done()
  }

  override _final(done: () => void): void {
    this.#deliver(null)
    done()
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#deliver(null)
    done(error)
  }

  /** Delivery is asynchronous, because the HTTP parser is not reentrant. */
  #deliver(chunk: Uint8Array | null): void {
    queueMicrotask(() => this.peer.push(chunk))
  }
}

/** Opens a connection, and returns the client's end. */
export const connectTo = (server: Server): Duplex => {
  const [client, accepted] = [new MemorySocket({ allowHalfOpen: false }), new MemorySocket()]
  client.peer = accepted
  accepted.peer = client
  // Deno closes each connection after one response if the server is not listening.
  Object.defineProperty(server, "listening", { value: true })
  server.emit("connection", accepted)
  return client
}
