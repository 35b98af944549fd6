/**
 * Frames for relaying: a node forwards messages between two others that can't connect, as positional arrays.
 *
 * ```text
 *  a                          relay                         b
 *    pass(to b, session, …) ---->
 *                               from(a, session, …) ------->
 *    <------- lost(b, session)      if the relay has no connection to b, or b doesn't support relaying
 * ```
 */
import { asArray, asBytes, asCount, asFlag, asIndexOf, asText } from "./reading.ts"
import type { MemberRecord } from "../rules/members.ts"

/** A node at the end of a route, as the node that is connected to it knows it. */
export type RelayPeer = Pick<MemberRecord, "address" | "boot" | "id">

/** Priority of frames that wait for one peer: the protocol's own never queue behind user traffic. */
export type Lane = "protocol" | "user"

/** Messages between the two ends of a relayed connection. */
export type RelayedMessage =
  /** Opens a relayed connection. `isBeside`: the sender also has a direct one, which it doesn't trust. */
  | { readonly _tag: "Open"; readonly isBeside: boolean }
  | { readonly _tag: "Accept" }
  | { readonly _tag: "Close" }
  /** Flow control: so many bytes have arrived, so that many more may follow. */
  | { readonly _tag: "Got"; readonly bytes: number }
  /** A frame, or a part of one; `hasMore` if further parts follow. */
  | {
    readonly _tag: "Data"
    readonly lane: Lane
    readonly channel: number
    readonly hasMore: boolean
    readonly body: Uint8Array
  }

export type RelayFrame =
  /**
   * The sender supports relaying, and uses this connection from now on. Sent first on each connection that is used;
   * earlier releases ignore it.
   */
  | { readonly _tag: "Knows" }
  /** Tests a connection that is not used yet: the other end sends `body` back. */
  | { readonly _tag: "Try"; readonly isAnswer: boolean; readonly body: Uint8Array }
  | {
    readonly _tag: "Pass"
    readonly to: string
    readonly session: number
    readonly lane: Lane
    readonly message: unknown
  }
  | { readonly _tag: "From"; readonly from: RelayPeer; readonly session: number; readonly message: unknown }
  | { readonly _tag: "Lost"; readonly to: string; readonly session: number }

const LANES: ReadonlyArray<Lane> = ["protocol", "user"]

export const encodeRelayed = (message: RelayedMessage): ReadonlyArray<unknown> => {
  switch (message._tag) {
    case "Open":
      return message.isBeside ? [0, true] : [0]
    case "Accept":
      return [1]
    case "Close":
      return [2]
    case "Got":
      return [3, message.bytes]
    case "Data":
      return [4, LANES.indexOf(message.lane), message.channel, message.hasMore, message.body]
  }
}

/** `undefined` for messages of a later release. */
export const decodeRelayed = (u: unknown): RelayedMessage | undefined => {
  const message = asArray(u)
  switch (message[0]) {
    case 0:
      return { _tag: "Open", isBeside: message[1] === true }
    case 1:
      return { _tag: "Accept" }
    case 2:
      return { _tag: "Close" }
    case 3:
      return { _tag: "Got", bytes: asCount(message[1]) }
    case 4: {
      const [, lane, channel, hasMore, body] = message
      return {
        _tag: "Data",
        lane: asIndexOf(LANES, lane),
        channel: asCount(channel),
        hasMore: asFlag(hasMore),
        body: asBytes(body)
      }
    }
    default:
      return undefined
  }
}

export const encodeRelay = (frame: RelayFrame): ReadonlyArray<unknown> => {
  switch (frame._tag) {
    case "Knows":
      return [0]
    case "Pass":
      return [1, frame.to, frame.session, LANES.indexOf(frame.lane), frame.message]
    case "From": {
      const { address, boot, id } = frame.from
      return [2, id, boot, address, frame.session, frame.message]
    }
    case "Lost":
      return [3, frame.to, frame.session]
    case "Try":
      return [4, frame.isAnswer, frame.body]
  }
}

/** `undefined` for frames of a later release. */
export const decodeRelay = (u: unknown): RelayFrame | undefined => {
  const frame = asArray(u)
  switch (frame[0]) {
    case 0:
      return { _tag: "Knows" }
    case 1: {
      const [, to, session, lane, message] = frame
      return { _tag: "Pass", to: asText(to), session: asCount(session), lane: asIndexOf(LANES, lane), message }
    }
    case 2: {
      const [, id, boot, address, session, message] = frame
      const from = { id: asText(id), boot: asCount(boot), address: asText(address) }
      return { _tag: "From", from, session: asCount(session), message }
    }
    case 3:
      return { _tag: "Lost", to: asText(frame[1]), session: asCount(frame[2]) }
    case 4:
      return { _tag: "Try", isAnswer: asFlag(frame[1]), body: asBytes(frame[2]) }
    default:
      return undefined
  }
}
