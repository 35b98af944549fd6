/**
 * Restores states of lost nodes (H23): asks all living members for snapshots, and waits longer for those that the claim
 * lists as replicas. After a partition several copies may have acknowledged calls: their states are merged.
 */
import { Effect } from "effect"
import type { Claim, Held, Spec } from "../protocol/rules/claims.ts"
import { extrasOf } from "../protocol/rules/claimExtras.ts"
import { type ClaimId, nodeOf, type SectionId } from "../protocol/rules/ids.ts"
import {
  afterAll,
  decodeSnapshot,
  type HolderState,
  isIn,
  keptBySource,
  lineages,
  type Snapshot,
  type SnapshotTable,
  storedFirst
} from "../protocol/rules/snapshots.ts"
import type { Moment } from "../protocol/rules/keyedAnswers.ts"
import { joinedBytes } from "../protocol/wire/patchedBytes.ts"
import { asArray, asCount, asSection, asText } from "../protocol/wire/reading.ts"
import type { HostedType } from "../hosted/hosted.ts"
import { describe } from "../util/describe.ts"
import { unpackImage } from "../image/formats.ts"
import { mergeImages, replaces, type Side } from "../image/merge.ts"
import { momentOf } from "../process/keyedCalls.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { GivenState } from "../process/processCode.ts"
import { Unavailable } from "../SwormError.ts"
import type { Core } from "../node/core.ts"
import { keyOf } from "../util/keyOf.ts"
import { applyHandled, decodeHandled } from "../image/handled.ts"
import { sectionOf } from "../backend/views.ts"
import { reportClaimedTimers, reportDropped, reportUndecoded } from "./droppedStates.ts"
import { endWriter, isEndMarker, usedEpoch } from "./endMarker.ts"
import { mergeInto } from "./mergeInto.ts"
import { Method } from "../requests/requests.ts"
import type { Slot } from "../registry/nameEntries.ts"
import { isLeft } from "./formerHolders.ts"
import type { SetAside } from "./setAside.ts"
import { stepDown } from "./stepDown.ts"
import type { Stored, Unstored } from "./stored.ts"

/** Timeout of members that are not listed as replicas. */
const ASK_TIMEOUT_MS = 1000
/**
 * Timeout of listed replicas, which may have a large state to send over a slow link. Only their death ends the wait
 * earlier.
 */
const KEEPER_TIMEOUT_MS = 20_000
const RETRY_MS = 100

/** A restored state with its metadata. */
export interface Recalled extends GivenState {
  readonly ageMs: number
  /** Epoch of the newest snapshot in it. */
  readonly epoch: number
  readonly continuity: number
  /** Whether it contains every acknowledged call. */
  readonly isComplete: boolean
  readonly after: ReadonlyArray<ClaimId>
  /** Offers of moves whose source had kept this state: they count as merged. */
  readonly merged: ReadonlyArray<ClaimId>
  /** Deduplication tables of the merged copies. Answers count only if the state has the changes that they acknowledge. */
  readonly handledTables: ReadonlyArray<{ readonly table: unknown; readonly withAnswers: boolean }>
  /** Whether the store has not answered: it may have a newer state. */
  readonly isStoreUnread?: boolean
  /** Whether it comes from a replica's snapshot that the snapshot store lacks. */
  readonly isAheadOfStore: boolean
  /** Why a state that `reset` has skipped can't be decoded. */
  readonly skipped?: string | undefined
}

/** A state exists, but does not decode here: the reason. */
export interface UndecodableSnapshot {
  readonly undecodable: string
  /** The snapshots that were found, for a `reset` that discards them. */
  readonly found?: Pick<Recalled, "after" | "epoch">
}

/** The store has not answered, and may have the state: the reason. */
export interface UnreadStore {
  readonly unread: string
}

type Recollection = Recalled | UndecodableSnapshot | UnreadStore | undefined

export const isUndecodable = (found: Recollection): found is UndecodableSnapshot =>
  found !== undefined && "undecodable" in found

export const isUnread = (found: Recollection): found is UnreadStore => found !== undefined && "unread" in found

/** The stored state; its epoch counts even if the state is unusable. */
export interface StoredState {
  readonly epoch: number
  readonly recalled: Recalled | undefined
}

