/**
 * A _refund_ is a change that `returned` makes. It cancels a pending deletion, which would discard it. The deletion continues
 * if the hook has run `stop`, or has sent something, by which it may have passed the refund on.
 *
 * A `stop` is stored, and the refund's commit withdraws it. An `unregister` is known only to its caller, and outlasts moves and
 * failovers. The ledger therefore counts the refunds, and the caller repeats the count that it has seen first.
 */
import { Ref } from "effect"
import { arePackedStatesEqual } from "../../process/image/packedState.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import { toBytes } from "./payloads.ts"
import type { StoredSend } from "./rules.ts"

/** The effect of a `returned` hook on a pending deletion. `"discarded"` is a refund that is deleted with its process. */
export type RefundVerdict = "no refund" | "cancels" | "discarded"

/** Encodes the process's state for a later comparison, since a handler may change the state in place. */
const stateBytesOf = ({ state, type }: LocalProcess): Uint8Array => {
  const bytes = toBytes(type.state, Ref.getUnsafe(state))
  return bytes._tag === "Success" ? bytes.value : new Uint8Array()
}

/** Call this before `returned` runs, and call the result afterwards. */
export const watchForRefund = (process: LocalProcess): () => RefundVerdict => {
  const { image, type } = process
  const [state, { lastWrite, ledger }, { timers }] = [stateBytesOf(process), image.parts, image]
  return () => {
    const isRefund = !arePackedStatesEqual(state, stateBytesOf(process)) || image.parts.lastWrite !== lastWrite ||
      image.timers.some((timer) => !timers.includes(timer))
    if (!isRefund || process.isStopDue) return "no refund"
    const hasSent = image.parts.ledger?.lastNumber !== ledger?.lastNumber
    // The `clear` of an inbox is meant to delete the messages that come back.
    return hasSent || type.receivers?.some(({ isForwarded }) => isForwarded) === true ? "discarded" : "cancels"
  }
}

const sendText = ({ name, sworm, tag }: StoredSend): string => `"${tag}" to "${name}" of "${sworm}"`

export const describeCancellation = ({ name, sworm }: LocalProcess, send: StoredSend): string =>
  `"${name}" of "${sworm}" is not deleted, because its send ${
    sendText(send)
  } has come back, and returned has changed ` +
  "its state. To delete it anyway, let returned run self.stop if isEnding is set"

export const describeDiscarded = (first: StoredSend, count: number): string =>
  `${sendText(first)}${count === 1 ? "" : ` and ${count - 1} more`} came back while it was ending, and the changes ` +
  "of returned are deleted with its state"
