/** Notices mistakes in the code of a process that would lose changes without a sign. */
import type { Ref } from "effect"
import type { HostedType, Message } from "../model/hosted/hosted.ts"
import { reportMistake } from "../util/mistakes.ts"
import { setUnwatched, watchedRef } from "../util/watchedRef.ts"

/** Warns of a field of the state that its schema lacks, and so drops. */
export const checkFields = ({ name, state: codec }: HostedType, state: unknown): void => {
  const struct = (codec.versions?.all.at(-1) ?? codec).schema
  if (struct._tag !== "Objects" || struct.indexSignatures.length > 0 || struct.propertySignatures.length === 0) return
  const field = Object.keys(state as object).find((key) => !struct.propertySignatures.some((one) => one.name === key))
  if (field !== undefined) {
    reportMistake(`The field "${field}" of the state of "${name}" is not stored: add it to the schema`)
  }
}

/** Returns the copy of the state for a message that only reads. It warns when it is changed. */
export const stateToRead = ({ tag, type }: Message, value: unknown): Ref.Ref<unknown> =>
  watchedRef(value, {
    onWrite: (state, next) => {
      setUnwatched(state, next)
      if (Object.is(next, value)) return
      reportMistake(
        `"${tag}" of "${type}" changes the state, which is lost, since it only reads: remove Process.Reads from it`
      )
    }
  })
