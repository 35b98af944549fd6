/**
 * Erases the rows of names that have ended. The name counts as closing meanwhile. The record of a durable name has the end first,
 * and stays due until the row is erased, so another node finishes the work after a crash.
 *
 * Faults:
 * - The store is away: the erasure is tried again with exponential backoff, for an hour.
 * - A write of the last copy arrives late: the ended row refuses it. Without conditional writes a second erasure removes it.
 */
import { Effect, Semaphore } from "effect"
import type { DurableParts } from "../names/parts.ts"
import type { Core } from "../../node/core.ts"
import type { RowBase } from "../../model/rows/rowCursor.ts"
import { union } from "../../protocol/rules/claims.ts"
import { withoutLapseMarks } from "../../protocol/rules/durableNames.ts"
import { areEnded, overlap } from "../../protocol/rules/lives.ts"
import { sectionOfClaim } from "../../protocol/rules/ids.ts"
import { isErasedBy, type RowEnd } from "../../protocol/rules/rows.ts"
import { withMergedStates } from "../../protocol/rules/snapshots.ts"
import { isClusterWhole, isStranger } from "../snapshots/formerHolders.ts"
import { erase, itemsOf } from "../snapshots/rowEnds.ts"
import type { RowStore } from "../snapshots/rowStore.ts"
import { orMissing } from "../snapshots/storeRequests.ts"
import type { NamedProcess } from "../snapshots/storedAnswers.ts"

/** Limits concurrent erasures when many names end together. */
const CONCURRENCY = 16
const RETRY_MIN_MS = 1000
const RETRY_MAX_MS = 30_000
const GIVE_UP_MS = 60 * 60_000
const FINISH_MS = 2000
/** Limit of erasures that wait for another try. */
const MAX_WAITING = 100_000
/** Delay of the second erasure. */
const SECOND_MS = 5000

interface PendingEnd extends NamedProcess, RowEnd {
  /** Whether the end is known to be stored wherever the name is. */
  readonly isFinal: boolean
  readonly untilMs: number
  /** The row as the last copy knew it, which saves a read. */
  readonly base?: RowBase | undefined
}

export class Erasure {
  readonly #core: Core
  readonly #rows: RowStore
  readonly #durable: Pick<DurableParts, "durable" | "storedEnds">
  readonly #permits = Semaphore.makeUnsafe(CONCURRENCY)
  readonly #underWay = new Set<PendingEnd>()
  #waiting = 0

  constructor(core: Core, rows: RowStore, durable: Pick<DurableParts, "durable" | "storedEnds">) {
    this.#core = core
    this.#rows = rows
    this.#durable = durable
  }

