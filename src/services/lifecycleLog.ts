/**
 * Writes a node's info-level log lines: when the node is ready, when other nodes join or leave, and when it has left.
 */
import { Context, Effect, type Scope, Stream } from "effect"
import type { Engine } from "../Engine.ts"
import type { MemberChange, Membership } from "../Membership.ts"
import { Node } from "../Node.ts"
import { info } from "../util/log.ts"
import { type NodeInternals, nodeInternalsOf } from "./inspection/nodeInternals.ts"

/**
 * Whether a node logs that it is ready, and that nodes have joined or left. These log lines are disabled for clusters
 * inside one program.
 */
export const IsAnnounced: Context.Reference<boolean> = Context.Reference("sworm/IsAnnounced", {
  defaultValue: () => true
})

/** Membership changes within this time are combined into one log line. */
const BATCH_MS = 500
/** A log line names at most this many nodes for each kind of event, and only counts the rest. */
const MAX_NAMED_NODES = 5

type Event = "joined" | "left" | "died"

const isPresent = (status: string | undefined): boolean => status === "alive" || status === "suspect"

/** Classifies a membership change. Returns `undefined` if the change isn't worth logging. */
const eventOf = ({ before, member }: MemberChange): Event | undefined => {
  const wasPresent = before?.boot === member.boot && isPresent(before.status)
  if (isPresent(member.status)) return wasPresent ? undefined : "joined"
  if (!wasPresent && before?.status !== "leaving") return undefined
  return member.status === "dead" ? "died" : member.status === "left" ? "left" : undefined
}

const formatNodeCount = (count: number): string => count === 1 ? "1 node" : `${count} nodes`

export const changeLine = (events: ReadonlyMap<string, Event>, count: number): string => {
  const clauses = (["joined", "left", "died"] as const).flatMap((event) => {
    const quotedIds = [...events].filter(([, nodeEvent]) => nodeEvent === event).map(([id]) => `"${id}"`)
    if (quotedIds.length === 0) return []
    const overflow = quotedIds.length > MAX_NAMED_NODES ? [`${quotedIds.length - MAX_NAMED_NODES} more`] : []
    const listedIds = [...quotedIds.slice(0, MAX_NAMED_NODES), ...overflow]
    return [`${listedIds.join(", ")} ${event}`]
  })
  return `${clauses.join("; ")}: ${formatNodeCount(count)} in the cluster now`
}

const countPresentMembers = (membership: Membership): Effect.Effect<number> =>
  Effect.map(membership.members, (members) => members.filter(({ status }) => isPresent(status)).length)

export const endLine = (
  id: string,
  members: ReadonlyArray<{ readonly status: string }>,
  { processes, states }: ReturnType<NodeInternals["ended"]>
): string => {
  if (processes === 0) return `"${id}" has left the cluster`
  const lostClause = states === 0 ? "" : `, and ${states} ${states === 1 ? "state is" : "states are"} lost`
  const notHandedOverSubject = processes === 1 ? "1 process was" : `${processes} processes were`
  const stoppedSubject = processes === 1 ? "1 process has" : `${processes} processes have`
  // A dead member may be running on the other side of a network partition.
  return members.some(({ status }) => isPresent(status) || status === "dead")
    ? `"${id}" has left the cluster: ${notHandedOverSubject} not handed over${lostClause}`
    : `"${id}" has left the cluster as its last node: ${stoppedSubject} stopped with it${lostClause}`
}

const logEnd = (id: string, membership: Membership): Effect.Effect<void> =>
  Effect.flatMap(
    membership.members,
    (members) => info(endLine(id, members, nodeInternalsOf(membership)?.ended() ?? { processes: 0, states: 0 }))
  )

/**
 * Creates the engine with `make`, and logs the node's lifecycle. The finalizer is added before the engine is created,
 * so that it runs after the node has left the cluster.
 */
export const withLifecycleLog = <E, R>(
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
    let isLogScheduled = false
    const logChanges = Effect.gen(function* () {
      yield* Effect.sleep(BATCH_MS)
      const line = changeLine(events, yield* countPresentMembers(membership))
      const hasNoEvents = events.size === 0
      events.clear()
      isLogScheduled = false
      if (!hasNoEvents) yield* info(line)
    })
    const followChanges = Stream.runForEach(membership.changes, (change) => {
      const event = isReady && change.member.id !== id ? eventOf(change) : undefined
      if (event === undefined) return Effect.void
      const { id: memberId } = change.member
      // A node that joins and leaves before the next log line, such as a CLI command, is not logged.
      if (event === "left" && events.get(memberId) === "joined") events.delete(memberId)
      else events.set(memberId, event)
      if (isLogScheduled) return Effect.void
      isLogScheduled = true
      return Effect.forkChild(logChanges)
    })
    const logReadiness = Effect.gen(function* () {
      yield* membership.awaitSynced
      const count = yield* countPresentMembers(membership)
      isReady = true
      const detail = count === 1
        ? "the first node of a new cluster"
        : `it joined a cluster, now of ${formatNodeCount(count)}`
      yield* info(`"${id}" is ready: ${detail}`)
    })
    yield* Effect.forkScoped(followChanges, { startImmediately: true })
    yield* Effect.forkScoped(Effect.ignore(logReadiness))
    return engine
  })
