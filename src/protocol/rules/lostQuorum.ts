/** Describes a lost quorum for operators. The log and the condition `QuorumLost` use the same words. */

/** A sworm that runs no processes on this node, because too many members are unreachable. */
export interface LostQuorum {
  /** Evicting a member can restore a `"lost majority"`. A `"lost quorum"` needs the members themselves. */
  readonly kind: "lost majority" | "lost quorum"
  readonly sworm: string
  readonly unreachableIds: ReadonlyArray<string>
}

const MAX_NAMED_MEMBERS = 20

export const LOST_QUORUM_ADVICE: Readonly<Record<LostQuorum["kind"], string>> = {
  "lost majority": "restore the network, or start those nodes again with their ids or addresses. Run sworm forget " +
    "only for a node whose machine you have confirmed as stopped, since the unreachable nodes may be the live majority",
  "lost quorum": "restore the network, or start those nodes or others that host the sworm"
}

/** The advice for a process that waits because only dead nodes may have its state. */
export const CUT_OFF_ADVICE: string =
  "restore the network, or start those nodes again with their ids or addresses. If you have confirmed that their " +
  "machines have stopped, run sworm forget for each of them. The process then starts without the state that they had"

const listOf = (ids: ReadonlyArray<string>): string => {
  const named = ids.slice(0, MAX_NAMED_MEMBERS).map((id) => `"${id}"`).join(", ")
  return ids.length > MAX_NAMED_MEMBERS ? `${named} and ${ids.length - MAX_NAMED_MEMBERS} more` : named
}

export const describeLostQuorum = ({ kind, sworm, unreachableIds }: LostQuorum, self: string): string =>
  `"${sworm}" has lost its ${kind === "lost majority" ? "majority" : "quorum"}, and runs no process on ` +
  `"${self}", which can't reach ${listOf(unreachableIds)}`

/** This node can't tell whether the missing nodes had crashed, or were cut off and kept running until they ended. */
export const describeEndedMajority = (sworm: string, endedIds: ReadonlyArray<string>): string =>
  `"${sworm}" continues from the remaining copies of its states, because its majority has ended: ${
    listOf(endedIds)
  }. ` +
  "If that side kept running behind a network partition, the changes that it has acknowledged there are lost, and have to be repeated"
