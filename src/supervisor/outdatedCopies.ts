/**
 * Copies that a store has refused, because another copy has written its claim or its snapshot first, or at a higher epoch: the
 * other side of a network partition runs the name, or has run it. Their changes are not acknowledged any more.
 *
 * In the normal case the partition heals, both claims meet in the registry, and conflict resolution raises the surviving
 * copy above both. But the other copy may have left memory meanwhile, or have been lost with its side: then only the store
 * knows it, and this copy takes its registrations and merges its stored state.
 *
 * While a member is dead, nobody can tell a lost side from one behind a partition. An `"eachCall"` copy then goes on once the
 * other one has stored nothing for a while: conditional writes refuse that one from then on, so no acknowledged call is lost.
 */
import { Effect } from "effect"
import { mergedExtras } from "../protocol/rules/claimExtras.ts"
import { type Claim, includesAll, union } from "../protocol/rules/claims.ts"
import { type DurableName, hasEndedIn, isRival, type WriteOutcome } from "../protocol/rules/durableNames.ts"
import { areDifferentLives } from "../protocol/rules/lives.ts"
import { nodeOf } from "../protocol/rules/ids.ts"
import type { Core } from "../node/core.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { Ends } from "../registry/ends.ts"
import { reportClaimedTimers } from "../storage/snapshots/droppedStates.ts"
import type { SnapshotParts } from "../storage/snapshots/parts.ts"
import { keyOf } from "../util/keyOf.ts"
import type { DurableNames } from "../storage/names/durableNames.ts"
import { isEmptyRow, type ProcessRow } from "../protocol/rules/rows.ts"
import { isClusterWhole } from "../storage/snapshots/formerHolders.ts"
import { hasDetailsInRow } from "../storage/snapshots/mergeInto.ts"
import type { NamedProcess } from "../storage/snapshots/storedAnswers.ts"
import { polling } from "../util/loops.ts"

const LOOK_MS = 1000
/** The pause between attempts to close a copy that has ended. */
const END_MS = 100
/** How long the other copy must store nothing before this one overtakes it while a member is dead. */
const QUIET_MS = 15_000

interface Outdated {
  readonly sworm: string
  readonly name: string
  /** The record that the store keeps instead; without `isRecord`, what the other copy's snapshot tells of it. */
  readonly stored: DurableName
  readonly isRecord: boolean
  /** The registrations of the claim that was refused. The name may have ended and been registered again since. */
  readonly registrations: ReadonlyArray<string>
  /** The other copy's last snapshot, and when it was first seen. */
  quiet: { readonly snapshot: string; readonly sinceMs: number } | undefined
}

/** The claim of the record, if that was registered at the same time as this claim, and stored first. */
const rivalOf = ({ registrations, stored }: Outdated, claim: Claim | undefined): Claim | undefined =>
  claim !== undefined && includesAll(claim.registrations, registrations) && isRival(stored.claim, claim)
    ? stored.claim
    : undefined

export class OutdatedCopies {
  readonly #core: Core
  readonly #ends: Ends
  readonly #merger: SnapshotParts["merger"]
  readonly #finalStates: SnapshotParts["finalStates"]
  readonly #rows: SnapshotParts["rows"]
  /** Processes that are about to close, since a store has the end of their registration. */
  readonly #ended = new WeakSet<LocalProcess>()
  readonly #durable: DurableNames
  readonly #copies = new Map<string, Outdated>()

  constructor(core: Core, ends: Ends, { finalStates, merger, rows }: SnapshotParts, durable: DurableNames) {
    this.#durable = durable
    this.#rows = rows
    this.#core = core
    this.#ends = ends
    this.#merger = merger
    this.#finalStates = finalStates
  }

  /** The store has kept another claim than that of this node. */
  refused(sworm: string, name: string, outcome: Exclude<WriteOutcome, "written">, stored: DurableName): void {
    const claim = this.#claimOf(sworm, name)
    if (claim === undefined) return
    if (outcome === "outdated") this.#note(sworm, name, stored, true)
    else if (hasEndedIn(stored, claim.registrations)) this.endedElsewhere({ sworm, name })
  }

