/** Lets a node that doesn't host a sworm query its indexes through a host, since only hosts know if a build is valid. */
import { Effect, Option, Stream } from "effect"
import { type BodyOf, Method, type ReplyOf } from "../../messaging/requests/table.ts"
import type { IndexReader, IndexScan } from "../../model/hosted/declaredIndexes.ts"
import type { Core } from "../../node/core.ts"
import type { Host } from "../../node/placement/hosts.ts"
import { QUICK_REQUEST_TIMEOUT_MS } from "../../node/retries.ts"
import { decodeIndexEntry, indexPrefix } from "./rules.ts"
import { IndexUnavailable } from "../../SwormError.ts"
import { StoreHosts } from "../names/storeHosts.ts"
import { type HostedIndex, scanAfter } from "./hostedIndex.ts"

/** A host counts for this long in one request, so that the count of a large index doesn't time out. */
const COUNT_SLICE_MS = QUICK_REQUEST_TIMEOUT_MS / 6

type IndexRequest = BodyOf<typeof Method.index>
type IndexReply = ReplyOf<typeof Method.index>
type QueryPart = Extract<IndexReply, { readonly ok: true }>

/** Both sides of the request `index`. */
export class RemoteQueries {
  readonly #core: Core
  readonly #indexesBySworm: ReadonlyMap<string, ReadonlyArray<HostedIndex>>
  readonly #storeHosts: StoreHosts

  constructor(core: Core, indexesBySworm: ReadonlyMap<string, ReadonlyArray<HostedIndex>>) {
    this.#core = core
    this.#indexesBySworm = indexesBySworm
    this.#storeHosts = new StoreHosts(core)
    core.parts.requests.answer(Method.index, (request) => this.#respond(request))
  }

  #respond(request: IndexRequest): Effect.Effect<IndexReply> {
    const { node, nowMs } = this.#core.parts
    const { from, isCount, isReversed, limit = Infinity, prefix, to } = request
    const hosted = this.#indexesBySworm.get(request.sworm)?.find(({ index }) => index.prefix === prefix)
    if (hosted === undefined) {
      const detail = `the host "${node.id}" lacks it. Deploy the index to the hosts first`
      return Effect.succeed({ ok: false, reason: "HostLacksIt", detail })
    }
    const [untilMs, withoutPrefix] = [nowMs() + COUNT_SLICE_MS, (entry: string) => entry.slice(prefix.length)]
    return hosted.pages({ from: prefix + from, to: prefix + to, isReversed, limit }).pipe(
      Stream.takeUntil(() => !isCount || nowMs() >= untilMs),
      Stream.runFold(
        (): QueryPart => ({ ok: true, count: 0, entries: [], cursor: undefined }),
        ({ count }, { entries, hasMore }): QueryPart => ({
          ok: true,
          count: count + entries.length,
          entries: isCount ? [] : entries.map(withoutPrefix),
          cursor: hasMore ? withoutPrefix(entries.at(-1)!) : undefined
        })
      ),
      Effect.catch(({ detail, reason }) =>
        Effect.succeed<IndexReply>(reason === "Store" ? detail : { ok: false, reason, detail })
      )
    )
  }

  /** A program may have both `layer` and `layerClient`, and a node can't send a request to itself. */
  #askOneOf(hosts: ReadonlyArray<Host>, request: IndexRequest): Effect.Effect<Exclude<IndexReply, string>, string> {
    return hosts.some(({ id }) => id === this.#core.parts.node.id)
      ? Effect.flatMap(
        this.#respond(request),
        (reply) => typeof reply === "string" ? Effect.fail(reply) : Effect.succeed(reply)
      )
      : this.#storeHosts.ask(hosts, Method.index, request)
  }

  #request(index: string, request: IndexRequest): Effect.Effect<QueryPart, IndexUnavailable> {
    const { sworm } = request
    const fail = (reason: IndexUnavailable["reason"], detail: string) =>
      Effect.fail(new IndexUnavailable({ sworm, index, reason, detail }))
    const hosts = this.#core.hosts.of(sworm)
    if (hosts.length === 0) return fail("Store", "no node hosts the sworm. Start a node with the sworm's layer")
    return Effect.matchEffect(this.#askOneOf(hosts, request), {
      onFailure: (detail) => fail("Store", detail),
      onSuccess: (reply) => reply.ok ? Effect.succeed(reply) : fail(reply.reason, reply.detail)
    })
  }

  /**
   * Sends an empty query to the host that builds an index, which makes that host notice a voided build. If the query is
   * lost, the host's periodic check does the same.
   */
  notifyBuilder(sworm: string, prefix: string): Effect.Effect<void> {
    const [builder] = this.#core.hosts.of(sworm).toSorted((a, b) => a.id < b.id ? -1 : 1)
    const query = { sworm, prefix, from: "", to: "", isReversed: false, limit: 1, isCount: true }
    return builder === undefined ? Effect.void : Effect.ignore(this.#askOneOf([builder], query))
  }

  readonly readerOf = (sworm: string, type: string, index: string): IndexReader => {
    const prefix = indexPrefix(sworm, type, index)
    const readParts = (first: IndexScan, isCount: boolean): Stream.Stream<QueryPart, IndexUnavailable> =>
      Stream.paginate(first, (scan) =>
        Effect.gen({ self: this }, function* () {
          yield* this.#core.initialSync.untilSyncedOrTimeout
          const limit = Number.isSafeInteger(scan.limit) ? scan.limit : undefined
          const part = yield* this.#request(index, { ...scan, sworm, prefix, limit, isCount })
          const next = Option.map(Option.fromUndefinedOr(part.cursor), (last) => scanAfter(scan, last, part.count))
          return [[part], next] as const
        }))
    return {
      // The host adds the prefix to the range, so a request can read nothing outside its index.
      prefix: "",
      find: (scan) =>
        Stream.flattenIterable(
          Stream.map(readParts(scan, false), ({ entries }) => entries.map((entry) => decodeIndexEntry("", entry)))
        ),
      count: (scan) => Stream.runSum(Stream.map(readParts(scan, true), ({ count }) => count))
    }
  }
}
