/** Opens sockets to other nodes, with or without TLS. */
import { WebSocket } from "ws"
import { type Address, formatAddress } from "./address.ts"
import { closeSocket, Code } from "./connection.ts"
import { distrustsAcceptor, oneHasNoTls } from "./tlsErrors.ts"
import { maxPayload } from "./server.ts"
import { startTimeout } from "./timers.ts"
import { PARTIAL_CHAIN, type Trust } from "./tls.ts"

export interface Opening {
  readonly maxFrameBytes: number
  readonly handshakeTimeoutMs: number
  /** Returns the current TLS settings. If this field is `undefined`, connections are not encrypted. */
  readonly trust: Trust | undefined
}

const open = (
  address: Address,
  { handshakeTimeoutMs, maxFrameBytes, trust }: Opening,
  rejectUnauthorized: boolean
): WebSocket => {
  const { ca, cert, key, name } = trust?.() ?? {}
  return new WebSocket(`${trust === undefined ? "ws" : "wss"}://${formatAddress(address)}`, {
    perMessageDeflate: false,
    maxPayload: maxPayload(maxFrameBytes),
    handshakeTimeout: handshakeTimeoutMs,
    // A mask of zeros is valid framing, and saves both sides the work of masking.
    generateMask: () => {},
    ...trust === undefined ? {} : { ca, cert, key, ...PARTIAL_CHAIN, servername: name, rejectUnauthorized }
  })
}

export const openSocket = (address: Address, options: Opening): WebSocket => open(address, options, true)

/** Explains why the other side's certificate was rejected, if that is why the dial failed. */
export const distrustOf = ({ trust }: Opening, error: Error): string | undefined =>
  trust === undefined ? undefined : distrustsAcceptor(trust(), error)

/**
 * Returns the options for dialling without TLS, if the peer has no TLS and `tls.optional` permits unencrypted
 * connections.
 */
export const withoutTls = (options: Opening, tlsProblem: string): Opening | undefined =>
  tlsProblem === oneHasNoTls("acceptor") && options.trust?.().optional === true
    ? { ...options, trust: undefined }
    : undefined

/**
 * Sends a node the reason why it was rejected. A failed TLS handshake can't carry a message, so the node is dialled
 * again without verification. That connection only delivers the reason, and nothing is read from it.
 */
export const reportDistrust = (address: Address, options: Opening, detail: string): WebSocket => {
  const hasNoTls = detail === oneHasNoTls("acceptor")
  const socket = open(address, hasNoTls ? { ...options, trust: undefined } : options, false)
  socket.on("error", () => socket.terminate())
  startTimeout(options.handshakeTimeoutMs, () => socket.terminate())
  socket.on("open", () => closeSocket(socket, Code.refused, detail))
  return socket
}
