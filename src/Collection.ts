/**
 * A collection is an ordered key-value map that belongs to one process and stays in the database. A turn writes only
 * the entries that it changes, and the process wakes and moves without loading any entries.
 *
 * A handler or a stream sees its own writes. Other code is more restricted:
 *
 * - **A handler with `Process.Reads`** can't write, and may see entries that are newer than the state that it has read.
 *   If the two must be consistent, omit `Process.Reads`.
 * - **`run`** reads in the same way. To write from `run`, use `Process.commit`.
 * - **`init` and `acquire`** can't read or write collections, because they don't receive `self`. Load the entries in
 *   the first handler that needs them, or in `run`.
 *
 * A read of an entry that isn't cached queries the database, and delays the next turn.
 *
 * @example
 * ```ts
 * import { Effect, Ref, Schema } from "effect"
 * import { Rpc } from "effect/rpc"
 * import { Collection, Process, Sworm } from "@sworm/sworm"
 *
 * const Chat = Process.make("Chat", {
 *   state: Schema.Int,
 *   protocol: [
 *     Rpc.make("Post", { payload: { text: Schema.String } }),
 *     Rpc.make("Latest", { success: Schema.Array(Schema.String) })
 *   ]
 * })
 * const messages = Collection.of(Chat, "messages", Schema.String, {
 *   keys: "integer"
 * })
 *
 * class Chats extends Sworm.Service<Chats>()("Chats", {
 *   processes: [Chat],
 *   durable: true
 * }) {}
 *
 * export const ChatLive = Chats.toLayer(Chat, {
 *   init: () => Effect.succeed(0),
 *   handlers: {
 *     Post: ({ text }, self) =>
 *       Effect.flatMap(
 *         Ref.updateAndGet(self.state, (n) => n + 1),
 *         (n) => messages.set(self, n, text)
 *       ),
 *     Latest: (_, self) =>
 *       Effect.map(
 *         messages.list(self, { reverse: true, limit: 50 }),
 *         ({ entries }) => entries.map(({ value }) => value)
 *       )
 *   }
 * })
 * ```
 *
 * @module
 */
import { Effect, Option, type Schema } from "effect"
import {
  type CollectionInternals,
  collectionsOf,
  type DeclaredCollection,
  type EntryAccess,
  type EntryScan
} from "./model/hosted/declaredCollections.ts"
import { internalsOf } from "./model/hosted/selfInternals.ts"
import { EntryCoder, InvalidEntryError } from "./durable/collections/entryCoder.ts"
import { versionedCodec } from "./model/schemas/versionedCodec.ts"
import type * as Process from "./Process.ts"
import { type EntryKey, keyAfter, MAX_PAGE_ENTRIES } from "./durable/collections/rules.ts"
import { InvalidInput } from "./SwormError.ts"
import * as Known from "./util/options/knownOptions.ts"
import { checkedOptions, optionsError } from "./util/options/checks.ts"
import type { VersionList } from "./Versions.ts"

/** The `self` of a handler or of `run`. */
export type CollectionOwner<State> = Pick<Process.Self<State>, "name" | "state" | "stop">

/** The options of `Collection.of`. */
export interface CollectionOptions<Keys extends "text" | "integer" = "text" | "integer", Value = unknown> {
  /** The type of the keys: strings of at most 512 bytes, sorted in UTF-8 byte order, or safe integers. Default `"text"`. */
  readonly keys?: Keys | undefined
  /** The versions of the values' schema, with their migrations. Default: none. */
  readonly versions?: VersionList<Value> | undefined
}

/** Selects a range of a collection's keys. */
export interface KeyBounds<Key = string | number> {
  /** Selects keys that begin with this string. Default: all. */
  readonly prefix?: (Key & string) | undefined
  /** Selects keys greater than this key. Default: all. */
  readonly after?: Key | undefined
  /** Selects keys less than this key. Default: all. */
  readonly before?: Key | undefined
}

/** Selects one page of a range of keys. */
export interface ListOptions<Key = string | number> extends KeyBounds<Key> {
  /** Whether the highest key comes first. Default `false`. */
  readonly reverse?: boolean | undefined
  /** The maximum number of entries, from 1 to 1,000. Default 100. */
  readonly limit?: number | undefined
}

/** A key of a collection, with its value. */
export interface CollectionEntry<Key, Value> {
  readonly key: Key
  readonly value: Value
}

