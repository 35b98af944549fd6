/** Publishes supervisor events, and logs those that an operator should look into. */
import { type Cause, Metric } from "effect"
import type { Dropped } from "../messaging/calls/droppedCasts.ts"
import type { Move } from "../Handoff.ts"
import type { SupervisorEvent } from "../Supervisor.ts"
import type { ProcessRef } from "../SwormError.ts"
import { type LogSubject, throttledWarnings, type Warning } from "../util/log.ts"
import type { CoreParts } from "./coreParts.ts"
import { EventLog } from "./eventLog.ts"
import { historyLineOf, lineOf } from "./logging.ts"
import { StoreFailures } from "./storeFailures.ts"

/** A warning of the same kind is logged at most this often. */
export const WARN_EVERY_MS = 5000
/** How long processes that were rolled back after lost writes are reported. */
export const ROLLBACK_TTL_MS = 60 * 60_000

/** The counters of the events that indicate lost data or failed timers. */
export const eventCounters: Partial<Record<SupervisorEvent["_tag"], Metric.Counter<number>>> = {
  StateLost: Metric.counter("sworm_states_lost", {
    description: "States that were lost: no other node and no store had them, or none could read them",
    incremental: true
  }),
  StateDropped: Metric.counter("sworm_states_dropped", {
    description: "States that were dropped on purpose: by a reset, by a conflict, or for their last snapshot",
    incremental: true
  }),
  TimerDropped: Metric.counter("sworm_timers_dropped", {
    description: "Timers that the merge of two copies has dropped after a split",
    incremental: true
  }),
  TimerFailed: Metric.counter("sworm_timers_failed", {
    description: "Timers whose message could not be read, or whose handler died",
    incremental: true
  }),
  SendsDropped: Metric.counter("sworm_sends_dropped", {
    description:
      "Times that the pending sends of a process were dropped: by a reset, or with a name that was ended by force",
    incremental: true
  })
}

/** Passes the events of this node to subscribers, metrics, the log and the dashboard. */
export class EventReporter {
  readonly log: EventLog
  readonly storeFailures: StoreFailures
  /** The numbers of processes that have moved to this node and away from it. */
  readonly moves = { arrived: 0, departed: 0 }
  /**
   * The problems that adapters have found on this node. The node reports them to operators together with the problems
   * that it finds itself.
   */
  obstacles: ReadonlyArray<{ readonly kind: string; readonly count: number; readonly text: string }> = []
  /**
   * The last timer whose message failed and won't be retried, with a time of the monotonic clock. It is recorded here
   * because its process retains nothing about it.
   */
  spentTimer: Warning | undefined
  /** The processes that were rolled back since the store has last lost writes: their number, the first, and the last time. */
  rollbacks: (Warning & { readonly count: number }) | undefined
  readonly #parts: CoreParts
  readonly #warn: ReturnType<typeof throttledWarnings>

  constructor(parts: CoreParts) {
    this.#parts = parts
    this.log = new EventLog(parts.wallMs)
    this.#warn = throttledWarnings(parts.nowMs, parts.forkLog, WARN_EVERY_MS)
    this.storeFailures = new StoreFailures(parts.nowMs, parts.loadMonitor.store, (text, kind) => this.warn(text, kind))
  }

  /** Logs a warning, rate-limited by kind. */
  warn(text: string, kind = "", cause?: Cause.Cause<unknown>): void {
    this.#warn(kind, text, cause)
  }

  /** Logs a warning about one process, with its annotations. */
  warnAbout({ name, sworm }: Omit<LogSubject, "node">, text: string, kind = "", cause?: Cause.Cause<unknown>): void {
    this.#warn(kind, text, cause, { sworm, name, node: this.#parts.node.id })
  }

  /** Reports the start of a process. The event object is created only if the events have a subscriber. */
  started(sworm: string, name: string, epoch: number, atMs?: number): void {
    this.log.add("Started", sworm, name, "", "", atMs)
    const { events, node } = this.#parts
    if (events.hasSubscribers) events.publish({ _tag: "Started", ref: { sworm, name, node: node.id, epoch } })
  }

  /** Tells the operator that a process has failed over without a snapshot. Its type has accepted that risk. */
  stateGone(ref: ProcessRef): void {
    this.log.add("StateGone", ref.sworm, ref.name)
    this.#parts.directory.history.recordEvent(ref, "its state is gone, because it had no snapshot")
  }

  /** Counts a process that has come from another node. */
  arrived(): void {
    this.moves.arrived++
    this.log.activity.emit()
  }

  /** Reports that a process has moved to another node. */
  departed(move: Move): void {
    this.moves.departed++
    this.#parts.moves.publish(move)
    this.log.add("Moved", move.sworm, move.name, move.to)
  }

  /** Publishes the event of dropped casts. `DroppedCasts` counts and logs them. */
  castDropped(sworm: string, name: string, dropped: Dropped): void {
    const { node, processes } = this.#parts
    const ref = { sworm, name, node: node.id, epoch: processes.get(sworm, name)?.epoch ?? 0 }
    this.emit({ _tag: "CastDropped", ref, ...dropped })
  }

  rolledBack(text: string): void {
    const atMs = this.#parts.nowMs()
    const earlier = this.rollbacks !== undefined && atMs - this.rollbacks.atMs < ROLLBACK_TTL_MS
      ? this.rollbacks
      : undefined
    this.rollbacks = { text: earlier?.text ?? text, atMs, count: (earlier?.count ?? 0) + 1 }
  }

  timerFailed(ref: ProcessRef, timer: string, detail: string, isSpent: boolean): void {
    const event = { _tag: "TimerFailed", ref, timer, detail } as const
    if (isSpent) this.spentTimer = { text: lineOf(event, undefined)!.text, atMs: this.#parts.nowMs() }
    this.emit(event)
  }

  /** Reports the pending sends of a state that `reset` drops. `count` is `undefined` if that state can't be read. */
  sendsReset(ref: ProcessRef, count: number | undefined): void {
    if (count === 0) return
    const detail = count === undefined
      ? "its state was reset, and may have had pending sends"
      : `its state was reset, with ${count} pending ${count === 1 ? "send" : "sends"}`
    this.emit({ _tag: "SendsDropped", ref, detail })
  }

  /** Publishes an event, and logs it if it has a log line. */
  emit(event: SupervisorEvent, cause?: Cause.Cause<unknown>, isLogged = true): void {
    this.#parts.events.publish(event)
    this.#addToEventLog(event)
    this.#addToHistory(event)
    const counter = eventCounters[event._tag]
    if (counter !== undefined) this.#parts.fork(Metric.update(counter, 1))
    const line = lineOf(event, this.#parts.authority?.store)
    if (line === undefined || !isLogged) return
    if ("node" in event) this.warn(line.text, line.kind, cause)
    else this.warnAbout("ref" in event ? event.ref : event, line.text, line.kind, cause)
  }

  /** Adds an event to the history of its process. */
  #addToHistory(event: SupervisorEvent): void {
    const { history } = this.#parts.directory
    if (event._tag === "Restored") return history.recordRestore(event.ref)
    const historyLine = historyLineOf(event)
    if (historyLine !== undefined && "ref" in event) history.recordEvent(event.ref, historyLine)
  }

  #addToEventLog(event: SupervisorEvent): void {
    const detail = "detail" in event ? event.detail : "alias" in event ? event.alias : undefined
    if ("ref" in event) this.log.add(event._tag, event.ref.sworm, event.ref.name, "", detail)
    else if ("node" in event) this.log.add(event._tag, "", "", event.node)
    else this.log.add(event._tag, event.sworm, event.name, "", detail)
  }
}
