/** The reason that a node publishes for a process which waits for dead nodes, because only they may have its state. */
import { nodeOf, type SectionId } from "./ids.ts"
import { CUT_OFF_ADVICE } from "./lostQuorum.ts"

/** Other nodes recognize such a wait by this prefix. The ids of the dead nodes follow, and then the suffix. */
const PREFIX = "it waits for its state, which only these unreachable nodes may have: "
const SUFFIX = `. What to do: ${CUT_OFF_ADVICE}`

export const describeCutOff = (nodes: ReadonlyArray<SectionId>): string =>
  PREFIX + nodes.map((node) => `"${nodeOf(node)}"`).sort().join(", ") + SUFFIX

/** Returns `why` if that string says that a process waits for dead nodes, and otherwise `undefined`. */
export const cutOffReason = (why: string | undefined): string | undefined => why?.startsWith(PREFIX) ? why : undefined

/** Returns the list of the dead nodes that `why` names, if it says that a process waits for dead nodes. */
export const cutOffNodesIn = (why: string): string | undefined =>
  cutOffReason(why)?.slice(PREFIX.length, -SUFFIX.length)
