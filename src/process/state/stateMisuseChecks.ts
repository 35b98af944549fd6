/** Detects mistakes in the code of a process that would lose changes silently. */
import type { Ref } from "effect"
import type { HostedType, Message } from "../../model/hosted/hostedSworm.ts"
import { setUnwatched, watchedRef } from "../../util/effect/watchedRef.ts"
import { warnOfMisuse } from "../../util/options/setupMistakes.ts"
import { savepointOf } from "../image/formats.ts"
import type { Image } from "../image/image.ts"
import { haveSameState } from "../image/packedState.ts"
import type { Turn } from "./processImage.ts"

/** Warns if the state has a field that its schema lacks, since that field is not stored. */
export const checkFields = ({ name, state: codec }: HostedType, state: unknown): void => {
  const struct = (codec.versions?.all.at(-1) ?? codec).schema
  if (struct._tag !== "Objects" || struct.indexSignatures.length > 0 || struct.propertySignatures.length === 0) return
  const field = Object.keys(state as object).find((key) =>
    !struct.propertySignatures.some((property) => property.name === key)
  )
  if (field !== undefined) {
    warnOfMisuse(`The field "${field}" of the state of "${name}" is not stored: add it to the schema`)
  }
}

/** The number of initial turns of each process type that are all checked for a mutation. */
const CHECKED_TURNS = 100
/**
 * After the initial turns, one turn in this many is checked for a mutation. The number is a prime, so that no periodic
 * pattern of messages evades the check.
 */
const CHECK_EVERY = 127
const turnCounts = new WeakMap<HostedType, number>()

/** Warns if the state at the beginning of a turn is no longer the one that was encoded after the previous turn. */
export const checkForMutation = (type: HostedType, turn: Turn): void => {
  const count = turnCounts.get(type) ?? 0
  turnCounts.set(type, count + 1 < CHECKED_TURNS + CHECK_EVERY ? count + 1 : CHECKED_TURNS)
  if (count > CHECKED_TURNS || !isMutated(type, turn)) return
  warnOfMisuse(
    `The state of a "${type.name}" was mutated between two turns, and the next turn stores that mutation. The state probably ` +
      "shares an object with a constant that init returns, a response that its caller changes, or a payload that its caller " +
      "reuses. Copy that object"
  )
}

const isMutated = (type: HostedType, { checkpoint: { image, packed }, image: processImage }: Turn): boolean => {
  const encode = (candidate: Image | undefined): Uint8Array | undefined => {
    const saved = candidate && savepointOf(type, candidate, packed)
    return typeof saved === "object" ? saved.state : undefined
  }
  if (packed === undefined) return false
  const currentBytes = encode(image)
  if (currentBytes === undefined) return true
  if (haveSameState(currentBytes, packed)) return false
  // The bytes also differ if the schema adds a nonce or a time, or if decoding has filled in a default.
  const [secondEncoding, roundTripBytes] = [encode(image), encode(processImage.decode(packed))]
  return secondEncoding !== undefined && haveSameState(currentBytes, secondEncoding) && roundTripBytes !== undefined &&
    !haveSameState(currentBytes, roundTripBytes)
}

/** Returns the `Ref` of the state for a read-only message. A write to that `Ref` is lost, and logs a warning. */
export const stateToRead = ({ tag, type }: Message, value: unknown): Ref.Ref<unknown> =>
  watchedRef(value, {
    onWrite: (state, next) => {
      setUnwatched(state, next)
      if (Object.is(next, value)) return
      warnOfMisuse(
        `"${tag}" of "${type}" changes the state, which is lost, since it only reads: remove Process.Reads from it`
      )
    }
  })
