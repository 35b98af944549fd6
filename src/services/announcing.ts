/** Info lines of a node about itself and its cluster: ready, nodes that join and leave, left. */
import { Context, Effect, type Scope, Stream } from "effect"
import type { Engine } from "../Engine.ts"
import type { MemberChange, Membership } from "../Membership.ts"
import { Node } from "../Node.ts"
import { info } from "../util/log.ts"
import { type Inside, lookInside } from "./inspection/inside.ts"

/** Disabled for clusters inside one program. */
export const IsAnnounced: Context.Reference<boolean> = Context.Reference("sworm/IsAnnounced", {
  defaultValue: () => true
})

/** Changes within this time share one line. */
const TOGETHER_MS = 500
/** Beyond this number nodes are counted, not named. */
const NAMED = 5

type Event = "joined" | "left" | "died"

const isThere = (status: string | undefined): boolean => status === "alive" || status === "suspect"

/** The kind of a membership change that is worth a line. */
const eventOf = ({ before, member }: MemberChange): Event | undefined => {
  const wasThere = before?.boot === member.boot && isThere(before.status)
  if (isThere(member.status)) return wasThere ? undefined : "joined"
  if (!wasThere && before?.status !== "leaving") return undefined
  return member.status === "dead" ? "died" : member.status === "left" ? "left" : undefined
}

const nodes = (count: number): string => count === 1 ? "1 node" : `${count} nodes`

export const changeLine = (events: ReadonlyMap<string, Event>, count: number): string => {
  const told = (["joined", "left", "died"] as const).flatMap((event) => {
    const who = [...events].filter(([, its]) => its === event).map(([id]) => `"${id}"`)
    if (who.length === 0) return []
    const more = who.length > NAMED ? [`${who.length - NAMED} more`] : []
    const named = [...who.slice(0, NAMED), ...more]
    return [`${named.join(", ")} ${event}`]
  })
  return `${told.join("; ")}: ${nodes(count)} in the cluster now`
}

const countOf = (membership: Membership): Effect.Effect<number> =>
  Effect.map(membership.members, (members) => members.filter(({ status }) => isThere(status)).length)

export const endLine = (id: string, others: number, { processes, states }: ReturnType<Inside["ended"]>): string => {
  if (processes === 0) return `"${id}" has left the cluster`
  const lost = states === 0 ? "" : `, and ${states} ${states === 1 ? "state is" : "states are"} lost`
  const left = processes === 1 ? "1 process was" : `${processes} processes were`
  const stopped = processes === 1 ? "1 process has" : `${processes} processes have`
  return others > 0
    ? `"${id}" has left the cluster: ${left} not handed over${lost}`
    : `"${id}" has left the cluster as its last node: ${stopped} stopped with it${lost}`
}

const logEnd = (id: string, membership: Membership): Effect.Effect<void> =>
  Effect.flatMap(
    countOf(membership),
    (others) => info(endLine(id, others, lookInside(membership)?.ended() ?? { processes: 0, states: 0 }))
  )

/**
 * Creates the engine with `make`, and logs these lines. The finalizer is added before, so that it runs after the node
 * has left.
 */
export const announced = <E, R>(
  make: Effect.Effect<Engine, E, R>
): Effect.Effect<Engine, E, R | Node | Scope.Scope> =>
  Effect.gen(function* () {
    if (!(yield* IsAnnounced)) return yield* make
    const { id } = yield* Node
    let isReady = false
    yield* Effect.addFinalizer(() => isReady ? logEnd(id, membership) : Effect.void)
    const engine = yield* make
    const { membership } = engine
    const events = new Map<string, Event>()
    let isLogging = false
    const logChanges = Effect.gen(function* () {
      yield* Effect.sleep(TOGETHER_MS)
      const line = changeLine(events, yield* countOf(membership))
      const isQuiet = events.size === 0
      events.clear()
      isLogging = false
      if (!isQuiet) yield* info(line)
    })
    const follow = Stream.runForEach(membership.changes, (change) => {
      const event = isReady && change.member.id !== id ? eventOf(change) : undefined
      if (event === undefined) return Effect.void
      const { id: who } = change.member
      // short visits, as of a command, are not logged
      if (event === "left" && events.get(who) === "joined") events.delete(who)
      else events.set(who, event)
      if (isLogging) return Effect.void
      isLogging = true
      return Effect.forkChild(logChanges)
    })
    const ready = Effect.gen(function* () {
      yield* membership.awaitSynced
      const count = yield* countOf(membership)
      isReady = true
      const how = count === 1 ? "the first node of a new cluster" : `it joined a cluster, now of ${nodes(count)}`
      yield* info(`"${id}" is ready: ${how}`)
    })
    yield* Effect.forkScoped(follow, { startImmediately: true })
    yield* Effect.forkScoped(Effect.ignore(ready))
    return engine
  })
