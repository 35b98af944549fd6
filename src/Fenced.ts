/**
 * Lets a process write to its own storage safely: each write carries the process's fencing token, and the storage
 * refuses writes of copies that have lost their name (Kleppmann, "How to do distributed locking", 2016).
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
import { textOf } from "./protocol/wire/failures.ts"
import type { FencingToken } from "./Process.ts"
import { plainSchema } from "./model/schemas/plainSchema.ts"
import { holderOf } from "./util/continuityOf.ts"
import { SeenTokens } from "./util/seenTokens.ts"
import { storageKey } from "./util/storageKey.ts"
import { FencedStoreError, StaleToken } from "./SwormError.ts"

export { FencedStoreError, StaleToken } from "./SwormError.ts"

/** A stored value, and the token it was written with. */
export interface Written {
  readonly token: FencingToken
  /** Plain data; `undefined` until something has been written. */
  readonly value?: unknown
}

/** A store with a conditional write, which is a single statement in a database. */
export interface FencedStore {
  readonly read: (key: string) => Effect.Effect<Written | undefined, FencedStoreError>
  /**
   * If `mayReplace` allows it, stores the token and the value in one atomic step; without a value, the old value stays.
   * Otherwise it changes nothing. Returns what is stored afterwards.
   */
  readonly write: (key: string, written: Written) => Effect.Effect<Written, FencedStoreError>
}

/** The service in which `Fenced.make` keeps its values. */
export const FencedStore: Context.Service<FencedStore, FencedStore> = Context.Service<FencedStore>("sworm/FencedStore")

/** Whether two tokens belong to the same copy of a process. @internal */
export const isSame = (a: FencingToken, b: FencingToken): boolean =>
  a.epoch === b.epoch && a.node === b.node && a.boot === b.boot

/**
 * True for a later epoch, or the same copy. Of two copies with the same epoch, the first to write keeps the other out.
 */
export const mayReplace = (token: FencingToken, before: FencingToken | undefined): boolean =>
  before === undefined || token.epoch > before.epoch || isSame(token, before)

/** The stored value after an allowed write. */
export const replaced = (written: Written, before: Written | undefined): Written =>
  written.value === undefined && before !== undefined ? { token: written.token, value: before.value } : written

/** A stored value of a process. */
export interface Fenced<A> {
  /** Reads the last value, whichever copy wrote it. */
  readonly read: Effect.Effect<A | undefined, FencedStoreError>
  /**
   * Writes the value. Fails with `StaleToken` if a later copy has written or updated: this one has lost its name.
   * Return that error to the caller and do nothing else; the runtime ends this copy as soon as the nodes see each
   * other. Don't let it crash, because it would restart above the other copy, and don't call `stop`, because that ends
   * the name.
   *
   * If that later copy has ended and this is the only one, it takes a higher epoch and writes. If the value has changed
   * since this copy last used it, it has to `read` it first.
   */
  readonly write: (value: A) => Effect.Effect<void, StaleToken | FencedStoreError>
  /**
   * Reads the value, changes it and writes it. Earlier copies are locked out before it reads, and handlers run one at a
   * time, so no completed write is lost. Returns what it wrote.
   */
  readonly update: (change: (before: A | undefined) => A) => Effect.Effect<A, StaleToken | FencedStoreError>
}

const seenBy = Function.memoize((_holder: object) => new SeenTokens<FencingToken | undefined>())

const failing = <A, E>(effect: Effect.Effect<A, E>): Effect.Effect<A, FencedStoreError> =>
  Effect.mapError(effect, (error) => new FencedStoreError({ detail: textOf(error) }))

