/**
 * The signals of a hub. They have a list of their own beside the other frames, so that a slow client can skip its signals,
 * and free their memory, while it still waits for an earlier event.
 */
import { isInAudience, type RoomSignal, type SignalStamp } from "./protocol.ts"

/** A position in the list of signals. */
export interface SignalLink {
  /** The estimated memory use of all signals up to this position, in bytes. */
  readonly offset: number
  next: SignalFrame | undefined
}

export interface SignalFrame extends SignalLink {
  readonly text: string
  readonly signal: RoomSignal
  /** The offset of the last other frame that preceded this signal. It orders the two lists. */
  readonly frameOffset: number
}

export const NO_SIGNAL: SignalLink = { offset: 0, next: undefined }

const isLater = (a: SignalStamp, b: SignalStamp): boolean => a[0] === b[0] ? a[1] > b[1] : a[0] > b[0]

/** Whether a signal is addressed to a connection, and was sent after that connection's client has joined. */
export const isSignalFor = ({ signal }: SignalFrame, id: number, joinedAt: SignalStamp | undefined): boolean =>
  (joinedAt === undefined || isLater(signal.stamp, joinedAt)) && isInAudience(signal, id)