  endedElsewhere({ name, sworm }: NamedProcess): void {
    const { fork, processes } = this.#core.parts
    const process = processes.get(sworm, name)
    if (process === undefined) return fork(this.#ends.endHere(sworm, name))
    if (this.#ended.has(process)) return
    this.#ended.add(process)
    // an operation on the name delays the end. A process that commits its own end finds this one, and keeps its reason
    const attempt = (tries: number): Effect.Effect<void> =>
      processes.get(sworm, name) !== process ? Effect.void : Effect.andThen(
        tries === 0 && process.isEnding ? Effect.void : this.#ends.endHere(sworm, name),
        Effect.flatMap(Effect.sleep(END_MS), () => attempt(tries + 1))
      )
    fork(attempt(0))
  }

  /** Drops a copy with its timers, so that a failover starts it from the store. If its name is locked, the next refusal does that. */
  drop(process: LocalProcess): void {
    const { name, sworm } = process
    const { names, operations, parts } = this.#core
    if (!process.isServing || names.claimOf(process) === undefined || operations.isUnderWay(sworm, name)) return
    parts.owner.part.listTimers(process, [], false)
    this.#finalStates.exit(process, "superseded")
  }

  /** The other copy may have no record: its name isn't durable, or it was lost between its writes to the two stores. */
  refusedByRow({ name, sworm }: NamedProcess, row: ProcessRow): void {
    const { authority, members, node, processes } = this.#core.parts
    const { epoch, holder } = row
    // a second cluster with the same name, which `StoreUse` can't tell apart
    if (members.member(nodeOf(holder)) === undefined) {
      const text =
        `The snapshot store has a newer state of "${name}", from "${nodeOf(holder)}", which is no node of this ` +
        `cluster: changes here are not kept. If two clusters named "${node.cluster}" use the store, give each a store of its own`
      this.#core.reports.warnAbout({ sworm, name }, text, "unknown holder")
    }
    if (authority !== undefined || isEmptyRow(row) || this.#claimOf(sworm, name) === undefined) return
    // without durable names, a node that is no member belongs to a second cluster, which must not be overtaken
    const isLost = members.member(nodeOf(holder)) === undefined
      ? processes.hosted(sworm)?.names === "durable"
      : members.isGone(holder)
    if (!isLost || this.#copies.get(keyOf(sworm, name))?.isRecord === true) return
    this.#note(sworm, name, { epoch, holder, claim: undefined, ended: [] }, false)
  }

  #note(sworm: string, name: string, stored: DurableName, isRecord: boolean): void {
    const key = keyOf(sworm, name)
    const { registrations } = this.#claimOf(sworm, name)!
    this.#copies.set(key, { sworm, name, stored, isRecord, registrations, quiet: this.#copies.get(key)?.quiet })
    this.#poll(this.#core.parts.fork)
  }

  /** Whether the store of names keeps another copy: changes of this one are lost with it. */
  has(process: LocalProcess): boolean {
    const { epoch, name, sworm } = process
    if (this.#ended.has(process)) return true
    if (this.#copies.size === 0) return false
    const copy = this.#copies.get(keyOf(sworm, name))
    if (copy?.isRecord !== true) return false
    return epoch <= copy.stored.epoch || rivalOf(copy, this.#claimOf(sworm, name)) !== undefined
  }

  #claimOf(sworm: string, name: string): Claim | undefined {
    const claim = this.#core.names.entry(sworm, name)?.claim
    return claim?.mode === "live" ? claim : undefined
  }

  readonly #poll = polling(
    LOOK_MS,
    () => this.#copies.size > 0,
    () => Effect.forEach([...this.#copies], (one) => this.#settle(...one), { discard: true })
  )

  #settle(key: string, copy: Outdated): Effect.Effect<void> {
    const { name, stored, sworm } = copy
    const claim = this.#claimOf(sworm, name)
    if (claim === undefined || (claim.epoch > stored.epoch && rivalOf(copy, claim) === undefined)) {
      return Effect.sync(() => void this.#copies.delete(key))
    }
    const { authority, directory, node } = this.#core.parts
    const { epoch, holder } = stored
    const overtake = Effect.ignore(Effect.flatMap(
      Effect.suspend(() => this.#withLatestClaim(copy)),
      (latest) => Effect.map(this.#merger.takeIn(sworm, name, { holder, epoch, seq: 0 }), () => this.#raise(latest))
    ))
    // a copy that is in the registry is merged by conflict resolution. A released claim is none, and stays while a member is dead
    const isMet = directory.view(sworm, name).claims.some(({ claim: { mode }, section }) =>
      section !== node.section && mode !== "released" && !directory.isGone(section)
    )
    // a paused copy can't merge the row, and would replace the record without the other's timers
    if (isMet || this.#core.parts.processes.get(sworm, name)?.isPaused === true) return Effect.void
    if (authority !== undefined || isClusterWhole(this.#core.parts.members)) return overtake
    return Effect.flatMap(this.#isOtherQuiet(copy), (is) => is ? overtake : Effect.void)
  }

  /** Reads the record again: the other copy may have changed its metadata, groups or aliases since the refusal. */
  #withLatestClaim(copy: Outdated): Effect.Effect<Outdated, string> {
    const { name, registrations, stored, sworm } = copy
    if (!this.#durable.storesNamesOf(sworm)) return Effect.succeed(copy)
    return Effect.map(this.#durable.read(sworm, name), (record) => {
      const claim = record?.holder === this.#core.parts.node.section ? undefined : record?.claim
      const isLater = claim !== undefined && claim.epoch >= stored.epoch &&
        claim.registrations.some((id) => (stored.claim?.registrations ?? registrations).includes(id))
      return isLater ? { ...copy, stored: { ...stored, claim } } : copy
    })
  }

  #isOtherQuiet(copy: Outdated): Effect.Effect<boolean> {
    const { name, quiet, sworm } = copy
    const { node, nowMs, processes } = this.#core.parts
    const isSafe = this.#rows?.isFenced === true && processes.get(sworm, name)?.isAtomic === true
    if (!isSafe || (quiet !== undefined && nowMs() - quiet.sinceMs < QUIET_MS)) return Effect.succeed(false)
    return Effect.match(this.#rows!.read(copy), {
      onFailure: () => false,
      onSuccess: (last) => {
        // a copy that only the store of names refuses goes on writing snapshots itself
        const snapshot = last?.holder === node.section ? "own" : `${last?.holder} ${last?.epoch} ${last?.seq}`
        if (snapshot === quiet?.snapshot) return true
        // the entry is replaced with each refusal
        const current = this.#copies.get(keyOf(sworm, name))
        if (current !== undefined) current.quiet = { snapshot, sinceMs: nowMs() }
        return false
      }
    })
  }

  /** Raises the claim above the stored one, with what that had. */
  #raise(copy: Outdated): void {
    const { name, stored: { claim: other, epoch, holder }, sworm } = copy
    const { names, operations } = this.#core
    const claim = this.#claimOf(sworm, name)
    if (claim === undefined || operations.isUnderWay(sworm, name)) return
    if (other !== undefined && areDifferentLives(claim.registrations, other.registrations)) {
      return void this.#copies.delete(keyOf(sworm, name))
    }
    const process = this.#core.parts.processes.get(sworm, name)
    if (other !== undefined && process !== undefined && !process.isAtomic) {
      reportClaimedTimers(this.#core, process, claim, { claim: other, section: holder })
    }
    names.attempt(sworm, name, {
      _tag: "Merge",
      epoch: Math.max(epoch + 1, names.nextEpoch(sworm, name)),
      // a copy that has stored nothing joins the lineage of its rival, whose state it then takes from the store
      continuity: (rivalOf(copy, claim) ?? claim).continuity,
      ...other === undefined ? {} : {
        other: {
          registrations: union(claim.registrations, other.registrations),
          ...hasDetailsInRow(process, claim, other) ? { groups: claim.groups, extras: claim.extras } : {
            groups: union(claim.groups, other.groups),
            extras: mergedExtras(claim, other),
            metadata: this.#durable.mergedMetadata(process, claim, other)
          },
          // the other claim is not listed: its copy may have acknowledged more since the snapshot that was merged
          merged: claim.merged
        }
      }
    })
  }
}
