/** Reads stored states for operators: as JSON, without secrets, and without waking their processes. */
import { Effect, Stream } from "effect"
import { collectionsOf } from "../../model/hosted/declaredCollections.ts"
import type { Hosted, HostedType } from "../../model/hosted/hostedSworm.ts"
import type { SnapshotStore } from "../../SnapshotStore.ts"
import type { SnapshotStoreError } from "../../SwormError.ts"
import { unpackState } from "../../process/image/packedState.ts"
import { decodeKey, encodeKey, type EntryKey, keyAfter } from "../../durable/collections/rules.ts"
import { type LogValue, partKeysOf } from "../../protocol/rules/logs.ts"
import { payloadFingerprint } from "../../protocol/rules/payloadFingerprint.ts"
import type { ProcessRow } from "../../protocol/rules/rows.ts"
import { msgpack } from "../../protocol/wire/codec.ts"
import { readPart } from "../../model/rows/logParts.ts"
import { ITEMS } from "../../model/rows/transactions.ts"
import { entryMaskOf, mask, type MaskedValue } from "../../model/schemas/masking.ts"
import { collectionNamesInRow, findRow, scanEntries, type ScannedRow, scanRows } from "../../durable/store/storeScan.ts"
import type { InspectedParts } from "./inspectedParts.ts"
import { findSleepingName } from "./sleepingNames.ts"
import { orUndefined } from "../../util/orUndefined.ts"

export interface ShownState {
  readonly sworm: string
  readonly name: string
  readonly type: string
  /**
   * A fingerprint that changes with the state. It is computed from the masked state, so it reveals nothing about
   * secrets.
   */
  readonly revision: string
  readonly state: unknown
  readonly unreadable?: string | undefined
}

/**
 * One line of an export of stored states: a process's state, an entry of one of its collections, or an entry of one of
 * its logs.
 */
export type ExportLine =
  & { readonly name: string; readonly unreadable?: string | undefined }
  & (
    | { readonly type?: string | undefined; readonly state?: unknown }
    | { readonly collection: string; readonly key?: EntryKey; readonly value?: unknown }
    | { readonly log: string; readonly key: number; readonly value: string }
  )

/** A process's stored state, with the names of its collections and a function that reads their entries. */
export interface OpenedState {
  readonly shown: ShownState
  readonly collections: ReadonlyArray<string>
  readonly entries: (collection: string, after: EntryKey | undefined) => Stream.Stream<ExportLine, string>
}

export interface StateReading {
  readonly open: (sworm: string, name: string) => Effect.Effect<OpenedState, string>
  readonly get: (sworm: string, name: string) => Effect.Effect<ShownState, string>
  readonly export: (sworm: string, prefix: string | undefined) => Stream.Stream<ExportLine, string>
}

export const revisionOf = ({ continuity }: ProcessRow, { shown }: MaskedValue): string =>
  payloadFingerprint([continuity, shown])

/**
 * Unpacks the state from a process's row in the store, without decoding it by its schema. Also returns the
 * process's type.
 */
export const plainStateOf = (
  hosted: Hosted | undefined,
  row: ProcessRow | undefined
): Effect.Effect<{ readonly row: ProcessRow; readonly type: HostedType; readonly data: unknown }, string> => {
  const type = hosted?.types.get(row?.type ?? "")
  if (row !== undefined && type === undefined) return Effect.fail(`it is a "${row.type}", which this node doesn't host`)
  return Effect.try({
    try: () => ({ row: row!, type: type!, data: unpackState(row!.state) }),
    catch: () => "its snapshot is damaged: restore it from a backup, or reset it"
  })
}

export const NO_STATE = "the store has no state of this name in this sworm"

