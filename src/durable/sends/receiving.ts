/**
 * The receiver's turn of a delivery: handles each new send, and stores the number of the last handled send with the
 * state.
 */
import { Cause, Effect, type Exit } from "effect"
import type { Message } from "../../model/hosted/hostedSworm.ts"
import { decodeSpan, inOwnSpan } from "../../process/load/tracing.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import type { Envelope } from "../../process/messages/envelope.ts"
import { invokeSent } from "../../process/messages/invocation.ts"
import { checkUnknownFields } from "../../process/messages/unknownFields.ts"
import * as Rules from "./rules.ts"
import { errorForCaller } from "../../process/messages/notRunErrors.ts"
import { CallError } from "../../SwormError.ts"
import { describe } from "../../util/describe.ts"
import type { DefectCounts } from "./defectCounts.ts"
import { decodeBytes, toBytes } from "./payloads.ts"
import { TurnSteps } from "./turnSteps.ts"

/**
 * The receiver's turn handles no further send after this long, so that its receipt arrives before the sender's timeout.
 */
const MAX_TURN_MS = 1000
/**
 * The maximum encoded size of a handler's error. The error stays in each snapshot of the receiver until the sender has
 * stored the outcome.
 */
const MAX_ERROR_BYTES = 4096
const MAX_DETAIL_LENGTH = 500

type DeliveredSend = Rules.SendBatch["sends"][number]

export interface ReceiverFacts {
  readonly continuity: number
  /** Why the process can't make or receive sends, or `undefined` if it can. */
  readonly unfit: string | undefined
  /** Identifies this instance of the process. */
  readonly instanceId: () => string
  /** Returns what each of the receiver's own pending sends is waiting for. */
  readonly waits: () => ReadonlyArray<Rules.SendWait>
  readonly defectCounts: DefectCounts
}

const retryLater = (detail: string): Rules.SendObstacle => ({ _tag: "Later", detail })

/** Returns why a process accepts no new send of this delivery, or `undefined` if it accepts them. */
const obstacleOf = (
  process: LocalProcess,
  { continuity, instanceId, unfit, waits }: ReceiverFacts,
  { series, name, proof, sends, to, type }: Rules.SendBatch
): Rules.SendObstacle | undefined => {
  const ledger = process.image.parts.ledger ?? Rules.EMPTY_LEDGER
  if (process.name !== name) return { _tag: "Alias", name: process.name }
  const isOtherType = process.type.name !== type
  if (isOtherType || process.image.isStopping) {
    // This change forces a commit, which fails if this instance is outdated. An outdated instance must not reject the
    // send, because a later process with this name may have handled it.
    if (unfit === undefined) process.image.changeLedger(Rules.touchedLedger)
    const detail = `it is a "${process.type.name}", not a "${type}"`
    return isOtherType
      ? { _tag: "Refused", refusal: { reason: "NotRegistered", detail } }
      : { _tag: "Ending", wait: Rules.waitOfDeletion(instanceId(), waits()) }
  }
  if (unfit !== undefined) return retryLater(`it can't receive sends: ${unfit}`)
  // A process that is being unregistered rejects deliveries, unless it has pending sends itself. Two such processes
  // might otherwise wait for each other forever.
  if (process.isDraining && ledger.pending.length === 0) return retryLater("it is being unregistered")
  if (Rules.recordOf(ledger, series, to) !== undefined) return undefined
  if (ledger.senders.length >= Rules.MAX_SENDERS) return retryLater(`it remembers ${Rules.MAX_SENDERS} senders already`)
  return Rules.isNew(ledger, continuity, sends[0]!.number, proof)
    ? undefined
    : { _tag: "Doubted", proof: { continuity, ticket: Rules.issueSenderTicket(ledger) } }
}

/**
 * Converts the exit of a failed handler into the reason that the receipt gives the sender. `countDeath` records a
 * defect, and returns whether this was the last attempt.
 */
const obstacleForFailure = (
  receiver: string,
  message: Message,
  exit: Exit.Failure<unknown, unknown>,
  countDeath: () => boolean
): Rules.SendObstacle => {
  let detail = describe(exit).slice(0, MAX_DETAIL_LENGTH)
  if (!Cause.hasDies(exit.cause) && Cause.hasFails(exit.cause)) {
    const failure = errorForCaller(Cause.squash(exit.cause))
    const { code, name } = failure instanceof CallError ? failure : {}
    if (code === "StoreUnavailable" && name === receiver) return retryLater(detail)
    const error = toBytes(message.error, failure)
    if (error._tag === "Success" && error.value.byteLength <= MAX_ERROR_BYTES) {
      return { _tag: "Refused", refusal: { reason: "Failed", detail, error: error.value } }
    }
    if (error._tag === "Success") detail = `its error takes more than ${MAX_ERROR_BYTES} bytes: ${detail}`
    // The send is retried later if the error comes from the node instead of the handler, because the node has no room
    // for the idempotency key, or lacks a middleware.
    const isNodeError = code === "Overloaded" || code === "UnknownMessage"
    if (error._tag === "Failure" && isNodeError) return retryLater(detail)
  }
  return countDeath() ? { _tag: "Refused", refusal: { reason: "Crashed", detail } } : { _tag: "Died", detail }
}

