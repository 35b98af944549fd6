/**
 * The one sequence that removes a deleted instance, whatever the cause: `unregister`, an expired lease, `self.stop`, a crash, or
 * a tombstone from another node.
 *
 * 1. On a strict backend, the instance closes first, since the next instance may start as soon as the name is free.
 * 2. An instance that has not closed yet marks its name as closing, so that a new registration waits.
 * 3. The tombstone replaces the claim.
 * 4. The instance is removed from the process table, and closed.
 *
 * The response to a `stop` of a durable process waits until the tombstone is published, so that its caller finds the
 * name free on every node.
 */
import { Deferred, Effect, Exit } from "effect"
import type { Core } from "../../node/core.ts"
import type { StopReason } from "../../Process.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import { type Claim, type EndReason, union } from "../../protocol/rules/claims.ts"
import { ADOPTION_ENDED_MARKER, replacementMarkerAtEpoch, toLapseMarker } from "../../protocol/rules/ids.ts"
import { erasureMarker, spentHashesIn, type SpentKey, spentMarker } from "../../protocol/rules/spentKeys.ts"
import { countProcess } from "../../util/effect/effectInternals.ts"
import { isSuccessExit } from "../../util/effect/exits.ts"
import { notifyRegistrars } from "../notifyRegistrars.ts"
import type { DeletionBackend } from "./deletionBackend.ts"

/** How long the deletion of a process waits for the process to close. */
export const CLOSE_TIMEOUT_MS = 2000
/** How long the response of a handler that has called `stop` waits for the close and the tombstone. */
const OUTCOME_TIMEOUT_MS = 10_000

type TombstoneWrite = Extract<Parameters<Core["names"]["apply"]>[2], { readonly _tag: "End" }>

/** Limits a tombstone to the registrations of one claim, instead of all known registrations of the name. */
export interface TombstoneScope {
  readonly claim: Claim | undefined
  /** Whether a transaction has already deleted the process in the store. */
  readonly isStored: boolean
  /** Whether only this instance has failed, so that other instances may continue. */
  readonly isFailure?: boolean | undefined
  /** Whether the claim belongs to an adopted process that another `adopt` is about to replace. */
  readonly isReplaced?: boolean | undefined
  /** The keys that a process in memory has spent by stopping. */
  readonly spentKeys?: ReadonlyArray<SpentKey> | undefined
}

interface Removal {
  /** The reason for the `stop` hook. The default is `"Unregistered"`. */
  readonly stopReason?: StopReason
  /** Replaces the usual removal from the process table, which emits `Stopped`. */
  readonly remove?: (() => void) | undefined
}

/** A deletion on which an instance has decided itself, because it has stopped or failed. */
interface OwnDeletion extends Pick<TombstoneScope, "isFailure"> {
  readonly reason: EndReason
  /** Like `Removal.remove`, with the last claim of the instance. */
  readonly remove?: ((claim: Claim | undefined) => void) | undefined
}

export class DeletionSequence {
  readonly #core: Core
  readonly #backend: DeletionBackend
  /** The instances whose deletion has begun. A durable instance has an effect that waits for its outcome. */
  readonly #outcomes = new WeakMap<LocalProcess, Effect.Effect<boolean> | undefined>()

  constructor(core: Core, backend: DeletionBackend) {
    this.#core = core
    this.#backend = backend
  }

  // ---- the steps

