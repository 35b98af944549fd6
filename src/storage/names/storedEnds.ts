/**
 * Makes deletions durable before `unregister` returns, or the names would come back with the next cluster. A node that
 * doesn't host the sworm sends a request to a host.
 */
import { Effect, Exit, Schedule } from "effect"
import { asTombstoneEntries } from "../../protocol/rules/claims.ts"
import { nodeOf, type RegistrationId, type SectionId } from "../../protocol/rules/ids.ts"
import { nameKey } from "../../protocol/wire/wire.ts"
import { CHANGE_TIMEOUT_MS, tryAsk } from "../../node/attempts.ts"
import type { Core } from "../../node/core.ts"
import { Method } from "../../messaging/requests/table.ts"
import { Unavailable } from "../../SwormError.ts"
import { inGroups } from "../../util/slices.ts"
import type { DurableNames } from "./durableNames.ts"
import { areEnded } from "../../protocol/rules/lives.ts"
import { sharesRegistration } from "../../protocol/rules/rows.ts"
import { isClusterWhole } from "../snapshots/formerHolders.ts"
import type { SnapshotParts } from "../snapshots/parts.ts"
import { erase } from "../snapshots/rowEnds.ts"
import { orMissing } from "../snapshots/storeRequests.ts"

/** A name with the registrations that have ended. */
export type EndedName = readonly [name: string, registrations: ReadonlyArray<RegistrationId>]

/** The maximum number of names in one request, each with at most a few registrations. */
const MAX_NAMES_PER_REQUEST = 500
const RETRY_MS = 100
const ERASE_RETRIES = 10
/** The longest pause before a strict backend's decision is awaited again. */
const ACCEPT_PAUSE_MS = 1000

const NOT_ERASED_REASON = "it has ended, but the snapshot store has not recorded the deletion yet: until it does, " +
  "an instance behind a network partition may answer calls"

const notStoredError = (ended: ReadonlyArray<EndedName>): Unavailable =>
  new Unavailable({
    operation: ended.length === 1 ? `unregister "${ended[0]![0]}"` : `unregister ${ended.length} names`,
    detail: "they have ended, but no node could store that: they may come back when all nodes restart"
  })

export class StoredEnds {
  readonly #core: Core
  readonly #durable: DurableNames
  readonly #snapshots: Pick<SnapshotParts, "rows" | "sharing">

