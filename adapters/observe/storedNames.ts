/** The endpoint that lists and counts durable names, without waking their processes. */
import { Effect, Layer, Schema, Stream } from "effect"
import { HttpRouter } from "effect/http"
import { type DurableEntry, Registry, type StoredNames, type StoredQuery } from "../../src/Registry.ts"
import { inspectedMembership, nodeInternalsOf } from "../../src/services/inspection/nodeInternals.ts"
import type { Unavailable } from "../../src/SwormError.ts"
import type { StoredResponse } from "./responses.ts"
import { CountParameter, errorResponse, json, ShortText, withQuery } from "./routes.ts"
import { INVALID_METADATA_ADVICE, matchesFilter, parseFilter, type StoredFilter } from "./storedNameFilter.ts"

/** The maximum number of names that one request returns. */
export const MAX_LISTED = 200
/** The maximum number of names that one request examines for a filter or a count. */
export const MAX_EXAMINED = 10_000

const Query = Schema.Struct({
  sworm: ShortText,
  prefix: Schema.optionalKey(ShortText),
  group: Schema.optionalKey(ShortText),
  type: Schema.optionalKey(ShortText),
  metadata: Schema.optionalKey(Schema.String.check(Schema.isMaxLength(4096))),
  count: Schema.optionalKey(Schema.Literal("true")),
  after: Schema.optionalKey(ShortText),
  limit: Schema.optionalKey(CountParameter)
})

const toListedNames = (entries: ReadonlyArray<DurableEntry>): StoredResponse["names"] =>
  entries.map(({ names, ...entry }) => ({ ...entry, aliases: names.slice(1) }))

const listPage = (
  stored: StoredNames,
  sworm: string,
  query: StoredQuery,
  limit: number
): Effect.Effect<StoredResponse, Unavailable> =>
  Effect.map(stored.page(sworm, { ...query, limit }), (entries) => ({
    names: toListedNames(entries),
    next: entries.length < limit ? undefined : entries.at(-1)?.name
  }))

/** Lists up to `limit` names that pass the filter, or counts them. */
const search = Effect.fnUntraced(function* (
  entries: Stream.Stream<DurableEntry, Unavailable>,
  filter: StoredFilter,
  limit: number | "count"
): Effect.fn.Return<StoredResponse, Unavailable> {
  const matchingEntries: Array<DurableEntry> = []
  let [examinedCount, matchCount] = [0, 0]
  let next: string | undefined
  yield* Stream.runForEachWhile(entries, (entry) =>
    Effect.sync(() => {
      if (matchesFilter(entry, filter)) {
        matchCount++
        if (limit !== "count") matchingEntries.push(entry)
      }
      if (++examinedCount === MAX_EXAMINED || matchCount === limit) next = entry.name
      return next === undefined
    }))
  return { names: toListedNames(matchingEntries), count: limit === "count" ? matchCount : undefined, next }
})

/** Adds the route `/stored`. */
export const storedRoutes = Layer.effectDiscard(Effect.gen(function* () {
  const { add } = yield* HttpRouter.HttpRouter
  const nodeInternals = nodeInternalsOf(yield* inspectedMembership)
  const { stored } = yield* Registry
  yield* add(
    "GET",
    "/stored",
    withQuery(Query, ({ count, limit = 100, metadata, sworm, type, ...query }) => {
      const mayBeDurable = nodeInternals?.isDurable(sworm) === true || nodeInternals?.sworms().includes(sworm) !== true
      if (stored === undefined || !mayBeDurable) {
        return Effect.succeed(
          errorResponse(`no store keeps the names of "${sworm}": /names and "sworm ls" list all of them`, 404)
        )
      }
      const filter = parseFilter(type, metadata)
      if (filter === undefined) return Effect.succeed(errorResponse(`metadata: ${INVALID_METADATA_ADVICE}`))
      const pageSize = Math.min(Math.max(1, limit), MAX_LISTED)
      const response = (count ?? type ?? metadata) === undefined
        ? listPage(stored, sworm, query, pageSize)
        : search(stored.all(sworm, query), filter, count === undefined ? pageSize : "count")
      return Effect.match(response, { onFailure: ({ message }) => errorResponse(message, 503), onSuccess: json })
    })
  )
}))
