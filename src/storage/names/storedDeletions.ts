/**
 * Makes deletions durable before `unregister` returns, or the names would come back with the next cluster. A node that
 * doesn't host the sworm sends a request to a host.
 */
import { Effect, Exit, Schedule } from "effect"
import { Method } from "../../messaging/requests/table.ts"
import type { Core } from "../../node/core.ts"
import { CHANGE_TIMEOUT_MS, tryQuickRequest } from "../../node/retries.ts"
import { asTombstoneEntries } from "../../protocol/rules/claims.ts"
import { nodeOf, type RegistrationId, type SectionId } from "../../protocol/rules/ids.ts"
import { haveRegistrationsEnded } from "../../protocol/rules/lives.ts"
import { sharesRegistration } from "../../protocol/rules/rows.ts"
import { nameKey } from "../../protocol/wire/wire.ts"
import { Unavailable } from "../../SwormError.ts"
import { inGroups } from "../../util/pacing/timeSlicing.ts"
import { isClusterWhole } from "../snapshots/formerHolders.ts"
import { erase } from "../snapshots/rowDeletion.ts"
import { orMissing } from "../snapshots/storeRequests.ts"
import type { SnapshotParts } from "../snapshots/wiring.ts"
import type { DurableNames } from "./durableNames.ts"

/** A name, with the ids of its registrations that have been deleted. */
export type DeletedName = readonly [name: string, registrations: ReadonlyArray<RegistrationId>]

/** The maximum number of names in one request, each with at most a few registrations. */
const MAX_NAMES_PER_REQUEST = 500
const RETRY_MS = 100
const ERASE_RETRIES = 10
/** The longest pause before this node checks again whether a strict backend has accepted a deletion. */
const ACCEPT_PAUSE_MS = 1000

const NOT_ERASED_REASON = "it has ended, but the snapshot store has not recorded the deletion yet: until it does, " +
  "an instance behind a network partition may answer calls"

const notStoredError = (ended: ReadonlyArray<DeletedName>): Unavailable =>
  new Unavailable({
    operation: ended.length === 1 ? `unregister "${ended[0]![0]}"` : `unregister ${ended.length} names`,
    detail: "they have ended, but no node could store that: they may come back when all nodes restart"
  })

/** Writes the deletions of durable processes to the name store, directly or through a host. */
export class StoredDeletions {
  readonly #core: Core
  readonly #durable: DurableNames
  readonly #snapshots: Pick<SnapshotParts, "rows" | "sharing">

