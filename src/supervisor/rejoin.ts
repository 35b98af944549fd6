/**
 * Rejoining after an eviction (rule R11 in protocol.md). This node was unreachable for longer than the other nodes
 * remember deletions for it, so its registry may contain processes that have been deleted since. The node drops its
 * registry and syncs again. Each of its own processes is registered again if the name is free, and stopped if another
 * node holds the name. If this node had lost the quorum of a sworm in memory, only the other side has run meanwhile,
 * so a free name means that the process was deleted, and it stays deleted.
 *
 * If three sides of a partition meet at the same time, each may yield to another. The last node to rejoin then has no
 * cluster to return to, so it preserves all names that it knew, regardless of `onReturn`.
 */
import { Effect } from "effect"
import type { Exits } from "../kinds/exits.ts"
import type { Convergence } from "../membership/backend.ts"
import type { Hosted } from "../model/hosted/hostedSworm.ts"
import type { Core } from "../node/core.ts"
import type { Adopted } from "../node/launcher.ts"
import { Quorum } from "../node/placement/quorum.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import {
  asTombstoneEntries,
  type Claim,
  type EndReason,
  type Held,
  registrationsOf,
  union
} from "../protocol/rules/claims.ts"
import { isLapse, lapsedIn, originOf, registrationId, type SectionId } from "../protocol/rules/ids.ts"
import { isTransactional } from "../protocol/rules/lives.ts"
import { keyOf } from "../protocol/table/keyOf.ts"
import { parseKey } from "../protocol/wire/wire.ts"

interface OwnName {
  readonly sworm: string
  readonly name: string
  readonly claim: Claim
  /** The instance that ran under this name before this node began to rejoin. */
  readonly process: LocalProcess | undefined
  readonly adopted?: Adopted | undefined
}

type OwnNames = ReadonlyArray<OwnName>

/** What this node's registry said about a name before the node dropped that registry to rejoin. */
interface LastKnownName {
  readonly sworm: string
  readonly name: string
  readonly epoch: number
  readonly top: Held | undefined
  /** The ids of the name's registrations that have been deleted. */
  readonly ended: ReadonlyArray<string>
  readonly reason: EndReason
}

/**
 * What happens to this node's processes when it rejoins. `"merge"` applies if another boot with the same node id had
 * replaced this node for a while (rule R15 in protocol.md). Other nodes may have restarted the processes then, so
 * duplicates are merged as after a network partition.
 */
export type ReturnMode = "register" | "stop" | "merge"

export const rejoinCluster = (
  core: Core,
  exits: Exits,
  convergence: Convergence,
  mode: ReturnMode
): Effect.Effect<void> =>
  Effect.suspend(() => {
    const { processes } = core.parts
    const knownNames = knownNamesOf(core, convergence)
    const own = ownNamesOf(core)
    const withoutQuorum = [...processes.sworms()].filter((hosted) => !core.quorum.holds(hosted))
    core.names.clear()
    // Instances that were still moving here are closed, because their source nodes will never commit these moves.
    for (const process of [...processes.all()]) {
      if (process.status === "prepared") exits.exit(process, "superseded")
    }
    return Effect.flatMap(convergence.rejoin(), ({ isLast }) => {
      publishDeletions(core, knownNames)
      const stoppedSworms = new Set(withoutQuorum.filter((one) => followsOtherSide(core, one)).map(({ id }) => id))
      // The last node to rejoin resumes its processes under their old registrations, so that the deletions which other
      // nodes have published still apply.
      const restoration = isLast
        ? restoreOwnNames(core, exits, own, mode === "stop" ? "merge" : mode, new Set())
        : restoreOwnNames(core, exits, own, mode, stoppedSworms)
      if (isLast) preserveNamesOfOthers(core, knownNames, () => true)
      else if (mode === "register") {
        // Only the hosts of a sworm with voters know whether this side has run it.
        const isFenced = (sworm: string): boolean =>
          processes.hosted(sworm) === undefined
            ? core.quorum.elections.listOf(sworm) !== undefined
            : stoppedSworms.has(sworm)
        const unfencedNames = knownNames.filter(({ sworm }) => !isFenced(sworm))
        preserveNamesOfOthers(core, unfencedNames, convergence.isForgotten)
      }
      return restoration
    })
  })

/**
 * Whether only the cluster that has evicted this node knows which processes exist, in a sworm whose quorum this node had
 * lost. A fixed quorum may be so small that this side has run the sworm for a while, too.
 */
