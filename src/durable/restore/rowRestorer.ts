/**
 * Restores a durable process from its row, after a failover, a wake or a rejected commit. The row has every
 * acknowledged change, so no other node is asked. The exception is a process that was in memory until its sworm got a
 * database, and has no row yet.
 */
import { Effect, Exit } from "effect"
import type { DedupPruner } from "../../kinds/dedupPruner.ts"
import { type FoundState, NOTHING_FOUND, type Recovery, type Restorer, type RestoreRequest } from "../../kinds/kind.ts"
import {
  decodeInstanceImage,
  includedStatesOf,
  isUndecodable,
  type RestoredState,
  restoredState,
  type UndecodableSnapshot
} from "../../kinds/restoredState.ts"
import type { HostedType } from "../../model/hosted/hostedSworm.ts"
import type { RowBase } from "../../model/rows/rowCursor.ts"
import type { Core } from "../../node/core.ts"
import type { NameSlot } from "../../node/directory/nameSlot.ts"
import { hasFinalStop } from "../../process/image/formats.ts"
import { extrasOf, withExtras } from "../../protocol/rules/claimExtras.ts"
import { type Claim, type Held, registrationsOf, union } from "../../protocol/rules/claims.ts"
import { LOST_REPLICAS } from "../../protocol/rules/durableNames.ts"
import { nodeOf } from "../../protocol/rules/ids.ts"
import { highestLifeNumber, isTransactional } from "../../protocol/rules/lives.ts"
import { keepersOfMissingState } from "../../protocol/rules/missingStates.ts"
import { currentMoment } from "../../protocol/rules/responseCache.ts"
import {
  type ClaimDetails,
  fencingVersionOfRow,
  headShowsDeleted,
  isEmptyRow,
  isRowDeletedByTombstones,
  type ProcessRow,
  raiseVersionAboveEpoch,
  sharesRegistration,
  withDetails
} from "../../protocol/rules/rows.ts"
import { withMergedStates } from "../../protocol/rules/snapshots.ts"
import { nameKey } from "../../protocol/wire/entries.ts"
import { NO_GENERATIONS } from "../collections/rules.ts"
import { withTimersOfRow } from "../commit/rowTimers.ts"
import type { Acquisitions } from "../names/acquisitions.ts"
import type { DurableNames } from "../names/durableNames.ts"
import { replaceStale } from "../names/staleClaims.ts"
import { backUpUndecodable } from "../store/backUpUndecodable.ts"
import type { LoadedRow, RowStore } from "../store/rowStore.ts"
import type { StoreRequestFailure } from "../store/storeRequests.ts"
import type { AcquiredRows } from "../store/acquiredRows.ts"
import { contestOver } from "./contestedRows.ts"

export interface RowRestorerParts {
  readonly core: Core
  readonly durable: DurableNames
  readonly rows: RowStore
  readonly acquiredRows: AcquiredRows
  readonly acquisitions: Acquisitions
  readonly pruner: DedupPruner
  readonly inMemory: Restorer
}

/** A process's row as a failover has read it. */
interface ReadRow {
  readonly row: LoadedRow | undefined
  /** What the first commit of the next instance replaces. */
  readonly base: RowBase
}

/** Decodes the state in a row. `held` has the claims of the instances that the next instance replaces. */
export const stateOfRow = (
  core: Core,
  pruner: DedupPruner,
  type: HostedType,
  row: ProcessRow,
  held: ReadonlyArray<Held>
): RestoredState | UndecodableSnapshot => {
  const image = decodeInstanceImage(type, row, currentMoment(core.parts))
  return restoredState(core, pruner, image, { snapshots: [row], included: [row], held })
}

/** Finds the state with which a durable process continues. */
export class RowRestorer implements Restorer {
  readonly #parts: RowRestorerParts

  constructor(parts: RowRestorerParts) {
    this.#parts = parts
  }

  usesStore(claim: Claim): boolean {
    return isTransactional(claim)
  }

  acquire(slot: NameSlot): Effect.Effect<number | "replaced", string> {
    const { acquiredRows, acquisitions, core, durable } = this.#parts
    if (!durable.storesNamesOf(slot.sworm)) return Exit.succeed(0)
    return Effect.flatMap(acquisitions.acquireForFailover(slot), ({ record, row }) => {
      acquiredRows.lend(slot, row)
      return Effect.mapEager(
        replaceStale(core, slot, record),
        (isReplaced) => isReplaced ? "replaced" : (record?.epoch ?? 0) + 1
      )
    })
  }

