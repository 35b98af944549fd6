/** Reads the holder of a name directly from the store, bypassing this node's local copy of the store. */
import { Effect } from "effect"
import { nodeOf } from "../../protocol/rules/ids.ts"
import { nameKey } from "../../protocol/wire/wire.ts"
import { type ProcessRef, Unavailable } from "../../SwormError.ts"
import type { Holder } from "../backend.ts"
import { decodeName, type KeyLayout, type NameRecord } from "./keyLayout.ts"
import type { KeyLookups } from "./keyLookups.ts"
import type { KeyValue } from "./sharedStore.ts"

const LOOKUP_RETRY_MS = 50
const LOOKUP_TIMEOUT_MS = 10_000

interface HolderSource {
  readonly layout: KeyLayout
  readonly lookups: KeyLookups
}

type StoreLookup<A> = Effect.Effect<A, Unavailable>

const unavailable = (name: string, detail: string): Unavailable =>
  new Unavailable({ operation: `look up "${name}"`, detail })

const withLookupTimeout = <A>(read: StoreLookup<A>, name: string, why: string): StoreLookup<A> => {
  const orElse = () => Effect.fail(unavailable(name, `${why} within ${LOOKUP_TIMEOUT_MS} ms`))
  return Effect.timeoutOrElse(read, { duration: LOOKUP_TIMEOUT_MS, orElse })
}

/** Reads a key of the store. `name` describes it in errors. */
export const readKey = ({ lookups }: HolderSource, key: string, name: string): StoreLookup<KeyValue | undefined> =>
  withLookupTimeout(Effect.mapError(lookups.read(key), (error) => unavailable(name, error.message)), name, "no answer")

export const readHolder = ({ layout, lookups }: HolderSource, sworm: string, name: string): StoreLookup<Holder> => {
  const read = (nameOrAlias: string): StoreLookup<Holder> =>
    lookups.read(layout.name(nameKey(sworm, nameOrAlias))).pipe(
      Effect.mapError((error) => unavailable(name, error.message)),
      Effect.flatMap((kv) => {
        const record = kv === undefined ? undefined : decodeName(kv.value)
        if (record === undefined) return Effect.succeed(undefined)
        if (record._tag === "Alias") return read(record.of.slice(record.of.indexOf("\n") + 1))
        if (record.isNew) return Effect.succeed(undefined)
        return Effect.succeed(refOf(sworm, nameOrAlias, record) ?? { waitsAt: record.epoch })
      })
    )
  return withLookupTimeout(read(name), name, "no answer")
}

/**
 * Reads from the store which process holds a name. While the name is registered without a holder, the read is repeated.
 */
export const awaitHolder = (source: HolderSource, sworm: string, name: string): StoreLookup<ProcessRef | undefined> => {
  const retryIfWaiting = (found: Holder): StoreLookup<ProcessRef | undefined> =>
    found !== undefined && "waitsAt" in found ? Effect.delay(readUntilHeld, LOOKUP_RETRY_MS) : Effect.succeed(found)
  const readUntilHeld = Effect.flatMap(readHolder(source, sworm, name), retryIfWaiting)
  return withLookupTimeout(readUntilHeld, name, "it is registered, but no node took it over")
}

/** Converts a name's ownership record to a reference to its process. Returns `undefined` if the name has no owner. */
export const refOf = (sworm: string, name: string, record: NameRecord): ProcessRef | undefined =>
  record._tag === "Alias" || record.holder === ""
    ? undefined
    : { sworm, name, node: nodeOf(record.holder), epoch: record.epoch }
