/**
 * Logs: lists of texts in a state that only grow, and are stored in parts. A turn that appends to one writes its last few
 * kilobytes, however long it is.
 *
 * @example
 * ```ts
 * import { Effect, Schema } from "effect"
 * import { Rpc } from "effect/rpc"
 * import { Log, Process, Sworm } from "@sworm/sworm"
 *
 * const Diary = Process.make("Diary", {
 *   state: Schema.Struct({ lines: Log.schema }),
 *   snapshot: "eachCall",
 *   protocol: [
 *     Rpc.make("Add", { payload: { line: Schema.String } }),
 *     Rpc.make("All", { success: Schema.Array(Schema.String), error: Schema.String })
 *   ]
 * })
 * const Lines = Log.of(Diary, "lines")
 *
 * class Diaries extends Sworm.Service<Diaries>()("Diaries", { processes: [Diary], names: "durable" }) {}
 *
 * export const DiaryLive = Diaries.toLayer(Diary, {
 *   init: () => Effect.succeed({ lines: Log.empty }),
 *   handlers: {
 *     Add: ({ line }, self) => Lines.append(self, [line]),
 *     All: (_, self) => Effect.mapError(Lines.read(self), ({ message }) => message)
 *   }
 * })
 * ```
 *
 * @module
 */
import { Effect, Option, Ref, Schema } from "effect"
import { type LoggingSelf, type LogParts, typesWithLogs } from "./hosted/ownCode.ts"
import * as Process from "./Process.ts"
import { clearedLog, EMPTY_LOG, fullParts, partKey, type PartsOfLog, withParts } from "./protocol/rules/logs.ts"
import { type CallError, InvalidInput, SnapshotStoreError } from "./SwormError.ts"

/** A log in a state. Its fields are Sworm's own: use the functions that `of` returns. */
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
  /** Adds entries. They are part of the state, and so of the turn: call it in a handler, or in `Process.commit`. */
  readonly append: (self: LogOwner<State>, entries: ReadonlyArray<string>) => Effect.Effect<void>
  /** Returns the entries from an index on. The entries since the previous turn come from memory, earlier ones may not. */
  readonly read: (self: LogOwner<State>, from?: number) => Effect.Effect<ReadonlyArray<string>, SnapshotStoreError>
  /**
   * Empties the log, and deletes its parts. It commits, so call it in `run`. The end of a name deletes them, too, but a
   * `reset` doesn't. After an error, call it again.
   */
  readonly clear: (self: LogOwner<State>) => Effect.Effect<void, CallError | SnapshotStoreError>
}

type LogFields<State> = { [Key in keyof State]: State[Key] extends Log ? Key : never }[keyof State] & string

const CONCURRENCY = { concurrency: 16 }

const asLogging = (self: object): LoggingSelf => self as LoggingSelf

const decodePart = Schema.decodeUnknownOption(Schema.fromJsonString(Schema.Array(Schema.String)))

const keysOf = (log: PartsOfLog): ReadonlyArray<string> =>
  Array.from({ length: log.parts }, (_, at) => partKey(log, at))

/** Stores the full parts of a log. If that fails, their entries stay in the state until the next time. */
const seal = (store: LogParts, log: Log): Effect.Effect<Log> => {
  const parts = fullParts(log)
  if (parts.length === 0) return Effect.succeed(log)
  const put = (part: ReadonlyArray<string>, at: number) =>
    store.put(partKey(log, log.parts + at), new TextEncoder().encode(JSON.stringify(part)))
  return Effect.match(Effect.forEach(parts, put, CONCURRENCY), {
    onFailure: () => log,
    onSuccess: () => withParts(log, parts)
  })
}

const readParts = (
  store: LogParts,
  name: string,
  log: Log
): Effect.Effect<ReadonlyArray<string>, SnapshotStoreError> => {
  const read = (key: string) =>
    Effect.flatMap(store.get(key), (bytes) => {
      const part = bytes === undefined ? Option.none() : decodePart(new TextDecoder().decode(bytes))
      if (Option.isSome(part)) return Effect.succeed(part.value)
      const detail = `the part "${key}" of a log of "${name}" is missing or damaged. Restore the store from a backup`
      return Effect.fail(new SnapshotStoreError({ detail, isDamaged: true }))
    })
  return Effect.map(Effect.forEach(keysOf(log), read, CONCURRENCY), (parts) => parts.flat())
}

/**
 * Declares a log: a field of a process type's state with the schema `Log.schema`. The type needs `snapshot: "eachCall"`, durable
 * names, a snapshot store with conditional writes, and no `resolveConflict`: the sworm's layer dies otherwise.
 */
export const of = <T extends Process.Any>(type: T, field: LogFields<T["state"]["Type"]>): LogOf<T["state"]["Type"]> => {
  type Self = LogOwner<T["state"]["Type"]>
  typesWithLogs.add(type.views)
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
        const { logParts, storedState } = asLogging(self)
        const before = get(self)
        const sealed = before === logIn(storedState) ? seal(logParts, before) : Effect.succeed(before)
        return Effect.flatMap(sealed, (after) => {
          // another fiber of the turn may have appended meanwhile
          const log = get(self) === before ? after : get(self)
          return set(self, { ...log, id: log.id || logParts.newId(), tail: [...log.tail, ...entries] })
        })
      }),
    read: (self, from = 0) =>
      Effect.suspend(() => {
        const log = get(self)
        if (from >= log.sealed) return Effect.succeed(log.tail.slice(from - log.sealed))
        const sealed = readParts(asLogging(self).logParts, self.name, log)
        return Effect.map(sealed, (entries) => [...entries, ...log.tail].slice(Math.max(0, from)))
      }),
    clear: Effect.fnUntraced(function* (self) {
      const emptied = Effect.suspend(() => {
        const log = clearedLog(get(self))
        return Effect.as(set(self, log), log.cleared)
      })
      const cleared = yield* Process.commit(self, emptied)
      if (cleared.length === 0) return
      yield* Effect.forEach(cleared.flatMap(keysOf), asLogging(self).logParts.remove, { ...CONCURRENCY, discard: true })
      const isLeft = (one: PartsOfLog): boolean => !cleared.some(({ id }) => id === one.id)
      yield* Process.commit(
        self,
        Effect.suspend(() => set(self, { ...get(self), cleared: get(self).cleared.filter(isLeft) }))
      )
    })
  }
}
