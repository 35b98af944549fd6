/**
 * Restores the state of a process that is about to start, from the snapshots of a lost node (H23) or from the store. After a
 * partition several copies may have acknowledged calls: their states are merged.
 */
import { Deferred, Effect, Exit } from "effect"
import { type Held, registrationsOf, type Spec, union } from "../../protocol/rules/claims.ts"
import { extrasOf } from "../../protocol/rules/claimExtras.ts"
import type { ClaimId, SectionId } from "../../protocol/rules/ids.ts"
import { finalClaimOf, lineages, type Snapshot, storedFirst, withMergedStates } from "../../protocol/rules/snapshots.ts"
import type { HostedType } from "../../model/hosted/hosted.ts"
import { mergeImages, type Side } from "../../process/image/merge.ts"
import { momentOf } from "../../protocol/rules/keyedAnswers.ts"
import { Unavailable } from "../../SwormError.ts"
import type { Core } from "../../node/core.ts"
import { reportDropped } from "./droppedStates.ts"
import type { Slot } from "../../node/directory/nameEntries.ts"
import {
  accountedBy,
  decodeSide,
  type Gathered,
  type Gathering,
  isUndecodableSide,
  type RowLoad,
  type Snapshots,
  type UndecodableSnapshot
} from "./gathering.ts"
import { applyHandled, type HandledTable } from "../../process/image/handled.ts"
import { outdatesMove, snapshotOfMove } from "./finalSnapshots.ts"
import type { Acquired } from "../../membership/backend.ts"
import { FormerCallers } from "./formerCallers.ts"
import type { GivenState } from "../../process/image/image.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import type { RowBase } from "../../model/rows/rowCursor.ts"
import {
  type ClaimDetails,
  isEmptyRow,
  isTombed,
  type ProcessRow,
  type RowEnd,
  type RowHead,
  sharesRegistration
} from "../../protocol/rules/rows.ts"
import { nameKey } from "../../protocol/wire/entries.ts"
import { isClusterWhole } from "./formerHolders.ts"
import { erase } from "./rowEnds.ts"
import type { LoadedRow, RowStore } from "./rowStore.ts"
import { setAside } from "./setAside.ts"
import type { Unstored } from "./storeRequests.ts"
import type { StoreSharing } from "./storeSharing.ts"
import { ReadAhead } from "../../util/readAhead.ts"
import { NO_GENERATIONS } from "../../protocol/rules/collections.ts"
import { hasLife, lifeIn } from "../../protocol/rules/lives.ts"

/** A restored state with its metadata. */
export interface Recalled extends GivenState {
  readonly ageMs: number
  /** Epoch of the newest snapshot in it. */
  readonly epoch: number
  readonly continuity: number
  /** Whether it contains every acknowledged call. */
  readonly isComplete: boolean
  readonly after: ReadonlyArray<ClaimId>
  /** The claims whose final states it continues. The next claim lists them as merged. */
  readonly merged: ReadonlyArray<ClaimId>
  /** Deduplication tables of the merged copies. Answers count only if the state has the changes that they acknowledge. */
  readonly handledTables: ReadonlyArray<{ readonly table: () => HandledTable; readonly withAnswers: boolean }>
  /** Whether it comes from a replica's snapshot that the snapshot store lacks. */
  readonly isAheadOfStore: boolean
  /** Why a state that `reset` has skipped can't be decoded. */
  readonly skipped?: string | undefined
}

/** Gives a process that continues a lineage the calls that it has handled, since their callers may repeat them. */
export const applyRecalled = ({ parts }: Core, process: LocalProcess, { handledTables }: Recalled): void => {
  for (const { table, withAnswers } of handledTables) {
    const how = { isAll: true, withAnswers, isUnstored: parts.hasSnapshotStore }
    applyHandled(parts, process.sworm, process.name, process, table(), how)
  }
}

/** The store has not answered, and may have the state: the reason. */
export interface UnreadStore {
  readonly unread: string
}

type Recollection = Recalled | UndecodableSnapshot | UnreadStore | undefined

export const isUndecodable = (found: Recollection): found is UndecodableSnapshot =>
  found !== undefined && "undecodable" in found

export const isUnread = (found: Recollection): found is UnreadStore => found !== undefined && "unread" in found

