/** Lists stored names for a client, a page at a time. A page and its `next` have only names that the client may see. */
import { type Duration, Effect, Schema, Stream } from "effect"
import type { DurableEntry, DurableQuery } from "../../src/Registry.ts"
import { CallError, type Unavailable } from "../../src/SwormError.ts"
import { warn } from "../../src/util/log.ts"
import type { AnyExposed, ListQuery, NamePage } from "../remote/exposed.ts"

/** Selects the stored names of a process type that clients can list. */
export type ListFilter<Metadata> = Pick<DurableQuery<Metadata | undefined>, "group" | "where">

/** The method of a sworm's client that is used, with erased types. */
export interface ListingSworm {
  readonly stored: (query: DurableQuery) => Stream.Stream<DurableEntry, Unavailable>
}

const USUAL_LIMIT = 50
/** How many names are read for one page, of which a client may see few. */
const MAX_READ = 10_000

export const listNames = (
  sworm: ListingSworm,
  { list, type }: AnyExposed,
  { after, limit = USUAL_LIMIT, prefix }: ListQuery,
  isVisible: (name: string) => Effect.Effect<boolean, unknown>,
  { list: { group, where } = {}, timeout = "5 seconds" }: {
    readonly list?: ListFilter<unknown> | undefined
    readonly timeout?: Duration.Input | undefined
  }
): Effect.Effect<NamePage<unknown>, unknown> =>
  Effect.gen(function* () {
    const fits = typeof list === "boolean" ? () => false : Schema.is(list)
    const entries: Array<NamePage<unknown>["entries"][number]> = []
    let read = 0
    let isComplete = true
    const take = Effect.fnUntraced(function* (entry: DurableEntry) {
      const { metadata, name } = entry
      const isListed = entry.type === type.name && (where?.(entry) ?? true) && (yield* isVisible(name))
      isComplete = !(isListed && entries.length === limit)
      if (isListed && isComplete) entries.push(metadata !== undefined && fits(metadata) ? { name, metadata } : { name })
      if (++read === MAX_READ) isComplete = false
      return isComplete
    })
    const failed = (why: string) =>
      Effect.andThen(
        warn(`A client could not list the names of "${type.name}": ${why}`),
        Effect.fail(new CallError({ name: prefix ?? "", reason: "Timeout", detail: "" }))
      )
    const stored = Stream.catch(sworm.stored({ after, group, prefix }), ({ message }) =>
      Stream.fromEffect(failed(message)))
    yield* Effect.timeoutOrElse(Stream.runForEachWhile(stored, take), {
      duration: timeout,
      orElse: () =>
        Effect.sync(() => void (isComplete = false))
    })
    if (isComplete) return { entries }
    const next = entries.at(-1)?.name
    if (next !== undefined) return { entries, next }
    return yield* failed(
      `none of the ${read} names that were read in time is for it. Narrow the list by a prefix or a group`
    )
  })
