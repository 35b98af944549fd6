/** The options of an inbox and of a message, with their checks. */
import { type DateTime, Duration, Option } from "effect"
import { SwormError } from "../../mod.ts"
import { checkedOptions, rejectCalendarUnits } from "../../src/services/extensionPoints.ts"
import { epochMillisOf } from "./dueTime.ts"

const DAY_MS = 86_400_000
const MAX_REMEMBERED_DAYS = 3650

/** The options of `Inbox.of`. */
export interface InboxOptions {
  /**
   * How long a message is retried if its handler dies, its receiver can't start, or its payload can't be decoded.
   * Afterwards, the message becomes a dead letter. Default 1 day.
   */
  readonly retryFor?: Duration.Input | undefined
  /** How long the id of a handled or cancelled message is remembered, so that a duplicate is ignored. Default 1 day. */
  readonly rememberIds?: Duration.Input | undefined
  /**
   * The maximum number of undelivered messages for one receiver, including dead letters.
   *
   * Further messages fail with `InboxFull`. Default 100,000.
   */
  readonly capacity?: number | undefined
}

/** The options of an inbox's `send`. */
export interface InboxSendOptions<Args> {
  /** Identifies the message among those of its receiver. Another message with this id is ignored. */
  readonly id: string
  /**
   * The earliest time of the delivery, as a date or in ms since 1970. A date with a time zone, such as one of Luxon, keeps
   * its instant. Plain parts and strings without an offset are in UTC. A time in 1970 other than 0 is rejected, since
   * it is a time in seconds. Default: now.
   */
  readonly at?: DateTime.DateTime.Input | undefined
  /**
   * Registers the receiver with these args if it does not exist when the message is delivered.
   *
   * Without this option, such a message becomes a dead letter. Default: none.
   */
  readonly start?: Args | undefined
}

/** The options of an inbox's `reschedule`. */
export interface InboxRescheduleOptions<Tag, Payload> {
  /** The new time, in any form that `send` accepts. */
  readonly at: DateTime.DateTime.Input
  /** A `tag` and a `payload` that replace those of the message. The message keeps its `start`. Default: no change. */
  readonly message?: { readonly tag: Tag; readonly payload: Payload } | undefined
}

export interface InboxSettings {
  readonly retryForMs: number
  readonly rememberIdsMs: number
  readonly capacity: number
}

const invalidOption = (name: string, allowed: string): SwormError.InvalidInput =>
  new SwormError.InvalidInput({ what: `option ${name}`, detail: `give ${allowed}` })

/** Numbers bypass `Duration`, which would treat NaN as 0. */
const millisOf = (input: Duration.Input = DAY_MS): number =>
  typeof input === "number"
    ? input
    : Option.match(Duration.fromInput(input), { onNone: () => NaN, onSome: Duration.toMillis })

/** Throws `InvalidInput` for an unknown or invalid option. */
export const settingsOf = (options: InboxOptions): InboxSettings => {
  checkedOptions("Inbox.of", { retryFor: {}, rememberIds: {}, capacity: {} }, options)
  for (const name of ["retryFor", "rememberIds"] as const) rejectCalendarUnits(`${name} of Inbox.of`, options[name])
  const [retryForMs, rememberIdsMs] = [millisOf(options.retryFor), millisOf(options.rememberIds)]
  const { capacity = 100_000 } = options
  if (!(retryForMs >= 0)) throw invalidOption("retryFor of Inbox.of", 'a time of at least 0, like "1 day"')
  if (!(rememberIdsMs > 0 && rememberIdsMs <= MAX_REMEMBERED_DAYS * DAY_MS)) {
    throw invalidOption("rememberIds of Inbox.of", `a time above 0 and up to ${MAX_REMEMBERED_DAYS} days, like "1 day"`)
  }
  if (!Number.isInteger(capacity) || capacity < 1) throw invalidOption("capacity of Inbox.of", "a positive integer")
  return { retryForMs, rememberIdsMs, capacity }
}

/** Each Unix time in seconds is a time in 1970 if it is read as ms. Only the clock of a test is ever that early. */
const END_OF_1970_MS = 365 * DAY_MS

const checkedDueMs = (at: DateTime.DateTime.Input, wallMs: number): number => {
  const dueMs = epochMillisOf(at)
  if (Number.isNaN(new Date(dueMs).getTime())) throw invalidOption("at of a message", "a date, or ms since 1970")
  if (dueMs > 0 && dueMs < END_OF_1970_MS && wallMs > 10 * END_OF_1970_MS) {
    throw invalidOption("at of a message", `ms since 1970, not seconds or a delay: ${dueMs} would be due immediately`)
  }
  return Math.ceil(dueMs)
}

/** Returns when a message is due. Throws `InvalidInput` for an unknown option or an invalid time. */
export const dueMsOf = (options: InboxSendOptions<unknown>, wallMs: number): number => {
  checkedOptions("a message", { id: {}, at: {}, start: {} }, options)
  const { at = 0 } = options
  return checkedDueMs(at, wallMs)
}

/** Returns the new time of a message. Throws `InvalidInput` for an unknown option, or a missing or invalid time. */
export const rescheduledMsOf = (options: InboxRescheduleOptions<unknown, unknown>, wallMs: number): number => {
  checkedOptions("reschedule", { at: {}, message: { fields: { tag: {}, payload: {} } } }, options)
  if (options?.message !== undefined && typeof options.message?.tag !== "string") {
    throw invalidOption("message of reschedule", "an object with a tag and a payload")
  }
  return checkedDueMs(options?.at, wallMs)
}
