/**
 * A log is an append-only list of strings in a process's state, stored in segments. Appending writes only the last few
 * kilobytes, regardless of the log's length. Prefer a `Collection` for new data, but note that a collection can't read
 * the data of an existing log.
 *
 * Workflows keep their journals in logs.
 *
 * @example
 * ```ts
 * import { Effect, Schema } from "effect"
 * import { Rpc } from "effect/rpc"
 * import { Log, Process, Sworm } from "@sworm/sworm"
 *
 * const Diary = Process.make("Diary", {
 *   state: Schema.Struct({ lines: Log.schema }),
 *   protocol: [
 *     Rpc.make("Add", { payload: { line: Schema.String } }),
 *     Rpc.make("All", {
 *       success: Schema.Array(Schema.String),
 *       error: Schema.String
 *     })
 *   ]
 * })
 * const Lines = Log.of(Diary, "lines")
 *
 * class Diaries extends Sworm.Service<Diaries>()("Diaries", {
 *   processes: [Diary],
 *   durable: true
 * }) {}
 *
 * export const DiaryLive = Diaries.toLayer(Diary, {
 *   init: () => Effect.succeed({ lines: Log.empty }),
 *   handlers: {
 *     Add: ({ line }, self) => Lines.append(self, [line]),
 *     All: (_, self) =>
 *       Effect.mapError(Lines.read(self), ({ message }) => message)
 *   }
 * })
 * ```
 *
 * @module
 */
import { Effect, Ref, Schema } from "effect"
import { internalsOf, type LogParts, typesWithLogs } from "./model/hosted/selfInternals.ts"
import { readPart } from "./model/rows/logParts.ts"
import * as Process from "./Process.ts"
import {
  clearedLog,
  EMPTY_LOG,
  fullParts,
  partKey,
  partKeysOf,
  type PartsOfLog,
  withParts
} from "./protocol/rules/logs.ts"
import { type CallError, InvalidInput, type SnapshotStoreError } from "./SwormError.ts"
import { inGroups } from "./util/pacing/timeSlicing.ts"

/** A log within a state. Its fields are internal, so use the functions that `Log.of` returns. */
export interface Log {
  readonly id: string
  readonly parts: number
  readonly sealed: number
  readonly tail: ReadonlyArray<string>
  readonly cleared: ReadonlyArray<{ readonly id: string; readonly parts: number }>
}

const partsFields = { id: Schema.String, parts: Schema.Int }

/** The schema of a log, for a field of a state. */
export const schema: Schema.Codec<Log> = Schema.Struct({
  ...partsFields,
  sealed: Schema.Int,
  tail: Schema.Array(Schema.String),
  cleared: Schema.Array(Schema.Struct(partsFields))
})

/** A log without entries, for `init`. */
export const empty: Log = EMPTY_LOG

/** The number of entries. */
export const length = ({ sealed, tail }: Log): number => sealed + tail.length

/** The `self` of a handler or of `run`. */
export type LogOwner<State> = Pick<Process.Self<State>, "name" | "state" | "stop">

/** The operations on one log of a process type. */
export interface LogOf<State> {
  /**
   * Appends entries as part of the current turn. Call this in a handler or in `Process.commit`. Change other fields of
   * the state with `Ref.update`, because writing back a state that you read before the `append` loses the new entries.
   */
  readonly append: (self: LogOwner<State>, entries: ReadonlyArray<string>) => Effect.Effect<void>
  /**
   * Returns the entries starting at an index. Entries added since the previous turn come from memory, and earlier ones
   * may be read from the store.
   */
  readonly read: (self: LogOwner<State>, from?: number) => Effect.Effect<ReadonlyArray<string>, SnapshotStoreError>
  /**
   * Empties the log and deletes its segments. This function commits its own turn, so call it in `run`, and retry it
   * after an error. Deleting the process or using `dropState` also deletes the segments.
   */
  readonly clear: (self: LogOwner<State>) => Effect.Effect<void, CallError | SnapshotStoreError>
}

type LogFields<State> = { [Key in keyof State]: State[Key] extends Log ? Key : never }[keyof State] & string

