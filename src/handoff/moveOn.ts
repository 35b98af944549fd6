/** Moves a process on to another node: a move has brought it here, but its deferred `acquire` or `init` has failed. */
import { Effect } from "effect"
import { sectionOf } from "../membership/views.ts"
import type { Core } from "../node/core.ts"
import type { Late } from "../process/arrival.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { HandoffError } from "../SwormError.ts"
import { about, debug, info } from "../util/log.ts"
import type { Mover } from "./source.ts"

/** Delay before the next move, so that the one which brought the process has ended. */
const MOVE_ON_MS = 50

/** Moves the process back to its source, or to a third node. Returns `false` if no node is left, so that it has to retry here. */
export const moveOn = (core: Core, mover: Mover, process: LocalProcess, late: Late): boolean => {
  const { hosted, name, type } = process
  const { fork, members, node, nowMs, options } = core.parts
  const tried = late.tried.includes(node.id) ? late.tried : [...late.tried, node.id]
  const source = members.view().present.find((member) => sectionOf(member) === late.from)?.id
  const to = source !== undefined && !tried.includes(source)
    ? source
    : core.placing.elsewhere(hosted, name, type.name, tried)?.id
  if (to === undefined) return false
  const untilMs = late.untilMs ?? nowMs() + options.handoffTimeoutMs
  process.arrival.triedAt(tried, untilMs)
  const goOn = ({ message, reason }: HandoffError): Effect.Effect<void> => {
    // the last move may not have ended at that node
    const isOut = reason !== "Busy" || nowMs() >= untilMs
    if (isOut) process.arrival.triedAt([...tried, to], untilMs)
    process.lifecycle.resume()
    return about(process, debug(message))
  }
  const move = Effect.suspend(() => {
    if (!process.isYetToStart) return Effect.void
    process.lifecycle.freeze("consult")
    return Effect.matchEffect(mover.move(process, to), {
      onFailure: goOn,
      onSuccess: () => about(process, info(`"${name}" could not start on "${node.id}" and has moved on to "${to}"`))
    })
  })
  fork(Effect.andThen(Effect.sleep(MOVE_ON_MS), move))
  return true
}
