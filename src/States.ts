/**
 * Reads stored states and collections without waking their processes. Use it for reports, or to check before a
 * deployment that a new version can decode your data. It needs only the `SnapshotStore`, not a node, and never writes.
 *
 * Each state is the result of a complete turn. Processes keep running during the scan, so different states may be from
 * different moments.
 *
 * @example
 * ```ts
 * import { Schema, Stream } from "effect"
 * import { Process, States, Sworm } from "@sworm/sworm"
 *
 * const Account = Process.make("Account", { state: Schema.Int, protocol: [] })
 * class Bank extends Sworm.Service<Bank>()("Bank", {
 *   processes: [Account],
 *   durable: true
 * }) {}
 *
 * export const total = Stream.runFold(
 *   States.stream(Bank, Account),
 *   () => 0,
 *   (sum, { state }) => sum + state
 * )
 * ```
 *
 * @module
 */
import type * as Process from "./Process.ts"
import * as Known from "./util/options/knownOptions.ts"
import { Effect, Option, Result, Stream } from "effect"
import { collectionsOf, declaredSworms, forwardingSworms } from "./model/hosted/declaredCollections.ts"
import type { HostedType } from "./model/hosted/hostedSworm.ts"
import { SnapshotStore } from "./SnapshotStore.ts"
import type { Collection, CollectionEntry } from "./Collection.ts"
import { InvalidInput, SnapshotStoreError } from "./SwormError.ts"
import { decodeKey } from "./durable/collections/rules.ts"
import { EntryCoder } from "./durable/collections/entryCoder.ts"
import { unreadableInRecords, unreadableInRow } from "./services/inspection/undecodableData.ts"
import {
  collectionNamesInRow,
  findRow,
  scanEntries,
  type ScannedRow,
  scanRows,
  scanSworms,
  stateIn
} from "./durable/store/storeScan.ts"
import { logWarning } from "./util/log.ts"
import { checkedOptions } from "./util/options/checks.ts"

/** The class of a sworm. */
export interface SwormClass {
  readonly key: string
  readonly receiver: (type: never) => unknown
}

/** The options of `States.stream` and `States.check`. */
export interface StatesOptions {
  /** Selects names that begin with this string. Default: all. */
  readonly prefix?: string | undefined
}

/** A stored state, with the name of its process. */
export interface NamedState<State> {
  readonly name: string
  readonly state: State
}

/** Stored data of a process that this program can't decode. `detail` describes the data. */
export interface UnreadableData {
  readonly name: string
  readonly collection?: string | undefined
  readonly key?: string | number | undefined
  readonly detail: string
}

/** The result of `States.check`: how much it has read, and what it could not decode. */
export interface CheckResult {
  /** The number of states that were checked. `entries` is the number of collection entries. */
  readonly states: number
  readonly entries: number
  readonly failures: number
  /** The first 1,000 failures. */
  readonly unreadable: ReadonlyArray<UnreadableData>
  /**
   * The keys of up to 100 other sworms in the store. This hint is present only if the store has no data of the checked
   * sworm, which is then either new or renamed. It doesn't count as a failure.
   */
  readonly otherSworms?: ReadonlyArray<string> | undefined
}

const MAX_LISTED_FAILURES = 1000
const MAX_LISTED_SWORMS = 100

const typeOf = ({ receiver }: SwormClass, name: string | undefined): HostedType | undefined =>
  declaredSworms().get(receiver)?.types.find((type) => type.name === name)

const unreadableError = ({ key }: SwormClass, name: string, why: string): SnapshotStoreError =>
  new SnapshotStoreError({
    detail: `"${name}" of "${key}" can't be read: ${why}. States.check lists all such names`,
    isDamaged: true
  })

const storeFor = (sworm: SwormClass, { name }: Process.Any): Effect.Effect<SnapshotStore, never, SnapshotStore> =>
  typeOf(sworm, name) === undefined
    ? Effect.die(new InvalidInput({ what: "process type", detail: `"${sworm.key}" has no "${name}"` }))
    : SnapshotStore

/** Streams the stored states of a process type, sorted by name. Fails at the first state that can't be decoded. */
export const stream = <T extends Process.Any>(
  sworm: SwormClass,
  type: T,
  options: StatesOptions = {}
): Stream.Stream<NamedState<T["state"]["Type"]>, SnapshotStoreError, SnapshotStore> =>
  Stream.unwrap(
    Effect.map(storeFor(sworm, type), (store) =>
      scanRows(store, sworm.key, checkedOptions("States.stream", Known.states, options).prefix).pipe(
        Stream.filter(({ row }) =>
          (row?.type ?? type.name) === type.name
        ),
        Stream.mapEffect(({ name, row }) =>
          Effect.fromResult(Result.mapBoth(stateIn(row, typeOf(sworm, type.name)), {
            onFailure: (why) => unreadableError(sworm, name, why),
            onSuccess: (state) => ({ name, state })
          }))
        )
      ))
  )

/**
 * Streams the entries of one process's collection, sorted by key. The stream is empty if the name is not registered,
 * and fails if the collection is cleared during the read.
 */