  constructor(core: Core, durable: DurableNames, snapshots: Pick<SnapshotParts, "rows" | "sharing">) {
    this.#snapshots = snapshots
    this.#core = core
    this.#durable = durable
    core.parts.requests.answer(Method.keepEnds, ({ ended, sworm }) => {
      // The request is rejected if this node has stopped storing the sworm's names. A leaving node finishes its pending
      // writes, but accepts no new deletions.
      const isRefused = !durable.storesNamesOf(sworm) && ended.some(([, registrations]) => registrations.length > 0)
      return isRefused ? Exit.succeed(false) : Effect.isSuccess(this.#storeDeletions(sworm, ended))
    })
  }

  /**
   * Waits until these deletions are in the name store. Returns `undefined` if the sworm has no durable names to wait
   * for.
   */
  awaitDurable(sworm: string, ended: ReadonlyArray<DeletedName>): Effect.Effect<void, Unavailable> | undefined {
    if (this.#durable.storesNamesOf(sworm)) return this.#storeDeletions(sworm, ended)
    // If no host stores the sworm's names, this node waits for its own store, if it has one. The last host may have
    // left while it was writing the deletion.
    if (!this.#core.parts.directory.isStored(sworm)) {
      return this.#durable.hasStore ? this.#storeDeletions(sworm, ended) : undefined
    }
    if (this.#durable.storeHostsOf(sworm).length === 0) return Effect.fail(notStoredError(ended))
    return Effect.forEach(inGroups(ended, MAX_NAMES_PER_REQUEST), (batch) => this.#storeThroughHost(sworm, batch), {
      discard: true
    })
  }

  /**
   * Returns whether the node `holder` has finished all its writes of this name to the name store. The result is `true`
   * if that node stores no names of the sworm.
   */
  isStoredBy(holder: SectionId, sworm: string, name: string): Effect.Effect<boolean> {
    const { directory, node } = this.#core.parts
    if (directory.storeOf(sworm, holder) === undefined) return Exit.succeed(true)
    const ended: ReadonlyArray<DeletedName> = [[name, []]]
    return holder === node.section
      ? Effect.isSuccess(this.#storeDeletions(sworm, ended))
      : Effect.map(tryQuickRequest(this.#core, nodeOf(holder), Method.keepEnds, { sworm, ended }), (isStored) =>
        isStored === true)
  }

  /**
   * Waits until the deletion of a process, up to this epoch, is final. A strict backend and the name store still have
   * the name until they have accepted the deletion's tombstone.
   *
   * Returns the epoch up to which stored states are to be removed. On gossip, that is the epoch in the name's record,
   * since an outdated instance may have deleted the process. Returns `undefined` if the backend has rejected the
   * deletion, or if the stored state belongs to a later registration. The epoch alone can't show that, because an
   * instance of a deleted registration may have reached a higher epoch during a network partition.
   */
  finalEpoch(sworm: string, name: string, epoch: number): Effect.Effect<number | undefined, Unavailable> {
    const { authority, directory } = this.#core.parts
    const operation = `unregister "${name}"`
    // This node's pending writes are awaited in any case: a leaving node no longer stores names, but may still be
    // writing this deletion.
    const written = this.#durable.settled(sworm, name, operation)
    if (authority === undefined && !directory.isStored(sworm)) return Effect.as(written, epoch)
    return Effect.gen({ self: this }, function* () {
      // Listeners learn of a deletion just before its tombstone is written, so this fiber yields first.
      yield* Effect.yieldNow
      if (authority !== undefined && !(yield* this.#isAccepted(sworm, name, epoch))) return undefined
      const view = directory.view(sworm, name)
      const ended: ReadonlyArray<DeletedName> = [[name, asTombstoneEntries(view, view.deletedIds)]]
      // Only the name's record is written here. The erasure of the process's row follows anyway, and fences other
      // instances without an extra read.
      yield* this.#durable.storesNamesOf(sworm)
        ? this.#writeRecords(sworm, ended)
        : this.awaitDurable(sworm, ended) ?? written
      if (authority !== undefined || !this.#durable.storesNamesOf(sworm)) return epoch
      const read = this.#durable.read(sworm, name)
      const record = yield* Effect.mapError(read, (detail) => new Unavailable({ operation, detail }))
      return record?.claim === undefined ? Math.max(epoch, record?.epoch ?? 0) : undefined
    })
  }

  /**
   * Returns whether the strict backend accepts the tombstone of a process. A rejected tombstone is reverted. If this
   * node's lease expires first, the tombstone is written again under the next lease, and the wait continues.
   */
  #isAccepted(sworm: string, name: string, epoch: number): Effect.Effect<boolean> {
    const { directory, sections } = this.#core.parts
    return Effect.gen(function* () {
      while (directory.view(sworm, name).deletedEpoch >= epoch) {
        const version = sections.replica.versionOf(sections.replica.own, nameKey(sworm, name))
        if (yield* Effect.isSuccess(sections.stored(version, `end "${name}"`))) return true
        yield* Effect.raceFirst(directory.changed(sworm, name), Effect.sleep(ACCEPT_PAUSE_MS))
      }
      return false
    })
  }

  #storeDeletions(sworm: string, ended: ReadonlyArray<DeletedName>): Effect.Effect<void, Unavailable> {
    return Effect.flatMap(this.#writeRecords(sworm, ended), () => this.#fenceInstances(sworm, ended))
  }

  #writeRecords(sworm: string, ended: ReadonlyArray<DeletedName>): Effect.Effect<void, Unavailable> {
    return Effect.suspend(() => {
      for (const [name, registrations] of ended) this.#durable.ended(sworm, name, registrations, 0)
      const settled = ended.map(([name]) => this.#durable.settled(sworm, name, `unregister "${name}"`))
      return Effect.all(settled, { concurrency: "unbounded", discard: true })
    })
  }

  /**
   * Erases the rows of deleted processes from the snapshot store while a network partition is possible. An instance on
   * the other side acknowledges calls until its row shows the deletion, whatever the name store says.
   */
  #fenceInstances(sworm: string, ended: ReadonlyArray<DeletedName>): Effect.Effect<void, Unavailable> {
    const { authority, members, processes } = this.#core.parts
    const { rows, sharing } = this.#snapshots
    if (rows === undefined || authority !== undefined || isClusterWhole(members)) return Effect.void
    if (![...processes.hosted(sworm)?.types.values() ?? []].some((type) => sharing.canBeStoreBacked(type))) {
      return Effect.void
    }
    const fence = ([name, registrations]: DeletedName) =>
      this.#durable.read(sworm, name).pipe(
        // The row is left alone if the name has been registered again, because the row then belongs to the new
        // registration.
        Effect.flatMap((record) =>
          record?.claim === undefined ? orMissing(rows.read({ sworm, name })) : Effect.undefined
        ),
        Effect.flatMap((row) =>
          row !== undefined && sharesRegistration(row, registrations) &&
            haveRegistrationsEnded(row.head.registrations, registrations)
            ? erase(this.#core, rows, { sworm, name }, { registrations: row.head.registrations, epoch: 0 })
            : Effect.undefined
        ),
        Effect.retry({ times: ERASE_RETRIES, schedule: Schedule.spaced(RETRY_MS) }),
        Effect.timeout(CHANGE_TIMEOUT_MS),
        Effect.mapError(() => new Unavailable({ operation: `unregister "${name}"`, detail: NOT_ERASED_REASON }))
      )
    const namesToFence = ended.filter(([, registrations]) => registrations.length > 0)
    return Effect.forEach(namesToFence, fence, { concurrency: MAX_NAMES_PER_REQUEST, discard: true })
  }

  /**
   * Asks the hosts that have a name store, one after another, to store the deletions, until one succeeds or the time
   * limit passes.
   */
  #storeThroughHost(sworm: string, ended: ReadonlyArray<DeletedName>): Effect.Effect<void, Unavailable> {
    const tryHosts = Effect.gen({ self: this }, function* () {
      for (let tries = 0;; tries++) {
        const hosts = this.#durable.storeHostsOf(sworm)
        const host = hosts[tries % Math.max(1, hosts.length)]
        if (host !== undefined && (yield* tryQuickRequest(this.#core, host.id, Method.keepEnds, { sworm, ended }))) {
          return
        }
        yield* Effect.sleep(RETRY_MS)
      }
    })
    return Effect.timeoutOrElse(tryHosts, {
      duration: CHANGE_TIMEOUT_MS,
      orElse: () => Effect.fail(notStoredError(ended))
    })
  }
}
