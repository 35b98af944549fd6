/** Identifies a keyed call by its message, its key, its caller and its payload. */
import { type Effect, Exit } from "effect"
import { idempotencyKeyOf } from "../../model/schemas/idempotencyKey.ts"
import { fingerprintsOf, type PayloadFingerprints } from "../../model/schemas/payloadFingerprints.ts"
import { spentHash } from "../../protocol/rules/spentKeys.ts"
import { textOf } from "../../protocol/wire/failureText.ts"
import { CallError } from "../../SwormError.ts"
import type { Envelope } from "./envelope.ts"

type KeyedMessage = Pick<Envelope, "message" | "payload">

/** Returns whether one of the hashes is that of a spent key. The error says why the store couldn't be read. */
export type SpentKeyLookup = (hashes: ReadonlyArray<string>) => Effect.Effect<boolean, string>

/** Returns the id under which the response to a message is remembered, or `undefined` if the message has no key. */
export const keyedIdOf = ({ message, payload }: KeyedMessage): string | undefined => {
  const key = idempotencyKeyOf(payload)
  return key === undefined ? undefined : `${message.tag}\n${key}`
}

/** Returns why a key can't tell calls apart, since it is the same for all calls that lack a real key. */
export const whyKeyIsUnusable = (tag: string, id: string): string | undefined => {
  const key = id.slice(tag.length + 1)
  if (key !== "" && key !== "[object Object]") return undefined
  return `the primaryKey of "${tag}" has returned ${
    key === "" ? "an empty string" : "an object"
  }, so this call was not ` +
    "executed. Return a string that identifies the operation, or return undefined for a call without a key"
}

/** Returns the fingerprints of a payload. The payload of a local call has not been encoded yet, so encoding may fail. */
export const fingerprintsOfCall = ({ message, payload }: KeyedMessage): Exit.Exit<PayloadFingerprints, unknown> => {
  try {
    return fingerprintsOf(message.payload, payload)
  } catch (error) {
    return Exit.fail(`payload of "${message.tag}": ${textOf(error)}`)
  }
}

/**
 * Returns the hashes that the call's key may have if it is spent. `id` is a `scopedId` or an `idOfAnyCaller`. A key has no
 * fingerprint without `Process.SamePayload`.
 */
export const hashesOfCall = (call: KeyedMessage, id: string): ReadonlyArray<string> => {
  const fingerprints = fingerprintsOfCall(call)
  const all = fingerprints._tag === "Success" ? fingerprints.value.all() : []
  return [undefined, ...all].map((fingerprint) => spentHash(id, fingerprint))
}

const SPENT_DETAIL = "it was already executed by a process that has stopped since, so its response is gone. " +
  "Don't repeat it, and give each new call a new key"

export const alreadyExecuted = (name: string): CallError =>
  new CallError({ name, code: "KeyReused", detail: SPENT_DETAIL })
