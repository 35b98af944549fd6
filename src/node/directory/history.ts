/**
 * Records the recent starts, moves and deletions of all processes, and the events of this node's processes, so that
 * `explain` can show what happened to a process.
 */
import type { Held } from "../../protocol/rules/claims.ts"
import {
  type HistoryReport,
  type HolderChange,
  type NotedHolder,
  reportOf,
  reportOfNote
} from "../../protocol/rules/history.ts"
import { stampMillis } from "../../protocol/rules/hybridClock.ts"
import type { SectionId } from "../../protocol/rules/ids.ts"
import type { NameSlot } from "./nameSlot.ts"
import { HISTORY_SIZE, type NotedProcess, ProcessEventLog } from "./processEventLog.ts"

/** Longer event descriptions are truncated, because the detail of a crash may be of any size. */
const MAX_CHARACTERS = 300
const RESTORED = "restored"

export interface HistoryOptions {
  readonly wallMs: () => number
  readonly isGone: (section: SectionId) => boolean
  /** Whether a node that is gone has left gracefully. Without this option, every such node counts as dead. */
  readonly hasLeft?: ((section: SectionId) => boolean) | undefined
}

interface RecordedChange extends HolderChange {
  readonly sworm: string
  readonly name: string
}

/** The bounded history of what has recently happened to each process. */
export class History {
  readonly #options: HistoryOptions
  readonly #changes: Array<RecordedChange> = []
  #nextIndex = 0
  /**
   * Events, timers and restores have separate limits, so that frequent timers or a mass failover can't evict the record
   * of a crash.
   */
  readonly #events = new ProcessEventLog()
  readonly #timers = new ProcessEventLog()
  readonly #restores = new ProcessEventLog()

  constructor(options: HistoryOptions) {
    this.#options = options
  }

  /** Records an event of a process on this node. */
  recordEvent(process: NotedProcess, what: string): void {
    this.#events.add(process, what.split("\n", 1)[0]!.slice(0, MAX_CHARACTERS), this.#options.wallMs())
  }

  /** Records that a timer has sent its message. */
  recordTimerFired(process: NotedProcess, message: string): void {
    this.#timers.add(process, `timer ${message} fired`, this.#options.wallMs())
  }

  /** Records that a process has begun its epoch with a snapshot. */
  recordRestore(process: NotedProcess): void {
    this.#restores.add(process, RESTORED, this.#options.wallMs())
  }

  /** Records that a process has started, moved or been deleted, or has a new epoch. */
  recordChange(slot: NameSlot, before: Held | undefined, after: Held | undefined): void {
    if (before?.section === after?.section && before?.claim.epoch === after?.claim.epoch) return
    const endReason = after === undefined ? slot.view.endReason : undefined
    const { hasLeft, isGone, wallMs } = this.#options
    const isLost = before !== undefined && before.section !== after?.section && isGone(before.section)
    const fate = !isLost ? undefined : hasLeft?.(before.section) === true ? "left" : "died"
    this.#add({ atMs: wallMs(), sworm: slot.sworm, name: slot.name, before, after, endReason, fate })
  }

  /** Records the start of a process under a new name. The time is taken from the timestamp in its claim. */
  recordStart(sworm: string, name: string, after: NotedHolder): void {
    const atMs = stampMillis(after.claim.continuity)
    this.#add({ atMs, sworm, name, before: undefined, after, endReason: undefined })
  }

  #add(change: RecordedChange): void {
    this.#changes[this.#nextIndex] = change
    this.#nextIndex = (this.#nextIndex + 1) % HISTORY_SIZE
  }

  /** Returns the history of a process, oldest first. `own` identifies this node's section of the registry. */
  of(sworm: string, name: string, own: SectionId): ReadonlyArray<HistoryReport> {
    const oldestFirst = [...this.#changes.slice(this.#nextIndex), ...this.#changes.slice(0, this.#nextIndex)]
    const events = this.#events.of(sworm, name)
    const restores = this.#restores.of(sworm, name)
    const changes = oldestFirst.filter((change) => change.name === name && change.sworm === sworm).flatMap((change) =>
      reportOf(change, own, {
        isRestored: restores.some(({ epoch }) => epoch === change.after?.claim.epoch),
        hasCrashed: events.some(({ epoch, what }) => epoch === change.before?.claim.epoch && what.startsWith("crashed"))
      }) ?? []
    )
    const notes = [...events, ...this.#timers.of(sworm, name)].sort((a, b) => a.id - b.id)
    // The reports are sorted by epoch, since only the latest ones are sent to the requesting node.
    return [...changes, ...notes.map((note, index) => reportOfNote(note, own, index))].sort((a, b) => a.epoch - b.epoch)
  }
}
