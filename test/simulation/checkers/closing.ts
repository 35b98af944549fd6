/** A leaving node ends within its timeout, and leaves no process, timer or task behind. */
import type { Node } from "../nodes.ts"
import type { Oracle } from "../oracle.ts"
import type { Checker } from "./checker.ts"

/** Limit for leaving: `shutdownTimeout` for the handoff, and as long again for closing what is left. */
const LEAVE_MS = 11_000

const violationsOf = (
  oracle: Oracle,
  { id, machine }: Node,
  leaving: NonNullable<Node["leaving"]>
): ReadonlyArray<string> => {
  const { endedMs, exit, sinceMs } = leaving
  if (endedMs === undefined) return [`closing: ${id} does not end`]
  if (exit?._tag === "Failure") return [`closing: ${id} failed to`]
  const tookMs = endedMs - sinceMs - machine.heldMs
  if (tookMs > LEAVE_MS) return [`closing: ${id} took ${tookMs.toFixed(0)} ms`]
  const copies = oracle.living.filter((copy) => copy.machine === machine).length
  if (copies > 0) return [`leak: ${copies} processes live on at ${id}, which has closed`]
  // requests of clients that are still open end by their own limit
  if (oracle.asked.some(({ endedMs, node }) => node.machine === machine && endedMs === undefined)) return []
  return machine.pending === 0 ? [] : [`leak: ${machine.pending} timers or tasks go on at ${id}, which has closed`]
}

export const closing: Checker = {
  name: "closing",
  closed: (world, oracle, judge) =>
    [...world.nodes.values()].flatMap((node) =>
      node.machine.isDead || node.leaving === undefined
        ? []
        : judge({ unit: "nodes", id: node, violations: violationsOf(oracle, node, node.leaving) })
    )
}
