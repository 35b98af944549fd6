/**
 * Looks up names that no node knows in the store. A wake or a registration usually follows a lookup, so the result
 * and the process's row are kept for that step.
 */
import type { SnapshotStore } from "../../SnapshotStore.ts"
import { Effect, Exit } from "effect"
import type { StoredParts } from "../../model/rows/transactions.ts"
import type { Core } from "../../node/core.ts"
import type { NameSlot } from "../../node/directory/nameSlot.ts"
import type { Claim } from "../../protocol/rules/claims.ts"
import type { DurableName } from "../../protocol/rules/durableNames.ts"
import { haveRegistrationsEnded } from "../../protocol/rules/lives.ts"
import { PendingSet } from "../../util/concurrency/pendingSet.ts"
import { ReadAhead } from "../../util/concurrency/readAhead.ts"
import { SharedResult } from "../../util/concurrency/sharedResult.ts"
import type { RowPrefetch } from "./rowPrefetch.ts"
import type { RowStore } from "../store/rowStore.ts"
import type { DurableNames } from "./durableNames.ts"
import * as Fiberless from "../../util/effect/fiberless.ts"

export const SHUTTING_DOWN = "this node is shutting down"

/** A stored name whose process still exists. */
export interface Sleeping {
  readonly name: string
  readonly record: DurableName
  readonly claim: Claim
}

export interface LookUpResult extends Pick<StoredParts, "row"> {
  /** The record that is stored under the name itself, not under an alias. Its process may have been deleted. */
  readonly record: DurableName | undefined
  /** On a strict backend, returns whether no node has owned the name since the lookup began. */
  readonly wasVacant: (() => boolean) | undefined
  /** The process with that name or alias. */
  readonly found: Sleeping | undefined
}

/** Reads the records of unknown names, and keeps each result for the next step. */
export class NameLookups {
  readonly #core: Core
  readonly #durable: DurableNames
  readonly #prefetch: RowPrefetch
  readonly #rows: RowStore | undefined
  readonly #recentLookups: ReadAhead<SharedResult<LookUpResult, string>>
  readonly #running = new PendingSet<Fiberless.Interruptible>()

  constructor(core: Core, durable: DurableNames, prefetch: RowPrefetch, rows: RowStore | undefined) {
    this.#core = core
    this.#durable = durable
    this.#prefetch = prefetch
    this.#rows = rows
    this.#recentLookups = new ReadAhead(core.parts.nowMs)
  }

  /** Reads the record of a name or an alias, and keeps nothing. */
  find(sworm: string, name: string): Effect.Effect<Sleeping | undefined, string> {
    return Effect.map(Effect.suspend(() => this.#read(sworm, name)), ({ found }) => found)
  }

  /**
   * Begins to read a name's record, and its row if the process may start here. `isHere` means that it certainly would.
   * The read goes on even if nobody runs the returned effect.
   */
  begin(sworm: string, name: string, isHere: boolean): Effect.Effect<LookUpResult, string> {
    const result = new SharedResult<LookUpResult, string>()
    this.#recentLookups.put(sworm, name, result)
    const { lookUp } = this.#rows!.store
    const withRow = isHere || this.#prefetch.isHome(sworm, name)
    const load = (exit: Exit.Exit<LookUpResult, string>) =>
      this.#rows!.load({ sworm, name }, Exit.isSuccess(exit) ? exit.value.row : undefined)
    if (withRow) {
      this.#prefetch.put(
        sworm,
        name,
        Effect.suspend(() => Effect.flatMapEager(Effect.exit(result.await()), load))
      )
    }
    let forget: (() => void) | undefined = undefined
    const finish = (exit: Exit.Exit<LookUpResult, string>): void => {
      forget?.()
      result.complete(Exit.hasInterrupts(exit) ? Exit.fail(SHUTTING_DOWN) : exit)
    }
    const work = Fiberless.start(
      this.#core.parts.context,
      this.#read(sworm, name, lookUp, withRow),
      undefined,
      finish,
      undefined
    )
    if (work !== undefined) forget = this.#running.add(work)
    return result.await()
  }

  /** Interrupts the running lookups, when the node shuts down. */
  readonly close: Effect.Effect<void> = Effect.suspend(() =>
    Effect.forEach(this.#running.takeAll(), Fiberless.interrupt, { discard: true })
  )

  /** Begins a lookup for a name that is about to be registered here, unless one has just begun. */
  readAhead(sworm: string, name: string): void {
    if (!this.#recentLookups.has(sworm, name)) void this.begin(sworm, name, true)
  }

  /** Begins to read the row of a process that is about to wake here. */
  prefetchRow(sworm: string, name: string): void {
    this.#prefetch.begin(this.#rows!, sworm, name)
  }

  /** Returns the result of the lookup that has just begun for a name, if there is one. A result is returned only once. */
  takeRecent(sworm: string, name: string): Effect.Effect<LookUpResult, string> | undefined {
    return this.#recentLookups.take(sworm, name)?.await()
  }

  /** Drops what was read for a name whose process has started or been deleted since. */
  nameChanged({ first, name, sworm }: NameSlot): void {
    this.#recentLookups.take(sworm, name)
    for (const alias of first?.extras?.aliases ?? []) this.#recentLookups.take(sworm, alias)
    if (first?.mode !== "released") this.#prefetch.take(sworm, name)
  }

  #read(
    sworm: string,
    name: string,
    lookUp?: SnapshotStore["lookUp"],
    withRow = false
  ): Effect.Effect<LookUpResult, string> {
    const durable = this.#durable
    const wasVacant = this.#core.parts.authority?.watchVacancy?.(sworm, name)
    return Fiberless.flatMap(
      durable.find(sworm, name, lookUp, withRow),
      ({ aliased, own, row }) =>
        Effect.flatMapEager(durable.decode(own), (record) => {
          const sleeping = sleepingProcessOf(this.#core, sworm, name, record)
          const found = sleeping !== undefined || aliased === undefined ? Exit.succeed(sleeping) : Effect.mapEager(
            durable.decode(aliased),
            (other) => sleepingProcessOf(this.#core, sworm, aliased.name, other)
          )
          return Effect.mapEager(found, (found) => ({ record, wasVacant, found, row }))
        })
    )
  }
}

/**
 * Returns the sleeping process that a record describes, unless the record or this node's registry shows that the process
 * has been deleted.
 */
export const sleepingProcessOf = (
  { parts: { directory } }: Core,
  sworm: string,
  name: string,
  record: DurableName | undefined
): Sleeping | undefined => {
  const claim = record?.claim
  if (record === undefined || claim === undefined) return undefined
  return haveRegistrationsEnded(claim.registrations, directory.view(sworm, name).deletedIds)
    ? undefined
    : { name, record, claim }
}
