/**
 * Makes ends durable before `unregister` answers: otherwise the names would come back with the next cluster. Nodes that
 * don't host the sworm ask one that does.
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

/** Names in one request, each with at most a few registrations. */
const MAX_NAMES = 500
const RETRY_MS = 100
const ERASE_RETRIES = 10
/** The longest pause before a strict backend's decision is awaited again. */
const ACCEPT_PAUSE_MS = 1000

const NOT_ERASED = "it has ended, but the snapshot store has not recorded the deletion yet: until it does, " +
  "an instance behind a network partition may answer calls"

const notStored = (ended: ReadonlyArray<EndedName>): Unavailable =>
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
      // a node that leaves finishes its writes, but begins none
      const isRefused = !durable.storesNamesOf(sworm) && ended.some(([, registrations]) => registrations.length > 0)
      return isRefused ? Exit.succeed(false) : Effect.isSuccess(this.#storeEnds(sworm, ended))
    })
  }

  /** Waits until the ends are durable, if the names of the sworm are. */
  awaitDurable(sworm: string, ended: ReadonlyArray<EndedName>): Effect.Effect<void, Unavailable> | undefined {
    if (this.#durable.storesNamesOf(sworm)) return this.#storeEnds(sworm, ended)
    // the last host may have left while it was writing the end
    if (!this.#core.parts.directory.isStored(sworm)) {
      return this.#durable.hasStore ? this.#storeEnds(sworm, ended) : undefined
    }
    if (this.#durable.storeHostsOf(sworm).length === 0) return Effect.fail(notStored(ended))
    return Effect.forEach(inGroups(ended, MAX_NAMES), (batch) => this.#ask(sworm, batch), { discard: true })
  }

  /** Returns whether the holder of a name has stored what it has written of it; `true` if it keeps no names. */
  isStoredBy(holder: SectionId, sworm: string, name: string): Effect.Effect<boolean> {
    const { directory, node } = this.#core.parts
    if (directory.storeOf(sworm, holder) === undefined) return Exit.succeed(true)
    const ended: ReadonlyArray<EndedName> = [[name, []]]
    return holder === node.section
      ? Effect.isSuccess(this.#storeEnds(sworm, ended))
      : Effect.map(tryAsk(this.#core, nodeOf(holder), Method.keepEnds, { sworm, ended }), (is) => is === true)
  }

  /**
   * Waits until the end of a name up to this epoch is final: a strict backend and the store of names have the name until they
   * have accepted the tombstone. Returns the epoch up to which states are to be removed; on gossip that is the record's,
   * since an outdated copy may have ended the name. Returns `undefined` if the backend has refused the end, or if the stored state
   * is of a later registration: a copy that has outlived its own behind a partition may end at a higher epoch.
   */
  finalEpoch(sworm: string, name: string, epoch: number): Effect.Effect<number | undefined, Unavailable> {
    const { authority, directory } = this.#core.parts
    const operation = `unregister "${name}"`
    // a node that leaves keeps no names any more, but may still be writing the end
    const written = this.#durable.settled(sworm, name, operation)
    if (authority === undefined && !directory.isStored(sworm)) return Effect.as(written, epoch)
    return Effect.gen({ self: this }, function* () {
      // listeners learn of an end just before its tombstone is written
      yield* Effect.yieldNow
      if (authority !== undefined && !(yield* this.#isAccepted(sworm, name, epoch))) return undefined
      const view = directory.view(sworm, name)
      const ended: ReadonlyArray<EndedName> = [[name, asTombstoneEntries(view, view.tombed)]]
      // the erasure that follows fences other copies, and needs no read for it
      yield* this.#durable.storesNamesOf(sworm)
        ? this.#writeRecords(sworm, ended)
        : this.awaitDurable(sworm, ended) ?? written
      if (authority !== undefined || !this.#durable.storesNamesOf(sworm)) return epoch
      const read = this.#durable.read(sworm, name)
      const record = yield* Effect.mapError(read, (detail) => new Unavailable({ operation, detail }))
      return record?.claim === undefined ? Math.max(epoch, record?.epoch ?? 0) : undefined
    })
  }

  /** A tombstone that is refused is reverted. One whose lease has ended is written again under the next lease. */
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
    return Effect.flatMap(this.#writeRecords(sworm, ended), () => this.#fenceCopies(sworm, ended))
  }

  #writeRecords(sworm: string, ended: ReadonlyArray<EndedName>): Effect.Effect<void, Unavailable> {
    return Effect.suspend(() => {
      for (const [name, registrations] of ended) this.#durable.ended(sworm, name, registrations, 0)
      const settled = ended.map(([name]) => this.#durable.settled(sworm, name, `unregister "${name}"`))
      return Effect.all(settled, { concurrency: "unbounded", discard: true })
    })
  }

  /** A copy behind a partition acknowledges calls until its row has the end, whatever the record says. */
  #fenceCopies(sworm: string, ended: ReadonlyArray<EndedName>): Effect.Effect<void, Unavailable> {
    const { authority, members, processes } = this.#core.parts
    const { rows, sharing } = this.#snapshots
    if (rows === undefined || authority !== undefined || isClusterWhole(members)) return Effect.void
    if (![...processes.hosted(sworm)?.types.values() ?? []].some((type) => sharing.canCache(type))) return Effect.void
    const fence = ([name, registrations]: EndedName) =>
      this.#durable.read(sworm, name).pipe(
        // the row belongs to the next registration by now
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
        Effect.mapError(() => new Unavailable({ operation: `unregister "${name}"`, detail: NOT_ERASED }))
      )
    const all = ended.filter(([, registrations]) => registrations.length > 0)
    return Effect.forEach(all, fence, { concurrency: MAX_NAMES, discard: true })
  }

  /** Asks one host after the other, for a limited time. */
  #ask(sworm: string, ended: ReadonlyArray<EndedName>): Effect.Effect<void, Unavailable> {
    const asked = Effect.gen({ self: this }, function* () {
      for (let tries = 0;; tries++) {
        const hosts = this.#durable.storeHostsOf(sworm)
        const host = hosts[tries % Math.max(1, hosts.length)]
        if (host !== undefined && (yield* tryAsk(this.#core, host.id, Method.keepEnds, { sworm, ended }))) return
        yield* Effect.sleep(RETRY_MS)
      }
    })
    return Effect.timeoutOrElse(asked, { duration: CHANGE_TIMEOUT_MS, orElse: () => Effect.fail(notStored(ended)) })
  }
}
