/**
 * Replicates snapshots of this node's processes (H23). The replicas of a name are the next nodes in its placement order;
 * once all of them have a snapshot, the claim lists these nodes, so that failover waits for their answers (`recall.ts`).
 */
import { Effect, Metric } from "effect"
import type { Candidate } from "../Placement.ts"
import type { Claim } from "../protocol/rules/claims.ts"
import { extrasOf } from "../protocol/rules/claimExtras.ts"
import { hash32, rendezvous } from "../protocol/rules/hash.ts"
import { nodeOf, type SectionId } from "../protocol/rules/ids.ts"
import type { Snapshot, SnapshotTable } from "../protocol/rules/snapshots.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { StorageOutcome } from "../process/commits.ts"
import type { Taken } from "../process/takeSnapshots.ts"
import type { Core } from "../node/core.ts"
import { Review } from "../util/slices.ts"
import type { Host } from "../placement/hosts.ts"
import { encodeHandled } from "../image/handled.ts"
import { CatchUp, type MergeStored } from "./catchUp.ts"
import { floorsFor, retain } from "./retaining.ts"
import { sendingOf, SnapshotSender, type SnapshotSending } from "./sending.ts"
import type { Stored } from "./stored.ts"

const sent = Metric.counter("sworm_snapshots_sent", {
  description: "Snapshots that this node has sent to other nodes"
})
const sentBytes = Metric.counter("sworm_snapshots_sent_bytes", {
  description: "Bytes of the states in these snapshots"
})

export const notKept = Metric.counter("sworm_snapshots_not_kept", {
  description: "Snapshots that no other node has stored: each is sent again",
  incremental: true
})

const NOTHING = new Uint8Array()

/** A node that had no room for a snapshot, or did not answer, is avoided for this long while there are others. */
const AVOID_MS = 10_000

/** Refusals by a fence after which the epoch rises by more than one; and the limit of its steps, at about an hour. */
const NEAR_FENCES = 3
const MAX_DOUBLINGS = 22

interface Avoided {
  readonly untilMs: number
  readonly isFull: boolean
}

export class Snapshots {
  readonly #core: Core
  readonly #stored: Stored
  readonly #catchUp: CatchUp
  /** Snapshots that this node keeps for others. */
  readonly #table: SnapshotTable
  readonly #avoided = new Map<string, Avoided>()
  readonly #sender: SnapshotSender
  /** The selected replicas of each process, with the list of hosts that they were selected from. */
  readonly #wanted = new WeakMap<LocalProcess, readonly [ReadonlyArray<Host>, ReadonlyArray<SectionId>]>()
  /** Number of writes in a row that a fence has refused. */
  readonly #fenced = new WeakMap<LocalProcess, number>()

  readonly #review: Review<LocalProcess>

  constructor(core: Core, stored: Stored, table: SnapshotTable, mergeStored: MergeStored) {
    this.#stored = stored
    this.#catchUp = new CatchUp(core, stored, mergeStored)
    this.#core = core
    this.#sender = new SnapshotSender(core.parts.requests)
    this.#table = table
    const { fork, processes } = core.parts
    const withSnapshots = () => processes.hasSnapshots ? processes.all() : []
    this.#review = new Review(withSnapshots, (process) => this.#lookAt(process), fork)
  }

  get hasStore(): boolean {
    return this.#stored.isThere
  }

