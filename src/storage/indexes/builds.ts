/** The item of each index that says how far it is built. It is changed by compare-and-set, so any host can continue a build. */
import { Effect, Schema } from "effect"
import { ITEMS, type ItemWrite, type RangeEntry } from "../../model/rows/transactions.ts"
import { endOfPrefix } from "../../protocol/rules/collections.ts"
import { indexesPrefix } from "../../protocol/rules/indexes.ts"
import type { RowStore } from "../snapshots/rowStore.ts"
import type { Unstored } from "../snapshots/storeRequests.ts"

export interface Build {
  readonly version: number
  /** The version at which this build has begun. */
  readonly generation: number
  /** The number of the store's tickets that are known not to void it. */
  readonly tickets: number
  readonly phase: "void" | "entries" | "rows" | "names" | "whole"
  /** The entry or the name at which the phase continues; empty at its beginning. */
  readonly from: string
  /** Which name holds up the build, and why. */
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

const BUILD = "build of "
/** Limit of the indexes that a sworm has ever had. */
const MAX_BUILDS = 10_000

export const readItems = (
  { requests, transactions }: RowStore,
  from: string,
  to: string | undefined,
  limit: number,
  isReversed?: boolean
): Effect.Effect<ReadonlyArray<RangeEntry>, Unstored> =>
  requests.run("read an index", () => transactions!.range({ sworm: ITEMS, from, to, limit, isReversed }))

/** The builds of a sworm, by the prefix of their index. */
export const readBuilds = (rows: RowStore, sworm: string): Effect.Effect<ReadonlyMap<string, Build>, Unstored> => {
  const from = BUILD + indexesPrefix(sworm)
  const decode = ([key, bytes]: RangeEntry) =>
    [key.slice(BUILD.length), Schema.decodeSync(StoredBuild)(new TextDecoder().decode(bytes))] as const
  return Effect.flatMap(
    readItems(rows, from, endOfPrefix(from), MAX_BUILDS),
    (items) => rows.requests.decoded(`the indexes of "${sworm}"`, () => new Map(items.map(decode)))
  )
}

/** Stores a build as its next version, together with `items`. Fails if another host has stored that version. */
export const writeBuild = (
  rows: RowStore,
  prefix: string,
  changed: Build,
  items: ReadonlyArray<ItemWrite> = []
): Effect.Effect<Build, Unstored> => {
  const build = { ...changed, version: changed.version + 1 }
  const data = new TextEncoder().encode(JSON.stringify(build))
  const place = { sworm: ITEMS, name: BUILD + prefix, version: build.version, id: rows.newId(), over: undefined }
  return Effect.flatMap(
    rows.requests.run("build an index", () => rows.transactions!.commit({ ...place, data, items })),
    (isStored) => isStored ? Effect.succeed(build) : Effect.fail({ detail: "another host builds the index" })
  )
}

export const failureOf = (name: string, why: string): string => `"${name}" can't be indexed: ${why}`

export const voidBuild = (rows: RowStore, prefix: string, build: Build): Effect.Effect<Build, Unstored> =>
  build.phase === "void" ? Effect.succeed(build) : writeBuild(rows, prefix, { ...NO_BUILD, version: build.version })
