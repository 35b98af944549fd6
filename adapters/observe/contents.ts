/** The endpoint by which the page shows the stored state of a process, and one page of a collection. It wakes nothing. */
import { Effect, Schema, Stream } from "effect"
import type { StateReading } from "../../src/services/inspection/storedStates.ts"
import type { ContentsResponse } from "./responses.ts"
import { json, text, withQuery } from "./routes.ts"

const ENTRIES_PER_PAGE = 25

const ContentsQuery = Schema.Struct({
  sworm: text,
  name: text,
  collection: Schema.optionalKey(text),
  /** A key as JSON, since `1` and `"1"` are two keys. */
  after: Schema.optionalKey(Schema.fromJsonString(Schema.Union([Schema.String, Schema.Int])))
})

const read = Effect.fnUntraced(function* (
  states: StateReading,
  { after, collection: asked, name, sworm }: typeof ContentsQuery.Type
): Effect.fn.Return<ContentsResponse, string> {
  const { collections, entries, shown: { state, unreadable } } = yield* states.open(sworm, name)
  const collection = asked ?? collections[0]
  const found = collection === undefined
    ? []
    : yield* Stream.runCollect(Stream.take(entries(collection, after), ENTRIES_PER_PAGE + 1))
  const hasMore = found.length > ENTRIES_PER_PAGE
  return { state, unreadable, collections, collection, entries: found.slice(0, ENTRIES_PER_PAGE), hasMore }
})

/** Many processes have no stored state, so that is a regular response. */
export const contents = (states: StateReading) =>
  withQuery(
    ContentsQuery,
    (query) => Effect.match(read(states, query), { onFailure: (whyNot) => json({ whyNot }), onSuccess: json })
  )
