/** Reads who has a name from the store itself, whatever this node's mirror says. */
import { Effect } from "effect"
import { nodeOf } from "../../protocol/rules/ids.ts"
import { nameKey } from "../../protocol/wire/wire.ts"
import { type ProcessRef, Unavailable } from "../../SwormError.ts"
import { decodeName, type Layout, type NameRecord } from "./layout.ts"
import type { KeyLookups } from "./lookups.ts"
import type { Holder } from "../backend.ts"

const LOOKUP_STEP_MS = 50
const LOOKUP_TIMEOUT_MS = 10_000

interface HolderSource {
  readonly layout: Layout
  readonly lookups: KeyLookups
}

type Looked<A> = Effect.Effect<A, Unavailable>

const unavailable = (name: string, detail: string): Unavailable =>
  new Unavailable({ operation: `look up "${name}"`, detail })

const inTime = <A>(read: Looked<A>, name: string, why: string): Looked<A> => {
  const orElse = () => Effect.fail(unavailable(name, `${why} within ${LOOKUP_TIMEOUT_MS} ms`))
  return Effect.timeoutOrElse(read, { duration: LOOKUP_TIMEOUT_MS, orElse })
}

export const readHolder = ({ layout, lookups }: HolderSource, sworm: string, name: string): Looked<Holder> => {
  const read = (asked: string): Looked<Holder> =>
    lookups.look(layout.name(nameKey(sworm, asked))).pipe(
      Effect.mapError((error) => unavailable(name, error.message)),
      Effect.flatMap((kv) => {
        const record = kv === undefined ? undefined : decodeName(kv.value)
        if (record === undefined) return Effect.succeed(undefined)
        if (record._tag === "Alias") return read(record.of.slice(record.of.indexOf("\n") + 1))
        if (record.isNew) return Effect.succeed(undefined)
        return Effect.succeed(refOf(sworm, asked, record) ?? { waitsAt: record.epoch })
      })
    )
  return inTime(read(name), name, "no answer")
}

/** Like `readHolder`, but waits while the name is registered and nobody has it. */
export const awaitHolder = (source: HolderSource, sworm: string, name: string): Looked<ProcessRef | undefined> => {
  const orAgain = (found: Holder): Looked<ProcessRef | undefined> =>
    found !== undefined && "waitsAt" in found ? Effect.delay(loop, LOOKUP_STEP_MS) : Effect.succeed(found)
  const loop = Effect.flatMap(readHolder(source, sworm, name), orAgain)
  return inTime(loop, name, "it is registered, but no node took it over")
}

/** `undefined` for a name without an owner. */
export const refOf = (sworm: string, name: string, record: NameRecord): ProcessRef | undefined =>
  record._tag === "Alias" || record.holder === ""
    ? undefined
    : { sworm, name, node: nodeOf(record.holder), epoch: record.epoch }
