/** The acceptor's side of the handshake: from the dialler's hello until the dialler is authenticated, or refused. */
import { Buffer } from "node:buffer"
import type { WebSocket } from "ws"
import type { Peer } from "../../src/Transport.ts"
import { Code, reasonOf } from "./connection.ts"
import {
  authenticationError,
  type Hello,
  helloText,
  incompatibility,
  isProof,
  readHello,
  versionWith
} from "./handshake.ts"
import type { OpenSockets } from "./openSockets.ts"
import { proveEach } from "./secrets.ts"
import { startTimeout } from "./timers.ts"
import { asVisitor, type Credentials, visitorBy } from "./visitors.ts"

/** The parts of the transport that the acceptor uses. */
export interface AcceptContext extends Pick<Credentials, "admitted" | "secrets"> {
  readonly handshakeTimeoutMs: number
  /** This node's hello, with a fresh nonce. */
  readonly hello: () => Hello
  readonly refusesOtherRun: (theirs: Pick<Peer, "id" | "boot">) => string | undefined
  readonly hasNoRoom: (peer: Peer) => string | undefined
  readonly isDuplicate: (theirs: Pick<Peer, "id" | "boot">) => boolean
  readonly sockets: OpenSockets
  /** Logs the reason, sends it to the other side, and closes the socket. */
  readonly refuse: (socket: WebSocket, from: string, detail: string) => void
  /** The other side refused this node. */
  readonly refused: (from: string, why: string) => void
  readonly adopt: (peer: Peer, socket: WebSocket, version: number) => void
}

export const greetDialler = (socket: WebSocket, from: string, node: AcceptContext): void => {
  const refuse = (detail: string): void => {
    clearTimeout(timer)
    socket.off("message", onMessage).off("close", onClose)
    node.refuse(socket, from, detail)
  }
  const timer = startTimeout(node.handshakeTimeoutMs, () => refuse("no handshake in time"))
  const onClose = (code: number, reason: Buffer): void => {
    clearTimeout(timer)
    if (code === Code.refused) node.refused(from, reasonOf(code, reason))
  }
  socket.on("close", onClose)
  const mine = node.hello()
  const secretsFor = ({ visitors }: Hello): ReadonlyArray<string> =>
    visitors === true ? node.admitted.flatMap(({ secrets }) => secrets) : node.secrets
  /** The authenticated dialler; `undefined` if its proof is invalid. */
  const proven = (dialler: Hello, proof: string): Peer | undefined => {
    if (dialler.visitors === true) {
      const visitor = visitorBy(proof, node.admitted, dialler, mine)
      return visitor === undefined ? undefined : asVisitor(visitor, dialler)
    }
    const { address, boot, id } = dialler
    return node.secrets.some((secret) => isProof(proof, secret, "dialler", dialler, mine))
      ? { id, boot, address }
      : undefined
  }
  let theirs: Hello | undefined
  const onMessage = node.sockets.guarded(socket, (data) => {
    const text = helloText(data)
    if (theirs === undefined) {
      const read = readHello(text)
      if (typeof read === "string") return refuse(read)
      const refusal = incompatibility(mine, read)
      const greet = (): void =>
        socket.send(JSON.stringify([JSON.stringify(mine), ...proveEach(secretsFor(read), read, mine)]))
      if (refusal !== undefined) {
        // a run with the same id needs this node's hello to decide which of the two stays outside
        if (read.id === mine.id) greet()
        return refuse(refusal)
      }
      // the hello is sent even if the connection may be surplus: the dialler may know this address by another id
      theirs = read
      return greet()
    }
    clearTimeout(timer)
    const peer = proven(theirs, text)
    if (peer === undefined) return refuse(authenticationError([text], secretsFor(theirs), "dialler", mine, theirs))
    const refusal = node.refusesOtherRun(peer) ?? node.hasNoRoom(peer)
    if (refusal !== undefined) return refuse(refusal)
    if (node.isDuplicate(peer)) return socket.close(Code.duplicate, "connected already")
    socket.off("message", onMessage)
    socket.send("ready")
    node.adopt(peer, socket, versionWith(theirs))
  })
  socket.on("message", onMessage)
}
