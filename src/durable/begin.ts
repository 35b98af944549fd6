/**
 * Starts a newly registered durable process. `registry/register.ts` has the steps of a start, to which this kind adds:
 *
 * 1. Acquire (`names/acquisitions.ts`): if the store has nothing for the name, the same statement stores the life. If a
 *    sleeping process has the name, that process is woken instead, and keeps the name.
 * 2. Start: a row that has no life, as those of sworms that were not durable before, is continued.
 * 3. Store: after `init`, one transaction writes what the store still lacks (`names/lives.ts`). The claim follows.
 *
 * If the start fails after step 1, the name is freed (`names/unstartedLives.ts`).
 */
import { Effect, Exit, Ref } from "effect"
import type { DedupPruner } from "../kinds/dedupPruner.ts"
import { isUndecodable, type RestoredState } from "../kinds/restoredState.ts"
import {
  declineForSpentKeys,
  NameNotFreed,
  type StartAttempt,
  type StartCommand,
  type StartSteps
} from "../kinds/startCommand.ts"
import type { Registration } from "../messaging/requests/messages/registration.ts"
import { indexesOf, whyUnindexable } from "../model/hosted/declaredIndexes.ts"
import type { RowBase } from "../model/rows/rowCursor.ts"
import type { Core } from "../node/core.ts"
import { areAllHostsDurable } from "../node/placement/durableHosts.ts"
import { RETRY, tryAgain } from "../node/retries.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import { withExtras } from "../protocol/rules/claimExtras.ts"
import type { Claim } from "../protocol/rules/claims.ts"
import { deletionOf } from "../protocol/rules/durableNames.ts"
import { withLife } from "../protocol/rules/lives.ts"
import { isEmptyRow, isRowDeletedByTombstones, sharesRegistration } from "../protocol/rules/rows.ts"
import { unexpiredGenerations } from "../protocol/rules/spentKeys.ts"
import { StartFailed, Unavailable, Unregistered } from "../SwormError.ts"
import { areSameItems } from "../util/areSameItems.ts"
import { onExitOfBegun } from "../util/effect/effectInternals.ts"
import { catchAsDefect, isSuccessExit } from "../util/effect/exits.ts"
import type { AcquiredName, Acquisitions } from "./names/acquisitions.ts"
import type { DurableNames } from "./names/durableNames.ts"
import type { EarlyLife, Lives, ReplacedRow } from "./names/lives.ts"
import type { OwnedNames } from "./names/ownedNames.ts"
import type { OwnerBackend } from "./names/ownerBackend.ts"
import type { UnstartedLives } from "./names/unstartedLives.ts"
import type { Wakes } from "./names/wakes.ts"
import { stateOfRow } from "./restore/rowRestorer.ts"
import { erase } from "./store/rowDeletion.ts"
import type { RowStore } from "./store/rowStore.ts"
import type { StoreRequestFailure } from "./store/storeRequests.ts"

export interface DurableStartsParts {
  readonly core: Core
  readonly acquisitions: Acquisitions
  readonly backend: OwnerBackend
  readonly durable: DurableNames
  readonly lives: Lives
  readonly owned: OwnedNames
  readonly pruner: DedupPruner
  readonly rows: RowStore
  readonly unstarted: UnstartedLives
  readonly wakes: Wakes
}

type FreeName = AcquiredName & { readonly _tag: "Free" }

/** A start on this node. */
interface Start {
  readonly command: StartCommand
  readonly steps: StartSteps
  /** The life that the acquisition may have stored, until the process has its claim or the store has ruled that out. */
  life: EarlyLife | undefined
}

/** What the store has for a name that is about to be registered. */
interface StoredState extends ReplacedRow {
  readonly restored: RestoredState | undefined
}

interface StateWithEpoch extends StoredState {
  /** The new instance must get a higher epoch, even if the state is unusable. */
  readonly epoch: number
}

const claimOfLife = ({ registration }: StartCommand, claim: Claim): Claim => ({
  ...registration.isForSends === true ? withExtras(claim, { hasSends: true }) : claim,
  registrations: withLife(claim.registrations, claim.epoch)
})

/** Whether an acquisition has stored this life. A store that has lost the first response repeats the statement, and finds its row. */
const hasStored = (acquired: AcquiredName, life: EarlyLife | undefined): boolean =>
  acquired._tag === "Registered" ||
  (acquired._tag === "Sleeping" && life !== undefined && areSameItems(acquired.row?.data ?? [], life.first.row!.data))