const followsOtherSide = ({ hosts, parts: { isDurable } }: Core, hosted: Hosted): boolean =>
  Quorum.excludesOtherSides(hosted, hosts.of(hosted.id).length) && !isDurable(hosted.id)

/** Returns this node's running processes, and the names that this node has released and that still wait for a host. */
const ownNamesOf = (core: Core): OwnNames => {
  const { directory, processes, sections: { replica } } = core.parts
  const own: Array<OwnName> = []
  for (const key of replica.keysOf(replica.own)) {
    const parsed = parseKey(key)
    if (parsed?._tag !== "Name") continue
    const { name, sworm } = parsed
    const claim = core.names.entry(sworm, name)?.claim
    if (claim === undefined) continue
    const process = processes.get(sworm, name)
    if (isServing(claim)) own.push({ sworm, name, claim, process, adopted: core.adopted.get(keyOf(sworm, name)) })
    // A name that this node has handed over is still restored here unless some instance serves it, because rejoining
    // nodes drop the instances of unfinished moves.
    else if (claim.mode === "released" && !directory.view(sworm, name).claims.some((held) => isServing(held.claim))) {
      own.push({ sworm, name, claim: { ...claim, successor: undefined }, process })
    }
  }
  return own
}

const isServing = ({ mode }: Claim): boolean => mode === "live" || mode === "adopted"

/**
 * Publishes the names that other nodes on this side of the network partition held, and that the cluster doesn't know.
 * If those nodes are dead, any host can then start the processes. `hasLostClaims` says whether the cluster lacks the
 * claims of a node.
 */
const preserveNamesOfOthers = (
  core: Core,
  knownNames: ReadonlyArray<LastKnownName>,
  hasLostClaims: (section: SectionId) => boolean
): void => {
  const { directory, node } = core.parts
  for (const { name, sworm, top } of knownNames) {
    if (top === undefined || top.section === node.section || top.claim.spec === undefined) continue
    if (top.claim.mode === "adopted") continue
    if (!hasLostClaims(top.section) || directory.view(sworm, name).claims.length > 0) continue
    const epoch = core.names.nextEpoch(sworm, name)
    const { claim: from, section: successor } = top
    core.names.apply(sworm, name, { _tag: "Decline", from, epoch, registrations: from.registrations, successor })
  }
}

/** Whether a claim says that its process waits to be started, by any host or by the node `holder`. */
const isWaiting = ({ mode, successor }: Claim, holder?: SectionId): boolean =>
  mode === "released" && (successor === undefined || successor === holder)

const knownNamesOf = (core: Core, convergence: Convergence): ReadonlyArray<LastKnownName> => {
  const { directory } = core.parts
  const knownNames: Array<LastKnownName> = []
  for (const { name, sworm, view } of directory.slots()) {
    const { claims, endReason: reason = "Unregistered", highestEpoch: epoch, deletedIds } = view
    knownNames.push({ sworm, name, epoch, top: claims[0], ended: asTombstoneEntries(view, deletedIds), reason })
    convergence.raiseFloor(epoch)
  }
  return knownNames
}

/**
 * Publishes the deletions that happened on this node's side of the network partition (rule R2 in protocol.md). For
 * other names, a tombstone without registrations makes the running instance continue above the epochs that were used on
 * this side, which other nodes may have seen (failure history H5 in protocol.md).
 */
const publishDeletions = (core: Core, knownNames: ReadonlyArray<LastKnownName>): void => {
  for (const { ended, epoch, name, reason, sworm, top: before } of knownNames) {
    const { claims } = core.parts.directory.view(sworm, name)
    const [top] = claims
    if (top === undefined) continue
    const origins = registrationsOf(claims).map(originOf)
    const registrations = ended.filter((id) => origins.includes(originOf(isLapse(id) ? lapsedIn(id) : id)))
    const isAbove = top.claim.epoch > epoch || (top.claim.epoch === epoch && top.section === before?.section)
    if (registrations.length > 0 || !isAbove) {
      core.names.apply(sworm, name, { _tag: "Inherit", tombstone: { registrations, epoch, reason } })
    }
  }
}

