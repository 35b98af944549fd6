/**
 * Lets a process write safely to external storage. Each write carries the process's fencing token, and the storage
 * rejects writes from instances that have been replaced (Kleppmann, "How to do distributed locking", 2016).
 *
 * @example
 * ```ts
 * import { Effect, Schema } from "effect"
 * import { Rpc } from "effect/rpc"
 * import { Fenced, Process, Sworm } from "@sworm/sworm"
 *
 * const error = Schema.Union([Fenced.StaleToken, Fenced.FencedStoreError])
 *
 * const Account = Process.make("Account", {
 *   protocol: [
 *     Rpc.make("Deposit", {
 *       payload: { cents: Schema.Int },
 *       success: Schema.Int,
 *       error
 *     })
 *   ]
 * })
 *
 * class Accounts extends Sworm.Service<Accounts>()("Accounts", {
 *   processes: [Account]
 * }) {}
 *
 * export const AccountLayer = Accounts.toLayer(Account, {
 *   init: () => Effect.void,
 *   handlers: {
 *     Deposit: ({ cents }, self) =>
 *       Effect.gen(function* () {
 *         const balance = yield* Fenced.make(self, Schema.Int)
 *         return yield* balance.update((before = 0) => before + cents)
 *       })
 *   }
 * })
 * ```
 *
 * @module
 */
import { Context, Effect, Function, Layer, Schema, Semaphore } from "effect"
import { KeyValueStore } from "effect/persistence"
import { holderOf } from "./model/hosted/continuityOf.ts"
import { storageKey } from "./model/rows/storageKey.ts"
import { ambiguityError } from "./model/schemas/ambiguousUnions.ts"
import { plainSchema } from "./model/schemas/plainSchema.ts"
import type { FencingToken } from "./Process.ts"
import { SeenFencingTokens } from "./protocol/rules/seenFencingTokens.ts"
import { textOf } from "./protocol/wire/failureText.ts"
import { FencedStoreError, StaleToken } from "./SwormError.ts"
import { sharedByCopies } from "./util/sharedByCopies.ts"

export { FencedStoreError, StaleToken } from "./SwormError.ts"

/** A stored value, and the token it was written with. */
export interface Written {
  readonly token: FencingToken
  /** Plain data; `undefined` until something has been written. */
  readonly value?: unknown
}

/**
 * A store with a conditional write, which is a single statement in a database.
 *
 * The store must never lose a completed write, and a write must never reach the database after `write` has failed or
 * timed out. See docs/custom-backend.md#a-fenced-store.
 */
export interface FencedStore {
  readonly read: (key: string) => Effect.Effect<Written | undefined, FencedStoreError>
  /**
   * Stores the token and the value atomically if `mayReplace` allows it, and otherwise changes nothing. A write without
   * a value keeps the old value. Returns what is stored afterwards.
   *
   * `update` makes a write without a value to lock out earlier instances before it reads.
   */
  readonly write: (key: string, written: Written) => Effect.Effect<Written, FencedStoreError>
}

/** The service in which `Fenced.make` keeps its values. */
export const FencedStore: Context.Service<FencedStore, FencedStore> = Context.Service<FencedStore>("sworm/FencedStore")

/** Whether two tokens belong to the same instance of a process. @internal */
export const isSame = (a: FencingToken, b: FencingToken): boolean =>
  a.epoch === b.epoch && a.node === b.node && a.boot === b.boot

/**
 * Allows a write from a later epoch or from the same instance. If two instances have the same epoch, the first one to
 * write locks the other out.
 */
export const mayReplace = (token: FencingToken, before: FencingToken | undefined): boolean =>
  before === undefined || token.epoch > before.epoch || isSame(token, before)

/** The stored value after an allowed write. */
export const replaced = (written: Written, before: Written | undefined): Written =>
  written.value === undefined && before !== undefined ? { token: written.token, value: before.value } : written

/** A stored value of a process. */
export interface Fenced<A> {
  /** Reads the latest value, regardless of which instance wrote it. */
  readonly read: Effect.Effect<A | undefined, FencedStoreError>
  /**
   * Writes the value. Fails with `StaleToken` if a later instance has written or updated it, which means that this
   * instance has been replaced.
   *
   * Return that error to the caller and do nothing else: Sworm stops the stale instance as soon as the nodes can reach
   * each other. Don't crash, because the stale instance would restart with a higher epoch than its replacement. Don't
   * call `self.stop`, because that deletes the process.
   *
   * If the later instance has stopped and only this one remains, this instance takes a higher epoch and writes. It must
   * `read` first if the value has changed since it last used the value.
   */
  readonly write: (value: A) => Effect.Effect<void, StaleToken | FencedStoreError>
  /**
   * Reads, changes and writes the value, and returns the new value. No completed write is lost, because earlier
   * instances are locked out before the read and handlers run one at a time.
   */
  readonly update: (change: (before: A | undefined) => A) => Effect.Effect<A, StaleToken | FencedStoreError>
}

/** Returns the cache of the fencing tokens that a process has last read from or written to the store, by key. */
const seenTokensOf = /* @__PURE__ */ sharedByCopies(
  "seenTokensOf",
  () => Function.memoize((_holder: object) => new SeenFencingTokens<FencingToken | undefined>())
)

const toStoreError = <A, E>(effect: Effect.Effect<A, E>): Effect.Effect<A, FencedStoreError> =>
  Effect.mapError(effect, (error) => new FencedStoreError({ detail: textOf(error) }))

