/** Publishes supervisor events, and logs those that an operator should look into. */
import type { Cause } from "effect"
import type { Move } from "../Handoff.ts"
import type { SupervisorEvent } from "../Supervisor.ts"
import { rareWarnings } from "../util/log.ts"
import { EventLog } from "./eventLog.ts"
import { lineOf } from "./logging.ts"
import type { CoreParts } from "./parts.ts"

const WARN_EVERY_MS = 5000

export class Reports {
  readonly log: EventLog
  /** Totals of the processes that came from other nodes, and that went there. */
  readonly moves = { arrived: 0, departed: 0 }
  readonly #parts: CoreParts
  readonly #warn: ReturnType<typeof rareWarnings>

  constructor(parts: CoreParts) {
    this.#parts = parts
    this.log = new EventLog(parts.wallMs)
    this.#warn = rareWarnings(parts.nowMs, parts.fork, WARN_EVERY_MS)
  }

  /** Logs a warning, rate-limited by kind. */
  warn(text: string, kind = "", cause?: Cause.Cause<unknown>): void {
    this.#warn(kind, text, cause)
  }

  /** Reports the start of a process. The event is created only if somebody listens. */
  started(sworm: string, name: string, epoch: number, atMs?: number): void {
    this.log.add("Started", sworm, name, "", "", atMs)
    const { events, node } = this.#parts
    if (events.hasSubscribers) events.publish({ _tag: "Started", ref: { sworm, name, node: node.id, epoch } })
  }

  /** Counts a process that has come from another node. */
  arrived(): void {
    this.moves.arrived++
    this.log.worked.emit()
  }

  /** Reports that a process has moved to another node. */
  departed(move: Move): void {
    this.moves.departed++
    this.#parts.moves.publish(move)
    this.log.add("Moved", move.sworm, move.name, move.to)
  }

  /** Publishes an event, and logs it if it has a log line. */
  emit(event: SupervisorEvent, cause?: Cause.Cause<unknown>): void {
    this.#parts.events.publish(event)
    this.#log(event)
    const line = lineOf(event, this.#parts.authority?.store)
    if (line !== undefined) this.warn(line.text, line.kind, cause)
  }

  #log(event: SupervisorEvent): void {
    const detail = "detail" in event ? event.detail : "alias" in event ? event.alias : undefined
    if ("ref" in event) this.log.add(event._tag, event.ref.sworm, event.ref.name, "", detail)
    else if ("node" in event) this.log.add(event._tag, "", "", event.node)
    else this.log.add(event._tag, event.sworm, event.name, "", detail)
  }
}