/** The snapshots of a name that were found; `stored` is one of them. */
interface Gathered {
  readonly found: ReadonlyArray<Snapshot>
  readonly stored?: Snapshot | undefined
  /** Why the store's snapshot, if there is one, is not among them. */
  readonly failure?: Unstored | undefined
}

const AFRESH = "It is kept: run a program that can read it, or restore a damaged one from a backup. " +
  "To delete the state and start afresh, remove it from the snapshot store"

const NOTHING: ReadonlyArray<never> = []

export class Recall {
  readonly #core: Core
  readonly #table: SnapshotTable
  readonly #stored: Stored
  readonly #setAside: SetAside

  constructor(core: Core, table: SnapshotTable, stored: Stored, setAside: SetAside) {
    this.#core = core
    this.#table = table
    this.#stored = stored
    this.#setAside = setAside
    core.parts.requests.answer(Method.owed, (_, body) => this.#onUnmerged(body))
  }

  #typeOf(sworm: string, type: string): HostedType | undefined {
    return this.#core.parts.processes.hosted(sworm)?.types.get(type)
  }

  /** Whether the process type has the snapshot option. */
  isKept(sworm: string, { type }: Spec): boolean {
    return this.#typeOf(sworm, type)?.options.snapshot !== undefined
  }

  mayBeStored(sworm: string, spec: Spec): boolean {
    return this.#stored.isThere && this.isKept(sworm, spec)
  }

  // ---- failover: the holder is dead

