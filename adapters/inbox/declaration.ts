/**
 * Declares the hidden sworm of an inbox, which has one process for each receiver, and all that such a process stores.
 * The declaration doesn't depend on the receiver's schemas, so the tools for operators can use it on any node.
 */
import { Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Collection, Index, Process, Sworm, SwormError } from "../../mod.ts"
import type { ForwardedMessage } from "../../src/services/extensionPoints.ts"
import { InboxFull } from "./InboxFull.ts"
import { swormOfInbox } from "./names.ts"

/** `sworm export` hides these bytes, because any part of them may have been `Redacted`. */
const HiddenBytes = Schema.Uint8Array.annotate({ "sworm/hidden": true })

const Id = Schema.String
const Encoded = Schema.Struct({ tag: Schema.String, payload: HiddenBytes, start: Schema.optional(HiddenBytes) })
const Failure = Schema.Struct({
  reason: Schema.Literals(["Failed", "Crashed", "NotRegistered", "OutcomeUnknown", "Unreadable"]),
  detail: Schema.String,
  /** When the message failed for the first time. */
  sinceMs: Schema.Finite
})
export type MessageFailure = typeof Failure.Type

/** A waiting message or a dead letter has a `message` and a `slot`. A finished message has only its status. */
const Entry = Schema.Struct({
  status: Schema.Literals(["Waiting", "Dead", "Done", "Cancelled"]),
  message: Schema.optionalKey(Encoded),
  /** The message's key in the agenda. */
  slot: Schema.optionalKey(Schema.String),
  failure: Schema.optional(Failure)
})
export type InboxEntry = typeof Entry.Type

const State = Schema.Struct({
  /** Orders the index `withFailures`, so that an inbox stays in its place while its counts change. */
  nameHash: Schema.Int,
  /**
   * The messages that have become sends, in order. Only the outbox has their payloads.
   * Invariant: the n pending sends of the process are the last n of these messages.
   */
  sending: Schema.Array(Schema.Struct({
    id: Id,
    bytes: Schema.Int,
    sinceMs: Schema.Finite,
    start: Schema.optional(HiddenBytes),
    failingSinceMs: Schema.optional(Schema.Finite)
  })),
  /** The latest finished messages. They move to the collections in batches, so a lone message needs no collection. */
  finished: Schema.Array(Schema.Tuple([Id, Schema.Literals(["Done", "Cancelled"])])),
  /** When the ids in `finished` may be forgotten. */
  finishedUntilMs: Schema.Finite,
  /** The time of the first slot in the agenda's list `send`, and in its list `forget`. `null` for an empty list. */
  sendAtMs: Schema.NullOr(Schema.Finite),
  forgetAtMs: Schema.NullOr(Schema.Finite),
  waitingCount: Schema.Int,
  /** The number of waiting messages that have failed before. */
  failingCount: Schema.Int,
  deadCount: Schema.Int,
  /** The number of the next slot, which orders slots with the same time. */
  nextSlot: Schema.Int
})
export type InboxState = typeof State.Type

/** The slots of dead letters that a listing has yet to read. */
const SlotRange = Schema.Struct({ after: Schema.String, before: Schema.String })
export type DeadLetterRange = typeof SlotRange.Type
const Page = Schema.Struct({
  letters: Schema.Array(Schema.Struct({ id: Id, message: Encoded, failure: Failure })),
  next: Schema.NullOr(SlotRange)
})
export type DeadLetterPage = typeof Page.Type

/** Why a message can't be rescheduled. */
const NOT_WAITING = ["Sending", "Done", "Cancelled", "Dead", "Unknown"] as const
export type NotWaiting = typeof NOT_WAITING[number]

const Status = Schema.Union([
  Schema.Struct({ state: Schema.Literal("Waiting"), atMs: Schema.Finite }),
  Schema.Struct({ state: Schema.Literals(NOT_WAITING) })
])
export type StoredStatus = typeof Status.Type

const makeType = () =>
  Process.make("Inbox", {
    state: State,
    snapshot: { every: "call", groupCommit: true },
    protocol: [
      Rpc.make("Put", { payload: { id: Id, message: Encoded, atMs: Schema.Finite }, error: InboxFull }),
      Rpc.make("Cancel", { payload: { id: Id }, success: Schema.Literals(["Cancelled", "Sending", "Done"]) }),
      Rpc.make("Retry", { payload: { id: Id }, success: Schema.Boolean }),
      Rpc.make("Discard", { payload: { id: Id }, success: Schema.Boolean }),
      Rpc.make("ListDead", { payload: { range: Schema.NullOr(SlotRange) }, success: Page })
        .annotate(Process.Reads, true),
      Rpc.make("Tick"),
      Rpc.make("Reschedule", {
        payload: { id: Id, atMs: Schema.Finite, message: Schema.optional(Encoded) },
        success: Schema.Literals(["Rescheduled", ...NOT_WAITING]),
        error: SwormError.InvalidInput
      }),
      // This message isn't read-only, because only a turn can tell which sends have their receipts.
      Rpc.make("Status", { payload: { id: Id }, success: Status })
    ]
  })
export type InboxType = ReturnType<typeof makeType>

export interface InboxSworm {
  readonly _: unique symbol
}

export interface DeclaredInbox {
  readonly type: InboxType
  readonly sworm: Sworm.ServiceClass<InboxSworm, string, InboxType>
  /** The messages by their ids, except for those in the state. */
  readonly entries: Collection.Collection<InboxState, string, InboxEntry>
  /** Three ordered lists of ids, `send`, `forget` and `dead`. A key, or slot, is `<list>/<time>/<number>`. */
  readonly agenda: Collection.Collection<InboxState, string, ReadonlyArray<string>>
  readonly withFailures: Index.Index<readonly [nameHash: number, dead: number, failing: number]>
  readonly byDueTime: Index.Index<readonly [sendAtMs: number]>
}

/**
 * Declares the inbox with a name such as `Billing/Account`. With `whyUnreadable`, an entry decodes only if its payload
 * does, which `States.check` needs.
 */
export const declareInbox = (
  inbox: string,
  whyUnreadable?: (message: ForwardedMessage) => string | undefined
): DeclaredInbox => {
  const type = makeType()
  const entrySchema = whyUnreadable === undefined
    ? Entry
    : Entry.check(Schema.makeFilter(({ message }) => message && whyUnreadable(message)))
  return {
    type,
    entries: Collection.of(type, "messages", entrySchema),
    agenda: Collection.of(type, "agenda", Schema.Array(Id)),
    withFailures: Index.of(type, "withFailures", ({ deadCount, failingCount, nameHash, sending }) => {
      const failing = failingCount + sending.filter(({ failingSinceMs }) => failingSinceMs !== undefined).length
      return deadCount + failing > 0 ? [nameHash, deadCount, failing] : undefined
    }),
    byDueTime: Index.of(type, "byDueTime", ({ sendAtMs }) => sendAtMs === null ? undefined : [sendAtMs]),
    sworm: Sworm.Service<InboxSworm>()(swormOfInbox(inbox), { processes: [type], durable: true })
  }
}
