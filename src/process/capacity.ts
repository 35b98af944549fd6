/** The limits that follow from `mailboxCapacity`. A capacity of 0 forbids waiting behind another message, but not running. */
import type { Envelope } from "./envelope.ts"
import { OwnTurn } from "./ownTurns.ts"

interface LimitedProcess {
  readonly options: { readonly mailboxCapacity: number }
  readonly atHand: Envelope | undefined
}

/** How many messages may be queued. Unless a message is being handled, one can always wait, for example for its process to wake. */
export const mailboxLimit = ({ atHand, options }: LimitedProcess, extraRoom = 0): number =>
  Math.max(atHand === undefined || atHand.message === OwnTurn ? 1 : 0, options.mailboxCapacity + extraRoom)

/** How many reads, or nested calls, may run at once. */
export const concurrencyLimit = ({ options }: Pick<LimitedProcess, "options">): number =>
  Math.max(1, options.mailboxCapacity)
