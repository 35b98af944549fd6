/**
 * A live feed of events for the page and the command: changes of members, of this node's processes, and moves of
 * processes.
 */
import { Effect, type Scope, Stream } from "effect"
import { Handoff } from "../../src/Handoff.ts"
import { Membership } from "../../src/Membership.ts"
import { Registry } from "../../src/Registry.ts"
import { Supervisor } from "../../src/Supervisor.ts"

/** Number of recent events kept for new readers. */
const MAX_RECENT_EVENTS = 200
/** Maximum number of move events per second; thousands of processes may move at once. */
const MAX_MOVES = 50

export interface ObservedEvent {
  readonly atMs: number
  readonly event: "member" | "process" | "move"
  readonly data: unknown
}

export interface EventFeed {
  /** New events, with the moves between all nodes. */
  readonly all: Stream.Stream<ObservedEvent>
  /** Recent events, oldest first, with the moves from this node only. */
  readonly lately: () => ReadonlyArray<ObservedEvent>
}

export const watch: Effect.Effect<EventFeed, never, Membership | Supervisor | Registry | Handoff | Scope.Scope> = Effect
  .gen(function* () {
    const [membership, supervisor] = [yield* Membership, yield* Supervisor]
    const [registry, handoff] = [yield* Registry, yield* Handoff]
    const makeEvent = (event: ObservedEvent["event"]) => (data: unknown): Effect.Effect<ObservedEvent> =>
      Effect.clockWith((clock) => Effect.succeed({ atMs: clock.currentTimeMillisUnsafe(), event, data }))
    const common = Stream.merge(
      Stream.mapEffect(
        membership.changes,
        ({ before, member: { cordoned, id, status } }) =>
          makeEvent("member")({ id, status, before: before?.status, cordoned })
      ),
      Stream.mapEffect(supervisor.events, makeEvent("process"))
    )
    let second = { at: 0, moves: 0 }
    const isWithinLimit = (): boolean => {
      const at = Math.floor(performance.now() / 1000)
      if (second.at !== at) second = { at, moves: 0 }
      return ++second.moves <= MAX_MOVES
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
    const recent: Array<ObservedEvent> = []
    yield* Effect.forkScoped(Stream.runForEach(Stream.merge(common, ownMoves), (one) =>
      Effect.sync(() => {
        recent.push(one)
        if (recent.length > MAX_RECENT_EVENTS) recent.shift()
      })))
    return { all: Stream.merge(common, moves), lately: () => recent }
  })
