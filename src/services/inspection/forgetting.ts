/** Evicts a dead member before `forgetAfter` (PROTOCOL R11), for an operator who knows that it never returns. */
import { Effect } from "effect"
import type { Core } from "../../node/core.ts"
import type { MemberRecord } from "../../protocol/rules/members.ts"
import { Unavailable } from "../../SwormError.ts"

/** Members for which gossip keeps names in memory, and the tombstones of ended ones. */
export const awaitedMembers = ({ parts: { convergence, members } }: Core): ReadonlyArray<MemberRecord> =>
  convergence === undefined
    ? []
    : members.everyone().filter(({ forgotten, status }) => status === "dead" && forgotten !== true)

export const forgetMember = ({ parts: { convergence, members } }: Core, id: string): Effect.Effect<void, Unavailable> =>
  Effect.suspend(() => {
    const refuse = (detail: string) => Effect.fail(new Unavailable({ operation: `forget "${id}"`, detail }))
    const member = members.member(id)
    if (member === undefined) return refuse("there is no such member; sworm members lists them")
    if (member.status !== "dead" && member.status !== "left") {
      return refuse(`it is ${member.status}, and can be reached. Stop it, or wait until it counts as dead`)
    }
    // a strict backend keeps nothing for a node without a lease
    if (convergence === undefined || member.status === "left" || member.forgotten === true) return Effect.void
    if (convergence.forget === undefined) return refuse("ask a member of the cluster, not a visitor")
    return Effect.flatMap(
      convergence.forget(id),
      (isForgotten) => isForgotten ? Effect.void : refuse(`it can be reached at ${member.address}. Stop it first`)
    )
  })
