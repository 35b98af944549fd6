/**
 * Keeps a shortage of room for replicas from becoming an outage. A node that is affected notifies the other members
 * for as long as the shortage lasts, and a cluster with enough room sends nothing.
 *
 * - If a node has little room left, new processes that would need that node as a replica are rejected. The remaining
 *   room is left to the existing processes.
 * - If no replica has room for a change, the calls to that process wait, and their timeouts name the limit.
 */
import { Effect, Exit } from "effect"
import type { StartCommand } from "../kinds/startCommand.ts"
import { type BodyOf, Method } from "../messaging/requests/table.ts"
import type { Core } from "../node/core.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import { type SectionId, sectionId } from "../protocol/rules/ids.ts"
import type { SnapshotTable } from "../protocol/rules/snapshots.ts"
import { keyOf } from "../protocol/table/keyOf.ts"
import { TooManyProcesses } from "../SwormError.ts"
import { polling } from "../util/time/pollingLoops.ts"

/**
 * The share of a node's memory for the snapshots of other nodes. The node's own processes have their states both
 * decoded and encoded, so they use up the other half first.
 */
const DEFAULT_MEMORY_SHARE = 0.5
/** The default of `snapshotBytes` on a node that knows no limit of its memory, such as a simulated node. */
const DEFAULT_BYTES_WITHOUT_LIMIT = 256 * 1024 * 1024
/** A node has little room from this share of `snapshotBytes` on. The rest can take the snapshots of a lost third node. */
const LOW_TABLE_SHARE = 0.6
/** A node also has little room from this share of its memory limit on. */
const LOW_MEMORY_RATIO = 0.95
const NOTICE_EVERY_MS = 2000
/** A notice expires after this time, so one lost notice has no effect. */
const NOTICE_TTL_MS = 5000
const WARN_EVERY_MS = 600_000
const MAX_NAMES_PER_NOTICE = 1000

const ADVICE = "Add a node, or raise the limit"

/** Returns the number of bytes that this node may use for the snapshots of other nodes. */
export const snapshotBytesOf = ({ parts: { memory, options } }: Core): number =>
  options.snapshotBytes ??
    (memory.capacityBytes < Infinity
      ? Math.floor(DEFAULT_MEMORY_SHARE * memory.capacityBytes)
      : DEFAULT_BYTES_WITHOUT_LIMIT)

interface ReceivedNotice {
  readonly untilMs: number
  readonly limit: string | undefined
  readonly waiting: ReadonlySet<string>
}

/** Explains that a replica has rejected a snapshot for a lack of room. */
export const describeFullReplica = (subject: string): string =>
  `${subject} has reached snapshotBytes or its memory limit, or has a lower maxStateBytes. ${ADVICE}`

/** Tracks which nodes have little room for snapshots, and which processes wait for room. */
export class ReplicaRoom {
  readonly #core: Core
  readonly #table: SnapshotTable
  readonly #notices = new Map<SectionId, ReceivedNotice>()
  /** This node's processes whose last snapshot has found no room, with the time until which that counts. */
  readonly #waiting = new Map<LocalProcess, number>()
  #isNotifying = false
  #nextWarningMs = -Infinity
  readonly #poll = polling(NOTICE_EVERY_MS, () => this.#isNotifying = this.#hasShortage(), () => this.#notify())

  constructor(core: Core, table: SnapshotTable) {
    this.#core = core
    this.#table = table
    core.parts.requests.answer(Method.shortOfRoom, (notice, from) => {
      this.#onNotice(sectionId(from.id, from.boot), notice)
      return Exit.succeed(undefined)
    })
  }

