/**
 * The receiver's side of casts: each process handles them in the order in which their sender numbered them, each at
 * most once. A cast for a process that is elsewhere is forwarded, so a later cast can arrive first (failure history H22
 * in protocol.md).
 */
import type { Effect, Exit } from "effect"
import { isOpen } from "../../process/lifecycle/status.ts"
import { decodeSpan } from "../../process/load/tracing.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import { isUndeliveredCallError } from "../../process/messages/notRunErrors.ts"
import { CastLog, type CastNumber, type CastProgress } from "../../protocol/rules/casts.ts"
import { nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import { CAST, type Forwarded, isNumbered, MAX_HOPS, type Numbered } from "../../protocol/wire/callFrames.ts"
import { msgpack } from "../../protocol/wire/codec.ts"
import { asCount, asText, Channel, optional } from "../../protocol/wire/wire.ts"
import { CallError } from "../../SwormError.ts"
import { errorOf } from "../../util/effect/exits.ts"
import { decodeHeaders } from "../transport/decodeHeaders.ts"
import { CastsAwaitingWake } from "./castsAwaitingWake.ts"
import type { DroppedCasts } from "./droppedCasts.ts"
import { trailingFields } from "./headers.ts"
import type { RecentCasts } from "./recentCasts.ts"
import type { RoutingParts } from "./routingParts.ts"

/** The interval at which the sequence numbers of idle senders are dropped. */
const SWEEP_MS = 15_000

export interface CastReceiverParts extends RoutingParts {
  readonly drops: DroppedCasts
  readonly recentCasts: RecentCasts
  /** Runs an effect in the background, while the node lives. */
  readonly fork: (effect: Effect.Effect<void>) => void
  /** Hands a message to its process. */
  readonly deliver: (process: LocalProcess, cast: Numbered) => void
}

/** Receives numbered casts, and delivers them to their processes in order, or forwards them to another node. */
export class CastReceiver {
  readonly #parts: CastReceiverParts
  /** The processes that have an entry in `#castLogs`, which is a `WeakMap` and can't be iterated. */
  readonly #processesWithLog = new Set<LocalProcess>()
  /**
   * For each process, the sequence number of the last cast from each sender, and the casts that have arrived out of
   * order.
   */
  readonly #castLogs = new WeakMap<LocalProcess, CastLog<Numbered>>()
  /** The processes whose casts wait for an earlier cast that is missing. */
  readonly #processesWithGaps = new Set<LocalProcess>()
  readonly #castsAwaitingWake: CastsAwaitingWake
  #isTimerArmed = false
  #sweptAtMs = 0

  constructor(parts: CastReceiverParts) {
    this.#parts = parts
    this.#castsAwaitingWake = new CastsAwaitingWake(parts)
  }

  // ---- receiving

  /** Receives a cast frame from its sender, or from a node that forwards it. */
  receiveFrame(from: SectionId, frame: ReadonlyArray<unknown>): void {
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
    const process = processes.getProcessOrAdopted(sworm, name)
    if (process !== undefined && this.#acceptsCasts(process)) return this.arrive(process, message)
    const location = directory.find(sworm, name)
    if (location === undefined && !hasWaited && directory.mayBeAsleep?.(sworm) === true) {
      if (this.#castsAwaitingWake.add(sworm, name, () => this.#route(sworm, name, hops, message, true))) return
    }
    const nextNode = location === undefined || location.section === node.section || hops === 0
      ? undefined
      : nodeOf(location.section)
    if (nextNode !== undefined && this.send(nextNode, hops - 1, sworm, name, message)) return
    const why = nextNode === undefined ? "its process is not on this node any more" : `"${nextNode}" can't be reached`
    drops.add(sworm, name, message.tag, why)
  }

  /**
   * Whether casts may enter the mailbox of a process. A starting process accepts them once this node has written its
   * claim: on a strict backend, a sender can see that claim before the store's response lets the process serve.
   */
  #acceptsCasts(process: LocalProcess): boolean {
    if (process.status !== "starting") return isOpen(process)
    const { directory, node } = this.#parts
    return directory.find(process.sworm, process.name)?.section === node.section
  }

  /** Sends a cast to the node of its process. Returns `false` if the transport can't send the frame. */
  send(to: string, hops: number, sworm: string, name: string, message: Numbered): boolean {
    const { caller, cast, headers, payload, span, tag, type } = message
    const { node, recentCasts, transport } = this.#parts
    const sender = caller === node.section ? null : caller
    const { first, number, series } = cast
    const frame = [CAST, hops, sworm, name, type, tag, payload, sender, series, number, first]
    if (span !== undefined || headers !== undefined) frame.push(...trailingFields(span, headers))
    const isQueued = transport.send(to, Channel.call, msgpack.encode(frame), "user")
    if (isQueued) recentCasts.record(to, sworm, name)
    return isQueued
  }

  /** Delivers a cast in the order of its number. */
  arrive(process: LocalProcess, message: Numbered): void {
    const log = this.#castLogOf(process)
    const now = this.#parts.nowMs()
    if (process.existing.incomingMove?.awaitsCommit(now)) log.restartWaits(now)
    this.#deliverInOrder(process, log, log.receive(message.caller, message.cast, message, now), now, message.caller)
  }

  /**
   * Delivers a cast that has moved here with its process. On the previous node, the cast was either in the mailbox or
   * waiting for an earlier cast.
   */
  adopt(process: LocalProcess, message: Numbered): void {
    if (message.wasDelivered !== true) return this.arrive(process, message)
    const log = this.#castLogOf(process)
    const now = this.#parts.nowMs()
    log.restartWaits(now)
    this.#deliverInOrder(process, log, log.adopt(message.caller, message.cast, message, now), now, message.caller)
  }

  /**
   * Delivers the casts one at a time, because a synchronous handler may cast again, and its cast must not overtake the
   * waiting casts.
   */
  #deliverInOrder(
    process: LocalProcess,
    log: CastLog<Numbered>,
    first: Numbered | undefined,
    nowMs: number,
    sender?: SectionId
  ): void {
    for (let message = first; message !== undefined; message = log.next(nowMs, sender)) {
      this.#parts.deliver(process, message)
    }
    if (log.lost > 0) this.#parts.drops.addMissed(process.sworm, process.name, log.takeLost())
    const unknownCount = log.takeUnknown()
    if (unknownCount > 0) this.#parts.drops.addUnknown(process.sworm, process.name, unknownCount)
    if (!log.hasEarly) return
    this.#processesWithGaps.add(process)
    this.#armGapTimer()
  }

  #castLogOf(process: LocalProcess): CastLog<Numbered> {
    if (!this.#castLogs.has(process)) {
      this.#castLogs.set(process, new CastLog())
      this.#processesWithLog.add(process)
    }
    return this.#castLogs.get(process)!
  }

  /**
   * Called with the outcome of a cast. If the process closed before it handled the cast, the cast is forwarded to the
   * current holder: the survivor of a conflict, or the source of a cancelled move.
   */
  onOutcome(process: LocalProcess, tag: string, exit: Exit.Exit<unknown, unknown>, forward: () => Forwarded): void {
    const error = errorOf(exit)
    if (!(error instanceof CallError) || error.name !== process.name) return
    const drop = (why: string): void => this.#parts.drops.add(process.sworm, process.name, tag, why)
    if (error.code === "MailboxFull") return drop(`${error.detail}. Send less at a time, or raise mailboxCapacity`)
    const isRefused = ["Overloaded", "Encoding", "KeyReused", "UnknownMessage"].includes(error.code) ||
      (error.code === "Crashed" && process.isPaused)
    if (isRefused) return drop(error.detail)
    if (error.code === "OutcomeUnknown") return drop(`it may have had no effect: ${error.detail}`)
    if (!isUndeliveredCallError(error)) return
    const message = forward()
    if (this.#acceptsCasts(process) || !isNumbered(message)) return drop(error.detail || "its process has stopped")
    this.#route(process.sworm, process.name, MAX_HOPS, message)
  }

  // ---- waiting for missing casts

  #armGapTimer(): void {
    if (this.#isTimerArmed) return
    let earliestDueMs = Infinity
    for (const process of this.#processesWithGaps) {
      earliestDueMs = Math.min(earliestDueMs, this.#castLogs.get(process)?.dueMs ?? Infinity)
    }
    if (earliestDueMs === Infinity) return
    this.#isTimerArmed = true
    this.#parts.after(Math.max(1, earliestDueMs - this.#parts.nowMs()), () => {
      this.#isTimerArmed = false
      this.#checkGaps()
      this.#armGapTimer()
    })
  }

  #checkGaps(): void {
    const now = this.#parts.nowMs()
    for (const process of [...this.#processesWithGaps]) {
      const log = this.#castLogs.get(process)
      if (log !== undefined && process.existing.incomingMove?.awaitsCommit(now)) {
        log.restartWaits(now)
        continue
      }
      this.#processesWithGaps.delete(process)
      if (log === undefined) continue
      if (this.#acceptsCasts(process)) this.#deliverInOrder(process, log, log.next(now), now)
      else for (const message of log.takeOutOfOrder()) this.#route(process.sworm, process.name, MAX_HOPS, message)
    }
  }

  /** The number of processes for which this node tracks the sequence numbers of casts. */
  get size(): number {
    return this.#processesWithLog.size
  }

  /** Drops the sequence numbers of senders that have been idle for a long time. Called periodically. */
  expire(nowMs: number): void {
    if (nowMs - this.#sweptAtMs < SWEEP_MS) return
    this.#sweptAtMs = nowMs
    for (const process of this.#processesWithLog) {
      if (this.#castLogs.get(process)?.expire(nowMs) === true) this.#castLogs.delete(process)
      if (!this.#castLogs.has(process) || process.status === "closed") this.#processesWithLog.delete(process)
    }
  }

  // ---- moves

  /**
   * Returns, for each sender, the last cast that a process has handled before it was paused for a move. Casts that are
   * still in the mailbox don't count.
   */
  progress(process: LocalProcess): ReadonlyArray<CastProgress> {
    return this.#castLogs.get(process)?.progress(process.queued.flatMap(({ cast }) => cast ?? []).map(senderOf)) ?? []
  }

  /**
   * Merges another instance's record of which casts it has handled into the record of `process`. `isAll` means that
   * `process` continues from the state of that other instance.
   */
  mergeDedup(process: LocalProcess, progress: ReadonlyArray<CastProgress>, isAll: boolean): void {
    if (progress.length > 0 || isAll) this.#castLogOf(process).mergeProgress(progress, isAll, this.#parts.nowMs())
  }

  /** Records that the process continues from a snapshot, which may lack the casts that changed no state. */
  markRestored(process: LocalProcess): void {
    this.#castLogs.get(process)?.markRestored(this.#parts.nowMs())
  }

  /** Removes and returns the casts that wait for an earlier cast, so that they can move to the next holder. */
  takeOutOfOrder(process: LocalProcess): ReadonlyArray<Forwarded> {
    return this.#castLogs.get(process)?.takeOutOfOrder() ?? []
  }
}

const senderOf = ({ caller, cast }: Numbered): readonly [SectionId, CastNumber] => [caller, cast]
