/** Evicts a dead member before `forgetAfter` (PROTOCOL R11), for an operator who knows that it never returns. */
import { Effect } from "effect"
import type { Core } from "../../node/core.ts"
import type { MemberRecord } from "../../protocol/rules/members.ts"
import { Unavailable } from "../../SwormError.ts"

/** Returns the dead members that gossip still waits for. Idle names and tombstones stay in memory for their sake. */
export const awaitedMembers = ({ parts: { convergence, members } }: Core): ReadonlyArray<MemberRecord> =>
  convergence === undefined
    ? []
    : members.everyone().filter(({ forgotten, status }) => status === "dead" && forgotten !== true)

export const forgetMember = ({ parts: { convergence, members } }: Core, id: string): Effect.Effect<void, Unavailable> =>
  Effect.suspend(() => {
    const reject = (detail: string) => Effect.fail(new Unavailable({ operation: `forget "${id}"`, detail }))
    const member = members.member(id)
    if (member === undefined) return reject("there is no such member; sworm members lists them")
    if (member.status !== "dead" && member.status !== "left") {
      return reject(`it is ${member.status}, and can be reached. Stop it, or wait until it counts as dead`)
    }
    // A strict backend retains nothing for a node without a lease, so there is nothing to evict.
    if (convergence === undefined || member.status === "left" || member.forgotten === true) return Effect.void
    if (convergence.forget === undefined) return reject("ask a member of the cluster, not a visitor")
    return Effect.flatMap(
      convergence.forget(id),
      (isForgotten) => isForgotten ? Effect.void : reject(`it can be reached at ${member.address}. Stop it first`)
    )
  })