const CONCURRENCY = { concurrency: 16 }
/**
 * How many parts of a log one request reads from the store. That is about 512 KiB, unless single entries are larger
 * than the usual size of a part.
 */
const PARTS_PER_REQUEST = 64

/**
 * Removes entries from the log's tail (its newest entries, which are in the state) if they have already been written to
 * the store as parts. `storedPartKeys` has the keys of the written parts.
 */
const withoutStoredEntries = (log: Log, storedPartKeys: ReadonlyArray<string>): Log =>
  storedPartKeys.length === 0
    ? log
    : withParts(log, fullParts(log).filter((_, index) => storedPartKeys.includes(partKey(log, log.parts + index))))

const readParts = Effect.fnUntraced(function* (store: LogParts, name: string, keys: ReadonlyArray<string>) {
  const found = yield* store.getMany(keys)
  const get: LogParts["get"] = (key) => found.has(key) ? Effect.succeed(found.get(key)) : store.get(key)
  return yield* Effect.forEach(keys, (key) => readPart({ get }, name, key), CONCURRENCY)
})

/**
 * Returns the entries of a log from the index `from` onwards. Reads the stored parts from the newest backwards, and
 * stops once the result reaches back to `from`.
 */
const readFrom = Effect.fnUntraced(function* (store: LogParts, name: string, log: Log, from: number) {
  let [entries, firstReadIndex, unreadPartCount] = [log.tail, log.sealed, log.parts]
  while (firstReadIndex > from && unreadPartCount > 0) {
    const count = Math.ceil((firstReadIndex - from) / firstReadIndex * unreadPartCount)
    unreadPartCount -= count
    const keys = Array.from({ length: count }, (_, index) => partKey(log, unreadPartCount + index))
    const groups = inGroups(keys, PARTS_PER_REQUEST)
    const found = (yield* Effect.forEach(groups, (group) => readParts(store, name, group))).flat(2)
    entries = found.concat(entries)
    firstReadIndex -= found.length
  }
  return entries.slice(from - firstReadIndex)
})

/**
 * Declares a log for a state field that has the schema `Log.schema`. The sworm must have `durable: true`, or
 * its layer dies.
 */
export const of = <T extends Process.Any>(type: T, field: LogFields<T["state"]["Type"]>): LogOf<T["state"]["Type"]> => {
  type Self = LogOwner<T["state"]["Type"]>
  typesWithLogs().add(type.views)
  const logIn = (state: unknown): Log | undefined => (state as Readonly<Record<string, Log>> | undefined)?.[field]
  const get = (self: Self): Log => logIn(Ref.getUnsafe(self.state))!
  const set = (self: Self, log: Log): Effect.Effect<void> =>
    Ref.update(self.state, (state) => ({ ...state as object, [field]: log }))
  return {
    append: (self, entries) =>
      Effect.suspend(() => {
        if (!Array.isArray(entries)) {
          return Effect.die(new InvalidInput({ what: "entries of a log", detail: "give an array of texts" }))
        }
        if (entries.length === 0) return Effect.void
        const { logParts, storedParts = [] } = internalsOf(self)
        const log = withoutStoredEntries(get(self), storedParts)
        return set(self, { ...log, id: log.id || logParts!.newId(), tail: [...log.tail, ...entries] })
      }),
    read: (self, from = 0) =>
      Effect.suspend(() => readFrom(internalsOf(self).logParts!, self.name, get(self), Math.max(0, from))),
    clear: Effect.fnUntraced(function* (self) {
      const emptyLog = Effect.suspend(() => {
        const log = clearedLog(get(self))
        return Effect.as(set(self, log), log.cleared)
      })
      const cleared = yield* Process.commit(self, emptyLog)
      if (cleared.length === 0) return
      yield* Effect.forEach(cleared.flatMap(partKeysOf), internalsOf(self).logParts!.remove, {
        ...CONCURRENCY,
        discard: true
      })
      const isStillStored = (parts: PartsOfLog): boolean => !cleared.some(({ id }) => id === parts.id)
      yield* Process.commit(
        self,
        Effect.suspend(() => set(self, { ...get(self), cleared: get(self).cleared.filter(isStillStored) }))
      )
    })
  }
}