  /** Stores a state on its replicas, and then in the snapshot store, if there is one. `"kept"`: all of them have it. */
  keep(process: LocalProcess, taken: Taken): Effect.Effect<StorageOutcome> {
    return Effect.suspend(() => {
      const { hosted, name, sworm } = process
      const claim = this.#claimOf(process)
      // a partition side without quorum acknowledges nothing
      if (claim === undefined || taken.isVoid() || !this.#core.quorum.isBigEnough(hosted)) {
        return Effect.succeed("not kept")
      }
      if (this.#catchUp.isDue(process)) {
        return Effect.flatMap(
          this.#catchUp.check(process, claim),
          (outcome) => outcome === undefined ? this.keep(process, taken) : Effect.succeed(outcome)
        )
      }
      const { node } = this.#core.parts
      // with its state only where that is sent or stored whole
      const snapshot: Snapshot = {
        epoch: claim.epoch,
        seq: taken.seq,
        holder: node.section,
        after: process.snapshots?.ancestry.after ?? [],
        takenMs: taken.takenMs,
        continuity: claim.continuity,
        isComplete: process.snapshots?.isEachCall === true,
        type: process.type.name,
        state: NOTHING,
        handled: encodeHandled(this.#core.parts, sworm, name, process, {
          answered: taken.answered,
          floors: floorsFor(this.#core, process),
          isForLoss: true
        })
      }
      const wanted = this.#replicasOf(process)
      return Effect.flatMapEager(this.#replicate(process, wanted, snapshot, taken), (replicated) => {
        if (replicated !== "kept") return Effect.as(Metric.update(notKept, 1), replicated)
        if (taken.isVoid()) return Effect.succeed("not kept")
        const { timings } = this.#core.parts
        const beganMs = this.#stored.isThere ? timings.unblockedMs : 0
        const stored = this.#store(process, claim, snapshot, taken)
        return Effect.map(stored, (outcome) => {
          if (this.#stored.isThere) process.snapshots?.storeTook(Math.max(0, timings.unblockedMs - beganMs))
          // above the epoch that the failover has read it for, if that has not taken the name
          if (outcome === "fenced") return this.#rise(process, this.#guessFence(process)) ? "not kept" : "superseded"
          if (outcome !== "kept") return outcome
          this.#fenced.delete(process)
          if (!this.#list(process, snapshot, wanted)) return "not kept"
          this.#compare(process, wanted)
          return "kept"
        })
      })
    })
  }

  /** Sends a snapshot to these replicas; `"kept"` if all have it. */
  #replicate(
    process: LocalProcess,
    replicas: ReadonlyArray<SectionId>,
    snapshot: Snapshot,
    taken: Taken
  ): Effect.Effect<StorageOutcome> {
    if (replicas.length === 0) return Effect.succeed("kept")
    const sending = sendingOf(process, snapshot, taken)
    const all = Effect.forEach(replicas, (at) => this.#keepAt(process, at, sending), { concurrency: "unbounded" })
    return Effect.map(
      Effect.andThen(noteSent(replicas.length, taken.state.byteLength), all),
      (outcomes) =>
        outcomes.find((outcome) => outcome === "superseded") ?? outcomes.find((outcome) => outcome !== "kept") ?? "kept"
    )
  }

  /** Writes a snapshot that the replicas have into the store. */
  #store(process: LocalProcess, claim: Claim, snapshot: Snapshot, taken: Taken): ReturnType<Stored["put"]> {
    const put = (): ReturnType<Stored["put"]> => {
      process.snapshots?.ancestry.writes(snapshot.epoch)
      return this.#stored.put(process, snapshot, taken.state)
    }
    if (process.snapshots?.ancestry.isStoreUnread !== true) return put()
    return Effect.flatMap(
      this.#catchUp.readUnread(process, claim),
      (outcome): ReturnType<Stored["put"]> =>
        outcome === undefined && !taken.isVoid() ? put() : Effect.succeed(outcome ?? "not kept")
    )
  }

