/** Reads who has a name from the store itself, whatever this node's mirror says. */
import { Effect } from "effect"
import { nodeOf } from "../../protocol/rules/ids.ts"
import { nameKey } from "../../protocol/wire/wire.ts"
import { type ProcessRef, Unavailable } from "../../SwormError.ts"
import { decodeName, type Layout, type NameRecord } from "./layout.ts"
import type { KeyLookups } from "./lookups.ts"

const LOOKUP_STEP_MS = 50
const LOOKUP_TIMEOUT_MS = 10_000

interface HolderSource {
  readonly layout: Layout
  readonly lookups: KeyLookups
}

/** Who has a name, or the epoch of a name that waits for a node. */
type ReadHolder = Effect.Effect<ProcessRef | { readonly waitsAt: number } | undefined, Unavailable>

export const readHolder = ({ layout, lookups }: HolderSource, sworm: string, name: string): ReadHolder => {
  const operation = `look up "${name}"`
  const read = (asked: string): ReadHolder =>
    lookups.look(layout.name(nameKey(sworm, asked))).pipe(
      Effect.mapError((error) => new Unavailable({ operation, detail: error.message })),
      Effect.flatMap((kv) => {
        const record = kv === undefined ? undefined : decodeName(kv.value)
        if (record === undefined) return Effect.succeed(undefined)
        if (record._tag === "Alias") return read(record.of.slice(record.of.indexOf("\n") + 1))
        if (record.isNew) return Effect.succeed(undefined)
        return Effect.succeed(refOf(sworm, asked, record) ?? { waitsAt: record.epoch })
      })
    )
  return Effect.timeoutOrElse(read(name), {
    duration: LOOKUP_TIMEOUT_MS,
    orElse: () => Effect.fail(new Unavailable({ operation, detail: `no answer within ${LOOKUP_TIMEOUT_MS} ms` }))
  })
}

/** Like `readHolder`, but waits while the name is registered and nobody has it. */
export const awaitHolder = (
  source: HolderSource,
  sworm: string,
  name: string
): Effect.Effect<ProcessRef | undefined, Unavailable> => {
  const operation = `look up "${name}"`
  const loop: Effect.Effect<ProcessRef | undefined, Unavailable> = Effect.flatMap(
    readHolder(source, sworm, name),
    (found) =>
      found !== undefined && "waitsAt" in found
        ? Effect.andThen(Effect.sleep(LOOKUP_STEP_MS), loop)
        : Effect.succeed(found)
  )
  const detail = `it is registered, but no node took it over within ${LOOKUP_TIMEOUT_MS} ms`
  return Effect.timeoutOrElse(loop, {
    duration: LOOKUP_TIMEOUT_MS,
    orElse: () => Effect.fail(new Unavailable({ operation, detail }))
  })
}

/** `undefined` for a name without an owner. */
export const refOf = (sworm: string, name: string, record: NameRecord): ProcessRef | undefined =>
  record._tag === "Alias" || record.holder === ""
    ? undefined
    : { sworm, name, node: nodeOf(record.holder), epoch: record.epoch }
