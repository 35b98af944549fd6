/**
 * Stores the progress of each index's build in an item. The item is changed by compare-and-set, so any host can
 * continue a build.
 */
import { Effect, Schema } from "effect"
import { type DeclaredIndex, isProjection } from "../../model/hosted/declaredIndexes.ts"
import { ITEMS, type ItemWrite, type RangeEntry } from "../../model/rows/transactions.ts"
import { ALL_TICKETS, type Build, NO_BUILD } from "../../protocol/rules/builds.ts"
import { endOfPrefix } from "../collections/rules.ts"
import { indexesPrefix } from "./rules.ts"
import { upgradeStore } from "../migrations/upgradeStore.ts"
import type { RowStore } from "../store/rowStore.ts"
import { readTicketLog } from "../migrations/ticketLog.ts"
import type { StoreRequestFailure } from "../store/storeRequests.ts"

const BuildJson = Schema.fromJsonString(Schema.Struct({
  version: Schema.Int,
  generation: Schema.Int,
  tickets: Schema.Int,
  phase: Schema.Literals(["void", "entries", "rows", "names", "whole"]),
  from: Schema.String,
  failure: Schema.NullOr(Schema.String)
}))

const BUILD_KEY_PREFIX = "build of "
/** The maximum number of indexes that a sworm can ever have had. */
const MAX_BUILDS = 10_000

export const readItems = (
  { requests, store }: RowStore,
  from: string,
  to: string | undefined,
  limit: number,
  isReversed?: boolean
): Effect.Effect<ReadonlyArray<RangeEntry>, StoreRequestFailure> =>
  requests.run("read an index", () => store.range({ sworm: ITEMS, from, to, limit, isReversed }))

/** The builds of a sworm, by the prefix of their index. */
export const readBuilds = (
  rows: RowStore,
  sworm: string
): Effect.Effect<ReadonlyMap<string, Build>, StoreRequestFailure> => {
  const from = BUILD_KEY_PREFIX + indexesPrefix(sworm)
  const decode = ([key, bytes]: RangeEntry) =>
    [key.slice(BUILD_KEY_PREFIX.length), Schema.decodeSync(BuildJson)(new TextDecoder().decode(bytes))] as const
  return readItems(rows, from, endOfPrefix(from), MAX_BUILDS).pipe(
    Effect.flatMap((items) => rows.requests.decoded(`the indexes of "${sworm}"`, () => new Map(items.map(decode)))),
    Effect.flatMap((builds) =>
      upgradeStore(builds, {
        readTickets: rows.requests.run("read its tickets", readTicketLog),
        write: (...build) => writeBuild(rows, ...build)
      })
    )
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
  const data = new TextEncoder().encode(JSON.stringify({ ...build, tickets: ALL_TICKETS }))
  const place = {
    sworm: ITEMS,
    name: BUILD_KEY_PREFIX + prefix,
    version: build.version,
    id: rows.newId(),
    over: undefined
  }
  return Effect.flatMap(
    rows.requests.run("build an index", () => rows.store.commit({ ...place, data, items })),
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
