/**
 * Whether all members can live with names that only the store of names has. On gossip all can. On a
 * strict backend only those with the option `sleepingNames` can: the programs of others count on a complete registry.
 */
import { Effect, Exit } from "effect"
import { ASK_TIMEOUT_MS } from "../../node/attempts.ts"
import type { Core } from "../../node/core.ts"
import { sectionOf } from "../../membership/views.ts"

/** `undefined` while a member has not answered, and no other is known to be unable. */
export const allLetSleep = (
  { parts: { authority, members, node, requests: { peers } } }: Core
): Effect.Effect<boolean | undefined> =>
  Effect.suspend(() => {
    if (authority?.letsSleep === false) return Exit.succeed(false)
    const others = members.view().present.filter(({ id }) => id !== node.id)
    return peers.allLetSleep(others.map(sectionOf), ASK_TIMEOUT_MS)
  })