export const entries = <State, Key, Value>(
  sworm: SwormClass,
  collection: Collection<State, Key, Value>,
  name: string
): Stream.Stream<CollectionEntry<Key, Value>, SnapshotStoreError, SnapshotStore> =>
  Stream.unwrap(Effect.gen(function* () {
    const store = yield* storeFor(sworm, collection.type)
    const found = yield* findRow(store, sworm.key, name)
    if (found !== undefined && found.row === undefined) {
      return yield* unreadableError(sworm, name, "its snapshot is damaged")
    }
    const coder = new EntryCoder(collectionsOf(collection.type).get(collection.name)!)
    return found?.row?.type !== collection.type.name
      ? Stream.empty
      : Stream.mapEffect(scanEntries(store, sworm.key, found, collection.name), (entry) =>
        Effect.try({
          try: () => coder.entry(entry) as CollectionEntry<Key, Value>,
          catch: (error) => unreadableError(sworm, name, (error as Error).message)
        }))
  }))

/** Logs and returns the store's other sworms if the store has no data under a sworm's key. */
const renameHint = Effect.fnUntraced(function* (
  store: SnapshotStore,
  key: string
): Effect.fn.Return<Pick<CheckResult, "otherSworms">, SnapshotStoreError> {
  if (Option.contains(yield* Stream.runHead(scanSworms(store, key)), key)) return {}
  const otherSworms = yield* Stream.runCollect(Stream.take(scanSworms(store), MAX_LISTED_SWORMS))
  if (otherSworms.length === 0) return {}
  yield* logWarning(
    `The store has no data of the sworm "${key}", but it has data of "${otherSworms.join('", "')}". ` +
      "If you have renamed the sworm, pass its old key to Sworm.Service again, or its processes will start empty"
  )
  return { otherSworms }
})

/** Decodes the stored data of one sworm, calls `fail` for each failure, and returns how much it has read. */
const checkSworm = (
  store: SnapshotStore,
  sworm: SwormClass,
  prefix: string | undefined,
  fail: (failure: UnreadableData) => void
): Effect.Effect<Pick<CheckResult, "entries" | "states">, SnapshotStoreError> =>
  Effect.gen(function* () {
    const result = { states: 0, entries: 0 }
    const checkEntries = ({ name, row }: ScannedRow, type: HostedType, collection: string) => {
      const declared = collectionsOf(type.declared).get(collection)
      if (declared === undefined) {
        return Effect.sync(() => fail({ name, collection, detail: "this program doesn't declare it" }))
      }
      const coder = new EntryCoder(declared)
      return Stream.runForEach(scanEntries(store, sworm.key, { name, row }, collection), (entry) => {
        result.entries++
        return Effect.ignore(Effect.try({
          try: () => coder.entry(entry),
          catch: (error) => fail({ name, collection, key: decodeKey(entry[0]), detail: (error as Error).message })
        }))
      })
    }

    const checked = { ...declaredSworms().get(sworm.receiver)!, id: sworm.key, store }
    yield* Stream.runForEach(
      scanRows(store, sworm.key, prefix),
      Effect.fnUntraced(function* ({ name, row }) {
        result.states++
        for (const detail of yield* unreadableInRow(checked, { name, row })) fail({ name, detail })
        const type = typeOf(sworm, row?.type)
        if (type !== undefined) {
          yield* Effect.forEach(collectionNamesInRow(row!), (collectionName) =>
            checkEntries({ name, row }, type, collectionName))
        }
      })
    )
    yield* Stream.runForEach(unreadableInRecords(checked, prefix), (failure) =>
      Effect.sync(() => fail(failure)))
    return result
  })

/**
 * Decodes all stored data of a sworm with this program's schemas and versions, and lists the failures. Checks states,
 * collection entries, names, args, metadata, timers, pending sends, stored responses, and the messages in the inboxes
 * that the program has declared. If the store has no data of the sworm, the result and a warning name the store's
 * other sworms.
 */
export const check = (
  sworm: SwormClass,
  options: StatesOptions = {}
): Effect.Effect<CheckResult, SnapshotStoreError, SnapshotStore> =>
  Effect.gen(function* () {
    const store = yield* SnapshotStore
    const result = { failures: 0, unreadable: [] as Array<UnreadableData> }
    const fail = (failure: UnreadableData): void =>
      void (++result.failures <= MAX_LISTED_FAILURES && result.unreadable.push(failure))
    const { prefix } = checkedOptions("States.check", Known.states, options)
    const counts = yield* checkSworm(store, sworm, prefix, fail)
    for (const type of declaredSworms().get(sworm.receiver)?.types ?? []) {
      const inbox = forwardingSworms().get(type)
      if (inbox === undefined) continue
      yield* checkSworm(store, inbox, prefix, ({ detail, name }) => fail({ name, detail: `its inbox: ${detail}` }))
    }
    return { ...counts, ...result, ...counts.states === 0 && (yield* renameHint(store, sworm.key)) }
  })
