/**
 * Raises the epoch of an instance that a fenced store has rejected although no other instance exists (failure history H5 in
 * protocol.md). That happens if all nodes that knew the stored epoch are lost: after a restart of the whole cluster, or
 * with one side of a network partition.
 *
 * An instance rises above the stored token only if
 * 1. the token's writer is a member, or began before all members: such a writer belongs to an earlier cluster. Of two
 *    clusters that don't know each other, this holds for at most one, so they never overtake each other in turns;
 * 2. no member is dead, or this side of a partition is the only one that may run the sworm;
 * 3. every living member confirms, after the rejection, that this node holds the name.
 */
import { Effect } from "effect"
import { Method } from "../messaging/requests/table.ts"
import type { Hosted } from "../model/hosted/hostedSworm.ts"
import type { Core } from "../node/core.ts"
import { Quorum } from "../node/placement/quorum.ts"
import type { FencingToken } from "../Process.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import { MAX_PLAUSIBLE_EPOCH } from "../protocol/rules/claims.ts"
import { info, withLogSubject } from "../util/log.ts"

/**
 * How long this node waits for the other members to confirm that it runs the process. The rejected write waits
 * meanwhile.
 */
const CONFIRM_TIMEOUT_MS = 1000
/**
 * The maximum age of a fencing token's `boot` for the token to count as a node's. A node's `boot` is its start time,
 * but programs may give `Fenced.make` tokens of their own, with a counter as `boot`. Such a writer may be alive, so it
 * is never superseded.
 */
const MAX_BOOT_AGE_MS = 1e12

/**
 * Raises the process's epoch above the stored fencing token if that is safe. Returns whether the epoch is above the
 * token afterwards.
 */
export const overtake = (core: Core, process: LocalProcess, stored: FencingToken): Effect.Effect<boolean> =>
  Effect.gen(function* () {
    const { members, node, wallMs } = core.parts
    const { name, sworm } = process
    const mayRaiseEpoch = (): boolean =>
      isSoleHolder(core, process) && isFromThisOrEarlierCluster(core, stored) &&
      isOnlyPartitionSide(core, process.hosted)
    // A corrupt token must not raise the epoch so far that no room is left for later epochs.
    const isPlausible = Number.isSafeInteger(stored.epoch) && stored.epoch < MAX_PLAUSIBLE_EPOCH
    if (!isPlausible || wallMs() - stored.boot > MAX_BOOT_AGE_MS || !mayRaiseEpoch()) return false
    const otherMemberIds = (): ReadonlyArray<string> =>
      members.view().present.map(({ id }) => id).filter((id) => id !== node.id)
    const queriedIds = otherMemberIds()
    const confirmations = yield* Effect.forEach(queriedIds, (id) => confirmsHolder(core, process, id), {
      concurrency: "unbounded"
    })
    if (confirmations.includes(false) || otherMemberIds().some((id) => !queriedIds.includes(id)) || !mayRaiseEpoch()) {
      return false
    }
    // The epoch may be high enough already, because a write to another key of the fenced store may have raised it
    // meanwhile.
    if (process.epoch > stored.epoch) return true
    const epoch = Math.max(stored.epoch + 1, core.names.nextEpoch(sworm, name))
    core.names.apply(sworm, name, { _tag: "RaiseEpoch", epoch, isRunning: true })
    yield* withLogSubject(
      process,
      info(
        `"${name}" of "${sworm}" continues at epoch ${epoch}: its fenced storage has epoch ${stored.epoch}, ` +
          `written on "${stored.node}" by a copy that has ended`
      )
    )
    return true
  })

/** Whether, as far as this node knows, the process holds the name, and no other instance is alive. */
const isSoleHolder = ({ names, nameLocks, parts }: Core, process: LocalProcess): boolean => {
  const { directory, node, processes, sections } = parts
  const { name, status, sworm } = process
  if (!sections.synced || processes.get(sworm, name) !== process) return false
  const { claims } = directory.view(sworm, name)
  const hasRival = claims.some(({ claim, section }) =>
    section !== node.section && claim.mode !== "released" && !directory.isGone(section)
  )
  if (hasRival) return false
  // The epoch isn't raised during a move or a merge, which chooses the next epoch itself.
  if (status === "closed" || status === "frozen" || nameLocks.isLocked(sworm, name)) return false
  return claims[0]?.section === node.section && names.entry(sworm, name)?.claim?.mode === "live"
}

const isFromThisOrEarlierCluster = ({ parts: { members } }: Core, { boot, node }: FencingToken): boolean => {
  const writer = members.member(node)
  return (writer !== undefined && writer.boot >= boot) || members.view().present.every((member) => member.boot > boot)
}

/** Whether no dead member can be running the sworm behind a partition. */
const isOnlyPartitionSide = ({ parts: { authority, members }, quorum }: Core, hosted: Hosted): boolean => {
  if (!quorum.mayStart(hosted)) return false
  const all = members.everyone().filter(({ status }) => status !== "left")
  if (authority !== undefined || all.every(({ status }) => status !== "dead")) return true
  return Quorum.excludesOtherSides(hosted, all.length)
}

/** Asks the member `id` whether, according to its registry, the process runs on this node. */
const confirmsHolder = (
  { parts: { node, requests } }: Core,
  { name, sworm }: LocalProcess,
  id: string
): Effect.Effect<boolean> =>
  Effect.match(requests.ask(id, Method.locate, { sworm, name, canWake: true }, CONFIRM_TIMEOUT_MS), {
    onFailure: () => false,
    onSuccess: (location) => typeof location === "object" && location.section === node.section
  })
