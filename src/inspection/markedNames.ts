/**
 * Finds the names with the mark of stored sends, which nodes of earlier releases can't run. The registry has those in memory.
 * The store of names has the others among its due records, since a marked name is due from the moment of its write.
 */
import { Duration, Effect } from "effect"
import type { DurableNames } from "../durableNames/durableNames.ts"
import type { Core } from "../node/core.ts"
import { takesSends } from "../placement/earlierHosts.ts"
import { Method, type ReplyOf } from "../requests/table.ts"
import type { InspectedParts } from "./parts.ts"

const PAGE = 500
/** Limit of the due records that are read of one sworm. */
const MAX_RECORDS = 10_000
/** How far the clock of a node that has written a mark may be ahead. */
const AHEAD_MS = 60_000
const TIMEOUT_MS = 5000
/** Cache time: the store is searched once in this time, however many people ask. */
const FRESH_MS = 900

/** The marked names of a sworm with durable names. */
export interface MarkedNames {
  readonly sworm: string
  /** A lower bound: the search ends when it has found some. */
  readonly count: number
  readonly example?: string | undefined
  /** Why there may be marked names although none was found. */
  readonly doubt?: string | undefined
}

/** Marked names, or why the search has failed. */
type StoredMarks = ReplyOf<typeof Method.marked>

/** Returns the marked names of the first page of due records that has any. */
const searchStore = (
  { parts: { wallMs } }: Core,
  { access }: DurableNames,
  sworm: string
): Effect.Effect<StoredMarks> =>
  Effect.gen(function* () {
    const untilMs = Math.floor(wallMs()) + AHEAD_MS
    for (let after = { dueMs: -1, name: "" }, read = 0; read < MAX_RECORDS; read += PAGE) {
      const query = { after, untilMs, limit: PAGE }
      const page = yield* access.use("look for due names", (store) => store.due(sworm, query))
      const marked: Array<string> = []
      for (const stored of page) {
        const record = access.decode(stored)
        if (record === "undecodable") return `the record of "${stored.name}" can't be read`
        if (record.claim?.extras?.hasSends === true) marked.push(stored.name)
        after = { dueMs: stored.dueMs ?? 0, name: stored.name }
      }
      if (marked.length > 0 || page.length < PAGE) return { count: marked.length, example: marked[0] }
    }
    return `more than ${MAX_RECORDS} of its names are due, and only these were examined`
  }).pipe(Effect.catch(Effect.succeed))

/** Creates the search through all sworms with durable names that the cluster knows. Visitors find none. */
export const makeMarkedNames = ({ core, durable }: InspectedParts): Effect.Effect<ReadonlyArray<MarkedNames>> => {
  const { directory, isVisitor, requests, sections } = core.parts
  if (isVisitor) return Effect.succeed([])
  const here = (sworm: string): Effect.Effect<StoredMarks> =>
    durable.keeps(sworm) ? searchStore(core, durable, sworm) : Effect.succeed("a host has just stopped hosting it")
  requests.answer(Method.marked, here)

  const inStore = (sworm: string): Effect.Effect<StoredMarks> => {
    if (durable.keeps(sworm)) return here(sworm)
    const keeper = durable.keepers(sworm).find(({ section }) => takesSends(directory, sworm, section))
    return keeper === undefined ? Effect.succeed("no node of this release hosts it") : Effect.catch(
      requests.ask(keeper.id, Method.marked, sworm, TIMEOUT_MS),
      ({ detail }) => Effect.succeed(`"${keeper.id}" does not answer: ${detail}`)
    )
  }
  const find = (sworm: string): Effect.Effect<MarkedNames> => {
    const marked = directory.marked(sworm)
    const [example] = marked
    if (example !== undefined) return Effect.succeed({ sworm, count: marked.size, example })
    if (!sections.synced) return Effect.succeed({ sworm, count: 0, doubt: "this node has not joined its cluster" })
    // without a store of names, a strict backend has all names in the registry
    if (!directory.isStored(sworm)) return Effect.succeed({ sworm, count: 0 })
    return Effect.map(
      inStore(sworm),
      (found) => typeof found === "string" ? { sworm, count: 0, doubt: found } : { sworm, ...found }
    )
  }
  const isDurable = (sworm: string): boolean =>
    directory.isStored(sworm) || directory.marked(sworm).size > 0 ||
    core.hosts.of(sworm).some(({ section }) => takesSends(directory, sworm, section))
  const all = Effect.suspend(() => Effect.forEach(directory.sworms().filter(isDurable), find, { concurrency: 4 }))
  return Effect.runSync(Effect.cachedWithTTL(all, Duration.millis(FRESH_MS)))
}
