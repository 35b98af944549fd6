/**
 * Erases the rows of deleted processes from the snapshot store. The name counts as closing meanwhile. For a durable
 * name, the deletion is first stored in the name's record in the name store. That record stays due until the row is
 * erased, so that another node finishes the work after a crash.
 *
 * Failures:
 * - The store is unavailable: the erasure is retried with exponential backoff, for an hour.
 * - A write of the last instance arrives late: the empty row that the erasure leaves makes the store reject the write.
 *   Without conditional writes, a second erasure removes the late write.
 */
import { Effect, Semaphore } from "effect"
import type { Core } from "../../node/core.ts"
import type { RowBase } from "../../model/rows/rowCursor.ts"
import { union } from "../../protocol/rules/claims.ts"
import { withoutLapseMarks } from "../../protocol/rules/durableNames.ts"
import { haveRegistrationsEnded, overlap } from "../../protocol/rules/lives.ts"
import { sectionOfClaim } from "../../protocol/rules/ids.ts"
import { isRowErasedByDeletion, type RowDeletion } from "../../protocol/rules/rows.ts"
import { withMergedStates } from "../../protocol/rules/snapshots.ts"
import type { DurableParts } from "../names/wiring.ts"
import { isClusterWhole, isUnknownBoot } from "../snapshots/formerHolders.ts"
import { erase, itemsOf } from "../snapshots/rowDeletion.ts"
import type { RowStore } from "../snapshots/rowStore.ts"
import type { NamedProcess } from "../snapshots/storedResponses.ts"
import { orMissing } from "../snapshots/storeRequests.ts"

/** Limits concurrent erasures when many processes are deleted together. */
const CONCURRENCY = 16
/** The delay before a failed erasure is first retried. The delay doubles with each failure. */
const RETRY_MIN_MS = 1000
/** The longest delay before a failed erasure is retried. */
const RETRY_MAX_MS = 30_000
/** How long a failing erasure is retried. */
const GIVE_UP_MS = 60 * 60_000
/** How long a node that shuts down waits for a last attempt at its pending erasures. */
const SHUTDOWN_TIMEOUT_MS = 2000
/** The maximum number of erasures that wait for a retry. */
const MAX_PENDING_RETRIES = 100_000
/** The delay of the second erasure, which removes a late write from a store without conditional writes. */
const SECOND_ERASURE_DELAY_MS = 5000

interface PendingErasure extends NamedProcess, RowDeletion {
  /** Whether the deletion is known to be stored everywhere that the name is stored. */
  readonly isFinal: boolean
  readonly untilMs: number
  /** The stored row as the process's last instance knew it, which saves a read. */
  readonly base?: RowBase | undefined
}

/** Erases the rows of deleted processes from the snapshot store, and retries while the store is unavailable. */
export class RowEraser {
  readonly #core: Core
  readonly #rows: RowStore
  readonly #durable: Pick<DurableParts, "durable" | "storedDeletions">
  readonly #permits = Semaphore.makeUnsafe(CONCURRENCY)
  readonly #runningErasures = new Set<PendingErasure>()
  readonly #waitingErasures = new Set<PendingErasure>()

  constructor(core: Core, rows: RowStore, durable: Pick<DurableParts, "durable" | "storedDeletions">) {
    this.#core = core
    this.#rows = rows
    this.#durable = durable
  }