  /** Must be called before the tombstone is written, while this node still lists the process. */
  begin(sworm: string, name: string, { epoch, registrations: named }: RowEnd): void {
    const { names, parts: { nowMs, processes } } = this.#core
    const pending = {
      sworm,
      name,
      epoch,
      registrations: withoutLapseMarks(named),
      isFinal: false,
      untilMs: nowMs() + GIVE_UP_MS
    }
    // the tombstone of a lost node may meet the process of a later registration, whose row must stay
    const isOwn = overlap(pending.registrations, names.entry(sworm, name)?.claim?.registrations ?? [])
    const snapshots = isOwn ? processes.get(sworm, name)?.snapshots : undefined
    this.#attempt({ ...pending, base: snapshots?.row.base }, RETRY_MIN_MS)
    if (!this.#rows.isFenced && snapshots?.row.isInDoubt === true) this.#later(pending, SECOND_MS)
  }

  /** Finishes an erasure for which a record is still due. */
  resume(sworm: string, name: string, { epoch, registrations }: RowEnd): Effect.Effect<void> {
    return Effect.ignore(
      this.#erase({ sworm, name, epoch, registrations: registrations.slice(-1), isFinal: true, untilMs: 0 })
    )
  }

  #attempt(pending: PendingEnd, pauseMs: number): void {
    let next = pending
    const erased = Effect.flatMap(this.#finalEpoch(pending), (epoch) => {
      if (epoch === undefined) return Effect.void
      next = { ...next, epoch, isFinal: true }
      return this.#erase({ ...pending, epoch })
    })
    this.#underWay.add(pending)
    const settled = Effect.map(Effect.isSuccess(erased), (isErased) => {
      this.#underWay.delete(pending)
      if (!isErased) this.#later(next, pauseMs)
    })
    this.#core.closings.hold(pending.sworm, pending.name, settled)
  }

  #finalEpoch({ epoch, isFinal, name, sworm }: PendingEnd): Effect.Effect<number | undefined, unknown> {
    return isFinal ? Effect.succeed(epoch) : this.#durable.storedEnds.finalEpoch(sworm, name, epoch)
  }

  #erase(pending: PendingEnd): Effect.Effect<void, unknown> {
    const { base, name, registrations, sworm } = pending
    const erased = Effect.suspend(() => {
      if (!this.#rows.isFenced) return this.#remove(pending)
      const isErased = base !== undefined && base.head.garbage.length === 0 && areEnded(registrations, base.head.ended)
      return isErased ? Effect.undefined : erase(this.#core, this.#rows, pending, pending, base)
    })
    return Effect.flatMap(this.#permits.withPermits(1)(erased), (after) => {
      if (after !== undefined && after.head.garbage.length > 0) return Effect.fail("items are left")
      const { tombed } = this.#core.parts.directory.view(sworm, name)
      return Effect.sync(() => this.#durable.durable.erased(sworm, name, union(registrations, tombed)))
    })
  }

  /** Without conditional writes an ended row stops no late write. It stays only for a copy that may read it behind a split. */
  readonly #remove = Effect.fnUntraced({ self: this }, function* (this: Erasure, pending: PendingEnd) {
    const { epoch, name, sworm } = pending
    const [rows, { directory, members, processes }] = [this.#rows, this.#core.parts]
    const row = yield* orMissing(rows.read(pending))
    // a later registration has erased the row when it started, and may write at any moment
    if (!isErasedBy(row, pending) || directory.view(sworm, name).claims.some(({ claim }) => claim.epoch > epoch)) return
    const base = rows.baseOf(pending, row)
    const mayRun = !isClusterWhole(members) || base.head.ended.length > 0 ||
      (row !== undefined &&
        withMergedStates(row.after, [row]).some((claim) => isStranger(members, sectionOfClaim(claim))))
    if (mayRun && processes.hosted(sworm)?.names === "durable") {
      return yield* erase(this.#core, rows, pending, pending, base)
    }
    const items = union(base.head.garbage, (yield* itemsOf(rows, pending, base)).keys)
    yield* rows.writeItems(items.map((key) => [key, undefined]))
    yield* rows.requests.run(`forget "${name}"`, (store) => store.remove(sworm, name))
  })

  /** Repeats the attempts that the end of the node has interrupted, for a limited time. */
  readonly finish: Effect.Effect<void> = Effect.suspend(() => {
    const again = (pending: PendingEnd): Effect.Effect<void> =>
      Effect.ignore(Effect.flatMap(
        this.#finalEpoch(pending),
        (epoch) => epoch === undefined ? Effect.void : this.#erase({ ...pending, epoch })
      ))
    if (this.#underWay.size === 0) return Effect.void
    const all = Effect.forEach([...this.#underWay], again, { concurrency: CONCURRENCY, discard: true })
    return Effect.asVoid(Effect.timeoutOption(all, FINISH_MS))
  })

  #later(pending: PendingEnd, inMs: number): void {
    const { fork, nowMs } = this.#core.parts
    if (this.#waiting >= MAX_WAITING || nowMs() >= pending.untilMs) {
      const text =
        `"${pending.name}" of "${pending.sworm}" has ended, but its state may still be in the snapshot store. ` +
        "Remove it there: a registration after a restart of all nodes could continue from it"
      return this.#core.reports.warnAbout(pending, text, "not removed")
    }
    this.#waiting++
    const again = Effect.sync(() => {
      this.#waiting--
      this.#attempt(pending, Math.min(RETRY_MAX_MS, 2 * inMs))
    })
    fork(Effect.andThen(Effect.sleep(inMs), again))
  }
}