  constructor(core: Core, durable: DurableNames, snapshots: Pick<SnapshotParts, "rows" | "sharing">) {
    this.#snapshots = snapshots
    this.#core = core
    this.#durable = durable
    core.parts.requests.answer(Method.keepEnds, ({ ended, sworm }) => {
      // A leaving node finishes its pending writes, but accepts no new ones.
      const isRefused = !durable.storesNamesOf(sworm) && ended.some(([, registrations]) => registrations.length > 0)
      return isRefused ? Exit.succeed(false) : Effect.isSuccess(this.#storeEnds(sworm, ended))
    })
  }

  /** Waits until the ends are durable, if the names of the sworm are. */
  awaitDurable(sworm: string, ended: ReadonlyArray<EndedName>): Effect.Effect<void, Unavailable> | undefined {
    if (this.#durable.storesNamesOf(sworm)) return this.#storeEnds(sworm, ended)
    // The last host may have left while it was writing the deletion, so this node writes it if it has a store.
    if (!this.#core.parts.directory.isStored(sworm)) {
      return this.#durable.hasStore ? this.#storeEnds(sworm, ended) : undefined
    }
    if (this.#durable.storeHostsOf(sworm).length === 0) return Effect.fail(notStoredError(ended))
    return Effect.forEach(inGroups(ended, MAX_NAMES_PER_REQUEST), (batch) => this.#storeThroughHost(sworm, batch), {
      discard: true
    })
  }

  /** Returns whether the holder of a name has stored all its writes of that name, or `true` if it stores no names. */
  isStoredBy(holder: SectionId, sworm: string, name: string): Effect.Effect<boolean> {
    const { directory, node } = this.#core.parts
    if (directory.storeOf(sworm, holder) === undefined) return Exit.succeed(true)
    const ended: ReadonlyArray<EndedName> = [[name, []]]
    return holder === node.section
      ? Effect.isSuccess(this.#storeEnds(sworm, ended))
      : Effect.map(tryAsk(this.#core, nodeOf(holder), Method.keepEnds, { sworm, ended }), (isStored) =>
        isStored === true)
  }

  /**
   * Waits until the deletion of a name up to this epoch is final. A strict backend and the name store still have the
   * name until they have accepted the tombstone.
   *
   * Returns the epoch up to which states are to be removed. On gossip that is the record's epoch, since an outdated
   * instance may have deleted the process. Returns `undefined` if the backend has rejected the deletion, or if the
   * stored state belongs to a later registration: an instance that has outlived its own registration in a network
   * partition may end at a higher epoch.
   */
  finalEpoch(sworm: string, name: string, epoch: number): Effect.Effect<number | undefined, Unavailable> {
    const { authority, directory } = this.#core.parts
    const operation = `unregister "${name}"`
    // A leaving node no longer stores names, but may still be writing this deletion.
    const written = this.#durable.settled(sworm, name, operation)
    if (authority === undefined && !directory.isStored(sworm)) return Effect.as(written, epoch)
    return Effect.gen({ self: this }, function* () {
      // Listeners learn of a deletion just before its tombstone is written, so this fiber yields first.
      yield* Effect.yieldNow
      if (authority !== undefined && !(yield* this.#isAccepted(sworm, name, epoch))) return undefined
      const view = directory.view(sworm, name)
      const ended: ReadonlyArray<EndedName> = [[name, asTombstoneEntries(view, view.tombed)]]
      // Only the records are written here, because the erasure that follows fences other instances without an extra
      // read.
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
   * Waits for the strict backend's decision on a tombstone. A rejected tombstone is reverted, and a tombstone whose
   * lease has ended is written again under the next lease.
   */
  #isAccepted(sworm: string, name: string, epoch: number): Effect.Effect<boolean> {
    const { directory, sections } = this.#core.parts
    return Effect.gen(function* () {
      while (directory.view(sworm, name).endedEpoch >= epoch) {
        const version = sections.replica.versionOf(sections.replica.own, nameKey(sworm, name))
        if (yield* Effect.isSuccess(sections.stored(version, `end "${name}"`))) return true
        yield* Effect.raceFirst(directory.changed(sworm, name), Effect.sleep(ACCEPT_PAUSE_MS))
      }
      return false
    })
  }

  #storeEnds(sworm: string, ended: ReadonlyArray<EndedName>): Effect.Effect<void, Unavailable> {
    return Effect.flatMap(this.#writeRecords(sworm, ended), () => this.#fenceInstances(sworm, ended))
  }

  #writeRecords(sworm: string, ended: ReadonlyArray<EndedName>): Effect.Effect<void, Unavailable> {
    return Effect.suspend(() => {
      for (const [name, registrations] of ended) this.#durable.ended(sworm, name, registrations, 0)
      const settled = ended.map(([name]) => this.#durable.settled(sworm, name, `unregister "${name}"`))
      return Effect.all(settled, { concurrency: "unbounded", discard: true })
    })
  }

  /**
   * Erases the rows, because an instance on the other side of a network partition acknowledges calls until its row
   * shows the deletion, whatever the record says.
   */
  #fenceInstances(sworm: string, ended: ReadonlyArray<EndedName>): Effect.Effect<void, Unavailable> {
    const { authority, members, processes } = this.#core.parts
    const { rows, sharing } = this.#snapshots
    if (rows === undefined || authority !== undefined || isClusterWhole(members)) return Effect.void
    if (![...processes.hosted(sworm)?.types.values() ?? []].some((type) => sharing.canCache(type))) return Effect.void
    const fence = ([name, registrations]: EndedName) =>
      this.#durable.read(sworm, name).pipe(
        // If the record has a claim again, the row belongs to the next registration, and must stay.
        Effect.flatMap((record) =>
          record?.claim === undefined ? orMissing(rows.read({ sworm, name })) : Effect.undefined
        ),
        Effect.flatMap((row) =>
          row !== undefined && sharesRegistration(row, registrations) && areEnded(row.head.registrations, registrations)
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

  /** Requests one store host after another to store the deletions, for a limited time. */
  #storeThroughHost(sworm: string, ended: ReadonlyArray<EndedName>): Effect.Effect<void, Unavailable> {
    const tryHosts = Effect.gen({ self: this }, function* () {
      for (let tries = 0;; tries++) {
        const hosts = this.#durable.storeHostsOf(sworm)
        const host = hosts[tries % Math.max(1, hosts.length)]
        if (host !== undefined && (yield* tryAsk(this.#core, host.id, Method.keepEnds, { sworm, ended }))) return
        yield* Effect.sleep(RETRY_MS)
      }
    })
    return Effect.timeoutOrElse(tryHosts, {
      duration: CHANGE_TIMEOUT_MS,
      orElse: () => Effect.fail(notStoredError(ended))
    })
  }
}
