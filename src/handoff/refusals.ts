/**
 * Rejected offers. Other nodes are tried before a node that has rejected a process. One rejection says nothing about other nodes:
 * that node may run another version of the program, which can't read the state.
 *
 * A node that doesn't respond to an offer is avoided for all processes, because a leaving node can't afford one timeout
 * for each process.
 */
import type { SectionId } from "../protocol/rules/ids.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { HandoffFailure } from "../SwormError.ts"
import type { Core } from "../node/core.ts"
import { sectionOf } from "../membership/views.ts"
import { getOrInsert } from "../util/getOrInsert.ts"

/** Reasons that last as long as the target runs. */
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
/** Processes that end here unless they move, so their `run` is interrupted before they are asked. */
export const forcedToLeave: WeakSet<LocalProcess> = new WeakSet()

export class Refusals {
  readonly #core: Core
  /** The time until which each node that has not answered an offer is avoided. */
  readonly #unresponsiveUntil = new Map<SectionId, number>()
  #rejections = new WeakMap<LocalProcess, Map<SectionId, MoveRefusal>>()
  /**
   * The nodes that could not acquire the resource of a process. Another attempt would needlessly close the resource on
   * this node, where it works.
   */
  readonly #acquireFailures = new WeakMap<LocalProcess, ReadonlyArray<SectionId>>()

  constructor(core: Core) {
    this.#core = core
  }

  /** Returns the ids of the members whose current incarnations match. */
  #memberIds(matches: (section: SectionId) => boolean): ReadonlyArray<string> {
    return this.#core.parts.members.view().present.filter((member) => matches(sectionOf(member))).map(({ id }) => id)
  }

  record(process: LocalProcess, by: SectionId, reason: HandoffFailure, detail: string): void {
    const isPermanent = PERMANENT_REASONS.includes(reason)
    if (!isPermanent && !TEMPORARY_REASONS.includes(reason)) return
    getOrInsert(this.#rejections, process, () => new Map()).set(by, { isPermanent, detail })
    if (reason !== "Unreachable") return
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

  /** Whether that member, in its current incarnation, could not acquire the resource of the process. */
  hasFailedToAcquire(process: LocalProcess, id: string): boolean {
    const failedSections = this.#acquireFailures.get(process)
    return failedSections !== undefined && this.#memberIds((section) => failedSections.includes(section)).includes(id)
  }

  /** Returns the members that have rejected the process since they started. */
  rejectingMembers(process: LocalProcess): ReadonlyArray<string> {
    const rejections = this.#rejections.get(process)
    return rejections === undefined ? NO_MEMBERS : this.#memberIds((section) => rejections.has(section))
  }

  /** Returns the reason for a permanent rejection, if any member has given such a reason. */
  permanentReason(process: LocalProcess): string | undefined {
    for (const { detail, isPermanent } of this.#rejections.get(process)?.values() ?? []) {
      if (isPermanent) return detail
    }
    return undefined
  }

  /**
   * Picks a target. Members that have rejected the process for a temporary reason are tried again if there is no other
   * member. If the other members are merely full, a drain retries only the unresponsive members, because its process
   * can stay here.
   */
  pickTarget(
    process: LocalProcess,
    pick: (excludedNodes: ReadonlyArray<string>) => string | undefined
  ): string | undefined {
    const hasRoom = (id: string | undefined): boolean =>
      id !== undefined && this.#core.hosts.at(process.sworm, id)?.hasRoom !== false
    const unresponsive = this.unresponsiveMembers()
    const responsive = unresponsive.length === 0
      ? undefined
      : pick([...this.rejectingMembers(process), ...unresponsive])
    if (hasRoom(responsive)) return responsive
    const to = pick(this.rejectingMembers(process))
    const rejections = this.#rejections.get(process)
    if (rejections === undefined || hasRoom(to)) return to
    const triesAll = to === undefined || this.#core.hosts.own(process.sworm, process.type.name) === undefined
    const sizeBefore = rejections.size
    for (const [section, { isPermanent }] of rejections) {
      if (!isPermanent && (triesAll || this.#isUnresponsive(section))) rejections.delete(section)
    }
    return rejections.size === sizeBefore ? to : pick(this.rejectingMembers(process))
  }
}
