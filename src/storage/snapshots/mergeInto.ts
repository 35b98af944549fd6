/** Merges the image of another copy into a frozen process. Conflicts and restored snapshots both come this way. */
import { type Claim, includesAll } from "../../protocol/rules/claims.ts"
import type { TimerList } from "../../protocol/rules/timers.ts"
import { agendaOfClaim } from "../../process/image/image.ts"
import { mergeImages, type Side } from "../../process/image/merge.ts"
import type { Core } from "../../node/core.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import { reportDropped } from "./droppedStates.ts"

export interface OtherCopy {
  /** Whether it has every change that the process has acknowledged. */
  readonly isBehind: boolean
  /** Whether it is the row, which replaces the image whatever that has. */
  readonly isTaken?: boolean | undefined
  /**
   * The timers of its claim, for an image without an agenda. `undefined` if they are unknown: then those of the process's
   * claim count. Its agenda would bring along the timers of a turn that is given up.
   */
  readonly claimed?: TimerList | undefined
}

/** Whether a copy has started from its args and acknowledged nothing. It gives way to any other, however old its lineage. */
export const isBlank = ({ snapshots }: LocalProcess, { extras }: Pick<Claim, "extras">): boolean =>
  snapshots?.isAtomic === true && snapshots.packed === undefined && extras?.replicas === undefined

/** Whether the row decides the metadata, groups and aliases of two copies, so that their claims must not be united. */
export const hasDetailsInRow = (process: LocalProcess | undefined, mine: Claim, theirs: Claim): boolean =>
  process?.snapshots?.row.hasDetails === true && includesAll(mine.registrations, theirs.registrations)

/** Returns whose image the process has now. `continuity` is that of its present image. */
export const mergeInto = (
  core: Core,
  process: LocalProcess,
  claim: Pick<Claim, "epoch" | "continuity" | "extras">,
  other: Side,
  copy: OtherCopy
): "mine" | "theirs" | "both" => {
  const { node, wallMs } = core.parts
  const givesWay = isBlank(process, claim) && other.continuity > claim.continuity
  const isBehind = copy.isBehind || givesWay
  const { continuity } = givesWay ? other : claim
  const mine: Side = { section: node.section, epoch: claim.epoch, continuity, ...process.image.capture() }
  const claimed = copy.claimed ?? process.image.committedTimers
  const lacksAgenda = process.isAtomic && other.agenda === undefined &&
    (mine.agenda !== undefined || claimed.length > 0)
  const theirs = lacksAgenda ? { ...other, agenda: agendaOfClaim(claimed, wallMs()) } : other
  const merged = copy.isTaken === true
    ? theirs
    : mergeImages(process, mine, theirs, (text) => core.reports.warnAbout(process, text), isBehind)
  // a copy that is behind has no changes of its own
  if (merged === mine || !isBehind) reportDropped(core, process, [mine, theirs], merged)
  if (merged === mine) return "mine"
  process.image.replace(merged, merged === theirs)
  process.snapshots?.merged()
  return merged === theirs ? "theirs" : "both"
}