/** Creates a fenced value, stored under the process's sworm and name. Pass a `key` if the process has several values. */
export const make = <A>(
  self: { readonly sworm: string; readonly name: string; readonly token: FencingToken },
  schema: Schema.Codec<A, unknown>,
  key = ""
): Effect.Effect<Fenced<A>, never, FencedStore> =>
  Effect.map(FencedStore, (store) => {
    // `self.token` is not destructured here. Each write reads the token again, because the process's epoch may
    // increase.
    const { name, sworm } = self
    const storedKey = storageKey(sworm, name, key)
    const json = plainSchema(schema)
    const ambiguity = ambiguityError(`a fenced value of "${sworm}"`, [["value", json.ast]])
    if (ambiguity !== undefined) throw ambiguity
    const decode = (written: Written | undefined): Effect.Effect<A | undefined, FencedStoreError> =>
      written?.value === undefined
        ? Effect.succeed(undefined)
        : toStoreError(Schema.decodeUnknownEffect(json)(written.value))
    // `holderOf` returns `undefined` for a token that was copied or made by hand. Such a token has no cache of seen
    // tokens.
    const process = holderOf(self.token)
    const seenTokens = process && seenTokensOf()(process)
    const put = (written: Written): Effect.Effect<Written, StaleToken | FencedStoreError> =>
      Effect.flatMap(store.write(storedKey, written), (after) => {
        if (!isSame(after.token, written.token)) {
          return Effect.fail(new StaleToken({ name, token: written.token, newer: after.token }))
        }
        seenTokens?.note(key, after.token)
        return Effect.succeed(after)
      })
    /**
     * Runs a write. If the store rejects the write because it has a newer fencing token, raises this process's epoch
     * above that token and retries once. The retry happens only if `mayOverwrite` accepts the stored token, and no
     * other instance of the process exists.
     */
    const retryAtHigherEpoch = (
      attempt: (token: FencingToken) => Effect.Effect<Written, StaleToken | FencedStoreError>,
      mayOverwrite: (stored: FencingToken) => boolean
    ): Effect.Effect<Written, StaleToken | FencedStoreError> =>
      Effect.suspend(() => {
        const { token } = self
        return Effect.catchTag(attempt(token), "StaleToken", (rejection) => {
          const holder = holderOf(token)
          if (holder?.overtake === undefined || !mayOverwrite(rejection.newer)) return Effect.fail(rejection)
          return Effect.flatMap(
            holder.overtake(rejection.newer),
            (isEpochHigher) => isEpochHigher ? attempt(self.token) : Effect.fail(rejection)
          )
        })
      })
    const write = (token: FencingToken, value: A): Effect.Effect<Written, StaleToken | FencedStoreError> =>
      Effect.flatMap(toStoreError(Schema.encodeUnknownEffect(json)(value)), (encoded) => put({ token, value: encoded }))
    // `write` may replace a value with a newer fencing token only if this instance has last seen that very token in the
    // store. Otherwise `write` would overwrite a value from another instance that this instance has never read.
    const hasSeen = (stored: FencingToken): boolean =>
      seenTokens?.isCurrent(key, (last) => last !== undefined && isSame(last, stored)) === true
    return {
      read: Effect.flatMap(store.read(storedKey), (found) => {
        seenTokens?.note(key, found?.token)
        return decode(found)
      }),
      write: (value) => Effect.asVoid(retryAtHigherEpoch((token) => write(token, value), hasSeen)),
      update: (change) =>
        Effect.gen(function* () {
          const found = yield* store.read(storedKey)
          const hasOwnToken = found !== undefined && isSame(found.token, self.token)
          const before = hasOwnToken ? found : yield* retryAtHigherEpoch((token) => put({ token }), () => true)
          const after = change(yield* decode(before))
          // The new value is written with the token under which the old value was read, not with the current
          // `self.token`. If the epoch has increased since the read, the new token has not yet locked out earlier
          // instances, and could overwrite their writes.
          yield* write(before.token, after)
          return after
        })
    }
  })

/** Keeps values in this program's memory, for tests. */
export const layerMemory: Layer.Layer<FencedStore> = Layer.sync(FencedStore)(() => {
  const stored = new Map<string, Written>()
  return {
    read: (key) => Effect.sync(() => stored.get(key)),
    write: (key, written) =>
      Effect.sync(() => {
        const before = stored.get(key)
        if (before !== undefined && !mayReplace(written.token, before.token)) return before
        const after = replaced(written, before)
        stored.set(key, after)
        return after
      })
  }
})

const WrittenJson = Schema.fromJsonString(Schema.Struct({
  token: Schema.Struct({ epoch: Schema.Number, node: Schema.String, boot: Schema.Number }),
  value: Schema.optionalKey(Schema.Unknown)
}))

/**
 * Keeps values in a `KeyValueStore`. That interface has no conditional write, so fencing is atomic only among the nodes
 * within this program. If nodes run in several programs, use a database with conditional writes.
 */
export const layerKeyValueStore: Layer.Layer<FencedStore, never, KeyValueStore.KeyValueStore> = Layer.effect(
  FencedStore
)(
  Effect.gen(function* () {
    const store = yield* KeyValueStore.KeyValueStore
    const mutex = yield* Semaphore.make(1)
    const read = (key: string): Effect.Effect<Written | undefined, FencedStoreError> =>
      toStoreError(
        Effect.flatMap(store.get(key), (text) =>
          text === undefined ? Effect.succeed(undefined) : Schema.decodeUnknownEffect(WrittenJson)(text))
      )
    return {
      read,
      write: (key, written) =>
        mutex.withPermits(1)(Effect.gen(function* () {
          const before = yield* read(key)
          if (before !== undefined && !mayReplace(written.token, before.token)) return before
          const after = replaced(written, before)
          yield* toStoreError(
            Effect.flatMap(Schema.encodeUnknownEffect(WrittenJson)(after), (text) => store.set(key, text))
          )
          return after
        }))
    }
  })
)
