/**
 * Rejects a turn that makes the key of an index invalid. A state whose key was invalid before, as when a deploy has
 * added the index, keeps working: only the queries of that index fail.
 */
import { Effect, Exit, Ref } from "effect"
import { type DeclaredIndex, indexesOf, indexKeyOf, whyUnindexable } from "../../model/hosted/declaredIndexes.ts"
import { CallError } from "../../SwormError.ts"
import type { ProcessBase } from "../processBase.ts"
import { CurrentWriter, type Writer } from "./processImage.ts"

/** Makes a turn or a stream fail if its changes to the state have made the key of an index invalid. */
export const rejectIfUnindexable = (process: ProcessBase, writer: Writer | undefined): void => {
  const { image, name, state, sworm, type } = process
  const wasInvalid = (index: DeclaredIndex): boolean => {
    // For a reentrant call, the comparison is with the stored state, because the uncommitted changes of the outer
    // handler count as new, too.
    const before = writer === image.history.turns[0] ? writer?.checkpoint : image.stored ?? writer?.checkpoint
    return before !== undefined &&
      typeof indexKeyOf(type, index, (image.decode(before.packed) ?? before.image).state) === "string"
  }
  const reason = whyUnindexable(type, Ref.getUnsafe(state), wasInvalid)
  if (reason === undefined) return
  // The rejection is also logged, since a cast or a timer has no caller that would get the error.
  process.warn(`A turn of "${name}" of "${sworm}" is refused: ${reason}`, `index ${sworm}`)
  writer?.abort(new CallError({ name, code: "Encoding", detail: `${reason}. This message has changed nothing` }))
}

/** Checks the index keys directly after a handler, so that the response of a rejected turn is not remembered. */
export const withIndexCheck = <A, E>(process: ProcessBase, handler: Effect.Effect<A, E>): Effect.Effect<A, E> =>
  !process.isAtomic || indexesOf(process.type).length === 0 ? handler : Effect.onExit(
    handler,
    (exit) => Exit.hasDies(exit) ? Effect.void : Effect.map(CurrentWriter, (turn) => rejectIfUnindexable(process, turn))
  )
