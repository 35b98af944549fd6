/**
 * Finds out whether all members support sleeping processes, whose names are only in the name store. On gossip, all do.
 * On a strict backend, only those with the option `sleepingNames` do, because other programs rely on a complete
 * registry.
 */
import { Effect, Exit } from "effect"
import { sectionOf } from "../../membership/memberViews.ts"
import type { Core } from "../../node/core.ts"
import { QUICK_REQUEST_TIMEOUT_MS } from "../../node/retries.ts"

/**
 * Returns whether all members support sleeping processes. Returns `undefined` while some member has not responded, and
 * no other member is known to lack the support.
 */
export const doAllSupportSleeping = (
  { parts: { authority, members, node, requests: { peers } } }: Core
): Effect.Effect<boolean | undefined> =>
  Effect.suspend(() => {
    if (authority?.letsSleep === false) return Exit.succeed(false)
    const others = members.view().present.filter(({ id }) => id !== node.id)
    return peers.doAllSupportSleeping(others.map(sectionOf), QUICK_REQUEST_TIMEOUT_MS)
  })