const entryLines = (
  store: SnapshotStore,
  sworm: string,
  { name, row }: ScannedRow,
  type: HostedType,
  collection: string,
  after?: EntryKey
) => {
  const codec = collectionsOf(type.declared).get(collection)?.codec
  if (codec === undefined) {
    return Stream.succeed<ExportLine>({ name, collection, unreadable: "this program doesn't declare it" })
  }
  const firstKey = after === undefined ? "" : keyAfter(encodeKey(after))
  return Stream.map(scanEntries(store, sworm, { name, row }, collection, firstKey), ([key, bytes]): ExportLine => {
    const { shown, unreadable } = orUndefined(() => mask(codec, msgpack.decode(bytes))) ??
      { shown: undefined, unreadable: "it is damaged" }
    return { name, collection, key: decodeKey(key), value: shown, unreadable }
  })
}

const logLines = (store: SnapshotStore, name: string, type: HostedType, [field, log]: [string, LogValue]) =>
  Stream.fromIterable(partKeysOf(log)).pipe(
    Stream.mapEffect((key) => readPart({ get: (part) => store.get(ITEMS, part) }, name, key)),
    Stream.concat(Stream.succeed(log.tail)),
    Stream.flattenIterable,
    Stream.map(entryMaskOf(type.state, field)),
    Stream.map((value, key): ExportLine => ({ name, log: field, key, value })),
    Stream.catchIf(
      ({ isDamaged }) => isDamaged === true,
      ({ detail }) => Stream.succeed<ExportLine>({ name, unreadable: detail })
    )
  )

const linesOf = (
  store: SnapshotStore,
  sworm: string,
  hosted: Hosted,
  { name, row }: ScannedRow
): Stream.Stream<ExportLine, SnapshotStoreError> =>
  Stream.unwrap(Effect.match(plainStateOf(hosted, row), {
    onFailure: (unreadable) => Stream.succeed<ExportLine>({ name, type: row?.type, unreadable }),
    onSuccess: ({ data, row, type }) => {
      const { logs, shown, unreadable } = mask(type.state, data)
      return Stream.flatten(Stream.fromIterable<Stream.Stream<ExportLine, SnapshotStoreError>>([
        Stream.succeed({ name, type: type.name, state: shown, unreadable }),
        ...collectionNamesInRow(row).map((collection) => entryLines(store, sworm, { name, row }, type, collection)),
        ...Object.entries(logs).map((log) => logLines(store, name, type, log))
      ]))
    }
  }))

export const makeStateReading = (engine: InspectedParts): StateReading => {
  const { core: { parts }, rows } = engine
  const sourceOf = (sworm: string) =>
    Effect.suspend(() => {
      const hosted = parts.processes.hosted(sworm)
      if (hosted === undefined) return Effect.fail(`use a node that hosts "${sworm}"`)
      return rows === undefined
        ? Effect.fail("this node has no snapshot store")
        : Effect.succeed({ hosted, store: rows.store })
    })
  const open: StateReading["open"] = Effect.fnUntraced(function* (sworm, nameOrAlias) {
    const { hosted, store } = yield* sourceOf(sworm)
    const name =
      (parts.directory.resolve(sworm, nameOrAlias) ?? (yield* findSleepingName(engine, sworm, nameOrAlias)))?.name ??
        nameOrAlias
    const scannedRow = yield* Effect.mapError(findRow(store, sworm, name), ({ message }) => message)
    if (scannedRow === undefined) return yield* Effect.fail(NO_STATE)
    const { data, row, type } = yield* plainStateOf(hosted, scannedRow.row)
    const masked = mask(type.state, data)
    const { shown: state, unreadable } = masked
    return {
      shown: { sworm, name, type: type.name, revision: revisionOf(row, masked), unreadable, state },
      collections: collectionNamesInRow(row),
      entries: (collection, after) =>
        Stream.mapError(entryLines(store, sworm, scannedRow, type, collection, after), ({ message }) => message)
    }
  })
  return {
    open,
    get: (sworm, name) => Effect.map(open(sworm, name), ({ shown }) => shown),
    export: (sworm, prefix) =>
      Stream.unwrap(Effect.map(sourceOf(sworm), ({ hosted, store }) =>
        scanRows(store, sworm, prefix).pipe(
          Stream.flatMap((scannedRow) => linesOf(store, sworm, hosted, scannedRow)),
          Stream.mapError(({ message }) => message)
        )))
  }
}