  /** Runs step 1. The caller holds the name's lock until it has called `delete`. */
  closeFirst(process: LocalProcess | undefined, stopReason: StopReason = "Unregistered"): Effect.Effect<void> {
    if (!this.#backend.closesFirst || process === undefined) return Exit.void
    this.#begin(process, undefined)
    return awaitBriefly(this.#core.closingProcesses.close(process, stopReason))
  }

  /** Runs steps 2 to 4, and returns the version of the tombstone. */
  delete(sworm: string, name: string, tombstone: TombstoneWrite, { remove, stopReason }: Removal = {}): number {
    const { closingProcesses, launcher, names, parts: { processes } } = this.#core
    countProcess()
    const process = processes.get(sworm, name)
    if (process !== undefined) closingProcesses.mark(process)
    if (process?.status === "prepared") closingProcesses.holdForSource(process)
    const version = names.apply(sworm, name, tombstone)
    if (process?.isDurable === true) this.#begin(process, Effect.suspend(() => this.#confirm(name, version)))
    if (remove === undefined) launcher.removeDeleted(sworm, name, process)
    else remove()
    if (process !== undefined && process.status !== "closed") {
      closingProcesses.close(process, stopReason ?? "Unregistered")
    }
    return version
  }

  /**
   * Runs steps 2 to 4, and waits briefly until the instance has closed, and with it the source of its move.
   */
  deleteAndWait(sworm: string, name: string, reason: EndReason, scope?: TombstoneScope): Effect.Effect<number> {
    const { closingProcesses, parts: { processes } } = this.#core
    const isOpen = (processes.get(sworm, name)?.status ?? "closed") !== "closed"
    const version = this.delete(sworm, name, this.tombstoneOf(sworm, name, reason, scope))
    const closed = (isOpen ? closingProcesses.closed(sworm, name) : undefined) ?? Exit.void
    const removed = Effect.flatMapEager(closed, () => closingProcesses.awaitHeldWork(sworm, name))
    return Effect.flatMapEager(awaitBriefly(removed), () => Exit.succeed(version))
  }

  /** Runs all steps in the background. */
  deleteItself(process: LocalProcess, { isFailure, reason, remove }: OwnDeletion): void {
    const { names, nameLocks, parts: { fork } } = this.#core
    const { name, sworm } = process
    const stopReason = reason === "Ended" ? "Ended" : "Crashed"
    const isStored = process.isDurable
    const outcome = isStored ? Deferred.makeUnsafe<boolean>() : undefined
    this.#begin(process, outcome && Deferred.await(outcome))
    // The claim is read now, because the node may lose its lease, and with it the claim, while the process closes.
    const claimBeforeClose = names.entry(sworm, name)?.claim
    // If the call that has stopped the process had a key, its response is the latest.
    const spentKeys = reason === "Ended" && !isStored
      ? process.image.parts.answers?.spentKeys(process.nowMs(), 1)
      : undefined
    const finish = (): void => {
      const claim = names.entry(sworm, name)?.claim
      const tombstone = this.tombstoneOf(sworm, name, reason, {
        claim: claim ?? claimBeforeClose,
        isStored,
        isFailure,
        spentKeys
      })
      const version = this.delete(sworm, name, tombstone, { stopReason, remove: remove && (() => remove(claim)) })
      if (outcome !== undefined) fork(Deferred.complete(outcome, this.#confirm(name, version)))
    }
    const closeThenFinish = this.#backend.closesFirst
      ? nameLocks.run(sworm, name, () => Effect.map(this.closeFirst(process, stopReason), finish))
      : undefined
    if (closeThenFinish === undefined) finish()
    else fork(closeThenFinish)
  }

  // ---- the outcome

  /** Records that a deletion has begun. If causes overlap, the first outcome counts. */
  #begin(process: LocalProcess, outcome: Effect.Effect<boolean> | undefined): void {
    this.#outcomes.set(process, this.#outcomes.get(process) ?? outcome)
  }

  /** Whether an instance that is still in the process table is being deleted. */
  hasBegun(process: LocalProcess): boolean {
    return this.#outcomes.has(process)
  }

  /**
   * Waits until the deletion of a closed instance is final, and returns whether it is. Returns `undefined` if nothing
   * has to be stored.
   */
  awaitOutcome(process: LocalProcess): Effect.Effect<boolean> | undefined {
    const outcome = this.#outcomes.get(process)
    if (outcome === undefined) return undefined
    return Effect.timeoutOrElse(outcome, { duration: OUTCOME_TIMEOUT_MS, orElse: () => Effect.succeed(false) })
  }

  #confirm(name: string, version: number): Effect.Effect<boolean> {
    return Effect.as(awaitBriefly(this.awaitPublished(name, version)), true)
  }

  // ---- tombstones

  /**
   * Returns the tombstone for all known registrations of a name whose process is deleted. If the claim were only
   * erased, a stale copy of it could start the process again (failure history H26 in protocol.md). With `ended`, the
   * tombstone covers only the registrations of that one claim.
   */
  tombstoneOf(sworm: string, name: string, reason: EndReason, ended?: TombstoneScope): TombstoneWrite {
    const { directory } = this.#core.parts
    const [onlyClaim, isStored] = [ended?.claim, ended?.isStored]
    const view = directory.view(sworm, name)
    const knownIds = onlyClaim?.registrations ?? union(...view.claims.map(({ claim }) => claim.registrations))
    const epoch = onlyClaim === undefined ? view.highestEpoch : Math.max(view.deletedEpoch, onlyClaim.epoch)
    // On the gossip backend, an expired lease or a failure applies only to this instance. Another instance behind a
    // network partition may be healthy, and its lease may have been renewed.
    const appliesOnlyToThisInstance = (reason === "LeaseExpired" || ended?.isFailure === true) &&
      this.#backend.allowsDuplicates && isStored !== true
    // An `unregister` also covers the earlier registrations that have expired or failed on one node, since an instance
    // of such a registration may still be running elsewhere.
    const endedIds = appliesOnlyToThisInstance
      ? knownIds.map(toLapseMarker)
      : onlyClaim === undefined
      ? union(view.lapsed, knownIds)
      : knownIds
    const registrations = [
      ...ended?.spentKeys?.map(({ hash }) => spentMarker(epoch, hash)) ?? [],
      ...reason === "Unregistered" && spentHashesIn(view.deletedIds).length > 0 ? [erasureMarker(epoch)] : [],
      ...ended?.isReplaced === true ? [replacementMarkerAtEpoch(epoch)] : [],
      ...onlyClaim?.mode === "adopted" && !appliesOnlyToThisInstance && view.lapsed.length > 0
        ? [ADOPTION_ENDED_MARKER]
        : [],
      ...endedIds
    ]
    return { _tag: "End", registrations, epoch, reason, isStored }
  }

  /** Waits, for a limited time, until a tombstone of this node is replicated, and has reached the name's registrar. */
  awaitPublished(name: string, version: number): Effect.Effect<void> {
    const { node: { section }, sections } = this.#core.parts
    const stored = sections.stored(version, `unregister "${name}"`)
    return Effect.ignore(Effect.flatMap(stored, () => notifyRegistrars(this.#core, [[name, { section, version }]])))
  }
}

/** Waits for at most `CLOSE_TIMEOUT_MS`. If the work takes longer, the next registration of the name waits for it. */
const awaitBriefly = (work: Effect.Effect<void>): Effect.Effect<void> =>
  isSuccessExit(work) ? work : Effect.timeoutOrElse(work, { duration: CLOSE_TIMEOUT_MS, orElse: () => Effect.void })