/** The entries that one `list` returns, and the options that read the next page. */
export interface CollectionPage<Key, Value> {
  readonly entries: ReadonlyArray<CollectionEntry<Key, Value>>
  /** The options for the next page; `undefined` on the last page. */
  readonly next: ListOptions<Key> | undefined
}

/**
 * The operations on a collection. Writes are part of the current turn, so make them in a handler, in a handler's
 * stream, or in `Process.commit`. If the database is unavailable or a limit is exceeded, the turn is rolled back and
 * the caller receives a `CallError` with one of these codes:
 *
 * - `StoreUnavailable`: the store didn't respond to a read.
 * - `Encoding`: a key, a value, a page or the writes of one turn exceed their limit, a value doesn't match its schema,
 *   or a result above 1 MiB would exhaust the node's memory.
 * - `Stopped`: the collection was cleared between two pages.
 *
 * If the turn was handling a timer or a send, Sworm retries the turn when the database is available again. `run` and
 * forked fibers have no caller to report to. They wait while the store is unavailable, and die on any other error. In
 * the `stop` hook, every error is a defect.
 */
export interface Collection<State, Key, Value> {
  readonly type: Process.Any
  readonly name: string
  readonly get: (self: CollectionOwner<State>, key: Key) => Effect.Effect<Option.Option<Value>>
  /** Reads the values of up to 1,000 keys. */
  readonly getAll: (
    self: CollectionOwner<State>,
    keys: ReadonlyArray<Key>
  ) => Effect.Effect<ReadonlyArray<Option.Option<Value>>>
  readonly list: (self: CollectionOwner<State>, options?: ListOptions<Key>) => Effect.Effect<CollectionPage<Key, Value>>
  /** Sets the value of a key. A value can be up to 128 KiB. */
  readonly set: (self: CollectionOwner<State>, key: Key, value: Value) => Effect.Effect<void>
  readonly remove: (self: CollectionOwner<State>, key: Key) => Effect.Effect<void>
  /**
   * Removes all entries, in constant time. A node reclaims their disk space later.
   *
   * A single read returns the entries from either before or after a turn that calls `clear`, never a mixture. If that
   * turn falls between two pages of a scan, Sworm runs a handler with `Process.Reads` again, up to ten times. A scan in
   * a stream, in `run` or through `States.entries` fails instead.
   */
  readonly clear: (self: CollectionOwner<State>) => Effect.Effect<void>
}

/** A collection as `of` returns it, with the operations on ranges of keys. */
export interface RangedCollection<State, Key, Value> extends Collection<State, Key, Value> {
  /** Counts entries by reading them, 1,000 at a time. */
  readonly count: (self: CollectionOwner<State>, range?: KeyBounds<Key>) => Effect.Effect<number>
  /**
   * Removes the entries that `list` would return, which are at most `limit`. In the result, `hasMore` says whether
   * entries remain in the range.
   */
  readonly removeRange: (
    self: CollectionOwner<State>,
    options: ListOptions<Key>
  ) => Effect.Effect<{ readonly removed: number; readonly hasMore: boolean }>
}

/** Counts the entries of the collection `name` within a range of keys, by reading them page by page. */
const count = Effect.fnUntraced(function* (access: EntryAccess, name: string, range: ReturnType<EntryCoder["range"]>) {
  const scan: EntryScan = {}
  for (let total = 0, { from } = range;; total += MAX_PAGE_ENTRIES) {
    const page = yield* access.list(name, { from, to: range.to, limit: MAX_PAGE_ENTRIES }, scan)
    if (page.length < MAX_PAGE_ENTRIES) return total + page.length
    from = keyAfter(page.at(-1)![0])
  }
})

/**
 * Declares a collection for a process type that has a state. The sworm must have `durable: true`, or its layer dies.
 * Throws `InvalidInput` if the type already has a collection with this name.
 */
