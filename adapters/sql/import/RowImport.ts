/**
 * Moves rows and items from an old store into a SQL store. A move reads the value, inserts it unless the database has
 * one, and then removes the original. Any node can repeat a move at any point, and nothing is lost:
 *
 * - The original is removed only after the database has the value, so one of the two stores always has it.
 * - A row is read only after its original is gone. The state of a process that is then deleted therefore can't return.
 * - The items of a row move before the row, so a row in the database is complete.
 */
import { Effect, Stream } from "effect"
import { Buffer } from "node:buffer"
import { randomUUID } from "node:crypto"
import { itemsOf, referencesOf } from "../../../src/durable/store/ownedItems.ts"
import { requireNoOtherRelease } from "../../../src/model/rows/heartbeatRenewals.ts"
import { HEARTBEAT_KEY } from "../../../src/model/rows/storeHeartbeat.ts"
import { ITEMS } from "../../../src/model/rows/transactions.ts"
import type { ProcessRow } from "../../../src/protocol/rules/rows.ts"
import { decodeRow } from "../../../src/protocol/wire/rows.ts"
import type { SnapshotStore } from "../../../src/SnapshotStore.ts"
import type { SnapshotStoreError } from "../../../src/SwormError.ts"
import { info, warn } from "../../../src/util/log.ts"
import { orUndefined } from "../../../src/util/orUndefined.ts"
import { isInRealTime } from "../../../src/util/pacing/scheduler.ts"
import type { Insert } from "./insertions.ts"
import type { OldSnapshotStore } from "./options.ts"

/** Concurrent moves share a transaction. */
export const MOVES_AT_ONCE = { concurrency: 32 } as const

export type ImportStep<A = void> = Effect.Effect<A, SnapshotStoreError>

const isDamaged = (error: SnapshotStoreError): boolean => error.isDamaged === true

const rowIn = (data: Uint8Array): ProcessRow | undefined => orUndefined(() => decodeRow(data))

export class RowImport {
  readonly #old: OldSnapshotStore
  readonly #store: SnapshotStore
  readonly #insert: Insert

  constructor(old: OldSnapshotStore, store: SnapshotStore, insert: Insert) {
    this.#old = old
    this.#store = store
    this.#insert = insert
  }

