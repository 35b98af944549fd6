/** Moves a process to yet another node if its deferred `acquire` or `init` has failed after a move to this node. */
import { Effect } from "effect"
import { sectionOf } from "../membership/memberViews.ts"
import type { Core } from "../node/core.ts"
import type { DeferredStart } from "../process/lifecycle/incomingMove.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { HandoffError } from "../SwormError.ts"
import { debug, info, withLogSubject } from "../util/log.ts"
import type { Mover } from "./source.ts"

/** The delay before the next move, which lets the move that brought the process here finish first. */
const NEXT_MOVE_DELAY_MS = 50

/**
 * Moves the process back to its source, or to a third node. Returns `false` if no node is left, in which case the
 * process has to retry its start here.
 */
export const moveAfterFailedStart = (
  core: Core,
  mover: Mover,
  process: LocalProcess,
  deferredStart: DeferredStart
): boolean => {
  const { hosted, name, type } = process
  const { fork, members, node, nowMs, options } = core.parts
  const tried = deferredStart.tried.includes(node.id) ? deferredStart.tried : [...deferredStart.tried, node.id]
  const source = members.view().present.find((member) => sectionOf(member) === deferredStart.from)?.id
  const to = source !== undefined && !tried.includes(source)
    ? source
    : core.nodeSelector.pickOtherNode(hosted, name, type.name, tried)?.id
  if (to === undefined) return false
  const untilMs = deferredStart.untilMs ?? nowMs() + options.handoffTimeoutMs
  process.incomingMove.recordFailedStart(tried, untilMs)
  const onMoveFailed = ({ message, reason }: HandoffError): Effect.Effect<void> => {
    // The target node is ruled out unless it was only busy. A busy node is tried again until the deadline, because the
    // previous move may not have finished there.
    const isTargetRuledOut = reason !== "Busy" || nowMs() >= untilMs
    if (isTargetRuledOut) process.incomingMove.recordFailedStart([...tried, to], untilMs)
    process.lifecycle.resume()
    return withLogSubject(process, debug(message))
  }
  const move = Effect.suspend(() => {
    if (!process.isUnstartedAfterMove) return Effect.void
    process.lifecycle.freeze("consult")
    return Effect.matchEffect(mover.move(process, to), {
      onFailure: onMoveFailed,
      onSuccess: () =>
        withLogSubject(process, info(`"${name}" could not start on "${node.id}" and has moved on to "${to}"`))
    })
  })
  fork(Effect.andThen(Effect.sleep(NEXT_MOVE_DELAY_MS), move))
  return true
}
