/**
 * Batches requests about single names. The first requests of a list of names go to each node as one request, whose
 * response has an element for each name. After that each name continues as if it had sent its own request.
 */
import { Effect, Exit } from "effect"
import { beginEach } from "../../util/beginEach.ts"
import { mapInSlices } from "../../util/slices.ts"
import type { NoAnswer, Requests } from "./requests.ts"
import type { RequestKind } from "./table.ts"

/** A request for one name, and its batch. */
export interface Grouping<Body, Reply> {
  readonly alone: RequestKind<Body, Reply>
  readonly together: RequestKind<ReadonlyArray<Body>, ReadonlyArray<Reply>>
  /** Size of the user's data in the request. */
  readonly bytes: (body: Body) => number
}

/** A request about one name. */
export interface Single<Body> {
  readonly node: string
  readonly body: Body
  readonly timeoutMs: number
}

/** A request about one name, with its response. */
export interface Responded<Body, Reply> extends Single<Body> {
  readonly response: Exit.Exit<Reply, NoAnswer>
}

/** Maximum number of names in a request: a node handles them without a break. */
const MAX_NAMES = 500
/** Maximum size of user data in a request about several names. */
const MAX_BYTES = 256 * 1024
/** Maximum number of concurrent requests for one list. */
const MAX_REQUESTS = 8

/** Sends requests to one node as a batch; one by one if the node can't handle that. */
const askTogether = <Body, Reply>(
  requests: Requests,
  grouping: Grouping<Body, Reply>,
  singles: ReadonlyArray<Single<Body>>
): Effect.Effect<ReadonlyArray<Exit.Exit<Reply, NoAnswer>>> => {
  const oneByOne = Effect.forEach(
    singles,
    ({ body, node, timeoutMs }) => Effect.exit(requests.ask(node, grouping.alone, body, timeoutMs)),
    {
      concurrency: "unbounded"
    }
  )
  if (singles.length === 1) return oneByOne
  const bodies = singles.map(({ body }) => body)
  const timeoutMs = Math.max(...singles.map((single) => single.timeoutMs))
  return Effect.matchEffect(requests.ask(singles[0]!.node, grouping.together, bodies, timeoutMs), {
    onSuccess: (replies) => Effect.succeed(replies.map((one) => Exit.succeed(one))),
    // the node may have executed these, so each name checks the result; after other errors it has done nothing
    onFailure: (error) =>
      error.reason === "Unreachable" || error.reason === "Died"
        ? Effect.succeed(singles.map(() => Exit.fail(error)))
        : oneByOne
  })
}

/**
 * Like `beginEach`, but sends the first requests of all items in batches, and passes each response to `begin`. Items
 * without a request begin at once.
 */
export const beginEachAsked = <Item, Body, Reply, A, E>(
  requests: Requests,
  grouping: Grouping<Body, Reply>,
  items: ReadonlyArray<Item>,
  requestOf: (item: Item) => Single<Body> | undefined,
  begin: (item: Item, responded?: Responded<Body, Reply>) => Effect.Effect<A, E>
): Effect.Effect<ReadonlyArray<Exit.Exit<A, E>>> =>
  Effect.flatMap(mapInSlices(items, requestOf), (singles) => {
    const exits = new Array<Exit.Exit<A, E>>(items.length)
    const beginAt = (places: ReadonlyArray<number>, responses: ReadonlyArray<Exit.Exit<Reply, NoAnswer>> = []) =>
      Effect.map(
        beginEach(places, (place, i) => {
          const response = responses[i]
          if (response === undefined) return begin(items[place]!)
          const { body, node, timeoutMs } = singles[place]!
          return begin(items[place]!, { node, body, timeoutMs, response })
        }),
        (ended) => ended.forEach((exit, i) => exits[places[i]!] = exit)
      )
    const ask = (places: ReadonlyArray<number>) =>
      Effect.flatMap(
        askTogether(requests, grouping, places.map((place) => singles[place]!)),
        (responses) => beginAt(places, responses)
      )
    const { groups, rest } = inGroups(singles, grouping)
    return Effect.as(
      Effect.all([beginAt(rest), Effect.forEach(groups, ask, { concurrency: MAX_REQUESTS, discard: true })], {
        concurrency: "unbounded",
        discard: true
      }),
      exits
    )
  })

/** Returns the indexes of the items in each batch, and of those without a request. */
const inGroups = <Body, Reply>(singles: ReadonlyArray<Single<Body> | undefined>, grouping: Grouping<Body, Reply>) => {
  const rest: Array<number> = []
  const groups: Array<ReadonlyArray<number>> = []
  const filling = new Map<string, { readonly places: Array<number>; bytes: number }>()
  for (let place = 0; place < singles.length; place++) {
    const single = singles[place]
    if (single === undefined) {
      rest.push(place)
      continue
    }
    const bytes = grouping.bytes(single.body)
    let group = filling.get(single.node)
    if (group === undefined || group.places.length === MAX_NAMES || group.bytes + bytes > MAX_BYTES) {
      filling.set(single.node, group = { places: [], bytes: 0 })
      groups.push(group.places)
    }
    group.places.push(place)
    group.bytes += bytes
  }
  return { groups, rest }
}
