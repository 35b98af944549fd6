/**
 * Handles instances whose writes a store has rejected, because another instance has written the name's record or a
 * snapshot first, or at a higher epoch. This happens when the other side of a network partition runs the process, or
 * has run it. The changes of a rejected instance are not acknowledged.
 *
 * Normally the partition heals, both claims meet in the registry, and conflict resolution raises the survivor's epoch
 * above both. But the other instance may have left memory meanwhile, or may have been lost with its side. Only the
 * store knows that instance then, so this instance inherits its registrations and merges its stored state.
 *
 * While a member is dead, a lost side can't be distinguished from a side behind a partition. An `"eachCall"` instance
 * then continues once the other instance has stored nothing for a while. Conditional writes reject the other instance
 * from then on, so no acknowledged call is lost.
 */
import { Effect } from "effect"
import type { Core } from "../node/core.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import { mergedExtras } from "../protocol/rules/claimExtras.ts"
import { type Claim, includesAll, union } from "../protocol/rules/claims.ts"
import { type DurableName, isRival, recordProvesDeleted, type WriteOutcome } from "../protocol/rules/durableNames.ts"
import { nodeOf } from "../protocol/rules/ids.ts"
import { areDifferentLives } from "../protocol/rules/lives.ts"
import { isEmptyRow, type ProcessRow } from "../protocol/rules/rows.ts"
import { keyOf } from "../protocol/table/keyOf.ts"
import type { Deletions } from "../registry/deletion/deleteAtHolder.ts"
import type { DurableNames } from "../storage/names/durableNames.ts"
import { reportClaimedTimers } from "../storage/snapshots/droppedStates.ts"
import { isClusterWhole } from "../storage/snapshots/formerHolders.ts"
import { hasDetailsInRow } from "../storage/snapshots/mergeInstance.ts"
import type { NamedProcess } from "../storage/snapshots/storedResponses.ts"
import { isStandalone, SECOND_PROGRAM_ADVICE } from "../storage/snapshots/storeGuard.ts"
import type { SnapshotParts } from "../storage/snapshots/wiring.ts"
import { polling } from "../util/time/pollingLoops.ts"

const POLL_MS = 1000
/** The pause between attempts to close an instance whose process has been deleted elsewhere. */
const CLOSE_RETRY_MS = 100
/**
 * How long another instance must have stored nothing before this node's instance supersedes it, while a member is dead.
 */
const OTHER_INSTANCE_IDLE_MS = 15_000

interface OutdatedInstance {
  readonly sworm: string
  readonly name: string
  /**
   * The other instance's record in the name store. If `isRecord` is false, the value is derived from that instance's
   * snapshot.
   */
  readonly stored: DurableName
  readonly isRecord: boolean
  /**
   * The registrations of this node's instance when its write was rejected. The process may have been deleted and
   * registered again since.
   */
  readonly registrations: ReadonlyArray<string>
  /** The other instance's last snapshot, and when this node first saw that snapshot. */
  otherSnapshot: { readonly snapshot: string; readonly sinceMs: number } | undefined
}

/**
 * Returns the claim from the name store if it is a rival of `claim`: another node has registered the same name
 * concurrently, and its write was stored first.
 */
const rivalOf = ({ registrations, stored }: OutdatedInstance, claim: Claim | undefined): Claim | undefined =>
  claim !== undefined && includesAll(claim.registrations, registrations) && isRival(stored.claim, claim)
    ? stored.claim
    : undefined

/**
 * Tracks this node's instances whose writes a store has rejected, and closes them or lets them supersede the other
 * instance.
 */
export class OutdatedInstances {
  readonly #core: Core
  readonly #deletions: Deletions
  readonly #merger: SnapshotParts["merger"]
  readonly #finalStates: SnapshotParts["finalStates"]
  readonly #rows: SnapshotParts["rows"]
  /** The processes that are about to close, since a store shows that they have been deleted. */
  readonly #endingProcesses = new WeakSet<LocalProcess>()
  readonly #durable: DurableNames
  readonly #instances = new Map<string, OutdatedInstance>()

  constructor(core: Core, deletions: Deletions, { finalStates, merger, rows }: SnapshotParts, durable: DurableNames) {
    this.#durable = durable
    this.#rows = rows
    this.#core = core
    this.#deletions = deletions
    this.#merger = merger
    this.#finalStates = finalStates
  }

  /** Called when the name store has rejected this node's write of a name, because the store has the record `stored`. */
  onClaimRejected(sworm: string, name: string, outcome: Exclude<WriteOutcome, "written">, stored: DurableName): void {
    const claim = this.#claimOf(sworm, name)
    if (claim === undefined) return
    if (outcome === "outdated") this.#track(sworm, name, stored, true)
    else if (recordProvesDeleted(stored, claim.registrations)) this.deletedElsewhere({ sworm, name })
  }

