/**
 * Batches requests about single names. For a list of names, the first requests to each node are combined into one
 * request, whose response has an element for each name. After that each name continues as if it had sent its own
 * request.
 */
import { Effect, Exit } from "effect"
import { beginEach } from "../../util/pacing/beginEach.ts"
import { mapInSlices } from "../../util/pacing/timeSlicing.ts"
import type { NoResponse, Requests } from "./requests.ts"
import type { RequestKind } from "./table.ts"

/** A kind of request for one name, and the kind that batches it. */
export interface BatchKinds<Body, Reply> {
  readonly single: RequestKind<Body, Reply>
  readonly batch: RequestKind<ReadonlyArray<Body>, ReadonlyArray<Reply>>
  /** Size of the user's data in the request. */
  readonly bytes: (body: Body) => number
}

/** A request about one name. */
export interface SingleRequest<Body> {
  readonly node: string
  readonly body: Body
  readonly timeoutMs: number
}

/** A request about one name, with its response. */
export interface RequestWithResponse<Body, Reply> extends SingleRequest<Body> {
  readonly response: Exit.Exit<Reply, NoResponse>
}

/** The maximum number of names in a request, because a node handles a request without yielding. */
const MAX_NAMES = 500
/** Maximum size of user data in a request about several names. */
const MAX_BYTES = 256 * 1024
/** Maximum number of concurrent requests for one list. */
const MAX_REQUESTS = 8

/** Sends requests to one node as a batch, or one by one if the node can't handle the batch. */
const sendBatch = <Body, Reply>(
  requests: Requests,
  grouping: BatchKinds<Body, Reply>,
  singleRequests: ReadonlyArray<SingleRequest<Body>>
): Effect.Effect<ReadonlyArray<Exit.Exit<Reply, NoResponse>>> => {
  const sendOneByOne = Effect.forEach(
    singleRequests,
    ({ body, node, timeoutMs }) => Effect.exit(requests.ask(node, grouping.single, body, timeoutMs)),
    {
      concurrency: "unbounded"
    }
  )
  if (singleRequests.length === 1) return sendOneByOne
  const bodies = singleRequests.map(({ body }) => body)
  const timeoutMs = Math.max(...singleRequests.map((single) => single.timeoutMs))
  return Effect.matchEffect(requests.ask(singleRequests[0]!.node, grouping.batch, bodies, timeoutMs), {
    onSuccess: (replies) => Effect.succeed(replies.map((reply) => Exit.succeed(reply))),
    // After `Unreachable` or `Died`, the node may have executed the batch, so each request fails with that error, and
    // its sender must find out what happened. After any other error, the node has done nothing, so the requests are
    // sent one by one.
    onFailure: (error) =>
      error.reason === "Unreachable" || error.reason === "Died"
        ? Effect.succeed(singleRequests.map(() => Exit.fail(error)))
        : sendOneByOne
  })
}

/**
 * Begins an operation for each item. The first requests of all items are sent in batches, and each response is passed
 * to `begin`. Items without a request begin immediately.
 */
export const beginEachWithFirstResponse = <Item, Body, Reply, A, E>(
  requests: Requests,
  grouping: BatchKinds<Body, Reply>,
  items: ReadonlyArray<Item>,
  requestOf: (item: Item) => SingleRequest<Body> | undefined,
  begin: (item: Item, responded?: RequestWithResponse<Body, Reply>) => Effect.Effect<A, E>
): Effect.Effect<ReadonlyArray<Exit.Exit<A, E>>> =>
  Effect.flatMap(mapInSlices(items, requestOf), (singleRequests) => {
    const exits = new Array<Exit.Exit<A, E>>(items.length)
    const beginAt = (indexes: ReadonlyArray<number>, responses: ReadonlyArray<Exit.Exit<Reply, NoResponse>> = []) =>
      Effect.map(
        beginEach(indexes, (index, i) => {
          const response = responses[i]
          if (response === undefined) return begin(items[index]!)
          const { body, node, timeoutMs } = singleRequests[index]!
          return begin(items[index]!, { node, body, timeoutMs, response })
        }),
        (ended) => ended.forEach((exit, i) => exits[indexes[i]!] = exit)
      )
    const sendAndBegin = (indexes: ReadonlyArray<number>) =>
      Effect.flatMap(
        sendBatch(requests, grouping, indexes.map((index) => singleRequests[index]!)),
        (responses) => beginAt(indexes, responses)
      )
    const { groups, rest } = splitIntoBatches(singleRequests, grouping)
    return Effect.as(
      Effect.all([beginAt(rest), Effect.forEach(groups, sendAndBegin, { concurrency: MAX_REQUESTS, discard: true })], {
        concurrency: "unbounded",
        discard: true
      }),
      exits
    )
  })

/** Returns the indexes of the items in each batch, and of those without a request. */
const splitIntoBatches = <Body, Reply>(
  singleRequests: ReadonlyArray<SingleRequest<Body> | undefined>,
  grouping: BatchKinds<Body, Reply>
) => {
  const rest: Array<number> = []
  const groups: Array<ReadonlyArray<number>> = []
  const openBatches = new Map<string, { readonly places: Array<number>; bytes: number }>()
  for (let index = 0; index < singleRequests.length; index++) {
    const single = singleRequests[index]
    if (single === undefined) {
      rest.push(index)
      continue
    }
    const bytes = grouping.bytes(single.body)
    let group = openBatches.get(single.node)
    if (group === undefined || group.places.length === MAX_NAMES || group.bytes + bytes > MAX_BYTES) {
      openBatches.set(single.node, group = { places: [], bytes: 0 })
      groups.push(group.places)
    }
    group.places.push(index)
    group.bytes += bytes
  }
  return { groups, rest }
}
