/**
 * Collects the snapshots of a name from the store and from other nodes. It waits longer for the nodes that the claim lists as
 * replicas, and each node that answers rejects snapshots of earlier epochs from then on (H23). It also fetches the state that
 * the last instance has parked on its node (`finalStates.ts`).
 */
import { Effect } from "effect"
import { type Held, union } from "../../protocol/rules/claims.ts"
import { extrasOf } from "../../protocol/rules/claimExtras.ts"
import { type ClaimId, nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import type { HolderState, Snapshot, SnapshotTable } from "../../protocol/rules/snapshots.ts"
import type { Moment } from "../../protocol/rules/keyedAnswers.ts"
import { joinedBytes } from "../../protocol/wire/patchedBytes.ts"
import type { HostedType } from "../../model/hosted/hosted.ts"
import { describe } from "../../util/describe.ts"
import { unpackImage } from "../../process/image/formats.ts"
import type { Side } from "../../process/image/merge.ts"
import type { Core } from "../../node/core.ts"
import { keyOf } from "../../util/keyOf.ts"
import { sectionOf } from "../../membership/views.ts"
import { type BodyOf, Method } from "../../messaging/requests/table.ts"
import type { Slot } from "../../node/directory/nameEntries.ts"
import { withProgressTimeout } from "../../membership/strict/progressTimeout.ts"
import { Alarms, later } from "../../util/alarms.ts"
import { type FinalStates, isParkable } from "./finalStates.ts"
import type { LoadedRow, RowStore } from "./rowStore.ts"
import type { Unstored } from "./storeRequests.ts"

/** Timeout of members that are not listed as replicas. */
const ASK_TIMEOUT_MS = 1000
/**
 * Timeout of listed replicas, which may have a large state to send over a slow link. Only their death ends the wait
 * earlier.
 */
const REPLICA_TIMEOUT_MS = 20_000
const RETRY_MS = 100
/** A former holder that answers nothing for this long is taken for dead, and is not asked again for a while. */
const SILENT_MS = 500
const SKIP_MS = 10_000
/**
 * The same if that node may be coming back: this node has lost its lease, too, or gossip has just found that node
 * alive.
 */
const TOGETHER_MS = 3000

export type Snapshots = ReadonlyArray<Snapshot>

/** The snapshots of a name that were found; `stored` is one of them. */
export interface Gathered {
  readonly found: Snapshots
  readonly stored?: LoadedRow | undefined
  /** Why the store's snapshot, if there is one, is not among them. */
  readonly failure?: Unstored | undefined
}

/** A state exists, but does not decode here: the reason. */
export interface UndecodableSnapshot {
  readonly undecodable: string
  /** The snapshots that were found, for a `reset` that discards them. */
  readonly found?: { readonly after: ReadonlyArray<ClaimId>; readonly epoch: number }
}

export type RowLoad = Effect.Effect<LoadedRow | undefined, Unstored>

export class Gathering {
  readonly #core: Core
  readonly #finalStates: FinalStates
  readonly #table: SnapshotTable
  readonly #rows: RowStore | undefined
  readonly #deadlines: Alarms
  readonly #skippedUntilMs = new Map<SectionId, number>()
  #answers = 0
  /** When this node last had no lease. */
  #lapsedMs = -Infinity
  /** When this node has last joined, which includes its first lease. */
  #joinedMs = -Infinity

  constructor(core: Core, table: SnapshotTable, finalStates: FinalStates, rows: RowStore | undefined) {
    this.#core = core
    this.#finalStates = finalStates
    this.#deadlines = new Alarms(core.parts.nowMs, (millis, run) => core.parts.fork(later(millis, run)))
    this.#table = table
    this.#rows = rows
  }

  /** All present members but this node. */
  others(): ReadonlyArray<SectionId> {
    const { members, node } = this.#core.parts
    return members.view().present.filter(({ id }) => id !== node.id).map(sectionOf)
  }

  /** Collects the snapshots of a name from these nodes, this one and the store. */
  gather(
    slot: Slot,
    epoch: number,
    asked: ReadonlyArray<SectionId>,
    load: RowLoad | undefined = this.#rows?.load(slot)
  ): Effect.Effect<Gathered> {
    const { name, sworm, view } = slot
    const { node, nowMs, options } = this.#core.parts
    const listed = new Set(view.claims.flatMap(({ claim }) => extrasOf(claim).replicas?.nodes ?? []))
    const untilMs = nowMs() + options.handoffTimeoutMs
    return Effect.suspend(() => {
      const own = this.#table.promise(keyOf(sworm, name), epoch)
      const others = asked.filter((other) => other !== node.section)
      const ask = (other: SectionId) => this.#ask(other, { sworm, name, epoch }, listed.has(other) ? untilMs : 0)
      const answers = Effect.forEach(others, ask, { concurrency: "unbounded" })
      const read = Effect.result(load ?? Effect.undefined)
      const both = Effect.all([answers, read], { concurrency: others.length === 0 ? 1 : 2 })
      return Effect.map(both, ([answered, result]): Gathered => {
        const found = [...own, ...answered.flat()]
        if (result._tag === "Failure") return { found, failure: result.failure }
        return { found: result.success === undefined ? found : [...found, result.success], stored: result.success }
      })
    })
  }

  #ask(section: SectionId, body: BodyOf<typeof Method.recall>, untilMs: number): Effect.Effect<Snapshots> {
    const { members, nowMs, requests } = this.#core.parts
    const isListedReplica = untilMs > 0
    const answer = requests.ask(
      nodeOf(section),
      Method.recall,
      body,
      isListedReplica ? REPLICA_TIMEOUT_MS : ASK_TIMEOUT_MS
    )
    const gone = Effect.as(Effect.repeat(Effect.sleep(RETRY_MS), { until: () => members.isGone(section) }), [])
    const orAgain = (): Effect.Effect<Snapshots> =>
      nowMs() >= untilMs || members.isGone(section) ? Effect.succeed([]) : Effect.delay(ask, RETRY_MS)
    const ask = Effect.catch(isListedReplica ? Effect.raceFirst(answer, gone) : answer, orAgain)
    return ask
  }

  // ---- parked states

  joined(): void {
    this.#joinedMs = this.#core.parts.nowMs()
  }

  leaseRegained(): void {
    this.#lapsedMs = this.#core.parts.nowMs()
    this.#skippedUntilMs.clear()
  }

  /**
   * The claims of a name whose nodes may have parked the state, the latest first. A released claim doesn't tell which copy
   * ran last: the target of a move may have served under a prepared claim, and a claim from a record has never served.
   */
  holdersOf({ name, sworm, view }: Slot): ReadonlyArray<Held> {
    const { authority, members, node, processes } = this.#core.parts
    const hosted = processes.hosted(sworm)
    if (hosted === undefined || !this.#core.quorum.needsCheck(hosted)) return []
    const last = view.claims.find(({ claim }) => claim.mode !== "prepared")
    const type = hosted.types.get(last?.claim.spec?.type ?? "")
    if (last === undefined || type === undefined || !isParkable(this.#core, type)) return []
    const continues = ({ claim }: Held): boolean => claim.continuity === last.claim.continuity
    const candidates = last.claim.mode === "released" ? view.claims.filter(continues) : [last]
    return candidates.filter(({ claim, section }) => {
      if (section === node.section) return this.#finalStates.has(sworm, name)
      // A node can't release a claim without a lease, so a stranger's released claim is that of a graceful stop.
      if (claim.mode === "released" && members.member(nodeOf(section)) === undefined) return false
      // A strict backend also counts a node as gone that has merely lost its lease.
      return (authority !== undefined || !members.isGone(section)) && this.#mayAnswer(section)
    })
  }

  #mayAnswer(section: SectionId): boolean {
    const { members, nowMs } = this.#core.parts
    const member = members.member(nodeOf(section))
    const mayRun = member === undefined
      ? nowMs() < this.#returnsUntilMs(section)
      : sectionOf(member) === section && member.status !== "left"
    return mayRun && nowMs() >= (this.#skippedUntilMs.get(section) ?? 0)
  }

  /**
   * Until when a node may still be coming back from an outage of the store. A node that has started during the outage
   * knows neither of the outage nor of the earlier members, so it waits for those that it has never seen.
   */
  #returnsUntilMs(section: SectionId): number {
    const isKnown = this.#core.parts.members.member(nodeOf(section)) !== undefined
    return (isKnown ? this.#lapsedMs : this.#joinedMs) + TOGETHER_MS
  }

  /** Gets the parked state of a name. Without one, it asks the replicas that have no lease, and so count as gone. */
  fetchParked(slot: Slot, nextEpoch: number): Effect.Effect<Snapshots> {
    const { authority, hasSnapshotStore, members } = this.#core.parts
    const { name, sworm } = slot
    return Effect.flatMapEager(this.#latestParked(slot, this.holdersOf(slot)), (parked) => {
      if (parked.length > 0 || authority === undefined || hasSnapshotStore) return Effect.succeed(parked)
      const replicas = union(...slot.view.claims.map(({ claim }) => extrasOf(claim).replicas?.nodes ?? []))
      const absent = replicas.filter((section) => members.isGone(section) && this.#mayAnswer(section))
      const ask = (section: SectionId) => this.#askBriefly(section, Method.recall, { sworm, name, epoch: nextEpoch })
      return Effect.map(Effect.forEach(absent, ask, { concurrency: "unbounded" }), (all) => all.flat())
    })
  }

  #latestParked(slot: Slot, [latest, ...earlier]: ReadonlyArray<Held>): Effect.Effect<Snapshots> {
    if (latest === undefined) return Effect.succeed([])
    const [{ name, sworm }, { claim: { epoch }, section }] = [slot, latest]
    const parked = section === this.#core.parts.node.section
      ? Effect.sync(() => this.#finalStates.take(sworm, name, epoch))
      : this.#askBriefly(section, Method.parked, { sworm, name, epoch })
    return Effect.flatMap(parked, (found) => {
      const own = found.filter(({ holder }) => holder === section)
      return own.length > 0 ? Effect.succeed(own) : this.#latestParked(slot, earlier)
    })
  }

  #askBriefly(section: SectionId, method: typeof Method.parked, body: BodyOf<typeof method>): Effect.Effect<Snapshots> {
    const { authority, members, nowMs, requests } = this.#core.parts
    const untilMs = this.#returnsUntilMs(section)
    const isTogether = (): boolean =>
      authority === undefined ? !members.isGone(section) : nowMs() < Math.max(untilMs, this.#returnsUntilMs(section))
    const ask: Effect.Effect<Snapshots, unknown> = Effect.catchIf(
      // A node that this one has never seen as a member may belong to the original of a copied store.
      Effect.suspend((): Effect.Effect<Snapshots, unknown> =>
        members.member(nodeOf(section)) === undefined
          ? Effect.fail("no member")
          : requests.ask(nodeOf(section), method, body, REPLICA_TIMEOUT_MS)
      ),
      isTogether,
      () => Effect.delay(ask, RETRY_MS)
    )
    const limitMs = isTogether() ? TOGETHER_MS : SILENT_MS
    const limit = { deadlines: this.#deadlines, responseCount: () => this.#answers, limitMs, orElse: () => "silent" }
    return Effect.match(withProgressTimeout(ask, limit), {
      onFailure: () => {
        for (const [other, untilMs] of this.#skippedUntilMs) if (untilMs < nowMs()) this.#skippedUntilMs.delete(other)
        this.#skippedUntilMs.set(section, nowMs() + SKIP_MS)
        return []
      },
      onSuccess: (found) => {
        this.#answers++
        return found
      }
    })
  }
}

/** The states that a copy contains once it has merged these snapshots, and the states of these claims. */
export function* accountedBy(snapshots: Snapshots, held: ReadonlyArray<Held>): Generator<HolderState> {
  yield* snapshots
  for (const { claim, section } of held) yield { holder: section, epoch: claim.epoch, seq: 0 }
}

export const decodeSide = (
  type: HostedType,
  { continuity, epoch, holder, state }: Snapshot,
  now: Moment
): Side | UndecodableSnapshot => {
  const decoded = unpackImage(type, joinedBytes(state), now)
  if (decoded._tag === "Success") return { section: holder, epoch, continuity, ...decoded.value }
  return { undecodable: `the state that "${nodeOf(holder)}" had can't be read here: ${describe(decoded)}` }
}

export const isUndecodableSide = (side: Side | UndecodableSnapshot): side is UndecodableSnapshot =>
  "undecodable" in side