  deletedElsewhere({ name, sworm }: NamedProcess): void {
    const { fork, processes } = this.#core.parts
    const process = processes.get(sworm, name)
    if (process === undefined) return fork(this.#deletions.removeLocalInstance(sworm, name))
    if (this.#endingProcesses.has(process)) return
    this.#endingProcesses.add(process)
    // The attempt to close the instance repeats, because another operation on the name can delay it. The first attempt
    // skips a process that is already stopping, so that the process can commit its deletion with its own reason.
    const attempt = (tries: number): Effect.Effect<void> =>
      processes.get(sworm, name) !== process ? Effect.void : Effect.andThen(
        tries === 0 && process.isEnding ? Effect.void : this.#deletions.removeLocalInstance(sworm, name),
        Effect.flatMap(Effect.sleep(CLOSE_RETRY_MS), () => attempt(tries + 1))
      )
    fork(attempt(0))
  }

  /**
   * Drops an instance and its timers, so that a failover restarts the process from the store. If the name is locked,
   * the instance stays until its next write is rejected.
   */
  drop(process: LocalProcess): void {
    const { name, sworm } = process
    const { names, nameLocks, parts } = this.#core
    if (!process.isServing || names.claimOf(process) === undefined || nameLocks.isLocked(sworm, name)) {
      return
    }
    parts.owner.part.listTimers(process, [], false)
    this.#finalStates.exit(process, "superseded")
  }

  /**
   * Called when the snapshot store has rejected a write. The other instance may have no record in the name store,
   * because the name isn't durable, or because that instance was lost between its writes to the two stores.
   */
  onRowWriteRejected({ name, sworm }: NamedProcess, row: ProcessRow): void {
    const { authority, members, node, processes } = this.#core.parts
    const { epoch, holder } = row
    // A warning is logged if the row's writer is not a member. That suggests a second cluster with the same name, which
    // `StoreGuard` can't detect.
    if (members.member(nodeOf(holder)) === undefined) {
      const advice = isStandalone(this.#core.parts)
        ? `Another program has used the same database. ${SECOND_PROGRAM_ADVICE}`
        : `If two clusters named "${node.cluster}" use the store, give each a store of its own`
      const text =
        `The snapshot store has a newer state of "${name}", from "${nodeOf(holder)}", which is no node of this ` +
        `cluster: changes here are not kept. ${advice}`
      this.#core.reports.warnAbout({ sworm, name }, text, "unknown holder")
    }
    if (authority !== undefined || isEmptyRow(row) || this.#claimOf(sworm, name) === undefined) return
    // An unknown writer counts as lost only if the names are durable. Otherwise, that writer belongs to a second
    // cluster, whose instance must not be superseded.
    const isLost = members.member(nodeOf(holder)) === undefined
      ? processes.hosted(sworm)?.names === "durable"
      : members.isGone(holder)
    if (!isLost || this.#instances.get(keyOf(sworm, name))?.isRecord === true) return
    this.#track(sworm, name, { epoch, holder, claim: undefined, ended: [] }, false)
  }

  #track(sworm: string, name: string, stored: DurableName, isRecord: boolean): void {
    const key = keyOf(sworm, name)
    const { registrations } = this.#claimOf(sworm, name)!
    this.#instances.set(key, {
      sworm,
      name,
      stored,
      isRecord,
      registrations,
      otherSnapshot: this.#instances.get(key)?.otherSnapshot
    })
    this.#poll(this.#core.parts.fork)
  }

  /**
   * True if the name store has recorded another instance of the process, or its deletion, so that any changes of this
   * instance would be lost.
   */
  has(process: LocalProcess): boolean {
    const { epoch, name, sworm } = process
    if (this.#endingProcesses.has(process)) return true
    if (this.#instances.size === 0) return false
    const instance = this.#instances.get(keyOf(sworm, name))
    if (instance?.isRecord !== true) return false
    return epoch <= instance.stored.epoch || rivalOf(instance, this.#claimOf(sworm, name)) !== undefined
  }

  #claimOf(sworm: string, name: string): Claim | undefined {
    const claim = this.#core.names.entry(sworm, name)?.claim
    return claim?.mode === "live" ? claim : undefined
  }

  readonly #poll = polling(
    POLL_MS,
    () => this.#instances.size > 0,
    () => Effect.forEach([...this.#instances], (entry) => this.#tryToSupersedeOther(...entry), { discard: true })
  )

  #tryToSupersedeOther(key: string, instance: OutdatedInstance): Effect.Effect<void> {
    const { name, stored, sworm } = instance
    const claim = this.#claimOf(sworm, name)
    if (claim === undefined || (claim.epoch > stored.epoch && rivalOf(instance, claim) === undefined)) {
      return Effect.sync(() => void this.#instances.delete(key))
    }
    const { authority, directory, node } = this.#core.parts
    const { epoch, holder } = stored
    const overtake = Effect.ignore(Effect.flatMap(
      Effect.suspend(() => this.#withLatestClaim(instance)),
      (latest) =>
        Effect.map(
          this.#merger.mergeDeadDuplicate(sworm, name, { holder, epoch, seq: 0 }),
          () => this.#raiseEpoch(latest)
        )
    ))
    // If the other instance is in the registry, conflict resolution merges the two, so nothing is done here. A released
    // claim doesn't count, because it has no instance and remains for as long as a member is dead.
    const isOtherInRegistry = directory.view(sworm, name).claims.some(({ claim: { mode }, section }) =>
      section !== node.section && mode !== "released" && !directory.isGone(section)
    )
    // A paused instance doesn't supersede the other instance either: it can't merge the stored state, and would
    // overwrite the name's record without the other instance's timers.
    if (isOtherInRegistry || this.#core.parts.processes.get(sworm, name)?.isPaused === true) return Effect.void
    if (authority !== undefined || isClusterWhole(this.#core.parts.members)) return overtake
    return Effect.flatMap(this.#isOtherInstanceIdle(instance), (isQuiet) => isQuiet ? overtake : Effect.void)
  }

  /**
   * Reads the name's record from the name store again, because the other instance may have changed its metadata, groups
   * or aliases since this node's write was rejected.
   */
  #withLatestClaim(instance: OutdatedInstance): Effect.Effect<OutdatedInstance, string> {
    const { name, registrations, stored, sworm } = instance
    if (!this.#durable.storesNamesOf(sworm)) return Effect.succeed(instance)
    return Effect.map(this.#durable.read(sworm, name), (record) => {
      const claim = record?.holder === this.#core.parts.node.section ? undefined : record?.claim
      const isLater = claim !== undefined && claim.epoch >= stored.epoch &&
        claim.registrations.some((id) => (stored.claim?.registrations ?? registrations).includes(id))
      return isLater ? { ...instance, stored: { ...stored, claim } } : instance
    })
  }

  #isOtherInstanceIdle(instance: OutdatedInstance): Effect.Effect<boolean> {
    const { name, otherSnapshot, sworm } = instance
    const { node, nowMs, processes } = this.#core.parts
    const isSafe = this.#rows?.isFenced === true && processes.get(sworm, name)?.isAtomic === true
    if (!isSafe || (otherSnapshot !== undefined && nowMs() - otherSnapshot.sinceMs < OTHER_INSTANCE_IDLE_MS)) {
      return Effect.succeed(false)
    }
    return Effect.match(this.#rows!.read(instance), {
      onFailure: () => false,
      onSuccess: (last) => {
        // This node's own snapshots don't count as activity of the other instance. If only the name store rejects this
        // instance, the instance continues to write snapshots.
        const snapshot = last?.holder === node.section ? "own" : `${last?.holder} ${last?.epoch} ${last?.seq}`
        if (snapshot === otherSnapshot?.snapshot) return true
        // The entry in `#instances` is looked up again, because each rejected write replaces that entry.
        const current = this.#instances.get(keyOf(sworm, name))
        if (current !== undefined) current.otherSnapshot = { snapshot, sinceMs: nowMs() }
        return false
      }
    })
  }

  /**
   * Raises the epoch of this node's instance above that of the instance in the store, and inherits that instance's
   * registrations, groups, aliases and metadata.
   */
  #raiseEpoch(instance: OutdatedInstance): void {
    const { name, stored: { claim: other, epoch, holder }, sworm } = instance
    const { names, nameLocks } = this.#core
    const claim = this.#claimOf(sworm, name)
    if (claim === undefined || nameLocks.isLocked(sworm, name)) return
    if (other !== undefined && areDifferentLives(claim.registrations, other.registrations)) {
      return void this.#instances.delete(keyOf(sworm, name))
    }
    const process = this.#core.parts.processes.get(sworm, name)
    if (other !== undefined && process !== undefined && !process.isAtomic) {
      reportClaimedTimers(this.#core, process, claim, { claim: other, section: holder })
    }
    names.attempt(sworm, name, {
      _tag: "Merge",
      epoch: Math.max(epoch + 1, names.nextEpoch(sworm, name)),
      // If another node has registered the name first, this instance adopts that rival's `continuity`, and then takes
      // the rival's state from the store.
      continuity: (rivalOf(instance, claim) ?? claim).continuity,
      ...other === undefined ? {} : {
        other: {
          registrations: union(claim.registrations, other.registrations),
          ...hasDetailsInRow(process, claim, other) ? { groups: claim.groups, extras: claim.extras } : {
            groups: union(claim.groups, other.groups),
            extras: mergedExtras(claim, other),
            metadata: this.#durable.mergedMetadata(process, claim, other)
          },
          // The other instance is not listed as merged, because it may have acknowledged more changes since the
          // snapshot that was merged.
          merged: claim.merged
        }
      }
    })
  }
}