  /**
   * Starts to erase the row of a deleted process. This must be called before the deletion is written to the registry,
   * while this node still lists the process.
   */
  begin(sworm: string, name: string, { epoch, registrations: namedRegistrations }: RowDeletion): void {
    const { names, parts: { nowMs, processes } } = this.#core
    const pending = {
      sworm,
      name,
      epoch,
      registrations: withoutLapseMarks(namedRegistrations),
      isFinal: false,
      untilMs: nowMs() + GIVE_UP_MS
    }
    // The local instance's row is used only if that instance belongs to the deleted registration. A deletion from a
    // lost node may arrive while a later registration of the name runs here, whose row must stay.
    const isLocalRegistration = overlap(pending.registrations, names.entry(sworm, name)?.claim?.registrations ?? [])
    const snapshots = isLocalRegistration ? processes.get(sworm, name)?.snapshots : undefined
    this.#attempt({ ...pending, base: snapshots?.row.base }, RETRY_MIN_MS)
    if (!this.#rows.isFenced && snapshots?.row.isInDoubt === true) this.#scheduleRetry(pending, SECOND_ERASURE_DELAY_MS)
  }

  /**
   * Finishes erasing the row of a deleted process, after the name's record has shown that the erasure is incomplete.
   */
  resume(sworm: string, name: string, { epoch, registrations }: RowDeletion): Effect.Effect<void> {
    return Effect.ignore(
      this.#erase({ sworm, name, epoch, registrations: registrations.slice(-1), isFinal: true, untilMs: 0 })
    )
  }

  #attempt(pending: PendingErasure, pauseMs: number): void {
    let nextAttempt = pending
    const erased = Effect.flatMap(this.#finalEpoch(pending), (epoch) => {
      if (epoch === undefined) return Effect.void
      nextAttempt = { ...nextAttempt, epoch, isFinal: true }
      return this.#erase({ ...pending, epoch })
    })
    this.#runningErasures.add(pending)
    const eraseOrScheduleRetry = Effect.map(Effect.isSuccess(erased), (isErased) => {
      this.#runningErasures.delete(pending)
      if (!isErased) this.#scheduleRetry(nextAttempt, pauseMs)
    })
    this.#core.closingProcesses.hold(pending.sworm, pending.name, eraseOrScheduleRetry)
  }

  #finalEpoch({ epoch, isFinal, name, sworm }: PendingErasure): Effect.Effect<number | undefined, unknown> {
    return isFinal ? Effect.succeed(epoch) : this.#durable.storedDeletions.finalEpoch(sworm, name, epoch)
  }

  #erase(pending: PendingErasure): Effect.Effect<void, unknown> {
    const { base, name, registrations, sworm } = pending
    const erased = Effect.suspend(() => {
      if (!this.#rows.isFenced) return this.#remove(pending)
      const isErased = base !== undefined && base.head.garbage.length === 0 &&
        haveRegistrationsEnded(registrations, base.head.ended)
      return isErased ? Effect.undefined : erase(this.#core, this.#rows, pending, pending, base)
    })
    return Effect.flatMap(this.#permits.withPermits(1)(erased), (nextBase) => {
      if (nextBase !== undefined && nextBase.head.garbage.length > 0) return Effect.fail("items are left")
      const { deletedIds } = this.#core.parts.directory.view(sworm, name)
      return Effect.sync(() => this.#durable.durable.erased(sworm, name, union(registrations, deletedIds)))
    })
  }

  /**
   * Removes a row from a store without conditional writes, where an empty row can't stop a late write. An empty row is
   * left only if an instance on the other side of a network partition may still read it.
   */
  readonly #remove = Effect.fnUntraced({ self: this }, function* (this: RowEraser, pending: PendingErasure) {
    const { epoch, name, sworm } = pending
    const [rows, { directory, members, processes }] = [this.#rows, this.#core.parts]
    const row = yield* orMissing(rows.read(pending))
    // The row stays if the name has been registered again. The later registration erased the old row when it started,
    // and may write its own row at any moment.
    if (
      !isRowErasedByDeletion(row, pending) ||
      directory.view(sworm, name).claims.some(({ claim }) => claim.epoch > epoch)
    ) return
    const base = rows.baseOf(pending, row)
    const mayRunElsewhere = !isClusterWhole(members) || base.head.ended.length > 0 ||
      (row !== undefined &&
        withMergedStates(row.after, [row]).some((claim) => isUnknownBoot(members, sectionOfClaim(claim))))
    if (mayRunElsewhere && processes.hosted(sworm)?.names === "durable") {
      return yield* erase(this.#core, rows, pending, pending, base)
    }
    const items = union(base.head.garbage, (yield* itemsOf(rows, pending, base)).keys)
    yield* rows.writeItems(items.map((key) => [key, undefined]))
    yield* rows.requests.run(`forget "${name}"`, (store) => store.remove(sworm, name))
  })

  /** Makes a last, time-limited attempt at the erasures that the shutdown has interrupted or that wait for a retry. */
  readonly finish: Effect.Effect<void> = Effect.suspend(() => {
    const retry = (pending: PendingErasure): Effect.Effect<void> =>
      Effect.ignore(Effect.flatMap(
        this.#finalEpoch(pending),
        (epoch) => epoch === undefined ? Effect.void : this.#erase({ ...pending, epoch })
      ))
    const unfinished = new Set([...this.#runningErasures, ...this.#waitingErasures])
    if (unfinished.size === 0) return Effect.void
    const retryAll = Effect.forEach(unfinished, retry, { concurrency: CONCURRENCY, discard: true })
    return Effect.asVoid(Effect.timeoutOption(retryAll, SHUTDOWN_TIMEOUT_MS))
  })

  #scheduleRetry(pending: PendingErasure, inMs: number): void {
    const { fork, nowMs } = this.#core.parts
    if (this.#waitingErasures.size >= MAX_PENDING_RETRIES || nowMs() >= pending.untilMs) {
      const text =
        `"${pending.name}" of "${pending.sworm}" has ended, but its state may still be in the snapshot store. ` +
        "Remove it there: a registration after a restart of all nodes could continue from it"
      return this.#core.reports.warnAbout(pending, text, "not removed")
    }
    this.#waitingErasures.add(pending)
    const retry = Effect.sync(() => {
      this.#waitingErasures.delete(pending)
      this.#attempt(pending, Math.min(RETRY_MAX_MS, 2 * inMs))
    })
    fork(Effect.andThen(Effect.sleep(inMs), retry))
  }
}