  /**
   * Returns the newest state, and makes replicas reject snapshots of earlier epochs from now on. `anyway` skips states
   * that do not decode.
   *
   * Without the store's answer no process starts from its args, and an `"eachCall"` process not from a replica either: that
   * may be stale, and the process could acknowledge nothing anyway.
   */
  recall(slot: Slot, spec: Spec, epoch: number, anyway = false): Effect.Effect<Recollection> {
    const { name, sworm } = slot
    const held = slot.view.claims
    const asked = this.#mayBeAnywhere(slot, spec) ? this.#others() : this.#leftBy(slot)
    const plan = this.#typeOf(sworm, spec.type)?.options.snapshot
    // an `"eachCall"` copy that this node has never heard of may acknowledge a change between this read and the first write
    return Effect.map(this.#gather(slot, epoch, asked, plan?.everyMs === 0), (gathered): Recollection => {
      const found = this.#combine(sworm, name, spec.type, gathered, held, anyway)
      const { failure } = gathered
      if (failure === undefined || plan === undefined) return found
      if (failure.isDamaged === true) return found ?? { undecodable: failure.detail }
      if (found === undefined || plan.everyMs === 0) return { unread: failure.detail }
      return isUndecodable(found) ? found : { ...found, isStoreUnread: true }
    })
  }

  /**
   * Keeps a copy of the stored state if `reset` is about to discard one that can't be decoded, and adds its place to the reason.
   * If the store fails, the name waits for it.
   */
  setAside(slot: Slot, found: Recollection): Effect.Effect<Recollection> {
    if (found === undefined || isUnread(found)) return Effect.succeed(found)
    const why = isUndecodable(found) ? found.undecodable : found.skipped
    if (why === undefined) return Effect.succeed(found)
    return Effect.match(this.#setAside(slot), {
      onFailure: (unread): Recollection => ({ unread }),
      onSuccess: (where): Recollection => {
        if (where === undefined) return found
        return isUndecodable(found) ? { undecodable: `${why}. ${where}` } : { ...found, skipped: `${why}. ${where}` }
      }
    })
  }

  /**
   * Whether there may be a snapshot: by the snapshot option, or because a leaving node entrusted its state to replicas.
   */
  #mayBeAnywhere(slot: Slot, spec: Spec): boolean {
    return this.isKept(slot.sworm, spec) || this.keepers(slot).length > 0
  }

  /** Replicas that the claims of a name list. */
  keepers({ view }: Slot): ReadonlyArray<SectionId> {
    return view.claims.flatMap(({ claim }) => extrasOf(claim).replicas?.nodes ?? [])
  }

  /**
   * Returns the stored state of a name that is registered again after a restart of the whole cluster. Fails if the store
   * does not answer: a new process would overwrite what is stored. `storedEnd`: the record of a durable name has ended up to
   * this epoch.
   */
  stored(sworm: string, name: string, spec: Spec, storedEnd?: number): Effect.Effect<StoredState, Unavailable> {
    const unavailable = ({ detail, isDamaged }: Unstored): Unavailable =>
      new Unavailable({ operation: `register "${name}"`, detail: isDamaged === true ? `${detail}. ${AFRESH}` : detail })
    const read = Effect.flatMap(this.#stored.get(sworm, name), (found): Effect.Effect<StoredState, Unstored> => {
      if (found === undefined) return Effect.succeed({ epoch: 0, recalled: undefined })
      const afresh: StoredState = { epoch: usedEpoch(found), recalled: undefined }
      if (isEndMarker(found)) return Effect.succeed(afresh)
      const { endedEpoch, endReason } = this.#core.parts.directory.view(sworm, name)
      // its removal has failed, and a failover would take it for the state of this registration once the tombstone is gone
      if (found.epoch <= Math.max(storedEnd ?? 0, endReason === "GivenUp" ? 0 : endedEpoch)) {
        return Effect.as(this.#stored.markEnded({ sworm, name }, found), {
          ...afresh,
          epoch: endWriter(found.epoch).epoch
        })
      }
      if (storedEnd !== undefined) return Effect.succeed(afresh)
      const recalled = this.#combine(sworm, name, spec.type, { found: [found], stored: found }, [])
      return isUndecodable(recalled)
        ? Effect.fail({ detail: recalled.undecodable, isDamaged: true })
        : Effect.succeed({ ...afresh, recalled })
    })
    return Effect.mapError(read, unavailable)
  }

  #others(): ReadonlyArray<SectionId> {
    const { members, node } = this.#core.parts
    return members.view().present.filter(({ id }) => id !== node.id).map(sectionOf)
  }

  /** Nodes that have just moved the process to a node that is dead now. */
  #leftBy({ view }: Slot): ReadonlyArray<SectionId> {
    const { members } = this.#core.parts
    const left = view.claims.filter(({ claim: { mode, successor }, section }) =>
      mode === "released" && successor !== undefined && !members.isGone(section)
    )
    return left.map(({ section }) => section)
  }

  /** Whether any node could have a snapshot of the name. */
  mayFind(slot: Slot, spec: Spec): boolean {
    return this.#mayBeAnywhere(slot, spec) || this.#leftBy(slot).length > 0
  }

  /** Collects the snapshots of a name from these nodes, this one and the store. */
  #gather(slot: Slot, epoch: number, asked: ReadonlyArray<SectionId>, mustFence = false): Effect.Effect<Gathered> {
    const { name, sworm, view } = slot
    const { node, nowMs, options } = this.#core.parts
    const listed = new Set(view.claims.flatMap(({ claim }) => extrasOf(claim).replicas?.nodes ?? []))
    const untilMs = nowMs() + options.handoffTimeoutMs
    return Effect.suspend(() => {
      const own = this.#table.promise(keyOf(sworm, name), epoch)
      const answers = Effect.forEach(
        asked.filter((other) => other !== node.section),
        (other) => this.#ask(other, [sworm, name, epoch], listed.has(other) ? untilMs : 0),
        { concurrency: "unbounded" }
      )
      const read = Effect.result(
        mustFence ? this.#stored.fence(sworm, name, epoch) : this.#readStored(sworm, name, epoch)
      )
      return Effect.map(Effect.all([answers, read], { concurrency: 2 }), ([answered, result]): Gathered => {
        const found = [...own, ...answered.flat()]
        if (result._tag === "Failure") return { found, failure: result.failure }
        return { found: result.success === undefined ? found : [...found, result.success], stored: result.success }
      })
    })
  }

  /** Fences the stored state if a node that can't be reached may still write it. That takes a write. */
  #readStored(sworm: string, name: string, epoch: number): ReturnType<Stored["get"]> {
    return this.#stored.isClusterWhole ? this.#stored.get(sworm, name) : this.#stored.fence(sworm, name, epoch)
  }

  #ask(section: SectionId, body: ReadonlyArray<unknown>, untilMs: number): Effect.Effect<ReadonlyArray<Snapshot>> {
    const { members, nowMs, requests } = this.#core.parts
    const isKeeper = untilMs > 0
    const answer = requests.ask(nodeOf(section), Method.recall, body, isKeeper ? KEEPER_TIMEOUT_MS : ASK_TIMEOUT_MS)
    const gone = Effect.as(Effect.repeat(Effect.sleep(RETRY_MS), { until: () => members.isGone(section) }), [])
    const ask: Effect.Effect<ReadonlyArray<Snapshot>> = Effect.matchEffect(
      isKeeper ? Effect.raceFirst(answer, gone) : answer,
      {
        onFailure: () =>
          nowMs() >= untilMs || members.isGone(section)
            ? Effect.succeed([])
            : Effect.andThen(Effect.sleep(RETRY_MS), ask),
        onSuccess: (reply) => Effect.sync(() => asArray(reply).map(decodeSnapshot))
      }
    )
    return Effect.catchCause(ask, () => Effect.succeed([]))
  }

  /** Merges the last states of independent copies into one. */
  #combine(
    sworm: string,
    name: string,
    type: string,
    { found, stored }: Gathered,
    held: ReadonlyArray<Held>,
    anyway = false
  ): Recalled | UndecodableSnapshot | undefined {
    const { directory, wallMs } = this.#core.parts
    const { endedEpoch, endReason } = directory.view(sworm, name)
    // only an order deletes a stored state, and a restart limit is none
    const isValid = (one: Snapshot): boolean => one.epoch > endedEpoch || (one === stored && endReason === "GivenUp")
    const usable = lineages(found.filter((one) => isValid(one) && one.type === type))
    const hosted = this.#typeOf(sworm, type)
    if (hosted === undefined) return undefined
    let merged: Side | undefined
    let taken: ReadonlyArray<Snapshot> = []
    let undecodable: UndecodableSnapshot | undefined
    // within one lineage, the default conflict resolution keeps the first
    for (const one of hosted.implementation?.resolveConflict === undefined ? storedFirst(usable, stored) : usable) {
      const side = decodeSide(hosted, one, momentOf(this.#core.parts))
      if (isUndecodableSide(side)) undecodable ??= side
      else {
        const next: Side = merged === undefined
          ? side
          : mergeImages({ type: hosted, sworm, name }, merged, side, (text) => this.#core.reports.warn(text))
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
    const after = afterAll(newest.after, accountedBy(usable, held))
    if (undecodable !== undefined && (!anyway || merged === undefined)) {
      return { ...undecodable, found: { after, epoch: newest.epoch } }
    }
    if (merged === undefined) return undefined
    return {
      state: merged.state,
      unknownFields: merged.unknownFields,
      answers: merged.answers,
      agenda: merged.agenda,
      ageMs: Math.max(0, wallMs() - newest.takenMs),
      epoch: newest.epoch,
      continuity: merged.continuity,
      isComplete: newest.isComplete,
      isAheadOfStore: this.#stored.isThere &&
        taken.some(({ epoch, holder, seq }) =>
          holder !== stored?.holder || epoch !== stored.epoch || seq !== stored.seq
        ),
      after,
      merged: usable.flatMap(keptBySource),
      handledTables: usable.map((one) => ({ table: one.handled, withAnswers: taken.includes(one) })),
      skipped: undecodable?.undecodable
    }
  }

  // ---- merging snapshots of a dead duplicate into the live copy

  /** Claims of dead duplicates whose states have not been merged into the copy on this node. */
  unmergedStates(slot: Slot): ReadonlyArray<Held> {
    if (slot.only !== undefined) return NOTHING
    const { name, sworm, view } = slot
    const { members, node, processes } = this.#core.parts
    if (view.claims.length < 2) return NOTHING
    const process = processes.get(sworm, name)
    const top = view.claims[0]!
    if (process?.snapshots === undefined || top.section !== node.section || top.claim.mode !== "live") return []
    if (process.status !== "running" && process.status !== "passive") return []
    const after = [...process.snapshots.ancestry.after, ...top.claim.merged]
    return view.claims.filter(({ claim, section }) =>
      section !== node.section && claim.mode === "live" && claim.extras?.replicas !== undefined &&
      members.isGone(section) && !isIn(after, { holder: section, epoch: claim.epoch, seq: 0 })
    )
  }

  /** Answers a replica that keeps a snapshot which this node's copy may not contain. */
  #onUnmerged(body: unknown): Effect.Effect<unknown> {
    const [swormField, nameField, holder, epoch, seq] = asArray(body, 5)
    const [sworm, name] = [asText(swormField), asText(nameField)]
    return this.takeIn(sworm, name, { holder: asSection(holder), epoch: asCount(epoch), seq: asCount(seq) })
  }

  /** Merges what a dead duplicate had acknowledged; returns whether this copy contains it now. */
  takeIn(sworm: string, name: string, unmergedStates: HolderState): Effect.Effect<boolean> {
    const { directory, processes } = this.#core.parts
    const slot = directory.slot(sworm, name)
    const process = processes.get(sworm, name)
    const claim = this.#core.names.entry(sworm, name)?.claim
    if (slot === undefined || process?.snapshots === undefined || claim?.mode !== "live") return Effect.succeed(false)
    if (process.status !== "running" && process.status !== "passive") return Effect.succeed(false)
    if (isIn([...process.snapshots.ancestry.after, ...claim.merged], unmergedStates)) return Effect.succeed(true)
    const merged = this.#core.operations.run(sworm, name, () => this.merge(slot, []))
    return merged === undefined ? Effect.succeed(false) : Effect.as(merged, true)
  }

  /** Merges the snapshots of dead duplicates into the process, and those of `unable`, a copy that can't send its state. */
  merge(slot: Slot, unmergedStates: ReadonlyArray<Held>, unable?: SectionId): Effect.Effect<void> {
    const { name, sworm } = slot
    const { names, parts: { members, node, processes } } = this.#core
    const process = processes.get(sworm, name)
    if (process?.snapshots === undefined) return Effect.void
    const { snapshots } = process
    const gathered = Effect.suspend(() => this.#gather(slot, names.nextEpoch(sworm, name), this.#others()))
    return this.#whileFrozen(process, gathered, ({ failure, found }, claim) => {
      const after = [...snapshots.ancestry.after, ...claim.merged]
      // duplicates on living nodes are merged by conflict resolution
      const others = lineages(found).filter((one) =>
        one.holder !== node.section && one.type === process.type.name && one.epoch > slot.view.endedEpoch &&
        isLeft(slot.view, one.holder, one.holder === unable || members.isGone(one.holder)) && !isIn(after, one)
      )
      const ahead = others.filter((other) => snapshots.isIncludedIn(afterAll(other.after, [other]), node.section))
      if (failure !== undefined && failure.isDamaged !== true) snapshots.ancestry.noteStoreUnread(true)
      const undecodable = this.#mergeInto(process, claim, others, ahead)
      if (undecodable !== undefined) return undecodable
      snapshots.ancestry.comesAfter(afterAll([], accountedBy(others, unmergedStates)), false)
      if (!snapshots.isEachCall) {
        for (const held of unmergedStates) reportClaimedTimers(this.#core, process, claim, held)
      }
      return undefined
    })
  }

  /** Merges the stored state into the process (`catchUp.ts`), if the process still has this epoch. */
  mergeStored(process: LocalProcess, epoch: number, stored: Snapshot, isAhead: boolean): Effect.Effect<void> {
    const { name, snapshots, status, sworm } = process
    if (status !== "running" && status !== "passive") return Effect.void
    const merge = () =>
      this.#whileFrozen(process, Effect.void, (_, claim) => {
        if (claim.epoch !== epoch) return undefined
        const after = afterAll(stored.after, [stored])
        const isBehind = isAhead || snapshots?.isIncludedIn(after, this.#core.parts.node.section) === true
        const undecodable = this.#mergeInto(process, claim, [stored], isBehind ? [stored] : [])
        if (undecodable === undefined) snapshots?.ancestry.comesAfter(after, isAhead)
        return undecodable
      })
    return this.#core.operations.run(sworm, name, merge) ?? Effect.void
  }

  /**
   * Freezes the process while `find` and `change` run, and replicates its state afterwards. If `change` needs a state that
   * can't be decoded, the process steps down.
   */
  #whileFrozen<A>(
    process: LocalProcess,
    find: Effect.Effect<A>,
    change: (found: A, claim: Claim) => UndecodableSnapshot | undefined
  ): Effect.Effect<void> {
    const { name, sworm } = process
    const { names, parts: { options, owner } } = this.#core
    return process.freeze().pipe(
      Effect.andThen(find),
      Effect.map((found) => {
        const claim = names.entry(sworm, name)?.claim
        return process.isFrozen && claim?.mode === "live" ? change(found, claim) : undefined
      }),
      Effect.timeoutOrElse({ duration: options.handoffTimeoutMs, orElse: () => Effect.undefined }),
      Effect.flatMap((needed) =>
        needed === undefined ? Effect.void : stepDown(this.#core, this.#table, process, needed.undecodable)
      ),
      Effect.ensuring(Effect.sync(() => {
        const claim = names.entry(sworm, name)?.claim
        if (process.isFrozen && claim?.mode === "live") process.serve(claim.epoch)
        owner.part.keepLater(process, 0)
      }))
    )
  }

  /**
   * Merges snapshots into a frozen process, and raises its epoch. Those `ahead` have all that it has acknowledged. Changes
   * nothing if it needs one that can't be decoded, and returns that.
   */
  #mergeInto(
    process: LocalProcess,
    claim: Claim,
    others: ReadonlyArray<Snapshot>,
    ahead: ReadonlyArray<Snapshot>
  ): UndecodableSnapshot | undefined {
    const core = this.#core
    const { name, sworm, type } = process
    const sides = others.map((other) => decodeSide(type, other, momentOf(core.parts)))
    const isNeeded = (other: Snapshot): boolean =>
      type.implementation?.resolveConflict !== undefined || replaces(other, claim, ahead.includes(other))
    const needed = sides.find((side, at): side is UndecodableSnapshot =>
      isUndecodableSide(side) && isNeeded(others[at]!)
    )
    if (needed !== undefined) return needed
    const handled = others.map(({ handled: table }) => decodeHandled(table, core.parts.nowMs()))
    let { continuity } = claim
    let taken: ReadonlyArray<Snapshot> = []
    for (const [at, other] of others.entries()) {
      const theirs = sides[at]!
      const isBehind = taken.length === 0 && ahead.includes(other)
      if (!isUndecodableSide(theirs)) {
        const whose = mergeInto(core, process, { ...claim, continuity }, theirs, { isBehind })
        taken = whose === "mine" ? taken : whose === "theirs" ? [other] : [...taken, other]
        if (whose === "theirs") continuity = theirs.continuity
      } else reportUndecoded(core, process, claim, { section: other.holder, continuity: other.continuity })
    }
    for (const [at, table] of handled.entries()) {
      applyHandled(core.parts, sworm, name, process, table, {
        isAll: false,
        withAnswers: taken.includes(others[at]!),
        isUnstored: core.parts.hasSnapshotStore
      })
    }
    // the store refuses an epoch below that of its snapshot
    const epoch = Math.max(core.names.nextEpoch(sworm, name), ...others.map(({ epoch }) => epoch + 1))
    core.names.apply(sworm, name, { _tag: "Merge", epoch, continuity })
    return undefined
  }
}

function* accountedBy(
  snapshots: ReadonlyArray<Snapshot>,
  held: ReadonlyArray<Held>
): Generator<HolderState> {
  yield* snapshots
  for (const { claim, section } of held) yield { holder: section, epoch: claim.epoch, seq: 0 }
}

const decodeSide = (
  type: HostedType,
  { continuity, epoch, holder, state }: Snapshot,
  now: Moment
): Side | UndecodableSnapshot => {
  const decoded = unpackImage(type, joinedBytes(state), now)
  if (decoded._tag === "Success") return { section: holder, epoch, continuity, ...decoded.value }
  return { undecodable: `the state that "${nodeOf(holder)}" had can't be read here: ${describe(decoded)}` }
}

const isUndecodableSide = (side: Side | UndecodableSnapshot): side is UndecodableSnapshot => "undecodable" in side
