/** The interface through which the reader, the writer and the silence watch use a WebSocket of any server. */
import type { Duplex } from "node:stream"

/** The content of one message. */
export type SocketMessage = string | Uint8Array

/** Runs when data has been written, or with the cause if the write has failed. */
export type OnWritten = (cause?: Error) => void

/** The members of a `ws` socket that Sworm uses. `NativeSocket` implements them for `Deno.serve` and `Bun.serve`. */
export interface RawSocket {
  readonly OPEN: number
  readonly readyState: number
  readonly bufferedAmount: number
  /** A `NativeSocket` can't pause. */
  readonly isPaused?: boolean
  pause?(): void
  resume?(): void
  /** The data of a text message is a string or a `Buffer`. */
  on(event: "message", listener: (data: SocketMessage, isBinary: boolean) => void): unknown
  on(event: "close", listener: (code: number, reason: unknown) => void): unknown
  on(event: "error", listener: (cause: Error) => void): unknown
  on(event: "pong", listener: (data: unknown) => void): unknown
  send(data: SocketMessage, done?: OnWritten): void
  ping(data: string, mask?: boolean, done?: OnWritten): void
  close(code: number, reason?: string): void
  /** Ends the connection without a closing handshake, and discards the unsent data. */
  terminate(): void
}

/** Opens a WebSocket whose client may send messages of up to `maxBytes`. Only a socket of `node:http` has a stream. */
export type SocketHandshake = (
  maxBytes: number,
  onOpen: (socket: RawSocket, stream?: Duplex) => void,
  onFailure: () => void
) => void

/** The close code of a connection that has ended without a closing handshake (RFC 6455, 7.4.1). */
export const ABNORMAL_CLOSURE = 1006
