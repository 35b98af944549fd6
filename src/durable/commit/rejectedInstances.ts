/**
 * The one answer to a rejected write: the instance closes, and the process restarts from its row as in a failover. The
 * calls whose changes were waiting for the write fail with `OutcomeUnknown`, and queued calls go to the next instance.
 *
 * The store rejects a write if another instance has written the row or the record first. That instance runs on the
 * other side of a network partition, or has been lost with a write on its way. `restore/contestedRows.ts` keeps two
 * sides from taking the process from each other with every call.
 */
import { Deferred, Effect, Exit } from "effect"
import type { Exits } from "../../kinds/exits.ts"
import type { Core } from "../../node/core.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import { union } from "../../protocol/rules/claims.ts"
import {
  claimToWake,
  type DurableName,
  recordProvesDeleted,
  type WriteOutcome
} from "../../protocol/rules/durableNames.ts"
import { nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import type { LateBound } from "../../util/lateBound.ts"
import type { RowStore } from "../store/rowStore.ts"
import type { NamedProcess } from "../store/storedResponses.ts"
import { isStandalone, SECOND_PROGRAM_ADVICE } from "../store/storeGuard.ts"
import { amendRow } from "./amendments.ts"

/** The pause between attempts to close an instance whose process has been deleted elsewhere. */
const CLOSE_RETRY_MS = 100
/**
 * The pause before a process restarts whose record was rejected. A rejected record is not known to be a passing race.
 */
const RECORD_PAUSE_MS = 1000

const notStored = (reason: string): string => `its change may not be stored: ${reason}`

/** Removes this node's instance of a process that the store shows as deleted. */
export type RemoveDeleted = LateBound<(sworm: string, name: string) => Effect.Effect<void>>

/** Closes the instances whose writes the store has rejected. */
export class RejectedInstances {
  readonly #core: Core
  readonly #exits: Exits
  readonly #rows: RowStore
  readonly #removeDeleted: RemoveDeleted

  constructor(core: Core, exits: Exits, rows: RowStore, removeDeleted: RemoveDeleted) {
    this.#removeDeleted = removeDeleted
    this.#core = core
    this.#exits = exits
    this.#rows = rows
  }

  /** Called when the store has rejected this node's write of a name, because it has the record `stored`. */
  onRecordRejected(sworm: string, name: string, outcome: Exclude<WriteOutcome, "written">, stored: DurableName): void {
    const { names, parts: { fork, processes } } = this.#core
    const [claim, process] = [names.entry(sworm, name)?.claim, processes.get(sworm, name)]
    if (claim?.mode !== "live") return
    if (outcome === "ended") {
      if (recordProvesDeleted(stored, claim.registrations)) this.deletedElsewhere({ sworm, name })
    } else if (process !== undefined && claim.epoch <= stored.epoch) {
      fork(this.restart(process, this.#whyOutdated, stored))
    }
  }

  /** Closes an instance whose row has a change of the node `holder`. */
  onRowRejected(process: LocalProcess, holder: SectionId): Effect.Effect<void> {
    const { parts, reports } = this.#core
    // A writer that is not a member suggests a second cluster with the same name, which `StoreGuard` can't detect.
    if (parts.members.member(nodeOf(holder)) === undefined) {
      const advice = isStandalone(parts)
        ? `Another program has used the same database. ${SECOND_PROGRAM_ADVICE}`
        : `If two clusters named "${parts.node.cluster}" use the store, give each a store of its own`
      const text = `The store has a newer state of "${process.name}", from "${nodeOf(holder)}", which is no node of ` +
        `this cluster. The process restarts from that state. ${advice}`
      reports.warnAbout(process, text, "unknown holder")
    }
    return this.restart(process, this.#whyOutdated)
  }

  get #whyOutdated(): string {
    return isStandalone(this.#core.parts)
      ? `another program that uses the same database has changed this process. ${SECOND_PROGRAM_ADVICE}`
      : "another instance has changed this process, which restarts from its stored state"
  }

  /**
   * Rejects an instance's further commits immediately. The returned effect completes once the instance has begun to
   * close. `record` is the record that has priority over the instance's claim, if there is one.
   */
  restart(process: LocalProcess, reason: string, record?: DurableName): Effect.Effect<void> {
    const cursor = process.snapshots!.row!
    if (cursor.status === "rejected") return Exit.void
    cursor.becomeRejected(notStored(reason))
    const claim = this.#core.names.entry(process.sworm, process.name)?.claim
    const { fork } = this.#core.parts
    const close = (): void => {
      // The instance closes without the name's lock, since the operation that has the lock may be waiting for it.
      const closed = this.#core.closingProcesses.close(process, "Superseded")
      const paused = record === undefined ? closed : Effect.andThen(closed, Effect.sleep(RECORD_PAUSE_MS))
      fork(this.#exits.whenFree(process, () => Effect.flatMap(paused, () => this.#release(process, record))))
    }
    const { pendingChanges } = cursor
    if (claim === undefined || pendingChanges.length === 0) return Exit.succeed(close())
    // The next instance takes the metadata, groups and aliases from the row, so the pending changes are stored first.
    const storeChanges = Effect.map(amendRow(this.#rows, process, claim, pendingChanges), (isStored) => {
      if (isStored) cursor.removeStoredClaimChanges(pendingChanges)
    })
    // The closing is forked, because it interrupts the commit that may be running this effect.
    const closing = Deferred.makeUnsafe<void>()
    fork(Deferred.complete(closing, Effect.map(Effect.ignore(storeChanges), close)))
    return Deferred.await(closing)
  }

  /** Releases the name of a closed instance, so that a failover starts the process above the epoch of `record`. */
  #release(process: LocalProcess, record: DurableName | undefined): Effect.Effect<void> {
    const { name, sworm } = process
    const { names, parts: { wallMs } } = this.#core
    const own = names.entry(sworm, name)?.claim
    // The instance's timers are outdated, and the row has the current ones.
    if (own?.mode === "live") names.deferTimers(sworm, name, [])
    return Effect.map(this.#exits.exit(process, "outdated"), () => {
      if (record === undefined || own === undefined) return
      const from = claimToWake(record.claim ?? own, record.dueMs, wallMs())
      const registrations = union(own.registrations, from.registrations)
      const epoch = Math.max(record.epoch, own.epoch + 1)
      names.attempt(sworm, name, { _tag: "Decline", from, epoch, registrations, successor: undefined })
    })
  }

  /** Closes this node's instance of a process that the store shows as deleted. */
  deletedElsewhere({ name, sworm }: NamedProcess): void {
    const { fork, processes } = this.#core.parts
    const remove = this.#removeDeleted.part(sworm, name)
    const process = processes.get(sworm, name)
    if (process === undefined) return fork(remove)
    const cursor = process.snapshots!.row!
    if (cursor.status === "rejected") return
    cursor.becomeRejected(notStored("the process has been deleted on another node"))
    // The attempt to close the instance repeats, because another operation on the name can delay it. The first attempt
    // skips a process that is already stopping, so that the process can commit its deletion with its own reason.
    const attempt = (tries: number): Effect.Effect<void> =>
      processes.get(sworm, name) !== process ? Effect.void : Effect.andThen(
        tries === 0 && process.isEnding ? Effect.void : remove,
        Effect.flatMap(Effect.sleep(CLOSE_RETRY_MS), () => attempt(tries + 1))
      )
    fork(attempt(0))
  }
}
