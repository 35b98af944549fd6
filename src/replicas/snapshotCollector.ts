/**
 * Collects the snapshots of a name from other nodes. It waits longer for the nodes that may be its
 * replicas, and each node that responds rejects snapshots of earlier epochs from then on. It asks other nodes too, since
 * the replicas may have been chosen under another view of the members (failure history H23 in protocol.md).
 * It also fetches the state that the last instance has parked (`finalStates.ts`), from its node or an heir of that node.
 */
import { Effect } from "effect"
import { sectionOf } from "../membership/memberViews.ts"
import { withProgressTimeout } from "../membership/strict/progressTimeout.ts"
import { type BodyOf, Method } from "../messaging/requests/table.ts"
import type { Core } from "../node/core.ts"
import type { NameSlot } from "../node/directory/nameSlot.ts"
import { extrasOf } from "../protocol/rules/claimExtras.ts"
import { type Held, union } from "../protocol/rules/claims.ts"
import { bootOf, nodeOf, type SectionId } from "../protocol/rules/ids.ts"
import type { Snapshot, SnapshotTable } from "../protocol/rules/snapshots.ts"
import { keyOf } from "../protocol/table/keyOf.ts"
import { Alarms, later } from "../util/time/alarms.ts"
import { type FinalStates, isParkable } from "./finalStates.ts"
import type { Heirs } from "./heirs.ts"
import { RECALL_RETRY_MS, RECALL_TIMEOUT_MS, type Recalled, ReplicaRequests } from "./replicaRequests.ts"

/**
 * A node that last ran a process, and doesn't respond to a request for its state for this long, is presumed dead.
 * Further requests skip that node for `SKIP_SILENT_NODE_MS`.
 */
const SILENCE_TIMEOUT_MS = 500
const SKIP_SILENT_NODE_MS = 10_000
/**
 * How long a request waits for a process's previous node if that node may be coming back, because this node has also
 * lost its lease, or because gossip has just found the other node alive.
 */
const RETURNING_NODE_TIMEOUT_MS = 3000

/** Returns the replica nodes that the claims of a name list. */
export const listedReplicas = ({ view }: NameSlot): ReadonlyArray<SectionId> =>
  union(...view.claims.map(({ claim }) => extrasOf(claim).replicas?.nodes ?? []))

type Snapshots = ReadonlyArray<Snapshot>

/** Records that a former holder was silent. */
interface Skip {
  readonly untilMs: number
  readonly wasAwaited: boolean
  /** Whether the node counted as dead then. The skip ends when such a node is a member again. */
  readonly wasGone: boolean
}

/** Collects the snapshots of a process from its replicas and the nodes that last ran it. */
export class SnapshotCollector {
  readonly #core: Core
  readonly #finalStates: FinalStates
  readonly #heirs: Heirs
  readonly #table: SnapshotTable
  readonly #deadlines: Alarms
  readonly #skips = new Map<SectionId, Skip>()
  readonly #replicaRequests: ReplicaRequests
  #responseCount = 0
  /** When this node last had no lease. */
  #lastWithoutLeaseMs = -Infinity
  /** When this node last joined the cluster, which includes acquiring its first lease. */
  #joinedMs = -Infinity

  constructor(core: Core, table: SnapshotTable, finalStates: FinalStates, heirs: Heirs) {
    this.#heirs = heirs
    this.#core = core
    this.#finalStates = finalStates
    this.#deadlines = new Alarms(core.parts.nowMs, (millis, run) => core.parts.fork(later(millis, run)))
    this.#replicaRequests = new ReplicaRequests(core, this.#deadlines)
    this.#table = table
  }

  /** All present members but this node. */
  others(): ReadonlyArray<SectionId> {
    const { members, node } = this.#core.parts
    return members.view().present.filter(({ id }) => id !== node.id).map(sectionOf)
  }

