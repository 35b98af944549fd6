/** The limits that follow from `mailboxCapacity`. A capacity of 0 forbids waiting behind another message, but not running. */
import { OwnTurn } from "./ownTurns.ts"
import type { ProcessBasics } from "./basics.ts"

/** How many messages may be queued. Unless a message is being handled, one can always wait, for example for its process to wake. */
export const mailboxLimit = ({ atHand, options }: ProcessBasics, extraRoom = 0): number =>
  Math.max(atHand === undefined || atHand.message === OwnTurn ? 1 : 0, options.mailboxCapacity + extraRoom)

/** How many reads, or nested calls, may run at once. */
export const concurrencyLimit = ({ options }: ProcessBasics): number => Math.max(1, options.mailboxCapacity)
