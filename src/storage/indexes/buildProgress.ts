/**
 * Stores the progress of each index's build in an item. The item is changed by compare-and-set, so any host can
 * continue a build.
 */
import { Effect, Schema } from "effect"
import { type DeclaredIndex, isProjection } from "../../model/hosted/declaredIndexes.ts"
import { ITEMS, type ItemWrite, type RangeEntry } from "../../model/rows/transactions.ts"
import { endOfPrefix } from "../../protocol/rules/collections.ts"
import { indexesPrefix } from "../../protocol/rules/indexes.ts"
import type { RowStore } from "../snapshots/rowStore.ts"
import type { StoreRequestFailure } from "../snapshots/storeRequests.ts"

export interface Build {
  readonly version: number
  /** The value of `version` when this build began, which distinguishes the build from earlier builds of the index. */
  readonly generation: number
  /**
   * How many of the tickets in the store's log (`storeIdentity.ts`) have been checked, and don't invalidate this build.
   */
  readonly tickets: number
  readonly phase: "void" | "entries" | "rows" | "names" | "whole"
  /** The entry or the name at which the phase continues. It is empty at the beginning of a phase. */
  readonly from: string
  /** A message that says which name blocks the build and why, or `null`. */
  readonly failure: string | null
}

const StoredBuild = Schema.fromJsonString(Schema.Struct({
  version: Schema.Int,
  generation: Schema.Int,
  tickets: Schema.Int,
  phase: Schema.Literals(["void", "entries", "rows", "names", "whole"]),
  from: Schema.String,
  failure: Schema.NullOr(Schema.String)
}))

export const NO_BUILD: Build = { version: 0, generation: 0, tickets: 0, phase: "void", from: "", failure: null }

const BUILD_KEY_PREFIX = "build of "
/** The maximum number of indexes that a sworm can ever have had. */
const MAX_BUILDS = 10_000

export const readItems = (
  { requests, transactions }: RowStore,
  from: string,
  to: string | undefined,
  limit: number,
  isReversed?: boolean
): Effect.Effect<ReadonlyArray<RangeEntry>, StoreRequestFailure> =>
  requests.run("read an index", () => transactions!.range({ sworm: ITEMS, from, to, limit, isReversed }))

/** The builds of a sworm, by the prefix of their index. */
export const readBuilds = (
  rows: RowStore,
  sworm: string
): Effect.Effect<ReadonlyMap<string, Build>, StoreRequestFailure> => {
  const from = BUILD_KEY_PREFIX + indexesPrefix(sworm)
  const decode = ([key, bytes]: RangeEntry) =>
    [key.slice(BUILD_KEY_PREFIX.length), Schema.decodeSync(StoredBuild)(new TextDecoder().decode(bytes))] as const
  return Effect.flatMap(
    readItems(rows, from, endOfPrefix(from), MAX_BUILDS),
    (items) => rows.requests.decoded(`the indexes of "${sworm}"`, () => new Map(items.map(decode)))
  )
}

/** Stores a build as its next version, together with `items`. Fails if another host has stored that version. */
export const writeBuild = (
  rows: RowStore,
  prefix: string,
  changedBuild: Build,
  items: ReadonlyArray<ItemWrite> = []
): Effect.Effect<Build, StoreRequestFailure> => {
  const build = { ...changedBuild, version: changedBuild.version + 1 }
  const data = new TextEncoder().encode(JSON.stringify(build))
  const place = {
    sworm: ITEMS,
    name: BUILD_KEY_PREFIX + prefix,
    version: build.version,
    id: rows.newId(),
    over: undefined
  }
  return Effect.flatMap(
    rows.requests.run("build an index", () => rows.transactions!.commit({ ...place, data, items })),
    (isStored) => isStored ? Effect.succeed(build) : Effect.fail({ detail: "another host builds the index" })
  )
}

export const failureOf = (index: DeclaredIndex, name: string, why: string): string =>
  `"${name}" can't be ${isProjection(index) ? "projected" : "indexed"}: ${why}`

export const invalidateBuild = (
  rows: RowStore,
  prefix: string,
  build: Build
): Effect.Effect<Build, StoreRequestFailure> =>
  build.phase === "void" ? Effect.succeed(build) : writeBuild(rows, prefix, { ...NO_BUILD, version: build.version })
