/** Prepares the messages that wait for a moving process. They are sent to the target with the commit. */
import type { MovedMessage } from "../messaging/requests/messages/images.ts"
import type { Envelope } from "../process/messages/envelope.ts"
import type { Forwarded } from "../protocol/wire/callFrames.ts"
import { estimateBytes } from "../protocol/wire/estimateBytes.ts"

/** The waiting messages that one commit request of a move carries. */
export interface Part {
  readonly messages: ReadonlyArray<Forwarded>
  readonly isLast: boolean
}

/**
 * Splits waiting messages into parts that each fit a network frame. There is always at least one part, because a move
 * needs a commit request even without messages.
 */
export const splitIntoParts = (
  messages: ReadonlyArray<Forwarded>,
  maxBytes: number
): ReadonlyArray<Part> => {
  const parts: Array<Array<Forwarded>> = [[]]
  let bytes = 0
  for (const message of messages) {
    const size = estimateBytes(message.payload) + 128
    if (bytes > 0 && bytes + size > maxBytes) {
      parts.push([])
      bytes = 0
    }
    parts[parts.length - 1]!.push(message)
    bytes += size
  }
  return parts.map((part, index) => ({ messages: part, isLast: index === parts.length - 1 }))
}

/** Converts a message's deadline into the remaining time, because the clocks of two nodes differ. */
export const toMovedMessage = (
  { cast, deadlineMs, wasDelivered = false, ...message }: Forwarded,
  nowMs: number
): MovedMessage => ({
  ...message,
  remainingMs: Math.max(0, Math.ceil(deadlineMs - nowMs)),
  cast: cast === undefined ? undefined : { ...cast, wasDelivered }
})

export const fromMovedMessage = ({ cast, remainingMs, ...message }: MovedMessage, nowMs: number): Forwarded => ({
  ...message,
  deadlineMs: nowMs + remainingMs,
  cast,
  wasDelivered: cast?.wasDelivered
})

/**
 * Lists the waiting messages of a moving process for the target node: first those in the mailbox, then the casts that
 * have arrived out of order.
 */
export const messagesToForward = (
  waiting: ReadonlyArray<Envelope>,
  early: ReadonlyArray<Forwarded>
): Array<Forwarded> => [
  ...waiting.map((envelope) => ({ ...envelope.forward(), wasDelivered: true })),
  ...early
]
