/**
 * Accepts connections with and without TLS on one port, so that a node without TLS gets an explanation. Decrypted
 * connections are passed to the plain HTTP server.
 */
import { Buffer } from "node:buffer"
import type { Server as HttpServer } from "node:http"
import { createServer, type Server } from "node:net"
import { createSecureContext, createServer as createTlsServer, type Server as TlsServer } from "node:tls"
import { diallerTlsProblem, missingTlsMessage } from "./tlsErrors.ts"
import { type CheckedTls, type GetTls, PARTIAL_CHAIN_OPTIONS } from "./tls.ts"

/** The first byte of every TLS connection, which is the record type of a handshake. */
const TLS_HANDSHAKE_RECORD = 0x16

export interface TlsTerminator {
  readonly server: Server
  /** Explains why the peer on a socket can't be trusted, or returns `undefined` if the peer is trusted. */
  readonly tlsProblemOf: (socket: object) => string | undefined
}

export const makeTlsTerminator = (httpServer: HttpServer, getTls: GetTls): TlsTerminator => {
  const tlsProblems = new WeakMap<object, string | undefined>()
  // This function creates a TLS server that doesn't listen itself. Each renewed certificate gets a new server, because
  // not all runtimes can replace the certificate of a listening server.
  const makeTlsServer = (tls: CheckedTls): TlsServer => {
    const { ca, cert, key } = tls
    // An untrusted peer is let through (`rejectUnauthorized: false`), so that it can be sent the reason for its
    // rejection.
    const credentials = { ca, cert, key, ...PARTIAL_CHAIN_OPTIONS }
    // Node's TLS server ignores `allowPartialTrustChain` unless the option is set on a context.
    const context = createSecureContext(credentials)
    const options = {
      ...credentials,
      requestCert: true,
      rejectUnauthorized: false,
      SNICallback: (_: string, done: (error: null, secureContext: typeof context) => void) => done(null, context)
    }
    return createTlsServer(options, (socket) => {
      const { authorizationError, authorized } = socket
      const certificate = socket.getPeerCertificate()
      tlsProblems.set(socket, diallerTlsProblem(tls, { authorized, authorizationError, certificate }))
      httpServer.emit("connection", socket)
    })
  }
  let currentTls = getTls()
  let tlsServer = makeTlsServer(currentTls)
  const server = createServer((socket) => {
    socket.on("error", () => socket.destroy())
    socket.once("readable", () => {
      const firstChunk: Buffer | null = socket.read()
      if (firstChunk === null) return socket.destroy()
      socket.unshift(firstChunk)
      if (firstChunk[0] !== TLS_HANDSHAKE_RECORD) return httpServer.emit("connection", socket)
      if (currentTls !== getTls()) {
        currentTls = getTls()
        tlsServer = makeTlsServer(currentTls)
      }
      tlsServer.emit("connection", socket)
    })
  })
  return {
    server,
    tlsProblemOf: (socket) => {
      if (tlsProblems.has(socket)) return tlsProblems.get(socket)
      return getTls().optional ? undefined : missingTlsMessage("dialler")
    }
  }
}