/** Stores the outcome of a send in the receiver's ledger, as a part of the current turn. */
const recordOutcome = (
  process: LocalProcess,
  { from, series, to }: Rules.SendBatch,
  { number }: DeliveredSend,
  refusal: Rules.SendRejection | undefined
): void => {
  const record = { sworm: from.sworm, name: from.name, series, number, to, refusal }
  process.image.changeLedger((ledger) => Rules.withRecord(ledger, record))
}

const keepUnreadable = (reason: string): Effect.Effect<Rules.SendObstacle> =>
  Effect.succeed(retryLater(`its node can't read the send: ${reason}. It is kept for a program that can`))

/** Decodes a send and handles it, unless it has to wait for a program that can read it. */
const readSend = (
  process: LocalProcess,
  { payload, tag }: DeliveredSend,
  handle: (message: Message, payload: unknown) => Effect.Effect<Rules.SendObstacle | undefined>
): Effect.Effect<Rules.SendObstacle | undefined> => {
  const message = process.type.messages.get(tag)
  if (message === undefined) return keepUnreadable(`"${process.type.name}" has no message "${tag}"`)
  const decoded = decodeBytes(message.payload, payload)
  if (decoded._tag === "Failure") return keepUnreadable(describe(decoded))
  const { encoded, value } = decoded.value
  const whyWait = checkUnknownFields(process, message, encoded)
  if (whyWait === undefined) return handle(message, value)
  return Effect.flatMap(whyWait, (why) => why === undefined ? handle(message, value) : keepUnreadable(why))
}

const handleSend = (
  process: LocalProcess,
  { defectCounts, waits }: ReceiverFacts,
  envelope: Envelope,
  steps: TurnSteps,
  delivery: Rules.SendBatch,
  send: DeliveredSend
) =>
(message: Message, payload: unknown): Effect.Effect<Rules.SendObstacle | undefined> => {
  const { from, isLastTry, sends, series } = delivery
  const { number, tag } = send
  const span = decodeSpan(send.span)
  const handle = (): Effect.Effect<unknown, unknown> => invokeSent(process, envelope, message, payload)
  const traced = span === undefined ? handle : () => inOwnSpan(process, message, { parent: span }, handle)
  const countDeath = (): boolean => defectCounts.add({ series, number }) || (isLastTry && send === sends[0])
  return steps.run(traced, (exit, isOverloaded) => {
    const fullOutbox = isOverloaded ? Rules.fullOutboxObstacle(waits().map(({ depth }) => depth)) : undefined
    const obstacle = exit._tag === "Success"
      ? undefined
      : fullOutbox ?? obstacleForFailure(process.name, message, exit, countDeath)
    if (obstacle?._tag === "Died") {
      const text =
        `The send "${tag}" of "${from.name}" to "${process.name}" of "${process.sworm}" has died, and is rolled back`
      process.warn(`${text}: ${obstacle.detail}`, `send died ${process.sworm}`)
    } else if (obstacle === undefined || obstacle._tag === "Refused") {
      recordOutcome(process, delivery, send, obstacle?.refusal)
    }
    return obstacle
  })
}

/** Returns the receipt of a delivery that begins with sends whose outcome the ledger has, and otherwise `undefined`. */
export const repeatedReceipt = (
  ledger: Rules.SendLedger,
  { series, sends, to }: Rules.SendBatch
): Rules.Receipt | undefined => {
  const record = Rules.recordOf(ledger, series, to)
  const handled = sends.filter(({ number }) => number <= (record?.number ?? -1)).length
  if (record?.refusal !== undefined && sends[handled - 1]?.number === record.number) {
    return { handled: handled - 1, obstacle: { _tag: "Refused", refusal: record.refusal } }
  }
  // If some of the sends were handled earlier, the receipt confirms only those. The sender delivers the remaining sends
  // again, so that any rejection then concerns the first send of a delivery.
  return handled > 0 ? { handled, obstacle: undefined } : undefined
}

export const receive = Effect.fnUntraced(function* (
  process: LocalProcess,
  facts: ReceiverFacts,
  envelope: Envelope,
  delivery: Rules.SendBatch
): Effect.fn.Return<Rules.Receipt> {
  const earlierReceipt = repeatedReceipt(process.image.parts.ledger ?? Rules.EMPTY_LEDGER, delivery)
  if (earlierReceipt !== undefined) return earlierReceipt
  let handled = 0
  const obstacle = obstacleOf(process, facts, delivery)
  if (obstacle !== undefined) return { handled, obstacle }
  if (delivery.isReturnedByOperator === true) {
    const refusal = { reason: "Crashed", detail: Rules.RETURNED_BY_OPERATOR } as const
    recordOutcome(process, delivery, delivery.sends[0]!, refusal)
    return { handled, obstacle: { _tag: "Refused", refusal } }
  }
  const steps = new TurnSteps(process, envelope.turn!)
  const untilMs = process.nowMs() + MAX_TURN_MS
  for (const send of delivery.sends) {
    const obstacle = yield* readSend(process, send, handleSend(process, facts, envelope, steps, delivery, send))
    if (obstacle !== undefined) return { handled, obstacle }
    handled++
    if (process.isEnding || process.status !== "running" || process.nowMs() > untilMs) break
  }
  return { handled, obstacle: undefined }
})
