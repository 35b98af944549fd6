/**
 * Rejected offers. Other nodes are tried before a node that has rejected a process. One rejection says nothing about
 * other nodes: that node may run another version of the program, which can't read the state.
 *
 * A node that doesn't respond to an offer is avoided for all processes, because a leaving node can't afford one timeout
 * for each process.
 */
import { sectionOf } from "../membership/memberViews.ts"
import type { SectionId } from "../protocol/rules/ids.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { HandoffFailure } from "../SwormError.ts"
import type { Core } from "../node/core.ts"

/** The reasons for rejecting a move that won't change until the target node restarts. */
const PERMANENT_REASONS: ReadonlyArray<HandoffFailure> = ["Encoding", "StateTooLarge"]
const TEMPORARY_REASONS: ReadonlyArray<HandoffFailure> = ["Refused", "Unreachable"]

interface MoveRefusal {
  readonly isPermanent: boolean
  readonly detail: string
}

/** How long a node is avoided after an unanswered offer. By default, a node has left within this time. */
const AVOID_UNRESPONSIVE_MS = 20_000

const NO_MEMBERS: ReadonlyArray<string> = []

/** Processes whose `beginHandoff` has declined a move. */
export const declinedMove: WeakSet<LocalProcess> = new WeakSet()
/** The processes that have declined a move while their `run` was active. They may agree once `run` has ended. */
export const declinedDuringRun: WeakSet<LocalProcess> = new WeakSet()
/** The processes that will be closed unless they move. Their `run` is interrupted before `beginHandoff` is called. */
export const forcedToLeave: WeakSet<LocalProcess> = new WeakSet()

/** Remembers which nodes have rejected or not answered an offer to take a process, and picks targets accordingly. */
export class RejectedOffers {
  readonly #core: Core
  /** The time until which each node that has not answered an offer is avoided. */
  readonly #unresponsiveUntil = new Map<SectionId, number>()
  #rejections = new WeakMap<LocalProcess, Map<SectionId, MoveRefusal>>()
  /**
   * For each process, the nodes on which its `acquire` hook has failed. Another move to such a node would needlessly
   * release the resource on this node, where the resource works.
   */
  readonly #acquireFailures = new WeakMap<LocalProcess, ReadonlyArray<SectionId>>()

  /** When some node has last refused each process. Unlike the rejections, this outlasts another offer to that node. */
  readonly #refusedMs = new WeakMap<LocalProcess, number>()

  constructor(core: Core) {
    this.#core = core
  }

  /** Returns the ids of the members for whose current boot `matches` returns `true`. */
  #memberIds(matches: (section: SectionId) => boolean): ReadonlyArray<string> {
    return this.#core.parts.members.view().present.filter((member) => matches(sectionOf(member))).map(({ id }) => id)
  }

  record(process: LocalProcess, by: SectionId, reason: HandoffFailure, detail: string): void {
    const isPermanent = PERMANENT_REASONS.includes(reason)
    if (!isPermanent && !TEMPORARY_REASONS.includes(reason)) return
    this.#rejections.getOrInsertComputed(process, () => new Map()).set(by, { isPermanent, detail })
    if (reason !== "Unreachable") return void this.#refusedMs.set(process, this.#core.parts.nowMs())
    for (const section of this.#unresponsiveUntil.keys()) {
      if (!this.#isUnresponsive(section)) this.#unresponsiveUntil.delete(section)
    }
    this.#unresponsiveUntil.set(by, this.#core.parts.nowMs() + AVOID_UNRESPONSIVE_MS)
  }

  /** Forgets all rejections, since an operator may have removed their causes. */
  clear(): void {
    this.#rejections = new WeakMap()
  }

  #isUnresponsive(section: SectionId): boolean {
    return (this.#unresponsiveUntil.get(section) ?? -Infinity) > this.#core.parts.nowMs()
  }

  /** Members that have recently left an offer unanswered. */
  unresponsiveMembers(): ReadonlyArray<string> {
    return this.#unresponsiveUntil.size === 0 ? NO_MEMBERS : this.#memberIds((section) => this.#isUnresponsive(section))
  }

  recordAcquireFailures(process: LocalProcess, by: ReadonlyArray<string>): void {
    const members = this.#core.parts.members.view().present.filter(({ id }) => by.includes(id))
    if (members.length > 0) this.#acquireFailures.set(process, members.map(sectionOf))
  }

  /** Whether the process's `acquire` hook has failed on the member `id`, since that member last started. */
  hasFailedToAcquire(process: LocalProcess, id: string): boolean {
    const failedSections = this.#acquireFailures.get(process)
    return failedSections !== undefined && this.#memberIds((section) => failedSections.includes(section)).includes(id)
  }

  /** Returns the members that have rejected the process since they started. */
  rejectingMembers(process: LocalProcess): ReadonlyArray<string> {
    const rejections = this.#rejections.get(process)
    return rejections === undefined ? NO_MEMBERS : this.#memberIds((section) => rejections.has(section))
  }

  wasRefusedSince(process: LocalProcess, sinceMs: number): boolean {
    return (this.#refusedMs.get(process) ?? -Infinity) >= sinceMs
  }

  /** Returns the reason for a permanent rejection, if any member has given such a reason. */
  permanentReason(process: LocalProcess): string | undefined {
    for (const { detail, isPermanent } of this.#rejections.get(process)?.values() ?? []) {
      if (isPermanent) return detail
    }
    return undefined
  }

  /**
   * Picks the node to which a process moves, preferring nodes that have not rejected the process. If no such node
   * exists, the nodes that rejected it for a temporary reason are tried again. If such nodes exist but are full, a
   * drain retries only the nodes that didn't respond, because a drained process can stay here.
   */
  pickTarget(
    process: LocalProcess,
    pick: (excludedNodes: ReadonlyArray<string>) => string | undefined
  ): string | undefined {
    const hasRoom = (id: string | undefined): boolean =>
      id !== undefined && this.#core.hosts.at(process.sworm, id)?.hasRoom !== false
    const unresponsive = this.unresponsiveMembers()
    const responsiveTarget = unresponsive.length === 0
      ? undefined
      : pick([...this.rejectingMembers(process), ...unresponsive])
    if (hasRoom(responsiveTarget)) return responsiveTarget
    const to = pick(this.rejectingMembers(process))
    const rejections = this.#rejections.get(process)
    if (rejections === undefined || hasRoom(to)) return to
    const shouldRetryAll = to === undefined || this.#core.hosts.own(process.sworm, process.type.name) === undefined
    const sizeBefore = rejections.size
    for (const [section, { isPermanent }] of rejections) {
      if (!isPermanent && (shouldRetryAll || this.#isUnresponsive(section))) rejections.delete(section)
    }
    return rejections.size === sizeBefore ? to : pick(this.rejectingMembers(process))
  }
}
