/**
 * The order of a commit: what is written where, before a snapshot of a process counts as stored. Usually only the row has to be
 * written, and the other steps return at once: then the commit needs no fiber (`util/plain.ts`).
 */
import { Effect } from "effect"
import type { DurableParts } from "../names/parts.ts"
import type { LogParts } from "../../model/hosted/ownCode.ts"
import { encodeHandled } from "../../process/image/handled.ts"
import type { Core } from "../../node/core.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import {
  type CommitOutcome,
  FAILED,
  type ItemAccess,
  type StorageOwner,
  STORED,
  type Taken
} from "../../process/storage.ts"
import type { SnapshotQueue } from "../../process/snapshotQueue.ts"
import type { Claim } from "../../protocol/rules/claims.ts"
import { isInUse } from "../../protocol/rules/sends.ts"
import type { Snapshot } from "../../protocol/rules/snapshots.ts"
import { hasLife } from "../../protocol/rules/lives.ts"
import type { StoredSends } from "../sends/storedSends.ts"
import type { SnapshotParts } from "../snapshots/parts.ts"
import { floorsFor } from "../snapshots/finalSnapshots.ts"
import { RecordWriter, type RefusedCopies } from "./recordWriter.ts"
import { logPartsIn } from "./rowItems.ts"
import { RowWriter } from "./rowWriter.ts"
import * as Plain from "../../util/plain.ts"
import type { MovedCall } from "../../protocol/rules/calls.ts"

const NOTHING = new Uint8Array()

export type CommitterParts =
  & { readonly core: Core; readonly sends: StoredSends }
  & Pick<DurableParts, "durable" | "lives">
  & Pick<SnapshotParts, "merger" | "replication" | "rows" | "sharing">
  & { readonly outdated: RefusedCopies; readonly snapshotQueue: SnapshotQueue }

type CommitStep = Effect.Effect<CommitOutcome>

const stored: CommitStep = Effect.succeed(STORED)
const failed: CommitStep = Effect.succeed(FAILED)

const onceStored = <A>(step: Effect.Effect<A>, next: () => Effect.Effect<A>): Effect.Effect<A> =>
  Plain.flatMap(step, (outcome) => outcome === STORED ? next() : Effect.succeed(outcome))

export class Committer implements StorageOwner<LocalProcess> {
  readonly hasStore: boolean
  readonly logParts: LogParts | undefined
  readonly #parts: CommitterParts
  readonly #records: RecordWriter
  readonly #row: RowWriter | undefined

  constructor(parts: CommitterParts) {
    const { rows } = parts
    this.#parts = parts
    this.#records = new RecordWriter(parts)
    this.#row = rows && new RowWriter({ ...parts, rows, records: this.#records })
    this.hasStore = rows !== undefined
    this.logParts = rows && logPartsIn(rows)
  }

