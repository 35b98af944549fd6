/** Reports the states and timers that a conflict drops. */
import type { InstanceImage, MergedProcess } from "../process/image/merge.ts"
import type { Core } from "../node/core.ts"
import { extrasOf } from "../protocol/rules/claimExtras.ts"
import type { Claim, Held } from "../protocol/rules/claims.ts"
import { nodeOf, type SectionId } from "../protocol/rules/ids.ts"
import { droppedByMerge, type TimerList, userTimerId } from "../protocol/rules/timers.ts"

type InstanceIdentity = Pick<InstanceImage, "section" | "continuity">

const reportDroppedState = (
  core: Core,
  process: MergedProcess,
  surviving: InstanceIdentity & Pick<InstanceImage, "epoch">,
  dropped: InstanceIdentity
): void => {
  const { name, sworm } = process
  const [kept, replaced] = [nodeOf(surviving.section), nodeOf(dropped.section)]
  const outcome = `the state from "${kept}" is kept, and replaces the state from "${replaced}"`
  const loss = `Any changes that only "${replaced}" has acknowledged are lost`
  // A strict backend never runs two instances, so there the other state comes from a replica that was unreachable.
  const detail = core.parts.authority === undefined
    ? `it ran twice: ${outcome}. ${loss}. A resolveConflict can keep both`
    : `a failover could not reach its latest snapshot: ${outcome}. ${loss}. A durable sworm prevents that`
  core.reports.emit({
    _tag: "StateDropped",
    ref: { sworm, name, node: core.parts.node.id, epoch: surviving.epoch },
    detail
  })
}

const reportDroppedTimers = (
  core: Core,
  { name, sworm }: MergedProcess,
  epoch: number,
  holder: SectionId,
  timers: TimerList
): void => {
  const ref = { sworm, name, node: core.parts.node.id, epoch }
  for (const timer of timers) {
    const detail = `its process ran twice, and only the copy on "${
      nodeOf(holder)
    }" had it, with the message "${timer.tag}"`
    core.reports.emit({ _tag: "TimerDropped", ref, timer: userTimerId(timer), detail })
  }
}

/**
 * Reports what a conflict between two instances has dropped: the losing instance's state, if `merged` is simply the
 * other one's, and the timers of either instance that `merged` lacks.
 */
export const reportDropped = (
  core: Core,
  process: MergedProcess,
  [mine, theirs]: readonly [InstanceImage, InstanceImage],
  merged: InstanceImage
): void => {
  const dropped = merged === mine ? theirs : merged === theirs ? mine : undefined
  const result = merged.timerState ?? { timers: [], ended: [] }
  for (const { timerState, section } of [mine, theirs]) {
    reportDroppedTimers(core, process, merged.epoch, section, droppedByMerge(result, timerState?.timers ?? []))
  }
  if (dropped !== undefined && process.type.hasState && !Object.is(mine.state, theirs.state)) {
    reportDroppedState(core, process, merged, dropped)
  }
}

/**
 * Reports the timers that another instance's claim has and this instance's claim lacks. This is for conflicts in which
 * the timers are not merged together with the states.
 */
export const reportClaimedTimers = (
  core: Core,
  process: MergedProcess,
  mine: Claim,
  { claim, section }: Held
): void => {
  const dropped = droppedByMerge({ timers: extrasOf(mine).timers, ended: [] }, extrasOf(claim).timers)
  reportDroppedTimers(core, process, mine.epoch, section, dropped)
}

/**
 * Reports that the state of another instance is dropped. That state can't be decoded here, and would have lost the
 * conflict anyway.
 */
export const reportUndecoded = (
  core: Core,
  process: MergedProcess,
  { continuity, epoch }: Claim,
  dropped: InstanceIdentity
): void => {
  const surviving = { section: core.parts.node.section, continuity, epoch }
  reportDroppedState(core, process, surviving, dropped)
}