const isRowOnly = (found: Recollection): boolean =>
  found !== undefined && "continuity" in found && !found.isAheadOfStore

/** The result of a search for the state of a name. */
export interface Recovery {
  readonly found: Recollection
  readonly row?: LoadedRow | undefined
  /** `undefined` without the answer of a store. */
  readonly base?: RowBase | undefined
  /** Set if they may be newer than those of the name's claims. */
  readonly details?: ClaimDetails | undefined
}

/** The stored state; its epoch counts even if the state is unusable. */
export interface StoredState {
  readonly epoch: number
  readonly recalled: Recalled | undefined
  /** Whether the copy that has stored it may still run behind a partition. */
  readonly mayRunElsewhere?: boolean
  readonly base: RowBase
}

/** Leaves out the snapshots of earlier lives, whose tombstones may be lost. A life with an empty row has acknowledged nothing. */
const ofLife = (found: Snapshots, row: ProcessRow | undefined, held: ReadonlyArray<Held>): Snapshots => {
  const registrations = registrationsOf(held)
  const life = lifeIn(registrations)
  if (life === 0) return found
  const own = row !== undefined && sharesRegistration(row, registrations) ? row : undefined
  return own !== undefined && isEmptyRow(own) ? [] : found.filter((one) => one === own || one.epoch >= life)
}

/** A wake takes many seconds on a busy store, and a second read of its row would add to the load. */
const ROW_AHEAD_MS = 30_000

const AFRESH = "It is kept: run a program that can read it, or restore a damaged one from a backup. " +
  "To delete the state and start afresh, remove it from the snapshot store"

export class Recall {
  readonly #core: Core
  readonly #formerCallers: FormerCallers
  readonly #gathering: Gathering
  readonly #sharing: StoreSharing
  readonly #rows: RowStore | undefined
  /** Rows of names that are about to start here. If one is outdated by then, the first commit of its process is refused. */
  readonly ahead: ReadAhead<RowLoad>

  constructor(core: Core, gathering: Gathering, sharing: StoreSharing, rows: RowStore | undefined) {
    this.#core = core
    this.#formerCallers = new FormerCallers(core.parts)
    this.#gathering = gathering
    this.#sharing = sharing
    this.#rows = rows
    this.ahead = new ReadAhead(core.parts.nowMs, ROW_AHEAD_MS)
  }

  /** Whether a cached process is likely to start from the row of a name on this node. */
  needsRow(sworm: string, name: string, isHere: boolean): boolean {
    const { placing, parts: { node, processes } } = this.#core
    const hosted = processes.hosted(sworm)
    const type = [...hosted?.types.values() ?? []].find((one) => this.#sharing.canCache(one))
    return type !== undefined && (isHere || placing.home(hosted!, name, type.name)?.id === node.id)
  }

  /** Begins to load such a row, beside its record. */
  readAhead(sworm: string, name: string, isHere: boolean): void {
    if (!this.needsRow(sworm, name, isHere)) return
    const loaded = Deferred.makeUnsafe<LoadedRow | undefined, Unstored>()
    this.ahead.put(sworm, name, Deferred.await(loaded))
    this.#core.parts.fork(Deferred.into(this.#rows!.load({ sworm, name }), loaded))
  }

  #isCached(sworm: string, spec: Spec, held?: ReadonlyArray<Held>): boolean {
    const type = this.#typeOf(sworm, spec.type)
    if (type === undefined) return false
    return hasLife(held?.[0]?.claim) ? this.#sharing.canCache(type) : this.#sharing.caches(sworm, type, held)
  }