  /** Moves all values that the old store lists. Fails if an old node still uses that store. */
  readonly begin: ImportStep = Effect.gen({ self: this }, function* () {
    const old = this.#old
    // Other programs renew their heartbeat in real time, so a virtual clock can't wait for them.
    if (isInRealTime(yield* Effect.context<never>())) yield* requireNoOtherRelease(old)
    yield* old.remove(...HEARTBEAT_KEY)
    const count = yield* (old.keys ?? Stream.empty).pipe(
      Stream.mapEffect(([sworm, name]) => this.#moveListed(sworm, name), MOVES_AT_ONCE),
      Stream.filter((isMoved) => isMoved),
      Stream.runCount
    )
    if (count > 0) {
      yield* info(`Sworm has moved ${count} states from the store of the option importFrom to the database`)
    }
  })

  /** Returns the SQL store, with requests that first move the row that they concern. */
  get store(): SnapshotStore {
    const store = this.#store
    const afterMove = <A>(sworm: string, name: string, request: () => ImportStep<A>): ImportStep<A> =>
      sworm === ITEMS ? request() : Effect.flatMap(this.move(sworm, name), request)
    // Only a damaged original is left when a row is removed.
    const afterRemoval = (sworm: string, name: string, request: () => ImportStep): ImportStep =>
      sworm === ITEMS ? request() : Effect.flatMap(this.#old.remove(sworm, name), request)
    return {
      ...store,
      get: (sworm, name) => afterMove(sworm, name, () => store.get(sworm, name)),
      fence: (sworm, name, version) => afterMove(sworm, name, () => store.fence(sworm, name, version)),
      // If the move fails, the lookup omits the row, so that only the read of the row reports the failure.
      lookUp: (sworm, name, withRow) =>
        Effect.flatMap(
          withRow ? Effect.isSuccess(this.move(sworm, name)) : Effect.succeed(false),
          (isMoved) => store.lookUp(sworm, name, isMoved)
        ),
      // If the move fails, no first row is inserted, and the read of the row reports the failure.
      acquire: (acquisition) =>
        Effect.flatMap(
          Effect.isSuccess(this.move(acquisition.sworm, acquisition.name)),
          (isMoved) =>
            isMoved
              ? store.acquire(acquisition)
              : acquisition.first?.row === undefined
              ? store.acquire({ ...acquisition, withRow: false })
              : store.acquire({ ...acquisition, withRow: false, first: undefined })
        ),
      remove: (sworm, name) => afterRemoval(sworm, name, () => store.remove(sworm, name)),
      removeRow: (sworm, name, id) => afterRemoval(sworm, name, () => store.removeRow(sworm, name, id))
    }
  }

  /** Moves a row with its items. A damaged original is an error, unless the database has a row that replaces it. */
  move(sworm: string, name: string): ImportStep {
    return this.#old.get(sworm, name).pipe(
      Effect.flatMap((data) => data === undefined ? Effect.void : this.#moveRow(sworm, name, data, rowIn(data))),
      Effect.catchIf(
        isDamaged,
        (error) =>
          Effect.flatMap(this.#store.get(sworm, name), (row) => row === undefined ? Effect.fail(error) : Effect.void)
      )
    )
  }

  /**
   * Returns whether a row has moved. A listed value that is no row stays, because the old store may also have values of
   * other owners.
   */
  #moveListed(sworm: string, name: string): ImportStep<boolean> {
    const moved = sworm === ITEMS
      ? Effect.as(this.#moveItem(name), false)
      : Effect.flatMap(this.#old.get(sworm, name), (data) => {
        const row = data && rowIn(data)
        return row === undefined ? Effect.succeed(false) : Effect.as(this.#moveRow(sworm, name, data!, row), true)
      })
    return Effect.catchIf(
      moved,
      isDamaged,
      ({ detail }) => Effect.as(warn(`"${name}" of "${sworm}" can't be imported: ${detail}`), false)
    )
  }

  readonly #moveRow = Effect.fnUntraced(
    { self: this },
    function* (this: RowImport, sworm: string, name: string, data: Uint8Array, row: ProcessRow | undefined) {
      if (row !== undefined) {
        const readItem = (key: string) => Effect.flatMap(this.#moveItem(key), () => this.#store.get(ITEMS, key))
        const { keys } = yield* itemsOf(readItem, { sworm, name }, referencesOf({ sworm, name }, row))
        yield* Effect.forEach([...keys, ...row.head.garbage], (key) => this.#moveItem(key), MOVES_AT_ONCE)
      }
      yield* this.#moveValue(sworm, name, data, row?.head.version ? row.head : undefined)
    }
  )

  #moveItem(key: string): ImportStep {
    return Effect.flatMap(
      this.#old.get(ITEMS, key),
      (data) => data === undefined ? Effect.void : this.#moveValue(ITEMS, key, data, undefined)
    )
  }

  readonly #moveValue = Effect.fnUntraced({ self: this }, function* (this: RowImport, ...value: Parameters<Insert>) {
    const [sworm, name, data] = value
    if (!(yield* this.#insert(...value))) {
      const stored = yield* this.#store.get(sworm, name)
      const isSame = stored !== undefined && Buffer.compare(stored, data) === 0
      // If the original is gone by now, another node has moved it, and its process has continued since.
      if (!isSame && (yield* this.#old.get(sworm, name)) !== undefined) yield* this.#setAside(sworm, name, data)
    }
    yield* this.#old.remove(sworm, name)
  })

  /** Keeps an original whose process has run on the database without it, as on a node that lacks `importFrom`. */
  #setAside(sworm: string, name: string, data: Uint8Array): ImportStep {
    const key = `not imported ${randomUUID()}`
    return Effect.andThen(
      this.#store.put(ITEMS, key, data),
      warn(
        `"${name}" of "${sworm}" has different states in the database and in the store of the option importFrom. It ` +
          `continues from the database, where the other state stays under the sworm "" and the name "${key}". ` +
          "Give all nodes the same importFrom"
      )
    )
  }
}
