/** The size of a message, and its limit. */
import { SwormError } from "../../mod.ts"
import type { ForwardedMessage } from "../../src/services/extensionPoints.ts"

/** The size limit of a message in an inbox, including its `start` args. */
const MAX_MESSAGE_BYTES = 24 * 1024

export const bytesOf = ({ payload, start }: ForwardedMessage): number => payload.length + (start?.length ?? 0)

/** Returns the error for a message that is too large, or `undefined` if the message fits. */
export const sizeErrorOf = (message: ForwardedMessage): SwormError.InvalidInput | undefined => {
  const bytes = bytesOf(message)
  if (bytes <= MAX_MESSAGE_BYTES) return undefined
  const detail = `it takes ${bytes} bytes; ${MAX_MESSAGE_BYTES} are allowed. Send a reference to the data`
  return new SwormError.InvalidInput({ what: `message "${message.tag}"`, detail })
}