  #typeOf(sworm: string, type: string): HostedType | undefined {
    return this.#core.parts.processes.hosted(sworm)?.types.get(type)
  }

  /** Whether the process type has the snapshot option. */
  takesSnapshots(sworm: string, { type }: Spec): boolean {
    return this.#typeOf(sworm, type)?.options.snapshot !== undefined
  }

  mayBeStored(sworm: string, spec: Spec): boolean {
    return this.#rows !== undefined && this.takesSnapshots(sworm, spec)
  }

  /**
   * Returns the newest state, and makes replicas reject snapshots of earlier epochs from now on. `anyway` skips states
   * that do not decode. `moved` is the state that an unfinished move has left in a strict backend.
   *
   * Without the store's answer no process starts from its args, and an `"eachCall"` process not from a replica either: that
   * may be stale, and the process could acknowledge nothing anyway.
   */
  recall(slot: Slot, spec: Spec, epoch: number, anyway: boolean, moved: Acquired["state"]): Effect.Effect<Recovery> {
    const { name, sworm } = slot
    const held = slot.view.claims
    const type = this.#typeOf(sworm, spec.type)
    const isCached = this.#isCached(sworm, spec, held)
    const ahead = this.ahead.take(sworm, name)
    // a process without a stored state would show its first state without a commit
    const hasState = (row: LoadedRow | undefined): boolean =>
      row !== undefined && !isEmptyRow(row) && held.some(({ claim }) => sharesRegistration(row, claim.registrations))
    const load = !isCached || anyway || ahead === undefined
      ? undefined
      : Effect.flatMap(ahead, (row) => hasState(row) ? Exit.succeed(row) : this.#rows!.load(slot))
    const isReplicated = isCached ? this.listedReplicas(slot).length > 0 : this.#mayBeAnywhere(slot, spec)
    const snapshots = this.#mayHaveSnapshot(slot, spec)
      ? Effect.suspend(() =>
        this.#gathering.gather(slot, epoch, isReplicated ? this.#gathering.others() : this.#leftBy(slot), load)
      )
      : Effect.succeed<Gathered>({ found: [] })
    const withParked = (parked: Snapshots) =>
      Effect.map(snapshots, (gathered) => {
        const found = ofLife([...gathered.found, ...parked], gathered.stored, held)
        const ofMove = moved && type && snapshotOfMove(this.#core, type, held, moved)
        const isLatest = ofMove !== undefined && !found.some((one) => outdatesMove(one, ofMove))
        return { ...gathered, found: isLatest ? ofLife([...found, ofMove], gathered.stored, held) : found }
      })
    const all = Effect.flatMapEager(this.#gathering.fetchParked(slot, epoch), withParked)
    const recovered = Effect.map(all, (gathered): Recovery => {
      const { failure, stored: row } = gathered
      // the replicas of a cached process only stand in for a row that is missing or damaged
      const hasAll = row?.isComplete === true && row.head.version > 0 && (isCached || row.head.collections.size > 0)
      const found = this.#combine(sworm, name, spec.type, gathered, held, anyway, hasAll && !anyway)
      const base = failure === undefined || failure.isDamaged === true
        ? this.#rows?.baseOf(slot, row ?? failure?.row)
        : undefined
      const isFromRow = row !== undefined && (hasAll || (isRowOnly(found) && !this.#sharing.isDivided(sworm)))
      const recovery = { found, row, base, details: isFromRow ? this.#newerDetails(slot, row) : undefined }
      const plan = type?.options.snapshot
      if (failure === undefined || plan === undefined) return recovery
      if (failure.isDamaged === true) return { ...recovery, found: found ?? { undecodable: failure.detail } }
      return found === undefined || plan.everyMs === 0 ? { ...recovery, found: { unread: failure.detail } } : recovery
    })
    return Effect.flatMap(recovered, (recovery) => this.#withCollections(slot, recovery))
  }

  /** The state of a replica that stands in for a row gets the collections of that row. */
  #withCollections(slot: Slot, recovery: Recovery): Effect.Effect<Recovery> {
    const { base, found, row } = recovery
    if (row !== undefined || base === undefined || found === undefined || !("continuity" in found)) {
      return Exit.succeed(recovery)
    }
    return Effect.match(this.#rows!.withCollections(slot, { ...base, continuity: found.continuity }), {
      onFailure: ({ detail }) => ({ ...recovery, found: { unread: detail } }),
      onSuccess: (restored) => ({ ...recovery, base: restored })
    })
  }

  /** The claim of the row's writer may have orders that came while the store was away. */
  #newerDetails({ name, sworm, view: { claims: [top] } }: Slot, row: ProcessRow): ClaimDetails | undefined {
    const { details } = row.head
    if (details === undefined || top === undefined || !sharesRegistration(row, top.claim.registrations)) {
      return undefined
    }
    const isAsNew = top.section === row.holder && top.claim.epoch === row.epoch && details.claimVersion > 0 &&
      this.#core.parts.sections.replica.versionOf(top.section, nameKey(sworm, name)) >= details.claimVersion
    return isAsNew ? undefined : details
  }

  /**
   * Keeps a copy of the stored state if `reset` is about to discard one that can't be decoded, and adds its place to the reason.
   * If the store fails, the name waits for it.
   */
  setAside(slot: Slot, recovery: Recovery): Effect.Effect<Recovery> {
    const { base, found, row } = recovery
    if (this.#rows === undefined || found === undefined || isUnread(found)) return Effect.succeed(recovery)
    const why = isUndecodable(found) ? found.undecodable : found.skipped
    if (why === undefined) return Effect.succeed(recovery)
    // the copy owns the logs and collections of a state that is not continued
    const headAfter = (head: RowHead, key: string): RowHead => ({
      ...head,
      setAside: union(head.setAside, [key]),
      collections: isUndecodable(found) ? NO_GENERATIONS : head.collections
    })
    return Effect.match(setAside(this.#rows, slot, row), {
      onFailure: ({ detail }): Recovery => ({ ...recovery, found: { unread: detail } }),
      onSuccess: (key): Recovery => {
        if (key === undefined) return recovery
        const told =
          `${why}. A copy of the stored state stays in the snapshot store, under the sworm "" and the name "${key}"`
        return {
          ...recovery,
          found: isUndecodable(found) ? { ...found, undecodable: told } : { ...found, skipped: told },
          base: base && { ...base, logs: isUndecodable(found) ? [] : base.logs, head: headAfter(base.head, key) }
        }
      }
    })
  }

  /**
   * Whether there may be a snapshot: by the snapshot option, or because a leaving node entrusted its state to replicas.
   */
  #mayBeAnywhere(slot: Slot, spec: Spec): boolean {
    return this.takesSnapshots(slot.sworm, spec) || this.listedReplicas(slot).length > 0
  }

  /** Replicas that the claims of a name list. */
  listedReplicas({ view }: Slot): ReadonlyArray<SectionId> {
    return view.claims.flatMap(({ claim }) => extrasOf(claim).replicas?.nodes ?? [])
  }

  /**
   * Returns the stored state of a name that is registered again after a restart of the whole cluster. Fails if the store
   * does not answer: a new process would overwrite what is stored. `storedEnd`: the end in the record of a durable name.
   */
  stored(sworm: string, name: string, spec: Spec, storedEnd?: RowEnd): Effect.Effect<StoredState, Unavailable> {
    const unavailable = ({ detail, isDamaged }: Unstored): Unavailable =>
      new Unavailable({ operation: `register "${name}"`, detail: isDamaged === true ? `${detail}. ${AFRESH}` : detail })
    const [rows, process] = [this.#rows!, { sworm, name }]
    const read = Effect.suspend(() => {
      const ahead = this.ahead.take(sworm, name)
      return ahead !== undefined && this.#isCached(sworm, spec) ? ahead : rows.load(process)
    })
    return Effect.flatMap(read, (found): Effect.Effect<StoredState, Unstored> => {
      const afresh: StoredState = { epoch: found?.epoch ?? 0, recalled: undefined, base: rows.baseOf(process, found) }
      if (found === undefined || isEmptyRow(found)) return Effect.succeed(afresh)
      // its removal has failed, and a failover would take it for the state of this registration once the tombstone is gone
      const isOver = storedEnd !== undefined &&
        (found.head.version === 0 ? found.epoch <= storedEnd.epoch : sharesRegistration(found, storedEnd.registrations))
      if (isOver || isTombed(found, this.#core.parts.directory.view(sworm, name))) {
        const end = { registrations: found.head.registrations, epoch: found.epoch }
        const erased = erase(this.#core, rows, process, end, afresh.base)
        return Effect.map(erased, (base = afresh.base) => ({ ...afresh, base }))
      }
      if (storedEnd !== undefined && found.head.version === 0) return Effect.succeed(afresh)
      if (found.type !== spec.type) {
        const ref = { sworm, name, node: this.#core.parts.node.id, epoch: found.epoch }
        const detail = `it was stored by a "${found.type}", and its name is registered as a "${spec.type}" now`
        this.#core.reports.emit({ _tag: "StateDropped", ref, detail })
      }
      const recalled = this.#combine(sworm, name, spec.type, { found: [found], stored: found }, [])
      if (isUndecodable(recalled)) return Effect.fail({ detail: recalled.undecodable, isDamaged: true })
      return Effect.succeed({ ...afresh, recalled, mayRunElsewhere: !isClusterWhole(this.#core.parts.members) })
    }).pipe(Effect.mapError(unavailable))
  }

  /** Nodes that have just moved the process to a node that is dead now. */
  #leftBy({ view }: Slot): ReadonlyArray<SectionId> {
    const { members } = this.#core.parts
    const left = view.claims.filter(({ claim: { mode, successor }, section }) =>
      mode === "released" && successor !== undefined && !members.isGone(section)
    )
    return left.map(({ section }) => section)
  }

  /** Whether any node could have a state of the name. */
  mayFind(slot: Slot, spec: Spec): boolean {
    return this.#mayHaveSnapshot(slot, spec) || this.#gathering.holdersOf(slot).length > 0
  }

  #mayHaveSnapshot(slot: Slot, spec: Spec): boolean {
    return this.#mayBeAnywhere(slot, spec) || this.#leftBy(slot).length > 0
  }

  /** Merges the last states of independent copies into one. */
  #combine(
    sworm: string,
    name: string,
    type: string,
    { found, stored }: Gathered,
    held: ReadonlyArray<Held>,
    anyway = false,
    hasRowAll = false
  ): Recalled | UndecodableSnapshot | undefined {
    const { directory, wallMs } = this.#core.parts
    const view = directory.view(sworm, name)
    // only an explicit command deletes a stored state: neither a restart limit, nor a late end of an earlier registration
    const isLiving = (one: Snapshot): boolean => held.some(({ claim }) => claim.continuity === one.continuity)
    const isValid = (one: Snapshot): boolean =>
      one === stored ? !isTombed(stored, view) || isLiving(one) : one.epoch > view.endedEpoch
    const usable = lineages(found.filter((one) => isValid(one) && one.type === type))
    const hosted = this.#typeOf(sworm, type)
    if (hosted === undefined) return undefined
    let merged: Side | undefined
    let taken: Snapshots = []
    let undecodable: UndecodableSnapshot | undefined
    // within one lineage, the default conflict resolution keeps the first
    const inOrder = hosted.implementation?.resolveConflict === undefined ? storedFirst(usable, stored) : usable
    for (const one of hasRowAll && stored?.type === type && isValid(stored) ? [stored] : inOrder) {
      const side = decodeSide(hosted, one, momentOf(this.#core.parts))
      if (isUndecodableSide(side)) undecodable ??= side
      else {
        const next: Side = merged === undefined
          ? side
          : mergeImages({ type: hosted, sworm, name }, merged, side, (text) =>
            this.#core.reports.warnAbout({ sworm, name }, text))
        // within one lineage, the other one may just be an earlier snapshot
        const isJoined = next !== merged && next !== side
        if (merged !== undefined && (isJoined || merged.continuity !== side.continuity)) {
          reportDropped(this.#core, { type: hosted, sworm, name }, [merged, side], next)
        }
        taken = next === merged ? taken : next === side ? [one] : [...taken, one]
        merged = next
      }
    }
    const [newest] = usable
    if (newest === undefined) return undefined
    const after = withMergedStates(newest.after, accountedBy(usable, held))
    if (undecodable !== undefined && (!anyway || merged === undefined)) {
      return { ...undecodable, found: { after, epoch: newest.epoch } }
    }
    if (merged === undefined) return undefined
    const isStored = ({ epoch, holder, seq }: Snapshot): boolean =>
      holder === stored?.holder && epoch === stored.epoch && seq === stored.seq
    return {
      state: merged.state,
      form: merged.form,
      answers: merged.answers,
      agenda: merged.agenda,
      ledger: merged.ledger,
      ageMs: Math.max(0, wallMs() - newest.takenMs),
      epoch: newest.epoch,
      continuity: merged.continuity,
      isComplete: newest.isComplete,
      isAheadOfStore: this.#rows !== undefined && !taken.every(isStored),
      after,
      merged: usable.flatMap(finalClaimOf),
      handledTables: [...new Set([...usable, ...taken])].map((one) => ({
        table: () => this.#formerCallers.tableOf(one),
        withAnswers: taken.includes(one)
      })),
      skipped: undecodable?.undecodable
    }
  }
}
