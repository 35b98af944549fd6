/**
 * Frames for relaying: a node forwards messages between two others that can't connect, as positional arrays.
 *
 * ```text
 *  a                          relay                         b
 *    pass(to b, session, …) ---->
 *                               from(a, session, …) ------->
 *    <------- lost(b, session)      if the relay has no connection to b
 * ```
 */
import { bytes, count, flag, format, indexed, plain, text, type VariantOf, variants } from "./formats.ts"
import type { MemberRecord } from "../rules/members.ts"

/** The node at the other end of a relayed connection, as described by the relay that is connected to that node. */
export type RelayPeer = Pick<MemberRecord, "address" | "boot" | "id">

/** The priority of a queued frame. Protocol frames never wait behind user traffic to the same peer. */
export type Lane = "protocol" | "user"

const lane = indexed<Lane>("protocol", "user")
const flagIfSet = { ...format("flag", (u) => u === true), omits: (isSet: boolean) => !isSet }

const messages = {
  /**
   * Opens a relayed connection. `isBeside` means that the sender also has a direct connection, which it considers
   * unreliable.
   */
  Open: { isBeside: flagIfSet },
  Accept: {},
  Close: {},
  /** Confirms that `bytes` bytes have arrived, so that the sender may send as many more. */
  Got: { bytes: count },
  /** A frame, or a part of a frame. `hasMore` is set if further parts follow. */
  Data: { lane, channel: count, hasMore: flag, body: bytes }
}

/** Messages between the two ends of a relayed connection. */
export type RelayedMessage = VariantOf<typeof messages>

/** Messages of a later release are decoded as `undefined`. */
export const relayedMessage = variants(messages, () => undefined)

const frames = {
  /**
   * The sender supports relaying, and uses this connection from now on. This frame is sent first on each connection
   * that is used.
   */
  Knows: {},
  Pass: { to: text, session: count, lane, message: plain },
  From: { id: text, boot: count, address: text, session: count, message: plain },
  Lost: { to: text, session: count },
  /** Tests a connection that is not used yet: the other end sends `body` back. */
  Try: { isAnswer: flag, body: bytes }
}

export type RelayFrame = VariantOf<typeof frames>

/** Frames of a later release are decoded as `undefined`. */
export const relayFrame = variants(frames, () => undefined)
