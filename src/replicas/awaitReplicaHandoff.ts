/**
 * Makes a leaving node wait, for a limited time, until other replicas have the snapshots that it holds.
 */
import { Effect, Schedule } from "effect"
import { stayingMembers } from "../membership/memberViews.ts"
import { Method } from "../messaging/requests/table.ts"
import type { Core } from "../node/core.ts"
import { extrasOf } from "../protocol/rules/claimExtras.ts"
import { bootOf, nodeOf, type SectionId } from "../protocol/rules/ids.ts"
import type { MemberRecord } from "../protocol/rules/members.ts"
import { FINAL_SEQ, type Snapshot, type SnapshotTable } from "../protocol/rules/snapshots.ts"
import { keyOf } from "../protocol/table/keyOf.ts"
import { awaitsFailover } from "../kinds/formerHolders.ts"

const TIMEOUT_MS = 2000
/** The failure detector or the lease decides on a silent node within this time, with the default timings. */
const SILENT_HOLDER_TIMEOUT_MS = 15_000
const PROBE_MS = 250
const POLL_MS = 20
const CONCURRENCY = 16

/**
 * Waits until other nodes have replaced this leaving node as a replica, or until the time limit. Processes for which
 * too few other nodes exist are not waited for. A holder that has crashed replaces no replica, so this node waits until
 * that holder counts as dead or stays silent, and then passes the snapshots on itself.
 */
export const awaitReplicaHandoff = Effect.fnUntraced(
  function* (core: Core, table: SnapshotTable): Effect.fn.Return<void> {
    const sinceMs = core.parts.nowMs()
    const goneBefore = new Set(remoteHolders(core, table).filter((holder) => core.parts.directory.isGone(holder)))
    // The shutdown's time limit may end the wait, so the snapshots that already have no instance go first.
    yield* handOverSnapshotsWithoutInstance(core, table)
    yield* awaitReplacement(core, table, sinceMs)
    // A holder may have crashed before it has listed its replicas, so all holders are asked.
    const holders = remoteHolders(core, table).filter((holder) => !goneBefore.has(holder))
    const sent = new Set<Snapshot>()
    // A holder that responds may still be unable to replicate, as on the stopped side of a partition.
    const isReplaced = !isStillNeededAsReplica(core, table)
    const handOverIfGone = (holder: SectionId): Effect.Effect<void> =>
      Effect.flatMap(
        awaitAliveOrGone(core, holder),
        (isAlive) =>
          isAlive && isReplaced && !core.parts.directory.isGone(holder)
            ? Effect.void
            : handOverSnapshotsWithoutInstance(core, table, sent, holder)
      )
    yield* Effect.forEach(holders, handOverIfGone, { concurrency: "unbounded" })
  }
)

/**
 * Waits until no process needs this node as a replica. A responsive holder needs less than `TIMEOUT_MS` for that, unless its
 * process is busy. While a member is silent, the wait continues until the backstop.
 */
const awaitReplacement = Effect.fnUntraced(function* (core: Core, table: SnapshotTable, sinceMs: number) {
  const { members, nowMs, requests } = core.parts
  const isSilent = ({ id }: MemberRecord) => Effect.isFailure(requests.ask(id, Method.silence, [], PROBE_MS))
  for (let untilMs = sinceMs + TIMEOUT_MS; isStillNeededAsReplica(core, table); yield* Effect.sleep(POLL_MS)) {
    if (nowMs() < untilMs) continue
    if (nowMs() >= sinceMs + members.backstopMs) return
    const silences = yield* Effect.forEach(stayingMembers(members), isSilent, { concurrency: "unbounded" })
    if (!silences.includes(true)) return
    untilMs = nowMs() + TIMEOUT_MS
  }
})

/**
 * Sends to another node the snapshots of processes that wait for their failover, or for a node that can decode their
 * state. Such a process has no instance that would replicate these snapshots again. Calls that share `sent` send each
 * snapshot once. The processes of `silentHolder` count as having no instance.
 */
