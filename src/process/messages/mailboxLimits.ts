/**
 * The limits that follow from `mailboxCapacity`. A capacity of 0 forbids waiting behind another message, but not
 * running.
 */
import type { ProcessBase } from "../processBase.ts"
import { ExplicitCommit } from "./explicitCommits.ts"

/**
 * Returns how many messages may be queued. While no handler runs, there is always room for one message, which may have
 * to wait for its process to wake.
 */
export const mailboxLimit = ({ currentEnvelope, options }: ProcessBase, extraRoom = 0): number =>
  Math.max(
    currentEnvelope === undefined || currentEnvelope.message === ExplicitCommit ? 1 : 0,
    options.mailboxCapacity + extraRoom
  )

/** Returns how many read-only messages, or reentrant calls, may run concurrently. */
export const concurrencyLimit = ({ options }: ProcessBase): number => Math.max(1, options.mailboxCapacity)
