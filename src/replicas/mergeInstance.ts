/** Merges the data of another instance into a frozen process, both for conflicts and for restored snapshots. */
import { isBlank } from "../kinds/snapshots.ts"
import type { Core } from "../node/core.ts"
import { timerStateOfClaim } from "../process/image/image.ts"
import { type InstanceImage, mergeImages } from "../process/image/merge.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { Claim } from "../protocol/rules/claims.ts"
import type { TimerList } from "../protocol/rules/timers.ts"
import { reportDropped } from "./droppedStates.ts"

export interface OtherInstance {
  /** Whether the process is behind: the other instance has every change that the process has acknowledged. */
  readonly isBehind: boolean
  /**
   * The timers in the other instance's claim, for use if its data includes no timers. If this field is `undefined`, the
   * process's committed timers are used. Its current timers are not, because they may come from a turn that is being
   * abandoned.
   */
  readonly claimed?: TimerList | undefined
}

/**
 * Merges `other` into the process, and returns whose data the process has afterwards. `claim.continuity` must identify
 * the history of the process's current state.
 */
export const mergeInstance = (
  core: Core,
  process: LocalProcess,
  claim: Pick<Claim, "epoch" | "continuity" | "extras">,
  other: InstanceImage,
  otherInstance: OtherInstance
): "mine" | "theirs" | "both" => {
  const { node, wallMs } = core.parts
  const yieldsToOther = isBlank(process, claim) && other.continuity > claim.continuity
  const isBehind = otherInstance.isBehind || yieldsToOther
  const { continuity } = yieldsToOther ? other : claim
  const mine: InstanceImage = { section: node.section, epoch: claim.epoch, continuity, ...process.image.capture() }
  const claimed = otherInstance.claimed ?? process.image.committedTimers
  const otherLacksTimers = process.isAtomic && other.timerState === undefined &&
    (mine.timerState !== undefined || claimed.length > 0)
  const theirs = otherLacksTimers ? { ...other, timerState: timerStateOfClaim(claimed, wallMs()) } : other
  const merged = mergeImages(process, mine, theirs, (text) => core.reports.warnAbout(process, text), isBehind)
  // An instance that is behind has no changes of its own, so replacing its image drops nothing.
  if (merged === mine || !isBehind) reportDropped(core, process, [mine, theirs], merged)
  if (merged === mine) return "mine"
  process.image.replace(merged, merged === theirs)
  process.snapshots?.merged()
  return merged === theirs ? "theirs" : "both"
}
