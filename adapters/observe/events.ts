/**
 * A live feed of events for the dashboard and the command-line tool. It reports changes of members, events of this
 * node's processes, and moves.
 */
import { Effect, type Scope, Stream } from "effect"
import { Handoff } from "../../src/Handoff.ts"
import { Membership } from "../../src/Membership.ts"
import { Registry } from "../../src/Registry.ts"
import { Supervisor } from "../../src/Supervisor.ts"

/** The number of recent events that are retained for new readers. */
const MAX_RECENT_EVENTS = 200
/** Move events are rate-limited, because thousands of processes may move at the same time. */
const MAX_MOVES_PER_SECOND = 50

export interface ObservedEvent {
  readonly atMs: number
  readonly event: "member" | "process" | "move"
  readonly data: unknown
}

export interface EventFeed {
  /** Emits new events, including the moves between any two nodes. */
  readonly liveEvents: Stream.Stream<ObservedEvent>
  /** Returns the recent events, oldest first. They include only those moves that started on this node. */
  readonly recentEvents: () => ReadonlyArray<ObservedEvent>
}

/** Creates the feed, which records recent events until the scope closes. */
export const makeEventFeed: Effect.Effect<
  EventFeed,
  never,
  Membership | Supervisor | Registry | Handoff | Scope.Scope
> = Effect
  .gen(function* () {
    const [membership, supervisor] = [yield* Membership, yield* Supervisor]
    const [registry, handoff] = [yield* Registry, yield* Handoff]
    const makeEvent = (event: ObservedEvent["event"]) => (data: unknown): Effect.Effect<ObservedEvent> =>
      Effect.clockWith((clock) => Effect.succeed({ atMs: clock.currentTimeMillisUnsafe(), event, data }))
    const memberEvents = Stream.mapEffect(
      membership.changes,
      ({ before, member: { cordoned, id, status } }) =>
        makeEvent("member")({ id, status, before: before?.status, cordoned })
    )
    const processEvents = Stream.mapEffect(supervisor.events, makeEvent("process"))
    let rateWindow = { at: 0, moves: 0 }
    const isWithinLimit = (): boolean => {
      const at = Math.floor(performance.now() / 1000)
      if (rateWindow.at !== at) rateWindow = { at, moves: 0 }
      return ++rateWindow.moves <= MAX_MOVES_PER_SECOND
    }
    const moves = Stream.mapEffect(
      Stream.filter(
        registry.changes,
        ({ before, ref }) => before !== undefined && ref !== undefined && before.node !== ref.node && isWithinLimit()
      ),
      ({ before, name, ref, sworm }) => makeEvent("move")({ sworm, name, from: before!.node, to: ref!.node })
    )
    const ownMoves = Stream.mapEffect(
      handoff.moves,
      ({ from, name, sworm, to }) => makeEvent("move")({ sworm, name, from, to })
    )
    const recentEvents: Array<ObservedEvent> = []
    const record = (event: ObservedEvent): Effect.Effect<void> =>
      Effect.sync(() => {
        recentEvents.push(event)
        if (recentEvents.length > MAX_RECENT_EVENTS) recentEvents.shift()
      })
    // A merged stream would subscribe only in later turns of the event loop, and miss the first events.
    for (const events of [memberEvents, processEvents, ownMoves]) {
      yield* Effect.forkScoped(Stream.runForEach(events, record), { startImmediately: true })
    }
    const liveEvents = Stream.merge(Stream.merge(memberEvents, processEvents), moves)
    return { liveEvents, recentEvents: () => recentEvents }
  })
