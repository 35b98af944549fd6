/** The operations that observe the registry. Monitors and watches keep running until their node stops. */
import { Effect, Option, Stream } from "effect"
import { Placement } from "@sworm/sworm"
import type { ActorsClient } from "./declarations.ts"
import type { History, Step } from "./history.ts"

export const monitor = (history: History, step: Step, client: ActorsClient): Effect.Effect<unknown> => {
  const events: Step["monitored"] = step.monitored = []
  return Effect.forkDetach(
    Stream.runForEach(
      client.monitor(step.target),
      (event) => Effect.sync(() => events.push({ ...event, tick: ++history.ticks }))
    )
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
  const ref = Option.getOrUndefined(yield* client.whereis(name))
  const groups = (yield* client.groups).toSorted()
  const sorted = (values: Iterable<unknown>) => Array.from(values, (value) => JSON.stringify(value)).sort()
  return {
    ref,
    keys: ref && [yield* client.keyOf(ref), ...sorted(yield* client.keys(ref))],
    entry: yield* client.entry(name),
    selected: (yield* client.select({ prefix: name })).length,
    filtered: (yield* client.select({ node: "a", group: "group0", where: ({ metadata }) => metadata === 0 })).length,
    count: yield* client.count(),
    children: sorted(yield* client.countChildren),
    members: (yield* Effect.forEach(groups, client.members)).map(sorted),
    meta: yield* client.meta("meta0")
  }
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