const DAMAGED_STATE_ADVICE = "It is kept: run a program that can read it, or restore a damaged one from a backup. " +
  "To delete the state and start afresh, remove it from the snapshot store"

const unavailable = ({ registration: { name } }: StartCommand, detail: string): StartAttempt =>
  Exit.fail(new Unavailable({ operation: `register "${name}"`, detail }))

/** Registers durable processes on this node. */
export class DurableStarts {
  readonly #parts: DurableStartsParts

  constructor(parts: DurableStartsParts) {
    this.#parts = parts
  }

  /** Whether a start of this type would run on this node, where it finds out as much about the name as a lookup would. */
  replacesLookup(sworm: string, name: string, type: string): boolean {
    const { backend, core: { initialSync, nameLocks, nodeSelector, parts }, owned } = this.#parts
    const { directory, node, processes } = parts
    const hosted = processes.hosted(sworm)
    // A sticky placement has no home, and may select another node each time.
    return hosted !== undefined && hosted.placement.isSticky !== true && hosted.types.has(type) &&
      initialSync.hasSynced &&
      typeof backend.term() === "number" && this.#mayStoreEarly(sworm) && !directory.isClaimed(sworm, name) &&
      !directory.awaitsSuccessor(sworm, name) && !nameLocks.isLocked(sworm, name) && !owned.isAcquiring(sworm, name) &&
      nodeSelector.target(hosted, name, type, node.id)?.id === node.id
  }