  /** Begins to notify the other members if this node is short of room. Call it whenever a snapshot has arrived. */
  check(): void {
    if (this.#isNotifying || !this.#hasShortage()) return
    this.#poll(this.#core.parts.fork)
    this.#isNotifying = true
    this.#notify()
  }

  /** Records that a replica has no room for the snapshot of a process. */
  noteWaiting(process: LocalProcess): void {
    this.#waiting.set(process, this.#core.parts.nowMs() + NOTICE_TTL_MS)
    this.check()
  }

  noteReplicated(process: LocalProcess): void {
    this.#waiting.delete(process)
  }

  /** Returns the reason for a call's timeout, if its process waits for room. */
  whyWaiting(sworm: string, name: string): string | undefined {
    const { nowMs, processes } = this.#core.parts
    const [key, process] = [keyOf(sworm, name), processes.get(sworm, name)]
    const isWaiting = process === undefined
      ? [...this.#notices.values()].some(({ untilMs, waiting }) => nowMs() < untilMs && waiting.has(key))
      : this.#waiting.has(process)
    return isWaiting ? describeFullReplica("no replica has room for its state, since each") : undefined
  }

  /** Returns an error if too few of the other hosts have room for the replicas of a new process. */
  refusal({ registration: { spec, sworm } }: StartCommand): Exit.Exit<never, TooManyProcesses> | undefined {
    if (this.#notices.size === 0) return undefined
    const { hosts, parts: { node, processes } } = this.#core
    this.#dropExpiredNotices()
    const wanted = processes.hosted(sworm)?.types.get(spec!.type)?.options.snapshot?.replicas ?? 0
    const others = hosts.of(sworm, spec!.type).filter(({ id }) => id !== node.id)
    const low = others.filter(({ section }) => this.#notices.get(section)?.limit !== undefined)
    if (low.length === 0 || others.length - low.length >= wanted) return undefined
    const { id, section } = low[0]!
    const detail = `"${id}" has little memory left for replicas: ${this.#notices.get(section)!.limit}. ${ADVICE}`
    const max = processes.count(sworm)
    return Exit.fail(new TooManyProcesses({ sworm, node: node.id, max, isOutOfMemory: true, detail }))
  }

  /** Describes the limit that this node is close to, if there is one. */
  #nearLimit(): string | undefined {
    const { bytes, maxBytes } = this.#table
    if (bytes >= LOW_TABLE_SHARE * maxBytes) return `it uses ${bytes} of its ${maxBytes} snapshotBytes`
    return this.#core.parts.memory.usageRatio() >= LOW_MEMORY_RATIO ? "it is close to its memory limit" : undefined
  }

  #hasShortage(): boolean {
    return this.#waiting.size > 0 || this.#nearLimit() !== undefined
  }

  #notify(): void {
    const { fork, members, node, nowMs, requests } = this.#core.parts
    const waiting: Array<string> = []
    for (const [process, untilMs] of this.#waiting) {
      if (untilMs <= nowMs()) this.#waiting.delete(process)
      else if (waiting.length < MAX_NAMES_PER_NOTICE) waiting.push(process.key)
    }
    const limit = this.#nearLimit()
    if (limit !== undefined && nowMs() >= this.#nextWarningMs) {
      this.#nextWarningMs = nowMs() + WARN_EVERY_MS
      const consequence = "New processes are rejected unless another node has room for their replicas"
      const text = `This node has little memory left for replicas: ${limit}. ${consequence}. ${ADVICE}`
      this.#core.reports.warn(text, "little memory for replicas")
    }
    for (const { id } of members.view().present) {
      if (id !== node.id) fork(Effect.ignore(requests.ask(id, Method.shortOfRoom, { limit, waiting }, NOTICE_EVERY_MS)))
    }
  }

  #onNotice(section: SectionId, { limit, waiting }: BodyOf<typeof Method.shortOfRoom>): void {
    this.#dropExpiredNotices()
    const untilMs = this.#core.parts.nowMs() + NOTICE_TTL_MS
    this.#notices.set(section, { untilMs, limit, waiting: new Set(waiting.slice(0, MAX_NAMES_PER_NOTICE)) })
  }

  #dropExpiredNotices(): void {
    const nowMs = this.#core.parts.nowMs()
    for (const [section, { untilMs }] of this.#notices) if (untilMs <= nowMs) this.#notices.delete(section)
  }
}
