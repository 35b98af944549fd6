/** The messages between the source and the target of a move, as plain data. */
import type { CastNumber } from "../protocol/rules/casts.ts"
import type { Claim } from "../protocol/rules/claims.ts"
import { weigh } from "../protocol/wire/weigh.ts"
import {
  asArray,
  asBytes,
  asCount,
  asFlag,
  asText,
  asTexts,
  decodeClaim,
  encodeClaim,
  optional
} from "../protocol/wire/wire.ts"
import type { Forwarded } from "../protocol/wire/callFrames.ts"
import { decodeHeaders } from "../calls/headers.ts"
import { decodeHandled, type HandledTable } from "../image/handled.ts"
import type { Envelope } from "../process/envelope.ts"
import { asHandoffFailure, type HandoffFailure } from "../SwormError.ts"
import type { Packed } from "./packing.ts"

interface Named {
  readonly sworm: string
  readonly name: string
}

// ---- offer

/** An offered process. */
export interface Offered extends Named, Packed {
  readonly epoch: number
  readonly claim: Claim
  readonly handled: HandledTable
  /** Nodes that could not acquire the resource of the process. */
  readonly tried: ReadonlyArray<string>
  /** Failures of linked processes that it has restarted for, where its claim doesn't say all of it. */
  readonly answered: ReadonlyArray<number> | undefined
  /** Encoded answers to messages with a key. */
  readonly keyed: Uint8Array | undefined
}

/** Encodes an offer as nodes of the first release can read it, without the later fields. */
export const encodeOffer = (
  { name, sworm }: Named,
  epoch: number,
  claim: Claim,
  { state, withState }: Packed,
  handled: ReadonlyArray<unknown>
): ReadonlyArray<unknown> => [sworm, name, epoch, encodeClaim(claim), withState, state ?? null, handled]

/** Appends the fields that nodes of the first release can't read; returns the same offer if it needs none. */
export const withLaterFields = (
  offer: ReadonlyArray<unknown>,
  { answered, keyed, tried }: Pick<Offered, "answered" | "keyed" | "tried">
): ReadonlyArray<unknown> =>
  keyed !== undefined
    ? [...offer, tried, answered ?? null, keyed]
    : answered !== undefined
    ? [...offer, tried, answered]
    : tried.length > 0
    ? [...offer, tried]
    : offer

export const decodeOffer = (u: unknown, nowMs: number): Offered => {
  const [sworm, name, epoch, claim, withState, state, handled, tried, answered, keyed] = asArray(u)
  return {
    sworm: asText(sworm),
    name: asText(name),
    epoch: asCount(epoch),
    claim: decodeClaim(claim),
    handled: decodeHandled(handled, nowMs),
    withState: asFlag(withState),
    state,
    tried: tried === undefined ? [] : asTexts(tried),
    answered: optional(answered, (failures) => asArray(failures).map(asCount)),
    keyed: optional(keyed, asBytes)
  }
}

/** The target's answer: the version and the epoch of its prepared claim, or why it rejects the offer. */
export type Prepared =
  | readonly [ok: true, version: number, epoch: number]
  | readonly [ok: false, detail: string, reason: HandoffFailure]

/** The target's answer, decoded. */
export type OfferAnswer =
  & { readonly isSlow: boolean }
  & (
    | { readonly _tag: "Prepared"; readonly version: number }
    | { readonly _tag: "Refused"; readonly reason: HandoffFailure; readonly detail: string }
  )

/** Decodes an answer. That of a batch has a last field: whether the others have waited for this process. */
export const decodeAnswer = (u: unknown): OfferAnswer => {
  const [ok, second, third, slow] = asArray(u)
  const isSlow = slow === true
  return asFlag(ok)
    ? { _tag: "Prepared", version: asCount(second), isSlow }
    : { _tag: "Refused", reason: asHandoffFailure(third), detail: asText(second), isSlow }
}

// ---- commit

/** The messages of one commit. */
export interface Part {
  readonly messages: ReadonlyArray<Forwarded>
  readonly isLast: boolean
}

/** Splits waiting messages into parts that fit a frame each. There is at least one part, so that there is a commit. */
export const inParts = (
  messages: ReadonlyArray<Forwarded>,
  maxBytes: number
): ReadonlyArray<Part> => {
  const parts: Array<Array<Forwarded>> = [[]]
  let bytes = 0
  for (const message of messages) {
    const size = weigh(message.payload) + 128
    if (bytes > 0 && bytes + size > maxBytes) {
      parts.push([])
      bytes = 0
    }
    parts[parts.length - 1]!.push(message)
    bytes += size
  }
  return parts.map((part, at) => ({ messages: part, isLast: at === parts.length - 1 }))
}

/**
 * Encodes one part of the waiting messages. The last part lets the copy serve. Nodes of earlier releases can't read a
 * message with headers, and would not use them.
 */
export const encodeCommit = (
  { name, sworm }: Named,
  epoch: number,
  index: number,
  { isLast, messages }: Part,
  nowMs: number,
  withHeaders: boolean
): ReadonlyArray<unknown> => [
  sworm,
  name,
  epoch,
  index,
  isLast,
  messages.map((message) => {
    const encoded = encodeForwarded(message, nowMs)
    return withHeaders && message.headers !== undefined ? [...encoded, { ...message.headers }] : encoded
  })
]

export interface Commit extends Named, Part {
  readonly epoch: number
  readonly index: number
}

export const decodeCommit = (u: unknown, nowMs: number): Commit => {
  const [sworm, name, epoch, index, isLast, messages] = asArray(u, 6)
  return {
    sworm: asText(sworm),
    name: asText(name),
    epoch: asCount(epoch),
    index: asCount(index),
    isLast: asFlag(isLast),
    messages: asArray(messages).map((message) => decodeForwarded(message, nowMs))
  }
}

const encodeForwarded = (message: Forwarded, nowMs: number): ReadonlyArray<unknown> => [
  message.caller,
  message.seq ?? null,
  message.type,
  message.tag,
  message.payload,
  Math.max(0, Math.ceil(message.deadlineMs - nowMs)),
  message.cast === undefined ? null : encodeNumber(message.cast, message.isHanded === true)
]

const encodeNumber = ({ first, number, series }: CastNumber, isHanded: boolean): ReadonlyArray<unknown> => [
  series,
  number,
  first,
  isHanded
]

const decodeNumber = (u: unknown): { readonly cast: CastNumber; readonly isHanded: boolean } => {
  const [series, number, first, isHanded] = asArray(u, 4)
  return {
    cast: { series: asCount(series), number: asCount(number), first: asCount(first) },
    isHanded: asFlag(isHanded)
  }
}

const decodeForwarded = (u: unknown, nowMs: number): Forwarded => {
  const [caller, seq, type, tag, payload, remainingMs, number, headers] = asArray(u)
  return {
    caller: asText(caller),
    seq: seq === null ? undefined : asCount(seq),
    type: asText(type),
    tag: asText(tag),
    payload,
    deadlineMs: nowMs + asCount(remainingMs),
    headers: decodeHeaders(headers),
    ...optional(number, decodeNumber)
  }
}

/** Prepares the waiting messages of a process for its target: those in the mailbox, then casts that arrived too early. */
export const forwardedOf = (waiting: ReadonlyArray<Envelope>, early: ReadonlyArray<Forwarded>): Array<Forwarded> => [
  ...waiting.map((envelope) => ({ ...envelope.forward(), isHanded: true })),
  ...early
]
