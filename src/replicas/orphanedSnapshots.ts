/**
 * Replicates the snapshots of processes that have no instance, such as a process whose failover keeps failing. No instance
 * replaces a lost replica of such a process, so each node that holds one of its snapshots sends spare copies to other hosts.
 */
import { Effect } from "effect"
import type { Core } from "../node/core.ts"
import { extrasOf } from "../protocol/rules/claimExtras.ts"
import { hash32, rendezvous } from "../protocol/rules/hash.ts"
import { nodeOf, type SectionId } from "../protocol/rules/ids.ts"
import type { Snapshot, SnapshotTable } from "../protocol/rules/snapshots.ts"
import { keyOf } from "../protocol/table/keyOf.ts"
import { polling, repeatWhile } from "../util/time/pollingLoops.ts"
import type { SnapshotSender } from "./snapshotSender.ts"

/** An ordinary failover ends within this time, even with the quorum's wait of `Setup`, and needs no spare copy. */
const FIRST_COPY_DELAY_MS = 10_000
const ROUND_MS = 5000
/** A host without room is asked again after this time, since each attempt sends whole states. */
const FULL_HOST_PAUSE_MS = 60_000
const CONCURRENCY = 16
/** A node accepts spare copies below this share of its memory limit, so that they never keep a process from running. */
const MAX_FULLNESS_TO_ACCEPT = 0.7
/** A node drops its spare copies from this share of its memory limit on. */
const MAX_FULLNESS_TO_KEEP = 0.9

/** A process without an instance, of which this node holds snapshots. */
interface Orphan {
  readonly sworm: string
  readonly name: string
  readonly sinceMs: number
  /** For each snapshot, the nodes that have accepted a copy from this node. */
  readonly copies: WeakMap<Snapshot, ReadonlyArray<SectionId>>
}

/** Until `untilMs`, a host that has rejected a snapshot gets only snapshots that are smaller than `bytes`. */
interface SizeLimit {
  readonly bytes: number
  readonly untilMs: number
}

/** Keeps each snapshot of a process without an instance on as many other hosts as that process had replicas. */
export class OrphanedSnapshots {
  readonly #core: Core
  readonly #table: SnapshotTable
  readonly #sender: SnapshotSender
  readonly #orphans = new Map<string, Orphan>()
  /** The orphans that may lack copies. */
  readonly #pending = new Set<Orphan>()
  readonly #rejections = new Map<SectionId, SizeLimit>()
  readonly #poll = polling(ROUND_MS, () => this.#pending.size > 0 || this.#table.hasSpares, () => this.#runRound())

  constructor(core: Core, table: SnapshotTable, sender: SnapshotSender) {
    this.#core = core
    this.#table = table
    this.#sender = sender
  }

  /** Checks the copies of a process without an instance soon. Call it whenever the name or the members have changed. */
  add(sworm: string, name: string): void {
    const { fork, nowMs } = this.#core.parts
    const key = keyOf(sworm, name)
    const orphan = this.#orphans.get(key) ?? { sworm, name, sinceMs: nowMs(), copies: new WeakMap() }
    this.#orphans.set(key, orphan)
    this.#pending.add(orphan)
    this.#poll(fork)
  }

  /** Forgets a process that has an instance again, or was deleted. */
  delete(key: string): void {
    const orphan = this.#orphans.get(key)
    if (orphan === undefined) return
    this.#orphans.delete(key)
    this.#pending.delete(orphan)
  }

  /** Holds a spare copy that another node has sent, if this node has room to spare. */
  accept(sworm: string, name: string, snapshot: Snapshot): "kept" | "full" {
    if (this.#core.parts.memory.usageRatio(snapshot.state.byteLength) >= MAX_FULLNESS_TO_ACCEPT) return "full"
    const outcome = this.#table.putSpare(keyOf(sworm, name), snapshot)
    if (outcome === "kept") this.add(sworm, name)
    return outcome
  }

  #runRound(): Effect.Effect<void> {
    const { memory, nowMs } = this.#core.parts
    if (memory.usageRatio() >= MAX_FULLNESS_TO_KEEP) this.#table.dropSpares(0)
    for (const [section, { untilMs }] of this.#rejections) if (untilMs <= nowMs()) this.#rejections.delete(section)
    const dueSinceMs = nowMs() - FIRST_COPY_DELAY_MS
    const remaining = [...this.#pending].reverse()
    // A fiber for each orphan would block the event loop, whereas these loops yield.
    const work = repeatWhile(() => remaining.length > 0, () => {
      const orphan = remaining.pop()!
      return orphan.sinceMs <= dueSinceMs ? this.#replicate(orphan) : Effect.void
    })
    return Effect.replicateEffect(work, CONCURRENCY, { concurrency: "unbounded", discard: true })
  }

  #replicate(orphan: Orphan): Effect.Effect<void> {
    const key = keyOf(orphan.sworm, orphan.name)
    if (!this.#pending.delete(orphan)) return Effect.void
    const snapshots = this.#table.of(key)
    if (snapshots.length === 0) this.#orphans.delete(key)
    const copies = Effect.forEach(snapshots, (snapshot) => this.#copy(orphan, snapshot))
    return Effect.map(copies, (results) => {
      if (results.includes(false) && this.#orphans.get(key) === orphan) this.#pending.add(orphan)
    })
  }

  /** Sends a snapshot to one host after another, and returns whether enough of them have it in the end. */
  #copy(orphan: Orphan, snapshot: Snapshot): Effect.Effect<boolean> {
    const { copies, name, sworm } = orphan
    const { hosts, parts: { directory, node, nowMs } } = this.#core
    const holders = copies.get(snapshot)?.filter((section) => !directory.isGone(section)) ?? []
    const listedCounts = directory.view(sworm, name).claims.map(({ claim }) =>
      extrasOf(claim).replicas?.nodes.length ?? 0
    )
    if (holders.length >= Math.max(1, ...listedCounts)) return Effect.succeed(true)
    const bytes = snapshot.state.byteLength
    const receivers = hosts.of(sworm).filter(({ section }) =>
      section !== node.section && !holders.includes(section) &&
      bytes < (this.#rejections.get(section)?.bytes ?? Infinity)
    )
    const section = rendezvous(hash32(name), receivers)?.section
    if (section === undefined) return Effect.succeed(false)
    const sent = this.#sender.sendSpare(nodeOf(section), { sworm, name, snapshot })
    return Effect.flatMap(Effect.option(sent), (reply) => {
      const outcome = reply._tag === "Some" ? reply.value.outcome : undefined
      if (outcome === "kept") copies.set(snapshot, [...holders, section])
      else if (outcome === "full") this.#rejections.set(section, { bytes, untilMs: nowMs() + FULL_HOST_PAUSE_MS })
      else this.#rejections.set(section, { bytes: 0, untilMs: nowMs() })
      return this.#copy(orphan, snapshot)
    })
  }
}
