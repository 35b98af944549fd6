/**
 * Replicates snapshots of this node's processes (H23). The replicas of a name are the next nodes in its placement order;
 * once all of them have a snapshot, the claim lists these nodes, so that failover waits for their answers (`recall.ts`).
 */
import { Effect, Exit, Metric } from "effect"
import type { Candidate } from "../../Placement.ts"
import { extrasOf } from "../../protocol/rules/claimExtras.ts"
import { hash32, rendezvous } from "../../protocol/rules/hash.ts"
import { nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import type { Snapshot } from "../../protocol/rules/snapshots.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import type { Core } from "../../node/core.ts"
import { makeRescan } from "../../util/slices.ts"
import type { Host } from "../../node/placement/hosts.ts"
import { sendingOf, SnapshotSender, type SnapshotSending } from "./sending.ts"
import { type CommitOutcome, FAILED, STORED, SUPERSEDED, type Taken } from "../../process/storage.ts"
import type { StoreSharing } from "./storeSharing.ts"
import { areSameItems } from "../../util/areSameItems.ts"

const sent = Metric.counter("sworm_snapshots_sent", {
  description: "Snapshots that this node has sent to other nodes"
})
const sentBytes = Metric.counter("sworm_snapshots_sent_bytes", {
  description: "Bytes of the states in these snapshots"
})

export const notReplicated = Metric.counter("sworm_snapshots_not_kept", {
  description: "Snapshots that no other node has stored: each is sent again",
  incremental: true
})

const NONE: ReadonlyArray<never> = []

/** A node that had no room for a snapshot, or did not answer, is avoided for this long while there are others. */
const AVOID_MS = 10_000

interface Avoided {
  readonly untilMs: number
  readonly isFull: boolean
}

export class SnapshotReplication {
  readonly #core: Core
  readonly #sharing: StoreSharing
  readonly #avoided = new Map<string, Avoided>()
  readonly #sender: SnapshotSender
  /** The selected replicas of each process, with the list of hosts that they were selected from. */
  readonly #wanted = new WeakMap<LocalProcess, readonly [ReadonlyArray<Host>, ReadonlyArray<SectionId>]>()

  /** Replicates states to new replicas after a change of members. */
  readonly look: () => void

  constructor(core: Core, sharing: StoreSharing) {
    this.#sharing = sharing
    this.#core = core
    this.#sender = new SnapshotSender(core.parts.requests)
    const { fork, processes } = core.parts
    const withSnapshots = () => processes.hasSnapshots ? processes.all() : []
    this.look = makeRescan(withSnapshots, (process) => this.#lookAt(process), fork)
  }

  /** Sends a snapshot to these replicas. */
  replicate(
    process: LocalProcess,
    replicas: ReadonlyArray<SectionId>,
    snapshot: Snapshot,
    taken: Taken
  ): Effect.Effect<CommitOutcome> {
    if (replicas.length === 0) return Exit.succeed(STORED)
    const sending = sendingOf(process, snapshot, taken)
    const all = Effect.forEach(replicas, (at) => this.#sendTo(process, at, sending), { concurrency: "unbounded" })
    return Effect.flatMap(Effect.andThen(noteSent(replicas.length, taken.state.byteLength), all), (outcomes) => {
      if (outcomes.every((outcome) => outcome === STORED)) return Exit.succeed(STORED)
      return Effect.as(Metric.update(notReplicated, 1), outcomes.includes(SUPERSEDED) ? SUPERSEDED : FAILED)
    })
  }

  replicasOf(process: LocalProcess): ReadonlyArray<SectionId> {
    if (process.snapshots?.plan.hasOwnReplicas !== true && this.#sharing.isCached(process)) return NONE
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
    const listed = extrasOf(this.#core.names.claimOf(process) ?? {}).replicas?.nodes ?? []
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

  #sendTo(process: LocalProcess, section: SectionId, sending: SnapshotSending): Effect.Effect<CommitOutcome> {
    const node = nodeOf(section)
    if (this.#avoided.get(node)?.isFull === true) return Effect.succeed(FAILED)
    return Effect.map(this.#sender.send(section, sending), ({ outcome, promised }) => {
      if (outcome === "full") this.#avoid(node, true)
      if (outcome === "promised") return this.#rise(process, promised) ? FAILED : SUPERSEDED
      return outcome === "superseded" ? SUPERSEDED : outcome === "kept" ? STORED : FAILED
    }).pipe(Effect.catchCause(() => {
      this.#avoid(node, false)
      return Effect.succeed(FAILED)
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
    const claim = this.#core.names.claimOf(process)
    if (claim === undefined || directory.view(sworm, name).claims[0]?.section !== node.section) return false
    const epoch = Math.max(this.#core.names.nextEpoch(sworm, name), promised + 1)
    this.#core.names.apply(sworm, name, { _tag: "Rise", epoch, isRunning: true })
    return true
  }

  /** Lists the replicas of a committed snapshot in the claim, so that former ones drop theirs; `false` if the epoch is over. */
  list(process: LocalProcess, { after, epoch, seq }: Snapshot, nodes: ReadonlyArray<SectionId>): boolean {
    const claim = this.#core.names.claimOf(process)
    if (claim?.epoch !== epoch) return false
    const before = extrasOf(claim).replicas
    if (before?.epoch !== epoch || !areSameItems(before.nodes, nodes) || !areSameItems(before.after, after)) {
      const change = { _tag: "Replicated", replicas: { epoch, seq, nodes, after } } as const
      this.#core.names.apply(process.sworm, process.name, { _tag: "Change", change })
    }
    this.#compare(process, nodes)
    return true
  }

  #lookAt(process: LocalProcess): void {
    if (process.snapshots?.packed === undefined) return
    const listed = extrasOf(this.#core.names.claimOf(process) ?? {}).replicas?.nodes
    if (listed !== undefined) this.#compare(process, listed)
  }

  /** Replicates a state again if its replicas should be others now, or have changed during the last replication. */
  #compare(process: LocalProcess, nodes: ReadonlyArray<SectionId>): void {
    if (areSameItems(nodes, this.replicasOf(process))) return
    process.snapshots?.expire()
    process.snapshots?.schedule(0)
  }
}

const noteSent = (count: number, bytes: number): Effect.Effect<void> =>
  Effect.andThen(Metric.update(sent, count), Metric.update(sentBytes, count * bytes))
