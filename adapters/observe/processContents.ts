/**
 * The endpoint that gives the dashboard the stored state of a process and one page of a collection. Reading them
 * doesn't wake a sleeping process.
 */
import { Effect, Schema, Stream } from "effect"
import type { StateReading } from "../../src/services/inspection/storedStates.ts"
import type { ContentsResponse } from "./responses.ts"
import { json, ShortText, withQuery } from "./routes.ts"

const ENTRIES_PER_PAGE = 25

const ContentsQuery = Schema.Struct({
  sworm: ShortText,
  name: ShortText,
  collection: Schema.optionalKey(ShortText),
  /** The key after which the page begins. It is encoded as JSON, since `1` and `"1"` are different keys. */
  after: Schema.optionalKey(Schema.fromJsonString(Schema.Union([Schema.String, Schema.Int])))
})

const readContents = Effect.fnUntraced(function* (
  states: StateReading,
  { after, collection: requestedCollection, name, sworm }: typeof ContentsQuery.Type
): Effect.fn.Return<ContentsResponse, string> {
  const { collections, entries, shown: { state, unreadable } } = yield* states.open(sworm, name)
  const collection = requestedCollection ?? collections[0]
  const fetchedEntries = collection === undefined
    ? []
    : yield* Stream.runCollect(Stream.take(entries(collection, after), ENTRIES_PER_PAGE + 1))
  const hasMore = fetchedEntries.length > ENTRIES_PER_PAGE
  return { state, unreadable, collections, collection, entries: fetchedEntries.slice(0, ENTRIES_PER_PAGE), hasMore }
})

/**
 * Handles `/contents`. Many processes have no stored state, so a missing state gets a regular response with the reason,
 * and no error status.
 */
export const contentsHandler = (states: StateReading) =>
  withQuery(
    ContentsQuery,
    (query) => Effect.match(readContents(states, query), { onFailure: (whyNot) => json({ whyNot }), onSuccess: json })
  )