/** Resumes, registers or stops each of this node's processes. Runs once this node has the cluster's current view. */
const restoreOwnNames = (
  core: Core,
  exits: Exits,
  own: OwnNames,
  mode: ReturnMode,
  stoppedSworms: ReadonlySet<string>
): Effect.Effect<void> => {
  const { directory, node, processes } = core.parts
  let [kept, stopped] = [0, 0]
  const closing: Array<Effect.Effect<void>> = []
  for (const ownName of own) {
    const { claim, name, process, sworm } = ownName
    // A process that was deleted while the node was rejoining is skipped.
    if (process !== undefined && processes.get(sworm, name) !== process) continue
    if (claim.mode === "adopted" && core.adopted.get(keyOf(sworm, name)) !== ownName.adopted) continue
    const others = directory.view(sworm, name).claims
    const currentClaim = core.names.entry(sworm, name)?.claim
    const wasDeleted = others.length === 0 && claim.mode !== "adopted" && stoppedSworms.has(sworm)
    // Nothing is left to do if the process has resumed already, because the other nodes had reserved its name for this
    // node.
    if (currentClaim !== undefined && isServing(currentClaim)) kept++
    else if (mode === "merge") {
      writeClaim(core, exits, withOldRegistrations(core, ownName))
      kept++
    } else if (mode === "register" && !wasDeleted && others.every((other) => isWaiting(other.claim, node.section))) {
      // A durable process keeps its old registrations. The process may be asleep or deleted, and the store shows
      // that only under those registrations.
      const keepsRegistrations = isTransactional(claim) || core.parts.isDurable(sworm)
      writeClaim(
        core,
        exits,
        keepsRegistrations
          ? withOldRegistrations(core, ownName)
          : withNewRegistration(core, ownName, registrationsOf(others))
      )
      kept++
    } else if (!isWaiting(claim)) {
      closing.push(stop(core, exits, ownName, mode === "register"))
      stopped++
    }
  }
  core.reports.emit({ _tag: "Returned", node: node.id, kept, stopped })
  return Effect.forEach(closing, (close) => close, { concurrency: "unbounded", discard: true })
}

const withNewRegistration = (core: Core, own: OwnName, waitingRegistrations: ReadonlyArray<string>): OwnName => {
  const { claim, name, sworm } = own
  const { node, stamps, wallMs } = core.parts
  const epoch = core.names.nextEpoch(sworm, name)
  const start = stamps.next(wallMs())
  // The new registration gets a timestamp as its number, which is far above the numbers of this node's ordinary
  // registrations.
  const registrations = union(
    [registrationId(start, node.section)],
    waitingRegistrations
  )
  return { ...own, claim: { ...claim, epoch, registrations, merged: [], start } }
}

/**
 * Returns the claim with which a process resumes under its old registrations. If those have been deleted, or a
 * duplicate instance exists, the reconciler handles that later.
 */
const withOldRegistrations = (core: Core, own: OwnName): OwnName => {
  const { claim, name, sworm } = own
  const { directory, members } = core.parts
  const isServedElsewhere = directory.view(sworm, name).claims
    .some((other) => isServing(other.claim) && !members.isGone(other.section))
  // Unless another node serves the name, the epoch rises. The boot that replaced this node used the same epoch, which
  // other nodes have seen as a fencing token.
  const epoch = isServedElsewhere ? claim.epoch : core.names.nextEpoch(sworm, name)
  return { ...own, claim: { ...claim, epoch } }
}

const writeClaim = (core: Core, exits: Exits, { claim: newClaim, name, process, sworm }: OwnName): void => {
  const isRunning = process !== undefined && process.status !== "restarting"
  if (isRunning) {
    return void core.names.apply(sworm, name, { _tag: "Start", claim: core.names.withEarlyChanges(process, newClaim) })
  }
  if (newClaim.mode !== "live") return void core.names.apply(sworm, name, { _tag: "Start", claim: newClaim })
  // A crashed process could not restart while it had no claim, so the name is released, and its home node starts the
  // process.
  if (process !== undefined) exits.exit(process, "superseded")
  const { epoch, registrations } = newClaim
  core.names.apply(sworm, name, { _tag: "Decline", from: newClaim, epoch, registrations, successor: undefined })
}

const stop = (core: Core, exits: Exits, own: OwnName, isLost: boolean): Effect.Effect<void> => {
  const { claim: before, name, process, sworm } = own
  if (before.mode === "live" && process?.type.hasState === true && !isTransactional(before)) {
    const detail = "its node has returned after the cluster had forgotten it"
    core.reports.emit({ _tag: "StateDropped", ref: process.ref, detail })
  }
  if (process !== undefined) return exits.exit(process, "superseded")
  core.launcher.removeDeleted(sworm, name, undefined, isLost ? { before } : undefined)
  return Effect.void
}
