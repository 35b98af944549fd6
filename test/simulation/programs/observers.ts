/** The operations that observe the registry. Monitors, watches and some followers keep running until their node stops. */
import { Effect, Equal, Option, Stream } from "effect"
import { Index, Placement, Registry } from "@sworm/sworm"
import type { ActorsClient, Declarations } from "./declarations.ts"
import type { ActorState, History, Step } from "./history.ts"
import { ADOPTED } from "./program.ts"

export const monitor = (history: History, step: Step, client: ActorsClient): Effect.Effect<unknown> => {
  const events: Step["monitored"] = step.monitored = []
  return Effect.forkDetach(
    Stream.runForEach(
      client.monitor(step.target),
      (event) => Effect.sync(() => events.push({ ...event, tick: ++history.ticks }))
    )
  )
}

export const follow = (
  history: History,
  step: Step,
  states: Stream.Stream<ActorState, unknown>
): Effect.Effect<unknown, unknown> => {
  const receive = (state: ActorState) =>
    Effect.sync(() => step.received.push({ ...state, marks: [...state.marks], by: 0, tick: ++history.ticks }))
  const { ms } = step.operation
  if (ms !== undefined) return Stream.runForEach(Stream.interruptWhen(states, Effect.sleep(ms)), receive)
  const following = step.following = history.beginSpan()
  return Effect.forkDetach(
    Effect.map(Effect.exit(Stream.runForEach(states, receive)), (exit) => history.finish(following, exit))
  )
}

export const watch = (step: Step, client: ActorsClient): Effect.Effect<unknown> => {
  const nodes = step.watched = new Map<string, string>()
  return Effect.forkDetach(Stream.runForEach(client.watch("everything"), (event) =>
    Effect.sync(() => {
      if (event._tag === "Unregistered") return void nodes.delete(event.before.ref.name)
      if (event._tag === "Present") nodes.clear()
      for (const { ref } of event._tag === "Present" ? event.entries : [event.entry]) nodes.set(ref.name, ref.node)
    })))
}

/** Returns all that a node's own registry says about a name and its sworm. All nodes must agree on this once things are quiet. */
export const describeRegistry = Effect.fnUntraced(function* (client: ActorsClient, name: string) {
  const ref = Option.getOrUndefined(yield* client.running().whereis(name))
  const groups = (yield* client.running().groups).toSorted()
  const sorted = (values: Iterable<unknown>) => Array.from(values, (value) => JSON.stringify(value)).sort()
  return {
    ref,
    keys: ref && [yield* client.keyOf(ref), ...sorted(yield* client.keys(ref))],
    entry: yield* client.running().entry(name),
    selected: (yield* client.running().select({ prefix: name })).length,
    filtered: (yield* client.running().select({
      node: "a",
      group: "group0",
      where: ({ metadata }) => metadata === 0
    })).length,
    count: yield* client.running().count(),
    children: sorted(yield* client.countChildren),
    members: (yield* Effect.forEach(groups, client.running().members)).map(sorted),
    meta: yield* client.meta("meta0")
  }
})

/** Returns the problems that a node's queries have while things are quiet. */
export type QueryCheck = (
  client: ActorsClient,
  declarations: Declarations,
  history: History
) => Effect.Effect<ReadonlyArray<string>, unknown, Registry.Registry>

const differences = (what: string, actual: unknown, expected: unknown): ReadonlyArray<string> =>
  Equal.equals(actual, expected) ? [] : [`${what} returns ${JSON.stringify(actual)}, not ${JSON.stringify(expected)}`]

/** The lookups, `list` and `exists` must see exactly the names that are awake or stored. */
export const findWrongLists: QueryCheck = Effect.fnUntraced(function* (client, _, { program }) {
  const registry = yield* Registry.Registry
  const stored = program.durable ? yield* Stream.runCollect(registry.stored!.all("Actors")) : []
  const expected = [...new Set([...yield* client.running().registered, ...stored].map(({ name }) => name))].sort()
  const listed = yield* Stream.runCollect(client.list())
  const withAliases = listed.flatMap(({ names }) => names)
  const asked = [...new Set([...withAliases, ...program.names, ADOPTED])]
  return [
    ...differences("list", listed.map(({ name }) => name), expected),
    ...differences("registered", (yield* client.registered).map(({ name }) => name), expected),
    ...differences("count", yield* client.count(), expected.length),
    ...differences("select", (yield* client.select()).flatMap(({ names }) => names), withAliases),
    ...differences("groups", yield* client.groups, [...new Set(listed.flatMap(({ groups }) => groups))].sort()),
    ...differences(
      "members",
      (yield* client.members("group0")).map(({ name }) => name),
      listed.filter(({ groups }) => groups.includes("group0")).map(({ name }) => name)
    ),
    ...differences(
      "whereis",
      yield* Effect.filter(asked, (name) => Effect.map(client.whereis(name), Option.isSome)),
      withAliases
    ),
    ...differences(
      "entry",
      yield* Effect.filter(asked, (name) => Effect.map(client.entry(name), Option.isSome)),
      withAliases
    ),
    ...differences("exists", yield* Effect.filter(asked, (name) => client.exists(name)), withAliases)
  ]
})

/** Pages of one entry must add up to the whole index, in both directions. */
export const findWrongPages: QueryCheck = Effect.fnUntraced(function* (client, { Actors, index }) {
  if (index === undefined) return []
  const find = (reverse: boolean, limit?: number, cursor?: Index.FindOptions["cursor"]) =>
    Effect.provideService(Stream.runCollect(Index.find(Actors, index, { cursor, limit, reverse })), Actors, client)
  const all = yield* find(false)
  const problems: Array<string> = []
  for (const [reverse, entries] of [[false, all], [true, all.toReversed()]] as const) {
    for (const [at, cursor] of [undefined, ...entries].entries()) {
      problems.push(
        ...differences(`page ${at} of the index`, yield* find(reverse, 1, cursor), entries.slice(at, at + 1))
      )
    }
  }
  return problems
})

/** Uses the look-ups at an arbitrary moment, at which none of them may die or hang. */
export const inspect = (client: ActorsClient, name: string): Effect.Effect<unknown, unknown> =>
  Effect.all([
    describeRegistry(client, name),
    client.which(),
    client.givenUp,
    client.explain(name),
    client.plan({ without: ["a"], with: [{ id: "new" }], placement: Placement.leastLoaded })
  ])
