/**
 * The receiver's side of casts: each process handles them in the order in which their sender numbered them, each at most
 * once. A cast for a process that is elsewhere is forwarded (PROTOCOL H22).
 */
import type { Effect, Exit } from "effect"
import { CastLog, type CastNumber, type CastProgress } from "../../protocol/rules/casts.ts"
import { msgpack } from "../../protocol/wire/codec.ts"
import { nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import { asCount, asText, Channel, optional } from "../../protocol/wire/wire.ts"
import { CallError } from "../../SwormError.ts"
import { CAST, type Forwarded, isNumbered, MAX_HOPS, type Numbered } from "../../protocol/wire/callFrames.ts"
import { errorOf } from "../../util/done.ts"
import { CastsToWake } from "./castsToWake.ts"
import type { DroppedCasts } from "./droppedCasts.ts"
import { decodeHeaders } from "../../util/decodeHeaders.ts"
import { laterFields } from "./headers.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import { isOpen } from "../../process/status.ts"
import { decodeSpan } from "../../process/tracing.ts"
import { isUntaken } from "../../process/untaken.ts"
import type { RoutingParts } from "./parts.ts"

/** Interval at which idle senders are dropped. */
const SWEEP_MS = 15_000

export interface CastReceiverParts extends RoutingParts {
  readonly drops: DroppedCasts
  /** Runs an effect in the background, while the node lives. */
  readonly fork: (effect: Effect.Effect<void>) => void
  /** Hands a message to its process. */
  readonly hand: (process: LocalProcess, cast: Numbered) => void
}

export class CastReceiver {
  readonly #parts: CastReceiverParts
  /** Processes with known senders. */
  readonly #logged = new Set<LocalProcess>()
  /** The last cast that a process has received from each sender. */
  readonly #logs = new WeakMap<LocalProcess, CastLog<Numbered>>()
  /** Processes with casts that wait for a missing earlier one. */
  readonly #gaps = new Set<LocalProcess>()
  readonly #toWake: CastsToWake
  #timerRuns = false
  #sweptAtMs = 0

  constructor(parts: CastReceiverParts) {
    this.#parts = parts
    this.#toWake = new CastsToWake(parts)
  }

  // ---- receiving

  /** Receives a cast frame from its sender, or from a node that forwards it. */
  take(from: SectionId, frame: ReadonlyArray<unknown>): void {
    this.#route(asText(frame[2]), asText(frame[3]), asCount(frame[1]), {
      caller: optional(frame[7], asText) ?? from,
      seq: undefined,
      type: asText(frame[4]),
      tag: asText(frame[5]),
      payload: frame[6],
      deadlineMs: 0,
      cast: { series: asCount(frame[8]), number: asCount(frame[9]), first: asCount(frame[10]) },
      span: decodeSpan(frame[11]),
      headers: decodeHeaders(frame[12])
    })
  }

  /** Delivers a cast, or forwards it if its process has moved. */
  #route(sworm: string, name: string, hops: number, message: Numbered, hasWaited = false): void {
    const { directory, drops, node, processes } = this.#parts
    const process = processes.answering(sworm, name)
    if (process !== undefined && isOpen(process)) return this.arrive(process, message)
    const at = directory.find(sworm, name)
    if (at === undefined && !hasWaited && directory.mayBeAsleep?.(sworm) === true) {
      if (this.#toWake.add(sworm, name, () => this.#route(sworm, name, hops, message, true))) return
    }
    const onward = at === undefined || at.section === node.section || hops === 0 ? undefined : nodeOf(at.section)
    if (onward !== undefined && this.send(onward, hops - 1, sworm, name, message)) return
    const why = onward === undefined ? "its process is not on this node any more" : `"${onward}" can't be reached`
    drops.add(sworm, name, message.tag, why)
  }

  /** Sends a cast to the node of its process; `false` if that failed. */
  send(to: string, hops: number, sworm: string, name: string, message: Numbered): boolean {
    const { caller, cast, headers, payload, span, tag, type } = message
    const { node, transport } = this.#parts
    const sender = caller === node.section ? null : caller
    const { first, number, series } = cast
    const frame = [CAST, hops, sworm, name, type, tag, payload, sender, series, number, first]
    if (span !== undefined || headers !== undefined) frame.push(...laterFields(span, headers))
    return transport.send(to, Channel.call, msgpack.encode(frame), "user")
  }

  /** Delivers a cast in the order of its number. */
  arrive(process: LocalProcess, message: Numbered): void {
    const log = this.#log(process)
    const now = this.#parts.nowMs()
    if (process.existing.arrival?.awaitsCommit(now)) log.restartWaits(now)
    this.#handAll(process, log, log.receive(message.caller, message.cast, message, now), now, message.caller)
  }

  /** Delivers a cast that came with a move, whether it had waited in the mailbox or for an earlier one. */
  adopt(process: LocalProcess, message: Numbered): void {
    if (message.isHanded !== true) return this.arrive(process, message)
    const log = this.#log(process)
    const now = this.#parts.nowMs()
    log.restartWaits(now)
    this.#handAll(process, log, log.adopt(message.caller, message.cast, message, now), now, message.caller)
  }

  /** Delivers one at a time: a handler that runs synchronously may cast again, and must not overtake those that wait. */
  #handAll(
    process: LocalProcess,
    log: CastLog<Numbered>,
    first: Numbered | undefined,
    nowMs: number,
    sender?: SectionId
  ): void {
    for (let message = first; message !== undefined; message = log.next(nowMs, sender)) {
      this.#parts.hand(process, message)
    }
    if (log.lost > 0) this.#parts.drops.addMissed(process.sworm, process.name, log.takeLost())
    if (!log.hasEarly) return
    this.#gaps.add(process)
    this.#arm()
  }

  #log(process: LocalProcess): CastLog<Numbered> {
    if (!this.#logs.has(process)) {
      this.#logs.set(process, new CastLog())
      this.#logged.add(process)
    }
    return this.#logs.get(process)!
  }

  /**
   * Called with the outcome of a cast. If its process ended before it handled the cast, that is forwarded to the current
   * holder: the surviving copy after a conflict, or the source of a cancelled move.
   */
  answered(process: LocalProcess, tag: string, exit: Exit.Exit<unknown, unknown>, forward: () => Forwarded): void {
    const error = errorOf(exit)
    if (!(error instanceof CallError) || error.name !== process.name) return
    const drop = (why: string): void => this.#parts.drops.add(process.sworm, process.name, tag, why)
    if (error.reason === "MailboxFull") return drop(`${error.detail}. Send less at a time, or raise mailboxCapacity`)
    const isRefused = error.reason === "Encoding" || error.reason === "UnknownMessage" ||
      (error.reason === "Crashed" && process.isPaused)
    if (isRefused) return drop(error.detail)
    if (error.reason === "OutcomeUnknown") return drop(`it may have had no effect: ${error.detail}`)
    if (!isUntaken(error)) return
    const message = forward()
    if (isOpen(process) || !isNumbered(message)) return drop(error.detail || "its process has stopped")
    this.#route(process.sworm, process.name, MAX_HOPS, message)
  }

  // ---- waiting for missing casts

  #arm(): void {
    if (this.#timerRuns) return
    let due = Infinity
    for (const process of this.#gaps) due = Math.min(due, this.#logs.get(process)?.dueMs ?? Infinity)
    if (due === Infinity) return
    this.#timerRuns = true
    this.#parts.after(Math.max(1, due - this.#parts.nowMs()), () => {
      this.#timerRuns = false
      this.#lookAtGaps()
      this.#arm()
    })
  }

  #lookAtGaps(): void {
    const now = this.#parts.nowMs()
    for (const process of [...this.#gaps]) {
      const log = this.#logs.get(process)
      if (log !== undefined && process.existing.arrival?.awaitsCommit(now)) {
        log.restartWaits(now)
        continue
      }
      this.#gaps.delete(process)
      if (log === undefined) continue
      if (isOpen(process)) this.#handAll(process, log, log.next(now), now)
      else for (const message of log.takeEarly()) this.#route(process.sworm, process.name, MAX_HOPS, message)
    }
  }

  /** Number of processes with known senders. */
  get size(): number {
    return this.#logged.size
  }

  /** Drops idle senders; called periodically. */
  expire(nowMs: number): void {
    if (nowMs - this.#sweptAtMs < SWEEP_MS) return
    this.#sweptAtMs = nowMs
    for (const process of this.#logged) {
      if (this.#logs.get(process)?.expire(nowMs) === true) this.#logs.delete(process)
      if (!this.#logs.has(process) || process.status === "closed") this.#logged.delete(process)
    }
  }

  // ---- moves

  /** The progress of a frozen process with each sender, without casts that are still in its mailbox. */
  progress(process: LocalProcess): ReadonlyArray<CastProgress> {
    return this.#logs.get(process)?.progress(process.queued.flatMap(({ cast }) => cast ?? []).map(senderOf)) ?? []
  }

  /** Takes over the progress of another copy; `isAll` if this copy continues from its state. */
  absorb(process: LocalProcess, progress: ReadonlyArray<CastProgress>, isAll: boolean): void {
    if (progress.length > 0 || isAll) this.#log(process).mergeProgress(progress, isAll, this.#parts.nowMs())
  }

  /** Removes and returns casts that wait for an earlier one, for the next holder. */
  takeEarly(process: LocalProcess): ReadonlyArray<Forwarded> {
    return this.#logs.get(process)?.takeEarly() ?? []
  }
}

const senderOf = ({ caller, cast }: Numbered): readonly [SectionId, CastNumber] => [caller, cast]