export const of = <T extends Process.Any, S extends Schema.Top, const Keys extends "text" | "integer" = "text">(
  type: T,
  name: string,
  schema: S,
  options: CollectionOptions<Keys, S["Type"]> = {}
): RangedCollection<T["state"]["Type"], Keys extends "integer" ? number : string, S["Type"]> => {
  const what = `collection "${name}" of "${type.name}"`
  checkedOptions(what, { ...Known.collection, keys: { words: ["text", "integer"] } }, options)
  if (!/^\P{Cc}{1,100}$/u.test(name)) {
    throw new InvalidInput({ what, detail: "name it by 1 to 100 printable characters" })
  }
  if (collectionsOf(type).has(name)) {
    throw new InvalidInput({ what, detail: "it is declared twice: declare it once, and share that" })
  }
  const declared: DeclaredCollection = { codec: versionedCodec(schema, options.versions), keys: options.keys ?? "text" }
  collectionsOf(type).set(name, declared)
  const coder = new EntryCoder(declared)
  const scans = new WeakMap<ListOptions, EntryScan>()

  /**
   * Runs an operation whose encoding or decoding may throw. Such an error is not passed to the handler, and rolls the
   * turn back.
   */
  const withEntries = <A>(self: object, use: (entries: EntryAccess) => Effect.Effect<A>): Effect.Effect<A> => {
    const { entries } = internalsOf(self) as CollectionInternals
    return Effect.catchDefect(
      Effect.suspend(() =>
        entries.declared.get(name) === declared
          ? use(entries)
          : entries.reject(`"${name}" was declared for another process type`)
      ),
      (error) =>
        error instanceof InvalidEntryError
          ? entries.reject(`in ${declared.description ?? `"${name}"`}, ${error.message}`)
          : Effect.die(error)
    )
  }
  const getAll = (self: object, keys: ReadonlyArray<EntryKey>) =>
    withEntries(self, (entries) => {
      const decode = (bytes: Uint8Array | undefined, index: number) =>
        bytes === undefined ? Option.none() : Option.some(coder.decode(keys[index]!, bytes, entries))
      const read = entries.get(name, coder.keys(keys))
      return Effect.flatMap(read, (values) => entries.decode(values, (bytes) => bytes?.length ?? 0, decode))
    })
  const list = Effect.fnUntraced(function* (access: EntryAccess, listOptions: ListOptions) {
    const { limit, ...range } = coder.range(checkedOptions("list", Known.list, listOptions))
    const scan = { ...scans.get(listOptions) }
    const found = yield* access.list(name, { ...range, limit: limit + 1 }, scan)
    const page = found.slice(0, limit)
    const entries = yield* access.decode(
      page,
      ([, bytes]) => bytes.length,
      (stored) => coder.entry(stored, access)
    )
    const bound = listOptions.reverse === true ? "before" : "after"
    const next = found.length > limit ? { ...listOptions, [bound]: entries.at(-1)!.key } : undefined
    if (next !== undefined) scans.set(next, scan)
    return { entries, next }
  })
  const remove = (access: EntryAccess, encodedKey?: string): Effect.Effect<void> => {
    coder.noteRemoval(access, encodedKey)
    return access.write(name, encodedKey)
  }
  const removeRange = Effect.fnUntraced(function* (access: EntryAccess, listOptions: ListOptions) {
    if (Object(listOptions) !== listOptions) {
      return yield* access.reject("removeRange takes options, such as { before: key }")
    }
    const mistake = optionsError("removeRange", Known.list, listOptions)
    if (mistake !== undefined) return yield* access.reject(mistake.message)
    const { limit, ...range } = coder.range(listOptions)
    const found = yield* access.list(name, { ...range, limit: limit + 1 }, {})
    for (const [key] of found.slice(0, limit)) yield* remove(access, key)
    return { removed: Math.min(limit, found.length), hasMore: found.length > limit }
  })

  const collection: RangedCollection<unknown, EntryKey, unknown> = {
    type,
    name,
    getAll,
    get: (self, key) => Effect.map(getAll(self, [key]), ([found]) => found!),
    list: (self, listOptions = {}) => withEntries(self, (access) => list(access, listOptions)),
    set: (self, key, value) =>
      withEntries(self, (entries) => entries.write(name, coder.key(key), coder.encode(key, value, entries))),
    remove: (self, key) => withEntries(self, (entries) => remove(entries, coder.key(key))),
    count: (self, listOptions = {}) =>
      withEntries(
        self,
        (access) => count(access, name, coder.range(checkedOptions("count", Known.keyRange, listOptions)))
      ),
    removeRange: (self, listOptions) => withEntries(self, (access) => removeRange(access, listOptions)),
    clear: (self) => withEntries(self, remove)
  }
  return collection as never
}