  #claimOf(process: LocalProcess) {
    const { name, sworm } = process
    const claim = this.#core.names.entry(sworm, name)?.claim
    const isHolder = this.#core.parts.processes.get(sworm, name) === process
    return isHolder && claim?.mode === "live" && claim.epoch === process.epoch ? claim : undefined
  }

  #replicasOf(process: LocalProcess): ReadonlyArray<SectionId> {
    const selected = this.#select(process)
    return selected.length < (process.snapshots?.plan.replicas ?? 0) ? this.#besides(process, selected) : selected
  }

  /** Selects the replicas: the next nodes in placement order. */
  #select(process: LocalProcess): ReadonlyArray<SectionId> {
    const { hosted, name, snapshots, type } = process
    const hosts = this.#core.hosts.of(hosted.id, type.name)
    const known = this.#wanted.get(process)
    if (known?.[0] === hosts && this.#avoided.size === 0) return known[1]
    const { node, nowMs } = this.#core.parts
    for (const [id, { untilMs }] of this.#avoided) if (untilMs < nowMs()) this.#avoided.delete(id)
    const others = hosts.filter(({ id }) => id !== node.id)
    const wanted: Array<SectionId> = []
    // if there are too few others, cordoned nodes are used, and finally avoided ones
    const reluctance = ({ id, isCordoned }: Host): number => (this.#avoided.has(id) ? 2 : 0) + (isCordoned ? 1 : 0)
    for (let rank = 0; rank < 4; rank++) {
      let rest = others.filter((other) => reluctance(other) === rank)
      while (wanted.length < (snapshots?.plan.replicas ?? 0) && rest.length > 0) {
        const next = this.#next(process, name, rest)
        wanted.push(next.section)
        rest = rest.filter((other) => other !== next)
      }
    }
    if (this.#avoided.size === 0) this.#wanted.set(process, [hosts, wanted])
    return wanted
  }

  /** With too few nodes, perhaps for a moment only, the current replicas stay. */
  #besides(process: LocalProcess, wanted: ReadonlyArray<SectionId>): ReadonlyArray<SectionId> {
    const { members, node } = this.#core.parts
    const listed = extrasOf(this.#claimOf(process) ?? {}).replicas?.nodes ?? []
    const others = listed.filter((one) => one !== node.section && !wanted.includes(one) && !members.isGone(one))
    return [...wanted, ...others].slice(0, process.snapshots?.plan.replicas ?? 0)
  }

  /** Falls back to hashing where a placement fails to choose. */
  #next({ hosted }: LocalProcess, name: string, rest: ReadonlyArray<Host>): Host {
    const picked: Candidate | undefined = hosted.placement.isSticky === true
      ? undefined
      : this.#core.placing.pick(hosted, name, rest)
    return rest.find((one) => one === picked) ?? rendezvous(hash32(name), rest) ?? rest[0]!
  }

  #keepAt(process: LocalProcess, section: SectionId, sending: SnapshotSending): Effect.Effect<StorageOutcome> {
    const node = nodeOf(section)
    if (this.#avoided.get(node)?.isFull === true) return Effect.succeed("not kept")
    return Effect.map(this.#sender.send(section, sending), ({ outcome, promised }) => {
      if (outcome === "full") this.#avoid(node, true)
      if (outcome === "promised") return this.#rise(process, promised) ? "not kept" : "superseded"
      return outcome === "superseded" || outcome === "kept" ? outcome : "not kept"
    }).pipe(Effect.catchCause(() => {
      this.#avoid(node, false)
      return Effect.succeed<StorageOutcome>("not kept")
    }))
  }

  #avoid(node: string, isFull: boolean): void {
    this.#avoided.set(node, { untilMs: this.#core.parts.nowMs() + AVOID_MS, isFull })
    if (isFull) {
      this.#core.reports.warn(`"${node}" has no more room for snapshots of other nodes: raise its snapshotBytes`)
    }
  }

  /**
   * Raises the epoch of a live process above one that a replica has promised to a failover. Returns `false` if another
   * claim stands above this one. A process that is being moved keeps the epoch under which it was offered: a higher one
   * would void the offer while the process is released. Its next holder replicates it anew.
   */
  #rise(process: LocalProcess, promised: number): boolean {
    const { name, status, sworm } = process
    // a call in progress may wait for this snapshot, and the move for the call
    if (status === "closed" || (status === "frozen" && process.isFree)) return true
    const { directory, node } = this.#core.parts
    const claim = this.#claimOf(process)
    if (claim === undefined || directory.view(sworm, name).claims[0]?.section !== node.section) return false
    const epoch = Math.max(this.#core.names.nextEpoch(sworm, name), promised + 1)
    this.#core.names.apply(sworm, name, { _tag: "Rise", epoch, isRunning: true })
    return true
  }

  /**
   * The epoch of a fence, which a store doesn't tell. Mostly it is near the process's own. But a node that has started behind a
   * split begins its epochs at the time of day, and its clock may be ahead.
   */
  #guessFence(process: LocalProcess): number {
    const refusals = this.#fenced.get(process) ?? 0
    this.#fenced.set(process, refusals + 1)
    if (refusals < NEAR_FENCES) return process.epoch
    const step = 2 ** Math.min(refusals - NEAR_FENCES, MAX_DOUBLINGS)
    return Math.max(process.epoch + step, Math.floor(this.#core.parts.wallMs()))
  }

  /** Lists the replicas in the claim, so that former ones drop their snapshots. */
  #list(process: LocalProcess, { after, epoch, seq }: Snapshot, nodes: ReadonlyArray<SectionId>): boolean {
    const claim = this.#claimOf(process)
    if (claim?.epoch !== epoch) return false
    const before = extrasOf(claim).replicas
    if (before?.epoch === epoch && before.nodes.join() === nodes.join() && before.after.join() === after.join()) {
      return true
    }
    const change = { _tag: "Kept", replicas: { epoch, seq, nodes, after } } as const
    this.#core.names.apply(process.sworm, process.name, { _tag: "Change", change })
    return true
  }

  /** Replicates states to new replicas after a change of members. */
  look(): void {
    this.#review.begin()
  }

  #lookAt(process: LocalProcess): void {
    if (process.snapshots?.packed === undefined) return
    const listed = extrasOf(this.#claimOf(process) ?? {}).replicas?.nodes
    if (listed !== undefined) this.#compare(process, listed)
  }

  /** Replicates a state again if its replicas should be others now, or have changed during the last replication. */
  #compare(process: LocalProcess, nodes: ReadonlyArray<SectionId>): void {
    if (nodes.join() === this.#replicasOf(process).join()) return
    process.snapshots?.expire()
    this.#core.parts.owner.part.keepLater(process, 0)
  }

  /**
   * Keeps the state of a process that has been moved away: its new node may be lost before it has replicas of its own.
   */
  retain(process: LocalProcess, holder: SectionId, epoch: number, state: unknown): void {
    retain(this.#core, this.#table, process, { holder, epoch }, state)
  }
}

const noteSent = (count: number, bytes: number): Effect.Effect<void> =>
  Effect.andThen(Metric.update(sent, count), Metric.update(sentBytes, count * bytes))