  /** The row of a dead node's process is read once that node can no longer respond without asking the store. */
  find(request: RestoreRequest): Effect.Effect<Recovery> {
    const { parts: { members }, quorum } = this.#parts.core
    return request.slot.view.claims.some(({ section }) => members.isGone(section))
      ? quorum.readLeases.afterExpiry(() => this.#findInRow(request))
      : this.#findInRow(request)
  }

  #findInRow(request: RestoreRequest): Effect.Effect<Recovery> {
    const { slot } = request
    const { core, rows } = this.#parts
    const recovery = Effect.flatMap(this.#load(request), (row): Effect.Effect<Recovery, StoreRequestFailure> => {
      const base = rows.baseOf(slot, row)
      const contest = row && !isEmptyRow(row) ? contestOver(core, slot, row) : undefined
      if (contest === undefined) return this.#recover(request, { row, base })
      if (contest === "wait") {
        const why = `it runs on "${nodeOf(row!.holder)}", which this node can't reach`
        return Exit.succeed({ _tag: "Wait", why, isOutage: false })
      }
      const over = raiseVersionAboveEpoch(base.over, fencingVersionOfRow(row!))
      return Effect.flatMap(
        Effect.andThen(rows.read(slot, over), rows.load(slot)),
        (fenced) => this.#recover(request, { row: fenced, base: rows.baseOf(slot, fenced, over) })
      )
    })
    return recovery.pipe(
      Effect.catchIf(
        ({ isDamaged }) => isDamaged === true,
        ({ detail, row }) =>
          this.#found(request, { row: undefined, base: rows.baseOf(slot, row) }, { undecodable: detail })
      ),
      Effect.catch(({ detail }) => Exit.succeed<Recovery>({ _tag: "Wait", why: detail, isOutage: true }))
    )
  }

  #load({ slot }: RestoreRequest): Effect.Effect<LoadedRow | undefined, StoreRequestFailure> {
    const { acquiredRows, rows } = this.#parts
    return rows.load(slot, acquiredRows.take(slot))
  }

  #recover(request: RestoreRequest, read: ReadRow): Effect.Effect<Recovery, StoreRequestFailure> {
    const { prepared, slot } = request
    const { base, row } = read
    const registrations = registrationsOf(slot.view.claims)
    if (headShowsDeleted(base.head, registrations)) return Exit.succeed({ _tag: "Deleted" })
    const fromRow = (): Effect.Effect<Recovery, StoreRequestFailure> => {
      const isPreparedCurrent = row !== undefined && prepared !== undefined &&
        prepared.snapshots!.row!.includes(row.head)
      return this.#found(request, read, isPreparedCurrent ? undefined : this.#stateOf(request, row))
    }
    if (isTransactional({ registrations }) || (row !== undefined && sharesRegistration(row, registrations))) {
      return fromRow()
    }
    return Effect.flatMap(this.#parts.inMemory.find(request) ?? Exit.succeed(NOTHING_FOUND), (found) => {
      // A release that stored the snapshots of a sworm in memory has left the state in the row, so no dead node is needed.
      const waitsInVain = found._tag === "Wait" && found.cutOffNodes !== undefined && this.#isUsable(request, row) &&
        keepersOfMissingState(slot.view, [row]).length === 0
      if (waitsInVain) return fromRow()
      if (found._tag !== "Found") return Exit.succeed(found)
      if (found.state === undefined && prepared === undefined && this.#isUsable(request, row)) return fromRow()
      const install: FoundState["install"] = (process, claim, from) => {
        process.snapshots!.row!.advance(base)
        return found.install?.(process, claim, from) ?? claim
      }
      return Exit.succeed({ ...found, install })
    })
  }

  /** Whether a row has a state of the registration that the failover continues. */
  #isUsable({ slot: { view }, spec }: RestoreRequest, row: ProcessRow | undefined): row is ProcessRow {
    if (row?.type !== spec.type) return false
    const registrations = registrationsOf(view.claims)
    // The registry may no longer know of the deletion of an earlier life.
    const isEarlierLife = isTransactional(row.head) && !sharesRegistration(row, registrations) &&
      row.epoch < highestLifeNumber(registrations)
    // Only an explicit deletion invalidates a row, and not the late tombstone of an earlier registration.
    const isDeleted = isRowDeletedByTombstones(row, view) &&
      !view.claims.some(({ claim }) => claim.continuity === row.continuity)
    return !isEarlierLife && !isDeleted
  }

  #stateOf(request: RestoreRequest, row: ProcessRow | undefined): FoundState["state"] {
    const { core, pruner } = this.#parts
    const { slot, spec } = request
    const type = core.parts.processes.hosted(slot.sworm)?.types.get(spec.type)
    return type && this.#isUsable(request, row) ? stateOfRow(core, pruner, type, row, slot.view.claims) : undefined
  }

  /**
   * Completes the result of a search. A state that `reset` is about to discard as undecodable is copied aside first.
   */
  #found(
    request: RestoreRequest,
    read: ReadRow,
    state: FoundState["state"]
  ): Effect.Effect<Recovery, StoreRequestFailure> {
    if (request.discards !== "undecodable" || !isUndecodable(state)) {
      return Exit.succeed(this.#describe(request, read, state))
    }
    const { base, row } = read
    return Effect.map(backUpUndecodable(this.#parts.rows, request.slot, row), (key) => {
      if (key === undefined) return this.#describe(request, read, state)
      const undecodable =
        `${state.undecodable}. A copy of the stored state stays in the snapshot store, under the sworm "" and the name "${key}"`
      // The logs and collections are removed from the process's row, because they now belong to the copy.
      const head = { ...base.head, setAside: union(base.head.setAside, [key]), collections: NO_GENERATIONS }
      return this.#describe(request, { row, base: { ...base, logs: [], head } }, { ...state, undecodable })
    })
  }

  #describe({ discards, slot, spec }: RestoreRequest, { base, row }: ReadRow, state: FoundState["state"]): FoundState {
    const { core: { parts: { authority, isAlone, node } }, durable } = this.#parts
    const { claims } = slot.view
    const details = row && this.#newerDetails(slot, row)
    const isRestored = discards !== "all" && state !== undefined && !isUndecodable(state)
    // On a strict backend, the claim of a new life lists a snapshot before anything is stored.
    const isUnwritten = authority !== undefined && row !== undefined && isEmptyRow(row) &&
      sharesRegistration(row, registrationsOf(claims))
    return {
      _tag: "Found",
      state,
      claimFrom: (claim) => {
        const detailed = details === undefined ? claim : withDetails(claim, details, [])
        return isUnwritten ? withExtras(detailed, { replicas: undefined }) : detailed
      },
      // A reset keeps the timers of the row. The claim of a lost node may have earlier timers, which would make the
      // name's record overdue.
      timersOf: (claim) =>
        extrasOf(!isRestored || claim.extras?.timers.length ? withTimersOfRow(row, claim) : claim).timers,
      install: (process, claim, from) => {
        const { ancestry, row: cursor } = process.snapshots!
        cursor!.advance(base)
        // A wake, whose claim is released to this node, can't afford a round trip to rule out a late write. On gossip,
        // the previous instance may still be running, so one commit rules nothing out.
        if (authority !== undefined && from.successor !== node.section) cursor!.becomeExposed()
        if (!isRestored) {
          ancestry.recordMerge(withMergedStates([], includedStatesOf(isUnwritten ? [row] : [], claims)), true)
        }
        // A reset doesn't cancel a `stop`, because the caller may have received its response already.
        if (discards !== undefined && row !== undefined && hasFinalStop(row.state, spec)) process.image.markStopping()
        if (durable.isResumedBy(process, from)) process.noteUnaskedStart()
        // A process that wakes lists its snapshot now instead of at its first commit, which saves a write of its claim,
        // unless another instance may have replaced the row.
        const isListed = isRestored && claim.extras?.replicas?.epoch === LOST_REPLICAS.epoch &&
          (authority !== undefined || isAlone())
        const replicas = { ...LOST_REPLICAS, epoch: claim.epoch, after: ancestry.after }
        return isListed ? withExtras(claim, { replicas }) : claim
      }
    }
  }

  /**
   * Returns the metadata, groups and aliases from the stored row, unless the claim of the node that wrote the row is at
   * least as new. That claim may include changes that arrived while the store was unavailable.
   */
  #newerDetails({ name, sworm, view: { claims: [top] } }: NameSlot, row: ProcessRow): ClaimDetails | undefined {
    const { details } = row.head
    if (details === undefined || top === undefined || !sharesRegistration(row, top.claim.registrations)) {
      return undefined
    }
    const { replica } = this.#parts.core.parts.sections
    const isClaimCurrent = top.section === row.holder && top.claim.epoch === row.epoch && details.claimVersion > 0 &&
      replica.versionOf(top.section, nameKey(sworm, name)) >= details.claimVersion
    return isClaimCurrent ? undefined : details
  }
}