const handOverSnapshotsWithoutInstance = (
  core: Core,
  table: SnapshotTable,
  sent = new Set<Snapshot>(),
  silentHolder?: SectionId
): Effect.Effect<void> => {
  const { directory, members, node, requests } = core.parts
  const names = [...table.names()].filter(([sworm, name]) =>
    directory.whyNot(sworm, name) !== undefined || awaitsFailover(directory, directory.view(sworm, name)) ||
    (silentHolder !== undefined && directory.view(sworm, name).claims[0]?.section === silentHolder)
  )
  const others = members.view().active.filter(({ id }) => id !== node.id)
  if (names.length === 0 || others.length === 0) return Effect.void
  const silentIds = new Set<string>()
  const send = Effect.fnUntraced(function* (sworm: string, name: string, snapshot: Snapshot) {
    if (sent.has(snapshot)) return
    sent.add(snapshot)
    const hostIds = core.hosts.of(sworm).map(({ id }) => id).filter((id) => id !== node.id)
    // The node that took the snapshot comes last. If that node passed the snapshot on in turn, the receiver would take
    // it for the write of an outdated instance.
    const rankOf = (id: string): number => id === nodeOf(snapshot.holder) ? 1 : 0
    const ids = [...new Set([...hostIds, ...others.map((other) => other.id)])].sort((a, b) => rankOf(a) - rankOf(b))
    const method = table.isSpare(snapshot) ? Method.spare : Method.keep
    // Another node may have crashed as well, have no room, or not know yet that the process has no instance.
    for (const id of ids) {
      if (silentIds.has(id)) continue
      const reply = yield* Effect.option(requests.ask(id, method, { sworm, name, snapshot }, TIMEOUT_MS))
      if (reply._tag === "None") silentIds.add(id)
      else if (reply.value.outcome === "kept") return
    }
  })
  const handOverName = ([sworm, name]: typeof names[number]): Effect.Effect<void> =>
    Effect.forEach(table.of(keyOf(sworm, name)), (snapshot) => send(sworm, name, snapshot), { discard: true })
  return Effect.asVoid(
    Effect.timeoutOption(Effect.forEach(names, handOverName, { concurrency: CONCURRENCY }), 3 * TIMEOUT_MS)
  )
}

/** Returns the nodes that run the processes of these snapshots, as far as a third node could take the snapshots. */
const remoteHolders = ({ parts: { directory, members, node } }: Core, table: SnapshotTable): Array<SectionId> => {
  const holders = new Set(
    [...table.names()].flatMap(([sworm, name]) => directory.view(sworm, name).claims[0]?.section ?? [])
  )
  const hasTaker = (holder: SectionId): boolean =>
    members.view().active.some(({ id }) => id !== node.id && id !== nodeOf(holder))
  return [...holders].filter((holder) => holder !== node.section && hasTaker(holder))
}

/**
 * Waits until a node responds or counts as gone, and returns whether it has responded. Without a lease, this node
 * wouldn't learn of a death, so it waits only briefly. The request about no member's silence has no other effect. A response
 * from a later boot doesn't count, since the lease of a node that has restarted with its id outlives its processes.
 */
const awaitAliveOrGone = (
  { parts: { authority, connectedBootOf, directory, requests } }: Core,
  section: SectionId
): Effect.Effect<boolean> =>
  requests.ask(nodeOf(section), Method.silence, [], PROBE_MS).pipe(
    Effect.filterOrFail(() => connectedBootOf(nodeOf(section)) === bootOf(section)),
    Effect.retry({ until: () => directory.isGone(section), schedule: Schedule.spaced(PROBE_MS) }),
    Effect.timeout(authority?.holds() === false ? TIMEOUT_MS : SILENT_HOLDER_TIMEOUT_MS),
    Effect.isSuccess
  )

/**
 * Whether a claim lists this node as a replica, although other nodes could replace it. A claim that lists its own node
 * counts too: the process has just moved to its replica, and the state that this node has retained takes that place.
 */
const isStillNeededAsReplica = (core: Core, table: SnapshotTable): boolean => {
  const { directory, node } = core.parts
  for (const [sworm, name] of table.names()) {
    const topClaim = directory.view(sworm, name).claims[0]
    if (topClaim === undefined || directory.isGone(topClaim.section)) continue
    const nodes = extrasOf(topClaim.claim).replicas?.nodes
    if (nodes === undefined) continue
    const isRetained = (): boolean => table.of(keyOf(sworm, name)).some(({ seq }) => seq === FINAL_SEQ.retained)
    if (!nodes.includes(node.section) && !(nodes.includes(topClaim.section) && isRetained())) continue
    const others = core.hosts.candidates(sworm, topClaim.claim.spec?.type)
      .filter(({ id, section }) => id !== node.id && section !== topClaim.section)
    if (others.length >= nodes.length) return true
  }
  return false
}
