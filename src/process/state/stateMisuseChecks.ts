/** Detects mistakes in the code of a process that would lose changes silently. */
import type { Ref } from "effect"
import type { HostedType, Message } from "../../model/hosted/hostedSworm.ts"
import { InvalidInput } from "../../SwormError.ts"
import { watchedRef } from "../../util/effect/watchedRef.ts"
import { warnOfMisuse } from "../../util/options/setupMistakes.ts"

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

/** Returns the `Ref` of the state for a read-only message. A change would be lost, so it throws. */
export const stateToRead = ({ tag, type }: Message, value: unknown): Ref.Ref<unknown> =>
  watchedRef(value, {
    onWrite: (_, next) => {
      if (Object.is(next, value)) return
      const detail = `"${tag}" of "${type}" changes the state, but may only read: remove Process.Reads from it`
      // The mistake is also logged, since neither a cast nor a forked fiber has a caller that would get the error.
      warnOfMisuse(detail)
      throw new InvalidInput({ what: "handler", detail })
    }
  })