  /** Step 1: the mark of sends in the claim, so that no node drops them. */
  commit(process: LocalProcess, taken: Taken): CommitStep {
    if (!isInUse(taken.image.ledger)) return this.#record(process, taken)
    return Plain.flatMap(this.#parts.sends.mark(process), (isSet) => isSet ? this.#record(process, taken) : failed)
  }

  /** Step 2: the name's record, so that it wakes the process in time. With transactions it goes with the row. */
  #record(process: LocalProcess, taken: Taken): CommitStep {
    if (this.#records.goesWithRow(process, taken)) return this.#store(process, taken, true)
    return onceStored(this.#records.writeBefore(process, taken), () => this.#store(process, taken, false))
  }

  #store(process: LocalProcess, taken: Taken, withRecord: boolean): CommitStep {
    const { core, lives, replication, rows, sharing } = this.#parts
    // step 3: the replicas, if it has any. A partition side without quorum acknowledges nothing
    const claim = core.names.claimOf(process)
    if (claim === undefined || taken.isVoid() || !this.#mayCommit(process)) return failed
    const snapshot = this.#snapshotOf(process, claim, taken)
    const replicas = replication.replicasOf(process)
    const replicate = (): CommitStep => replication.replicate(process, replicas, snapshot, taken)
    // `afterReplacing` keeps unacknowledged turns out of merges only for the row's holder, so other copies write the row first
    const { isEachCall, row } = process.snapshots!
    const isMerged = isEachCall && rows?.isFenced === true && process.type.implementation?.resolveConflict !== undefined
    const isRowFirst = isMerged && (row.base === undefined || !row.isWriterOf(row.base))
    return onceStored(isRowFirst ? stored : replicate(), () => {
      // step 4: the row and its items, over the row that this copy has read
      const record = withRecord ? this.#records.lend(process, claim, taken) : undefined
      if (withRecord && record === undefined) return this.commit(process, taken)
      const write = this.#row?.write(process, snapshot, taken, record) ?? stored
      return Plain.flatMap(isRowFirst ? onceStored(write, replicate) : write, (written) => {
        if (written === "without the record") return this.commit(process, taken)
        if (written !== STORED) return Effect.succeed(written)

        // step 5: the claim, which tells a failover where the snapshots are
        const list = (): boolean => replication.list(process, snapshot, replicas)
        const isListed = withRecord ? this.#records.follow(process, claim, taken, list) : list()
        if (!hasLife(claim)) lives.convert(process, claim.epoch)
        // a cached process must never go back behind its row, whose entries would stay
        return isListed || sharing.isCached(process) ? stored : failed
      })
    })
  }

  /**
   * A sworm whose quorum has left may still store its last changes. It commits no more turns, since their calls may have been
   * refused for the lack of the quorum.
   */
  #mayCommit(process: LocalProcess): boolean {
    const { quorum } = this.#parts.core
    if (quorum.isBigEnough(process.hosted)) return true
    return this.hasStore && (!process.isAtomic || process.lifecycle.step === "commit") &&
      quorum.isDeserted(process.hosted)
  }

  /** Its state is added where that is sent or stored whole. */
  #snapshotOf(process: LocalProcess, { continuity, epoch }: Claim, taken: Taken): Snapshot {
    const { core } = this.#parts
    const { name, snapshots, sworm, type } = process
    const floors = floorsFor(core, process)
    const waiting = process.existing.ending?.waitingAnswer
    const isOpen = (call: MovedCall) =>
      !taken.answered.some(({ caller, seq }) => caller === call.caller && seq === call.seq)
    const halfDone = process.isFree ? [] : process.handlers.halfDone.filter(isOpen)
    const answered = taken.answered.concat(waiting ?? [], halfDone)
    return {
      epoch,
      seq: taken.seq,
      holder: core.parts.node.section,
      after: snapshots!.ancestry.after,
      takenMs: taken.takenMs,
      continuity,
      isComplete: snapshots!.isEachCall,
      type: type.name,
      state: NOTHING,
      handled: encodeHandled(core.parts, sworm, name, process, { answered, floors, isForLoss: true })
    }
  }

  schedule(process: LocalProcess, inMs: number): void {
    this.#parts.snapshotQueue.add(process, inMs)
  }

  /** A strict backend has the one claim of a name itself. */
  storesOrders({ type }: LocalProcess): boolean {
    return this.#parts.core.parts.authority === undefined && this.#parts.sharing.canCache(type)
  }

  isCached(process: LocalProcess): boolean {
    return this.#parts.sharing.isCached(process)
  }

  hasLife({ name, sworm, type }: LocalProcess): boolean {
    const { core, lives, sharing } = this.#parts
    return sharing.canCache(type) && lives.has(sworm, core.names.entry(sworm, name)?.claim)
  }

  commitEnd(process: LocalProcess, isDue?: () => boolean): Effect.Effect<CommitOutcome> | undefined {
    return this.#parts.sharing.isCached(process) ? this.#row!.end(process, isDue) : undefined
  }

  itemsOf(process: LocalProcess): ItemAccess | undefined {
    const { rows, sharing } = this.#parts
    const transactions = rows?.transactions
    if (rows === undefined || transactions === undefined || !sharing.canCache(process.type)) return undefined
    const { name, sworm } = process
    return {
      isShared: sharing.takesEntries(process),
      newId: () => rows.newId(),
      memory: this.#parts.core.parts.memory,
      cache: rows.cache,
      read: (query) => rows.requests.run(`read entries of "${name}"`, () => transactions.items(sworm, name, query))
    }
  }

  awaitRecord(process: LocalProcess): Effect.Effect<CommitOutcome> {
    return this.#records.settled(process)
  }

  isOutdated(process: LocalProcess): Effect.Effect<boolean> {
    return this.#records.isOutdated(process)
  }
}
