/**
 * Lists names for a client, one page at a time. A page and its `next` cursor contain only names that the client
 * may see.
 */
import { type Duration, Effect, Schema, Stream } from "effect"
import type { DurableEntry, DurableQuery } from "../../src/Registry.ts"
import { CallError, type Unavailable } from "../../src/SwormError.ts"
import { warn } from "../../src/util/log.ts"
import { millisOfOption } from "../../src/util/time/durations.ts"
import type { AnyExposed, ListQuery, NamePage } from "../remote/exposed.ts"

/** Selects the names of a process type that clients can list. */
export type ListFilter<Metadata> = Pick<DurableQuery<Metadata | undefined>, "group" | "where">

/** The method of a sworm's client that `listNames` uses, with erased types. */
export interface ListingSworm {
  readonly list: (query: DurableQuery) => Stream.Stream<DurableEntry, Unavailable>
}

const DEFAULT_PAGE_SIZE = 50
/**
 * How many names may be read to fill one page. The limit is needed because a client may be allowed to see very few
 * names.
 */
const MAX_NAMES_READ = 10_000

/** Returns one page of the names that match the query and that `isVisible` accepts. */
export const listNames = (
  sworm: ListingSworm,
  { list, type }: AnyExposed,
  { after, limit = DEFAULT_PAGE_SIZE, prefix }: ListQuery,
  isVisible: (name: string) => Effect.Effect<boolean, unknown>,
  { list: { group, where } = {}, timeout = "5 seconds" }: {
    readonly list?: ListFilter<unknown> | undefined
    readonly timeout?: Duration.Input | undefined
  }
): Effect.Effect<NamePage<unknown>, unknown> =>
  Effect.gen(function* () {
    const matchesSchema = typeof list === "boolean" ? () => false : Schema.is(list)
    const entries: Array<NamePage<unknown>["entries"][number]> = []
    let readCount = 0
    let isComplete = true
    const addEntry = Effect.fnUntraced(function* (entry: DurableEntry) {
      const { metadata, name } = entry
      const isListed = entry.type === type.name && (where?.(entry) ?? true) && (yield* isVisible(name))
      isComplete = !(isListed && entries.length === limit)
      if (isListed && isComplete) {
        entries.push(metadata !== undefined && matchesSchema(metadata) ? { name, metadata } : { name })
      }
      if (++readCount === MAX_NAMES_READ) isComplete = false
      return isComplete
    })
    const failListing = (reason: string) =>
      Effect.andThen(
        warn(`A client could not list the names of "${type.name}": ${reason}`),
        Effect.fail(new CallError({ name: prefix ?? "", code: "Timeout", detail: "" }))
      )
    const allEntries = Stream.catch(sworm.list({ after, group, prefix }), ({ message }) =>
      Stream.fromEffect(failListing(message)))
    yield* Effect.timeoutOrElse(Stream.runForEachWhile(allEntries, addEntry), {
      duration: millisOfOption("timeout", timeout),
      orElse: () =>
        Effect.sync(() => void (isComplete = false))
    })
    if (isComplete) return { entries }
    const next = entries.at(-1)?.name
    if (next !== undefined) return { entries, next }
    return yield* failListing(
      `none of the ${readCount} names that were read in time is for it. Narrow the list by a prefix or a group`
    )
  })