  /**
   * Collects the snapshots of a name from `nodes` and from this node. `possibleReplicas` count as
   * replicas until they fall silent.
   */
  gather(
    slot: NameSlot,
    epoch: number,
    nodes: ReadonlyArray<SectionId>,
    possibleReplicas: ReadonlyArray<SectionId> = []
  ): Effect.Effect<Recalled> {
    const { name, sworm, view } = slot
    const { authority, members, node } = this.#core.parts
    const listed = view.claims.flatMap(({ claim }) => extrasOf(claim).replicas?.nodes ?? [])
    return Effect.suspend(() => {
      const key = keyOf(sworm, name)
      const ownSnapshots = this.#table.promise(key, epoch)
      // On gossip, a claim can list a replica before this node knows that node as a member.
      const living = authority === undefined ? listed.filter((one) => !members.isGone(one)) : []
      const all = union(nodes, living).filter((other) => other !== node.section)
      const recalled = this.#replicaRequests.askAll({ all, listed, possible: possibleReplicas }, { sworm, name, epoch })
      return Effect.map(recalled, ({ found: remote, silent }): Recalled => {
        // A leaving replica may have passed its snapshots to this node in the meantime.
        return { found: [...new Set([...ownSnapshots, ...this.#table.of(key)]), ...remote], silent }
      })
    })
  }

  // ---- parked states

  joined(): void {
    this.#joinedMs = this.#core.parts.nowMs()
  }

  leaseRegained(): void {
    this.#lastWithoutLeaseMs = this.#core.parts.nowMs()
    this.#skips.clear()
  }

  /**
   * Returns the claims of the nodes that may have parked or retained the state of a closed instance, latest first. If
   * the latest claim is released, there can be several candidates, because that claim doesn't show which instance ran
   * last: the target of a move may already have served, and a claim that was restored from a record has never had
   * an instance.
   */
  holdersOf(slot: NameSlot): ReadonlyArray<Held> {
    const { name, sworm, view } = slot
    const { node, processes } = this.#core.parts
    const hosted = processes.hosted(sworm)
    const lastClaim = view.claims.find(({ claim }) => claim.mode !== "prepared")
    // Without a lease or a quorum to lose, only a leaving node parks a state, and it releases the name to no node.
    const isUnmoved = lastClaim?.claim.mode === "released" && lastClaim.claim.successor === undefined
    if (hosted === undefined || !(isUnmoved || this.#core.quorum.needsCheck(hosted))) return []
    const type = hosted.types.get(lastClaim?.claim.spec?.type ?? "")
    if (lastClaim === undefined || type === undefined || !isParkable(type)) return []
    const isSameLineage = ({ claim }: Held): boolean => claim.continuity === lastClaim.claim.continuity
    // The target of an unfinished move may have failed the process over before the store had its live claim.
    const laterClaims = view.claims.slice(0, view.claims.indexOf(lastClaim) + 1)
    const candidates = (lastClaim.claim.mode === "released" ? view.claims : laterClaims).filter(isSameLineage)
    return candidates.filter((held) =>
      this.#finalStates.has(sworm, name) ||
      (held.section !== node.section && (this.#mayAskHolder(slot, held) || !this.#heirs.hasNone(held.section)))
    )
  }

  #mayAskHolder(slot: NameSlot, { claim, section }: Held): boolean {
    const { authority, members } = this.#core.parts
    // An unknown node that has released its claim is skipped. A node can't release a claim without a lease, so that
    // node has stopped gracefully.
    if (claim.mode === "released" && members.member(nodeOf(section)) === undefined) return false
    // A node that counts as gone is still asked on a strict backend, where the node may merely have lost its lease.
    return (authority !== undefined || !members.isGone(section)) && this.#mayRespond(slot, section)
  }

  /** Whether a node without a lease is still connected, and no living node has a snapshot of the process. */
  #isLastResort(slot: NameSlot, section: SectionId): boolean {
    const { connectedBootOf, members } = this.#core.parts
    const replicas = listedReplicas(slot)
    return replicas.length > 0 && replicas.every((replica) => members.isGone(replica)) &&
      connectedBootOf(nodeOf(section)) === bootOf(section)
  }

  #mayRespond(slot: NameSlot, section: SectionId): boolean {
    const { members, nowMs } = this.#core.parts
    const member = members.member(nodeOf(section))
    const mayRun = member === undefined
      ? nowMs() < this.#returnsUntilMs(section)
      : sectionOf(member) === section && member.status !== "left"
    const skip = this.#skips.get(section)
    // A short silence is no reason to skip the node that may have the only copy.
    const isSkipped = skip !== undefined && nowMs() < skip.untilMs && (!skip.wasGone || members.isGone(section)) &&
      (skip.wasAwaited || !this.#isLastResort(slot, section))
    return mayRun && !isSkipped
  }

  /**
   * Returns the time until which a node may still be coming back from an outage of the database. If this node has
   * started during the outage, it knows neither the outage nor the earlier members, so it also waits for nodes that it
   * has never seen.
   */
  #returnsUntilMs(section: SectionId): number {
    const isKnown = this.#core.parts.members.member(nodeOf(section)) !== undefined
    return (isKnown ? this.#lastWithoutLeaseMs : this.#joinedMs) + RETURNING_NODE_TIMEOUT_MS
  }

  /**
   * Fetches the state that a process's previous node has parked after closing its instance. If there is no such state,
   * queries the replicas that count as gone only because they have no lease.
   */
  fetchParked(slot: NameSlot, nextEpoch: number): Effect.Effect<Snapshots> {
    const { authority, members } = this.#core.parts
    const { name, sworm } = slot
    return Effect.flatMapEager(this.#latestParked(slot, this.holdersOf(slot)), (parked) => {
      if (parked.length > 0 || authority === undefined) return Effect.succeed(parked)
      const absentReplicas = listedReplicas(slot).filter((section) =>
        members.isGone(section) && this.#mayRespond(slot, section)
      )
      const requestSnapshots = (section: SectionId) =>
        this.#requestFromFormerHolder(slot, section, Method.recall, { sworm, name, epoch: nextEpoch })
      return Effect.map(
        Effect.forEach(absentReplicas, requestSnapshots, { concurrency: "unbounded" }),
        (snapshotLists) => snapshotLists.flat()
      )
    })
  }

  #latestParked(slot: NameSlot, [latest, ...earlier]: ReadonlyArray<Held>): Effect.Effect<Snapshots> {
    if (latest === undefined) return Effect.succeed([])
    return Effect.flatMap(
      this.#parkedOf(slot, latest),
      (parked) => parked.length > 0 ? Effect.succeed(parked) : this.#latestParked(slot, earlier)
    )
  }

  /** Fetches the parked state of one instance: from this node, from the instance's node, or from an heir of that node. */
  readonly #parkedOf = Effect.fnUntraced({ self: this }, function* (
    this: SnapshotCollector,
    slot: NameSlot,
    held: Held
  ): Effect.fn.Return<Snapshots> {
    const [{ name, sworm }, { claim: { epoch }, section }] = [slot, held]
    const takeHere = (): Snapshots => this.#finalStates.take(sworm, name, epoch, section)
    const fetchFrom = (keeper: SectionId): Effect.Effect<Snapshots> =>
      Effect.map(
        this.#requestFromFormerHolder(slot, keeper, Method.parked, { sworm, name, epoch }),
        (found) => found.filter(({ holder }) => holder === section)
      )
    let parked = takeHere()
    if (parked.length > 0 || section === this.#core.parts.node.section) return parked
    if (this.#mayAskHolder(slot, held)) parked = yield* fetchFrom(section)
    if (parked.length > 0) return parked
    const heirs = yield* this.#mayAskHolder(slot, held) ? this.#heirs.of(section) : this.#heirs.ofAbsent(section)
    for (const heir of heirs) if (parked.length === 0) parked = yield* fetchFrom(heir)
    // This node may have inherited the state in the meantime.
    return parked.length > 0 ? parked : takeHere()
  })

  #requestFromFormerHolder(
    slot: NameSlot,
    section: SectionId,
    method: typeof Method.parked,
    body: BodyOf<typeof method>
  ): Effect.Effect<Snapshots> {
    const { authority, members, nowMs } = this.#core.parts
    const untilMs = this.#returnsUntilMs(section)
    const wasGone = members.isGone(section)
    // A living member is awaited like a replica.
    const isAwaited = (): boolean => !members.isGone(section) || this.#isLastResort(slot, section)
    const mayBeReturning = (): boolean =>
      authority === undefined
        ? !members.isGone(section)
        : isAwaited() || nowMs() < Math.max(untilMs, this.#returnsUntilMs(section))
    const requestSnapshots: Effect.Effect<Snapshots, unknown> = Effect.catchIf(
      // A node that was never seen as a member isn't contacted: if this cluster's database is a copy of another
      // database, the node may belong to the other cluster.
      Effect.suspend((): Effect.Effect<Snapshots, unknown> =>
        members.member(nodeOf(section)) === undefined
          ? Effect.fail("no member")
          : this.#replicaRequests.send(section, method, body, RECALL_TIMEOUT_MS)
      ),
      mayBeReturning,
      () => Effect.delay(requestSnapshots, RECALL_RETRY_MS)
    )
    const limitMs = Math.max(
      mayBeReturning() ? RETURNING_NODE_TIMEOUT_MS : SILENCE_TIMEOUT_MS,
      isAwaited() ? members.backstopMs : 0
    )
    const limit = {
      deadlines: this.#deadlines,
      responseCount: () => this.#responseCount,
      limitMs,
      orElse: () => "silent"
    }
    // The node's death ends the wait on gossip, where a dead node is never asked.
    const awaitGone = Effect.repeat(Effect.sleep(RECALL_RETRY_MS), { until: () => members.isGone(section) })
    const request = authority === undefined
      ? Effect.raceFirst(requestSnapshots, Effect.as(awaitGone, []))
      : requestSnapshots
    return Effect.match(withProgressTimeout(request, limit), {
      onFailure: () => {
        for (const [other, { untilMs }] of this.#skips) if (untilMs < nowMs()) this.#skips.delete(other)
        const wasAwaited = limitMs >= members.backstopMs
        this.#skips.set(section, { untilMs: nowMs() + SKIP_SILENT_NODE_MS, wasAwaited, wasGone })
        return []
      },
      onSuccess: (found) => {
        this.#responseCount++
        return found
      }
    })
  }
}
