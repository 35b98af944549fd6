/**
 * Starts a newly registered durable process. `registry/register.ts` has the steps of a start, to which this kind adds:
 *
 * 1. Look up: if a sleeping process has the name, that process is woken instead, and keeps the name.
 * 2. Read the row: a row that has no record, as those of sworms that were not durable before, is continued.
 * 3. Store: after `init`, one transaction writes the row and the record (`names/lives.ts`). The claim follows.
 */
import { Effect, Exit, Ref } from "effect"
import type { DedupPruner } from "../kinds/dedupPruner.ts"
import { isUndecodable, type RestoredState } from "../kinds/restoredState.ts"
import type { StartAttempt, StartCommand, StartSteps } from "../kinds/startCommand.ts"
import type { Registration } from "../messaging/requests/messages/registration.ts"
import { indexesOf, whyUnindexable } from "../model/hosted/declaredIndexes.ts"
import type { Core } from "../node/core.ts"
import { tryAgain } from "../node/retries.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import { withExtras } from "../protocol/rules/claimExtras.ts"
import type { Claim } from "../protocol/rules/claims.ts"
import { withLife } from "../protocol/rules/lives.ts"
import { isEmptyRow, isRowDeletedByTombstones, type RowDeletion, sharesRegistration } from "../protocol/rules/rows.ts"
import { StartFailed, Unavailable, Unregistered } from "../SwormError.ts"
import type { DurableNames } from "./names/durableNames.ts"
import type { Lives, ReplacedRow } from "./names/lives.ts"
import type { NameLookups } from "./names/nameLookups.ts"
import type { Waker } from "./names/waker.ts"
import type { RowPrefetch } from "./names/rowPrefetch.ts"
import { stateOfRow } from "./restore/rowRestorer.ts"
import { erase } from "./store/rowDeletion.ts"
import type { RowStore } from "./store/rowStore.ts"
import type { StoreRequestFailure } from "./store/storeRequests.ts"

export interface DurableStartsParts {
  readonly core: Core
  readonly durable: DurableNames
  readonly lives: Lives
  readonly nameLookups: NameLookups
  readonly prefetch: RowPrefetch
  readonly pruner: DedupPruner
  readonly rows: RowStore
  readonly waker: Waker
}

/** What the store has for a name that is about to be registered. */
interface StoredState extends ReplacedRow {
  /** The new instance must get a higher epoch, even if the state is unusable. */
  readonly epoch: number
  readonly restored: RestoredState | undefined
}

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

  begin(command: StartCommand, steps: StartSteps): StartAttempt {
    const { core, durable, nameLookups } = this.#parts
    const { name, sworm } = command.registration
    if (!durable.storesNamesOf(sworm)) return tryAgain
    const start = () =>
      steps.asOwner(command, () => this.#startUnlessAsleep(command, steps), () => nameLookups.readAhead(sworm, name))
    // The process serves before a strict backend has accepted its claim, as after a wake. The wait for that acceptance
    // is outside the name's lock, which would delay changes of groups or metadata during the first message.
    return steps.awaitAcceptance(core.nameLocks.run(sworm, name, start) ?? tryAgain)
  }

  #startUnlessAsleep(command: StartCommand, steps: StartSteps): StartAttempt {
    const { name, sworm } = command.registration
    return Effect.matchEffect(this.#parts.waker.beforeStart(sworm, name), {
      onFailure: (detail) => unavailable(command, detail),
      onSuccess: (deletion) =>
        deletion === "woken" ? tryAgain : steps.refusal(command) ?? this.#startFromRow(command, steps, deletion)
    })
  }

  /** Fails if the store doesn't respond, because a new process would overwrite the stored state. */
  #startFromRow(command: StartCommand, steps: StartSteps, deletion: RowDeletion | undefined): StartAttempt {
    return Effect.matchEffect(this.#readRow(command.registration, deletion), {
      onFailure: ({ detail, isDamaged }) =>
        unavailable(command, isDamaged === true ? `${detail}. ${DAMAGED_STATE_ADVICE}` : detail),
      onSuccess: (stored) => {
        const epoch = Math.max(command.epoch, (deletion?.epoch ?? 0) + 1, stored.epoch + 1)
        const register = (process: LocalProcess, claim: Claim) => this.#register(command, steps, process, claim, stored)
        return steps.initialize({ ...command, epoch }, stored.restored, register)
      }
    })
  }

  /** Returns what the store has for a name. `deletion` is the deletion that the name's record shows, if any. */
  #readRow(
    { name, spec, sworm }: Registration,
    deletion: RowDeletion | undefined
  ): Effect.Effect<StoredState, StoreRequestFailure> {
    const { core, prefetch, pruner, rows } = this.#parts
    const { directory, node, processes } = core.parts
    const process = { sworm, name }
    const load = prefetch.take(sworm, name) ?? rows.load(process)
    return Effect.flatMap(load, (row): Effect.Effect<StoredState, StoreRequestFailure> => {
      const fresh = { epoch: row?.epoch ?? 0, restored: undefined, isContinued: false, base: rows.baseOf(process, row) }
      if (row === undefined || isEmptyRow(row)) return Exit.succeed(fresh)
      // The row of a process that only a tombstone or a record has deleted is erased now.
      const isDeleted = (deletion !== undefined && sharesRegistration(row, deletion.registrations)) ||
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
  #register(
    command: StartCommand,
    steps: StartSteps,
    process: LocalProcess,
    base: Claim,
    stored: StoredState
  ): StartAttempt {
    const { core: { launcher, names, parts: { processes }, reports }, lives } = this.#parts
    const { name, snapshots, sworm, type } = process
    const { restored } = stored
    const abandon = Effect.suspend(() => launcher.abandon(process))
    const detail = restored === undefined && indexesOf(type).length > 0 &&
      whyUnindexable(type, Ref.getUnsafe(process.state))
    if (detail) return Effect.andThen(abandon, Exit.fail(new StartFailed({ name, node: process.node, detail })))
    const claim = steps.firstClaimOfLife(names.withEarlyChanges(process, {
      ...command.registration.isForSends === true ? withExtras(base, { hasSends: true }) : base,
      registrations: withLife(base.registrations, base.epoch)
    }))
    return Effect.matchEffect(Effect.onError(lives.begin(process, claim, stored), () => abandon), {
      onFailure: ({ detail }) => unavailable(command, detail),
      onSuccess: (firstRow): StartAttempt => {
        if (firstRow === "over") return Effect.andThen(abandon, Effect.fail(new Unregistered({ sworm, name })))
        // If the store has rejected the registration, or this instance has closed, the registration is retried. If the
        // process is in the store by then, the next attempt wakes it.
        const isClosed = process.status !== "starting" || processes.get(sworm, name) !== process
        if (firstRow === "refused" || isClosed) return Effect.andThen(abandon, tryAgain)
        if (restored !== undefined) snapshots!.ancestry.recordMerge(restored.after, true)
        else if (process.epoch === claim.epoch) snapshots!.storedWithRegistration()
        snapshots!.row!.advance(firstRow)
        const published = steps.publish(process, claim)
        if (restored !== undefined) reports.emit({ _tag: "Restored", ref: process.ref, ageMs: restored.ageMs })
        return published
      }
    })
  }
}