/** A value of a process, under its sworm and name, and `key` where it has several. */
export const make = <A>(
  self: { readonly sworm: string; readonly name: string; readonly token: FencingToken },
  schema: Schema.Codec<A, unknown>,
  key = ""
): Effect.Effect<Fenced<A>, never, FencedStore> =>
  Effect.map(FencedStore, (store) => {
    // read with each write, since the epoch may rise
    const { name, sworm } = self
    const at = storageKey(sworm, name, key)
    const json = plainSchema(schema)
    const decode = (written: Written | undefined): Effect.Effect<A | undefined, FencedStoreError> =>
      written?.value === undefined
        ? Effect.succeed(undefined)
        : failing(Schema.decodeUnknownEffect(json)(written.value))
    // `undefined` for a token that belongs to no process
    const process = holderOf(self.token)
    const seen = process && seenBy(process)
    const put = (written: Written): Effect.Effect<Written, StaleToken | FencedStoreError> =>
      Effect.flatMap(store.write(at, written), (after) => {
        if (!isSame(after.token, written.token)) {
          return Effect.fail(new StaleToken({ name, token: written.token, newer: after.token }))
        }
        seen?.note(key, after.token)
        return Effect.succeed(after)
      })
    /** Repeats a refused write once, at a higher epoch, if this is the only copy and `isCurrent` accepts the stored token. */
    const orOvertaking = (
      attempt: (token: FencingToken) => Effect.Effect<Written, StaleToken | FencedStoreError>,
      isCurrent: (stored: FencingToken) => boolean
    ): Effect.Effect<Written, StaleToken | FencedStoreError> =>
      Effect.suspend(() => {
        const { token } = self
        return Effect.catchTag(attempt(token), "StaleToken", (refusal) => {
          const holder = holderOf(token)
          if (holder?.overtake === undefined || !isCurrent(refusal.newer)) return Effect.fail(refusal)
          return Effect.flatMap(
            holder.overtake(refusal.newer),
            (isAbove) => isAbove ? attempt(self.token) : Effect.fail(refusal)
          )
        })
      })
    const write = (token: FencingToken, value: A): Effect.Effect<Written, StaleToken | FencedStoreError> =>
      Effect.flatMap(failing(Schema.encodeUnknownEffect(json)(value)), (plain) => put({ token, value: plain }))
    // a value that rests on an earlier one would overwrite what the other copy has written since
    const hasSeen = (stored: FencingToken): boolean =>
      seen?.isCurrent(key, (last) => last !== undefined && isSame(last, stored)) === true
    return {
      read: Effect.flatMap(store.read(at), (found) => {
        seen?.note(key, found?.token)
        return decode(found)
      }),
      write: (value) => Effect.asVoid(orOvertaking((token) => write(token, value), hasSeen)),
      update: (change) =>
        Effect.gen(function* () {
          const found = yield* store.read(at)
          const isOurs = found !== undefined && isSame(found.token, self.token)
          const before = isOurs ? found : yield* orOvertaking((token) => put({ token }), () => true)
          const after = change(yield* decode(before))
          // with the same token: an epoch that rises in between has not locked out earlier copies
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
 * In a `KeyValueStore`, which has no conditional write: looking and writing are one step for the nodes of this program
 * only. For nodes in several programs take a database, and write with its own condition.
 */
export const layerKeyValueStore: Layer.Layer<FencedStore, never, KeyValueStore.KeyValueStore> = Layer.effect(
  FencedStore
)(
  Effect.gen(function* () {
    const store = yield* KeyValueStore.KeyValueStore
    const turn = yield* Semaphore.make(1)
    const read = (key: string): Effect.Effect<Written | undefined, FencedStoreError> =>
      failing(
        Effect.flatMap(store.get(key), (text) =>
          text === undefined ? Effect.succeed(undefined) : Schema.decodeUnknownEffect(WrittenJson)(text))
      )
    return {
      read,
      write: (key, written) =>
        turn.withPermits(1)(Effect.gen(function* () {
          const before = yield* read(key)
          if (before !== undefined && !mayReplace(written.token, before.token)) return before
          const after = replaced(written, before)
          yield* failing(Effect.flatMap(Schema.encodeUnknownEffect(WrittenJson)(after), (text) => store.set(key, text)))
          return after
        }))
    }
  })
)
