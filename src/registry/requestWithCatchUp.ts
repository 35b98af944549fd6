/**
 * Retries requests that were rejected because of outdated information. The other node may lack entries that this node
 * has, such as the fact that a node which has just joined hosts a sworm. After a first rejection, this node therefore
 * sends the missing entries, and retries the request once.
 */
import { Effect } from "effect"
import type { Core } from "../node/core.ts"
import type { RegisterError } from "../SwormError.ts"
import { isSuccessExit } from "../util/effect/exits.ts"

/** Sends a request. After a rejection, brings the other node up to date, and retries the request once. */
export const requestWithCatchUp = <A, E>(
  { parts: { sections } }: Core,
  node: string,
  sendRequest: () => Effect.Effect<A, E>,
  isRejection: (error: E) => boolean
): Effect.Effect<A, E> => {
  const firstAttempt = sendRequest()
  if (isSuccessExit(firstAttempt)) return firstAttempt
  return Effect.catchIf(
    firstAttempt,
    isRejection,
    () => Effect.andThen(Effect.ignore(sections.inform(node, "ask again")), sendRequest())
  )
}

/**
 * Whether the registrar may have rejected a registration for lack of information about other nodes. Its information
 * about the name itself is current, since that came with the request.
 */
export const mayBeOutdated = (error: RegisterError, name: string): boolean =>
  error._tag === "Unavailable" || error._tag === "TooManyProcesses" ||
  (error._tag === "NameTaken" && error.ref.name !== name)
