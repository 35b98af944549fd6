/**
 * Sends frames between nodes.
 *
 * @module
 */
import { Context, type Effect } from "effect"
import type { Lane } from "./protocol/wire/relayFrames.ts"
import type { Run } from "./protocol/rules/runs.ts"
import type { Visitor } from "./protocol/rules/visitors.ts"
import type { TransportError } from "./SwormError.ts"

export type { Lane } from "./protocol/wire/relayFrames.ts"

/** A node at the other end of an authenticated connection. */
export interface Peer {
  readonly id: string
  readonly boot: number
  /** The address it listens on; empty if it does not listen. */
  readonly address: string
  /** Permissions of a visitor. Absent for members, who may do everything. */
  readonly visitor?: Visitor | undefined
}

/** Events of a transport. Called synchronously and in order; must not throw. */
export interface TransportEvents {
  readonly up: (peer: Peer) => void
  readonly down: (peer: Peer, detail: string) => void
  /** A dial made on behalf of `send` failed; `refused`: nobody listens at that node's address. */
  readonly unreachable: (node: string, refused: boolean) => void
  /**
   * A dial has found that another run has this node's id: `other`, if that has answered itself. Else a node has refused this
   * one because it is connected to that run.
   */
  readonly contested?: ((other: Run | undefined) => void) | undefined
  /** A frame has arrived on a channel without a receiver, and is dropped. */
  readonly unreceived?: ((from: Peer, channel: number) => void) | undefined
}

/**
 * Sends frames between the nodes of one cluster. Each frame arrives at most once, and in order within its lane: callers
 * acknowledge what must arrive. Every connection has passed the handshake.
 */
export interface Transport {
  /** The address that others dial; empty if this node does not listen. */
  readonly address: string
  /** The largest frame, in bytes. */
  readonly maxFrameBytes: number
  /** Whether this node is a visitor, whose peers are members. Default `false`. */
  readonly isVisitor?: boolean | undefined
  /**
   * Queues one frame; dials first if there is no connection and the peer's address is known (see `learn`). `false`: not
   * queued, because the peer can't be reached, is too slow, or the frame is too large. Best effort, never blocks.
   */
  readonly send: (to: string, channel: number, body: Uint8Array, lane: Lane) => boolean
  /**
   * Returns room for a frame of this size, whose memory the transport uses again after it has sent it. The caller overwrites
   * all of it, passes it to `send` once, and doesn't use it afterwards. `undefined` or absent: the caller allocates the frame.
   */
  readonly lend?: ((bytes: number) => Uint8Array | undefined) | undefined
  /** Opens a connection to an address, or answers the peer of one that is open. */
  readonly connect: (address: string) => Effect.Effect<Peer, TransportError>
  /** Receives the frames of a channel, which has one receiver. The returned function ends that. */
  readonly receive: (channel: number, take: (from: Peer, body: Uint8Array) => void) => () => void
  readonly subscribe: (events: TransportEvents) => () => void
  /** Tells the transport where a node listens, for dials on demand. */
  readonly learn: (node: string, address: string) => void
  /** Ends the connection to a peer that broke the protocol. */
  readonly disconnect: (node: string, detail: string) => void
  readonly peers: () => ReadonlyArray<Peer>
  /**
   * Tells other runs of this node which one this is. If its boot changes, all connections end: peers know it by that. Absent
   * where the transport does not tell.
   */
  readonly present?: ((run: Run) => void) | undefined
  /**
   * Returns the version of the protocol on the direct connection to a node. Without this function, nodes of older releases are
   * not refused, and a node doesn't notice that its strict store is a copy.
   */
  readonly versionWith?: ((node: string) => number | undefined) | undefined
  /** Returns the node that relays the messages to a peer without a direct connection. Absent if the transport has no relays. */
  readonly relayOf?: ((node: string) => string | undefined) | undefined
  /** Lets a strict backend end the lease of a dead node early. Without it, the other nodes wait for the lease. */
  readonly deathProofs?: DeathProofs | undefined
}

/** What a transport can prove about the death of a node's program. A wrong proof lets two nodes hold a name. */
export interface DeathProofs {
  /** Describes this node's port for `isAbandoned` on other nodes; `undefined` if they can't examine it. */
  readonly describePort: () => string | undefined
  /** Whether the program that had the described port has certainly ended. */
  readonly isAbandoned: (port: string) => Effect.Effect<boolean>
  /** Removes what a dead program has left behind for that proof. */
  readonly forget: (port: string) => void
  /** Calls the listener while the program exits, and tries to deliver the frames that it sends. The returned function ends that. */
  readonly onExit: (listener: () => void) => () => void
}

/** The service that connects a node to others. `WebSocketTransport.layer` provides it. */
export const Transport: Context.Service<Transport, Transport> = Context.Service<Transport>("sworm/Transport")