  /** While the store fails, a life whose acquisition has no response could not be ended again. */
  #mayStoreEarly(sworm: string): boolean {
    const { core, durable, unstarted } = this.#parts
    return durable.storesNamesOf(sworm) && durable.access.lastFailure === undefined && unstarted.isEmpty &&
      areAllHostsDurable(core.hosts, core.parts.directory, sworm)
  }

  begin(command: StartCommand, steps: StartSteps): StartAttempt {
    const { acquisitions, core: { nameLocks, parts: { directory } }, durable, owned, unstarted } = this.#parts
    const { name, sworm } = command.registration
    if (!durable.storesNamesOf(sworm) || nameLocks.isLocked(sworm, name)) return tryAgain
    if (owned.isAcquiring(sworm, name)) {
      return Effect.flatMap(owned.awaitAcquisition(sworm, name), () => this.begin(command, steps))
    }
    // A host that can't start the process still wakes a sleeping one, so that the name counts as taken.
    const refusal = steps.refusal(command)
    if (refusal === tryAgain || directory.isClaimed(sworm, name)) return refusal ?? tryAgain
    const start: Start = { command, steps, life: refusal === undefined ? this.#earlyLife(command, steps) : undefined }
    const first = refusal === undefined ? start.life?.first ?? acquisitions.reservation() : undefined
    const started = Effect.matchEffect(acquisitions.acquire(sworm, name, first), {
      onFailure: (detail) => this.#failUnlessCutOff(command, detail),
      onSuccess: (acquired) => this.#onAcquired(start, acquired) ?? refusal ?? tryAgain
    })
    const ended = onExitOfBegun(started, () => start.life && unstarted.end(sworm, name, start.life))
    // `StartFailed` says that the name is free. Until the store knows that, the loss of this node leaves the name registered.
    const freed = Effect.catchTag(ended, "StartFailed", (error) =>
      Effect.matchEffect(unstarted.settle(sworm, name), {
        onFailure: (why) =>
          Exit.fail(
            new NameNotFreed({
              operation: `register "${name}"`,
              detail: `its init has failed (${error.detail}), and the name may not be free: ${why}`
            })
          ),
        onSuccess: () => Exit.fail(error)
      }))
    return command.claimMayWait === true ? freed : steps.awaitAcceptance(freed)
  }

  /** A start that has lost its lease is no fault of the store, and is retried. */
  #failUnlessCutOff(command: StartCommand, detail: string): StartAttempt {
    return typeof this.#parts.backend.term() === "string" ? tryAgain : unavailable(command, detail)
  }

  /**
   * Returns the life to store before `init`. There is none for a type with an index or a `run`, whose first row or record
   * depends on the instance.
   */
  #earlyLife(command: StartCommand, steps: StartSteps): EarlyLife | undefined {
    const { spec, sworm } = command.registration
    const type = this.#parts.core.parts.processes.hosted(sworm)?.types.get(spec!.type)
    if (type?.implementation === undefined || type.implementation.run !== undefined || indexesOf(type).length > 0) {
      return undefined
    }
    return this.#mayStoreEarly(sworm)
      ? this.#parts.lives.early(
        command.registration,
        steps.firstClaimOfLife(claimOfLife(command, steps.claimOf(command)))
      )
      : undefined
  }

  /** Continues a start with the result of its acquisition. Returns `undefined` if this node doesn't own a free name. */
  #onAcquired(start: Start, acquired: AcquiredName): StartAttempt | undefined {
    const { wakes } = this.#parts
    const { command, life } = start
    const { sworm } = command.registration
    if (hasStored(acquired, life)) return this.#whileOwning(start, () => this.#startEarlyLife(start, life!))
    start.life = undefined
    switch (acquired._tag) {
      case "Free":
        return this.#startFreeName(start, acquired)
      case "Sleeping": {
        const isTarget = acquired.sleeping.claim.spec?.type === command.registration.spec!.type
        wakes.start(sworm, acquired, isTarget, command.claimMayWait === true)
        return tryAgain
      }
      case "Alias":
        return Effect.andThen(wakes.wakeAtTarget(sworm, acquired.sleeping), tryAgain)
      case "Held":
        return tryAgain
      case "Absent":
      case "Registered":
        return undefined
    }
  }

  /** Runs the rest of a start under the name's lock. Other nodes that ask meanwhile find the name absent. */
  #whileOwning({ command, steps }: Start, begin: () => StartAttempt): StartAttempt {
    const { backend, core: { hosts, nameLocks, parts }, owned } = this.#parts
    const { name, sworm } = command.registration
    const register = (): StartAttempt => {
      const endRegistration = owned.beginRegistration(sworm, name)
      const beginUnlessRefused = (): StartAttempt => steps.refusal(command) ?? begin()
      // A host that keeps the sworm in memory knows no record, and acquires its names in the backend.
      const started = catchAsDefect(() =>
        areAllHostsDurable(hosts, parts.directory, sworm)
          ? backend.owningByRecord(sworm, name, command.claimMayWait === true, beginUnlessRefused)
          : steps.asOwner(command, beginUnlessRefused)
      )
      if (!isSuccessExit(started)) {
        const retried = Effect.catchTag(
          started,
          "Unavailable",
          (error) => typeof backend.term() === "string" ? tryAgain : Exit.fail(error)
        )
        return onExitOfBegun(retried, endRegistration)
      }
      endRegistration()
      return started
    }
    return nameLocks.run(sworm, name, register) ?? tryAgain
  }

  #startEarlyLife(start: Start, { claim, record, row }: EarlyLife): StartAttempt {
    const { core: { names }, durable, rows } = this.#parts
    const { command, steps } = start
    const base = rows.baseOf(command.registration, row)
    const afterInit = (process: LocalProcess): StartAttempt => {
      const completed = names.withEarlyChanges(process, claim)
      if (completed !== claim || process.snapshots!.packed !== undefined) {
        return this.#register(start, process, completed, { base, record, isContinued: false, restored: undefined })
      }
      durable.rememberWrittenRecord(record, claim)
      return this.#publish(start, process, claim, base, undefined)
    }
    return steps.initialize(command, undefined, afterInit, claim)
  }

  /** Fails if the row can't be read, because a new process would overwrite the stored state. */
  #startFreeName(start: Start, free: FreeName): StartAttempt {
    const { core: { names, parts: { node, wallMs } }, durable, owned } = this.#parts
    const { command, steps } = start
    const { isForKey, name, sworm } = command.registration
    let usedEpoch = 0
    const startFromRow = (): StartAttempt =>
      Effect.matchEffect(this.#readRow(command.registration, free), {
        onFailure: ({ detail, isDamaged }) =>
          unavailable(command, isDamaged === true ? `${detail}. ${DAMAGED_STATE_ADVICE}` : detail),
        onSuccess: (stored) => {
          if (isForKey === true && unexpiredGenerations(stored.base.head.spent, wallMs()).length > 0) {
            return declineForSpentKeys(command, node.id)
          }
          usedEpoch = Math.max(command.epoch, free.record.epoch + 1, stored.epoch + 1, names.nextEpoch(sworm, name))
          return steps.initialize({ ...command, epoch: usedEpoch }, stored.restored, (process, claim) => {
            const completed = steps.firstClaimOfLife(names.withEarlyChanges(process, claimOfLife(command, claim)))
            return this.#register(start, process, completed, stored)
          })
        }
      })
    return onExitOfBegun(this.#whileOwning(start, startFromRow), (exit) => {
      if (exit._tag === "Success" && exit.value !== RETRY) return
      if (usedEpoch > 0) durable.noteFailedStart(sworm, name, usedEpoch)
      owned.release(sworm, name)
    })
  }

  /** Returns what the store has for a name that this node has acquired. */
  #readRow({ name, spec, sworm }: Registration, free: FreeName): Effect.Effect<StateWithEpoch, StoreRequestFailure> {
    const { core, pruner, rows } = this.#parts
    const { directory, node, processes } = core.parts
    const process = { sworm, name }
    return Effect.flatMap(rows.load(process, free.row), (row): Effect.Effect<StateWithEpoch, StoreRequestFailure> => {
      const base = rows.baseOf(process, row)
      const fresh = { epoch: row?.epoch ?? 0, restored: undefined, isContinued: false, base, record: free.stored }
      if (row === undefined || isEmptyRow(row)) return Exit.succeed(fresh)
      // The row of a process that only a tombstone or a record has deleted is erased now.
      const isDeleted = sharesRegistration(row, deletionOf(free.record).registrations) ||
        isRowDeletedByTombstones(row, directory.view(sworm, name))
      if (isDeleted) {
        const erased = erase(
          core,
          rows,
          process,
          { registrations: row.head.registrations, epoch: row.epoch },
          fresh.base
        )
        return Effect.map(erased, (base = fresh.base) => ({ ...fresh, base }))
      }
      if (row.type !== spec!.type) {
        const detail = `it was stored by a "${row.type}", and its name is registered as a "${spec!.type}" now`
        core.reports.emit({ _tag: "StateDropped", ref: { sworm, name, node: node.id, epoch: row.epoch }, detail })
      }
      const type = row.type === spec!.type ? processes.hosted(sworm)?.types.get(row.type) : undefined
      const restored = type && stateOfRow(core, pruner, type, row, [])
      return isUndecodable(restored)
        ? Exit.fail({ detail: restored.undecodable, isDamaged: true })
        : Exit.succeed({ ...fresh, restored, isContinued: restored !== undefined })
    })
  }

  /**
   * Stores the registration by a transaction, and then writes the claim, even if the claim of an earlier, deleted
   * process with this name has arrived meanwhile.
   */
  #register(start: Start, process: LocalProcess, claim: Claim, stored: StoredState): StartAttempt {
    const { core: { launcher, parts: { processes } }, lives } = this.#parts
    const { name, sworm, type } = process
    const { restored } = stored
    const abandon = Effect.suspend(() => launcher.abandon(process))
    const detail = restored === undefined && indexesOf(type).length > 0 &&
      whyUnindexable(type, Ref.getUnsafe(process.state))
    if (detail) return Effect.andThen(abandon, Exit.fail(new StartFailed({ name, node: process.node, detail })))
    return Effect.matchEffect(Effect.onError(lives.begin(process, claim, stored), () => abandon), {
      onFailure: ({ detail }) => unavailable(start.command, detail),
      onSuccess: (firstRow): StartAttempt => {
        if (firstRow === "over") return Effect.andThen(abandon, Effect.fail(new Unregistered({ sworm, name })))
        // If the store has rejected the registration, or this instance has closed, the registration is retried.
        const isClosed = process.status !== "starting" || processes.get(sworm, name) !== process
        if (firstRow === "refused" || isClosed) return Effect.andThen(abandon, tryAgain)
        return this.#publish(start, process, claim, firstRow, restored)
      }
    })
  }

  #publish(
    start: Start,
    process: LocalProcess,
    claim: Claim,
    firstRow: RowBase,
    restored: RestoredState | undefined
  ): StartAttempt {
    const snapshots = process.snapshots!
    if (restored !== undefined) snapshots.ancestry.recordMerge(restored.after, true)
    else if (process.epoch === claim.epoch) snapshots.storedWithRegistration()
    snapshots.row!.advance(firstRow)
    start.life = undefined
    const published = start.steps.publish(process, claim)
    if (restored !== undefined) {
      this.#parts.core.reports.emit({ _tag: "Restored", ref: process.ref, ageMs: restored.ageMs })
    }
    return published
  }
}
