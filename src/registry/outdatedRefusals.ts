/**
 * Repeats requests that were refused on outdated information. The other node may lack entries that this node has: for
 * example, nobody knows yet that a node which has just joined hosts a sworm. So after a first refusal, this node sends
 * what the other one lacks, and repeats the request once.
 */
import { Effect } from "effect"
import { isDone } from "../util/done.ts"
import type { RegisterError } from "../SwormError.ts"
import type { Core } from "../node/core.ts"

/** Sends a request, and repeats it after a refusal once the other node has everything that this one has. */
export const askInformed = <A, E>(
  { parts: { sections } }: Core,
  node: string,
  ask: () => Effect.Effect<A, E>,
  isNo: (error: E) => boolean
): Effect.Effect<A, E> => {
  const first = ask()
  if (isDone(first)) return first
  return Effect.catchIf(first, isNo, () => Effect.andThen(Effect.ignore(sections.inform(node, "ask again")), ask()))
}

/**
 * Whether a registrar may have refused for lack of information about other nodes. Information about the name came with
 * the request.
 */
export const mayBeOutdated = (error: RegisterError, name: string): boolean =>
  error._tag === "Unavailable" || error._tag === "TooManyProcesses" ||
  (error._tag === "NameTaken" && error.ref.name !== name)
