/**
 * Lets an operator evict a dead member before `forgetAfter` has passed (rule R11 in protocol.md), if the operator knows
 * that the member has stopped. The member then has no vote in a quorum.
 */
import { Effect } from "effect"
import type { Core } from "../../node/core.ts"
import { Unavailable } from "../../SwormError.ts"

/** Returns the sworms of this node for which the live members are too few to form a quorum. */
export const swormsWithoutQuorum = ({ parts: { processes }, quorum }: Core): ReadonlyArray<string> =>
  [...processes.sworms()].filter((hosted) => !quorum.doLiveMembersFormQuorum(hosted)).map(({ id }) => id)

export const forgetMember = ({ parts: { convergence, members } }: Core, id: string): Effect.Effect<void, Unavailable> =>
  Effect.suspend(() => {
    const reject = (detail: string) => Effect.fail(new Unavailable({ operation: `forget "${id}"`, detail }))
    const member = members.member(id)
    if (member === undefined) return reject("there is no such member; sworm members lists them")
    if (member.status !== "dead" && member.status !== "left") {
      return reject(`it is ${member.status}, and can be reached. Stop it, or wait until it counts as dead`)
    }
    // A strict backend retains nothing for a node without a lease. A member that was evicted automatically is evicted
    // again, because it has a vote until an operator confirms that it has stopped.
    if (convergence === undefined || member.status === "left" || member.confirmedStopped === true) return Effect.void
    if (convergence.forget === undefined) return reject("ask a member of the cluster, not a visitor")
    return Effect.flatMap(
      convergence.forget(id),
      (isForgotten) => isForgotten ? Effect.void : reject(`it can be reached at ${member.address}. Stop it first`)
    )
  })
