/**
 * Lets an operator evict a dead member before `forgetAfter` has passed (rule R11 in protocol.md), if the operator knows
 * that the member has stopped. The member then has no vote in a quorum, and no process waits for its states.
 */
import { Effect } from "effect"
import type { Core } from "../../node/core.ts"
import { Unavailable } from "../../SwormError.ts"

/** Returns the sworms of this node for which the live members are too few to form a quorum. */
export const swormsWithoutQuorum = ({ parts: { processes }, quorum }: Core): ReadonlyArray<string> =>
  [...processes.sworms()].filter((hosted) => !quorum.doLiveMembersFormQuorum(hosted)).map(({ id }) => id)

const NO_SUCH_MEMBER = "there is no such member; sworm members lists them"

export const forgetMember = ({ cutOffNodes, parts }: Core, id: string): Effect.Effect<void, Unavailable> =>
  Effect.suspend(() => {
    const { connectedBootOf, convergence, members } = parts
    const reject = (detail: string) => Effect.fail(new Unavailable({ operation: `forget "${id}"`, detail }))
    const member = members.member(id)
    if (member !== undefined && member.status !== "dead" && member.status !== "left") {
      return reject(`it is ${member.status}, and can be reached. Stop it, or wait until it counts as dead`)
    }
    // A member that was evicted automatically is evicted again, because it has a vote until an operator confirms that it
    // has stopped.
    if (member?.status === "left" || (member?.forgotten === true && member.confirmedStopped === true)) {
      return Effect.void
    }
    // On a strict backend, the dead node is no member here if this node has joined after its lease ended.
    if (convergence === undefined) {
      if (connectedBootOf(id) !== undefined) return reject("it has no lease, but can be reached. Stop it first")
      return Effect.flatMap(cutOffNodes.confirmStop(id), (isKnown) => isKnown ? Effect.void : reject(NO_SUCH_MEMBER))
    }
    if (member === undefined) return reject(NO_SUCH_MEMBER)
    if (convergence.forget === undefined) return reject("ask a member of the cluster, not a visitor")
    return Effect.flatMap(
      convergence.forget(id),
      (isForgotten) => isForgotten ? Effect.void : reject(`it can be reached at ${member.address}. Stop it first`)
    )
  })
