/**
 * Rejected offers. Other nodes are tried before a node that has rejected a process. One rejection says nothing about other nodes:
 * that node may run another version of the program, which can't read the state.
 *
 * A node that doesn't answer an offer is avoided for all processes. A leaving node has no time to wait once for each of them.
 */
import type { SectionId } from "../protocol/rules/ids.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { HandoffFailure } from "../SwormError.ts"
import type { Core } from "../node/core.ts"
import { sectionOf } from "../membership/views.ts"
import { getOrInsert } from "../util/getOrInsert.ts"

/** Reasons that last as long as the target runs. */
const lasting: ReadonlyArray<HandoffFailure> = ["Encoding", "StateTooLarge"]
const passing: ReadonlyArray<HandoffFailure> = ["Refused", "Unreachable"]

interface MoveRefusal {
  readonly isLasting: boolean
  readonly detail: string
}

/** How long a node is avoided after an unanswered offer. By default, a node has left within this time. */
const SILENT_MS = 20_000

const NOBODY: ReadonlyArray<string> = []

/** Processes whose `beginHandoff` has declined a move. */
export const staying: WeakSet<LocalProcess> = new WeakSet()
/** The staying processes that have declined while their `run` was active. Without it they may agree. */
export const refusedWithRun: WeakSet<LocalProcess> = new WeakSet()
/** Processes that end here unless they move, so their `run` is interrupted before they are asked. */
export const evicted: WeakSet<LocalProcess> = new WeakSet()

export class Refusals {
  readonly #core: Core
  /** The time until which each node that has not answered an offer is avoided. */
  readonly #silent = new Map<SectionId, number>()
  #refused = new WeakMap<LocalProcess, Map<SectionId, MoveRefusal>>()
  /** Nodes that could not acquire the resource of a process: another try would close it where it is open. */
  readonly #unopened = new WeakMap<LocalProcess, ReadonlyArray<SectionId>>()

  constructor(core: Core) {
    this.#core = core
  }

  /** Returns the ids of the members whose current incarnations match. */
  #members(matches: (section: SectionId) => boolean): ReadonlyArray<string> {
    return this.#core.parts.members.view().present.filter((member) => matches(sectionOf(member))).map(({ id }) => id)
  }

  note(process: LocalProcess, by: SectionId, reason: HandoffFailure, detail: string): void {
    const isLasting = lasting.includes(reason)
    if (!isLasting && !passing.includes(reason)) return
    getOrInsert(this.#refused, process, () => new Map()).set(by, { isLasting, detail })
    if (reason !== "Unreachable") return
    for (const section of this.#silent.keys()) if (!this.#isSilent(section)) this.#silent.delete(section)
    this.#silent.set(by, this.#core.parts.nowMs() + SILENT_MS)
  }

  /** Forgets all rejections, since an operator may have removed their causes. */
  forget(): void {
    this.#refused = new WeakMap()
  }

  #isSilent(section: SectionId): boolean {
    return (this.#silent.get(section) ?? -Infinity) > this.#core.parts.nowMs()
  }

  /** Members that have recently left an offer unanswered. */
  silentMembers(): ReadonlyArray<string> {
    return this.#silent.size === 0 ? NOBODY : this.#members((section) => this.#isSilent(section))
  }

  noteUnopened(process: LocalProcess, by: ReadonlyArray<string>): void {
    const members = this.#core.parts.members.view().present.filter(({ id }) => by.includes(id))
    if (members.length > 0) this.#unopened.set(process, members.map(sectionOf))
  }

  /** Whether that member, in its current incarnation, could not acquire the resource of the process. */
  isUnopened(process: LocalProcess, id: string): boolean {
    const unopened = this.#unopened.get(process)
    return unopened !== undefined && this.#members((section) => unopened.includes(section)).includes(id)
  }

  /** Members that have rejected the process in their current incarnation. */
  by(process: LocalProcess): ReadonlyArray<string> {
    const refused = this.#refused.get(process)
    return refused === undefined ? NOBODY : this.#members((section) => refused.has(section))
  }

  /** A reason that lasts, if any member has given one. */
  whyNot(process: LocalProcess): string | undefined {
    for (const { detail, isLasting } of this.#refused.get(process)?.values() ?? []) if (isLasting) return detail
    return undefined
  }

  /**
   * Picks a target. Members with a passing reason are tried again if there is no other member. If the others are only full, a
   * drain tries just the silent members again, since its process can stay here.
   */
  next(process: LocalProcess, pick: (without: ReadonlyArray<string>) => string | undefined): string | undefined {
    const hasRoom = (id: string | undefined): boolean =>
      id !== undefined && this.#core.hosts.at(process.sworm, id)?.hasRoom !== false
    const silent = this.silentMembers()
    const responsive = silent.length === 0 ? undefined : pick([...this.by(process), ...silent])
    if (hasRoom(responsive)) return responsive
    const to = pick(this.by(process))
    const refused = this.#refused.get(process)
    if (refused === undefined || hasRoom(to)) return to
    const triesAll = to === undefined || this.#core.hosts.own(process.sworm, process.type.name) === undefined
    const before = refused.size
    for (const [section, { isLasting }] of refused) {
      if (!isLasting && (triesAll || this.#isSilent(section))) refused.delete(section)
    }
    return refused.size === before ? to : pick(this.by(process))
  }
}
