/**
 * Detects processes that kill their nodes. After a failover, the process is on probation under the rules of
 * `protocol/rules/quarantine.ts`: each attempt at its work (a timer, a send or `run`) is first recorded in its claim.
 * If this node dies, that record, the _mark_, tells the next node which work was running.
 */
import { Deferred, Effect, Exit } from "effect"
import type { Core } from "../node/core.ts"
import { type Attempt, isLabelOfSend, type Probation, type ReturnOutcome } from "../process/lifecycle/probation.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import { extrasOf, withExtras } from "../protocol/rules/claimExtras.ts"
import type { Claim } from "../protocol/rules/claims.ts"
import { nameKey } from "../protocol/wire/wire.ts"
import { logWarning, withLogSubject } from "../util/log.ts"
import { type Alarm, Alarms, later } from "../util/time/alarms.ts"
import { within } from "../util/time/timeLimit.ts"
import { type Suspect, SuspectQueue } from "./suspectQueue.ts"
import * as Rules from "../protocol/rules/quarantine.ts"

/**
 * For at most this long after a failover, a process records each attempt at its work in the registry before the attempt
 * begins. That is long enough, because overdue work is retried immediately.
 */
const WATCH_MS = 60_000
/**
 * The longest time that a suspected process's work waits until the record of that attempt is stored. While the store is
 * unavailable, doing the work matters more than collecting evidence.
 */
const HEARTBEAT_TIMEOUT_MS = 5000
/**
 * A `run` that never returns is active whenever its node dies, so the process is blamed only if the node dies within
 * this time after `run` began.
 */
const ENDLESS_RUN_TRIAL_MS = 15_000
/** How long an operator's request to return a send waits for the sender, which retries at least every 6.4 seconds. */
export const RETURN_WITHIN_MS = 20_000

/**
 * Whether the database has been unavailable since the process's last failover or recorded attempt, for a reason other
 * than a stall of this node.
 */
const followsOutage = ({ parts }: Core, { atMs }: Rules.Suspicion): boolean => {
  const isSince = (monotonicMs = -Infinity): boolean => parts.nowMs() - monotonicMs <= parts.wallMs() - atMs
  return isSince(parts.authority?.failedMs) && !isSince(parts.loadMonitor.stallEndedMs)
}

/**
 * Returns the claim with one more failover counted against the process, if the process may have work that a new node
 * repeats, such as timers, sends or `run`.
 */
export const countTakeover = (core: Core, process: LocalProcess, claim: Claim): Claim => {
  const { suspicion, timers } = extrasOf(claim)
  if (suspicion !== undefined && followsOutage(core, suspicion)) {
    return withExtras(claim, { suspicion: { ...suspicion, atMs: process.wallMs(), mark: undefined } })
  }
  const { quarantine, run } = process.type.implementation ?? {}
  return suspicion !== undefined || timers.length > 0 || process.isDurable || run !== undefined
    ? withExtras(claim, { suspicion: Rules.afterTakeover(suspicion, process.wallMs(), quarantine?.retriesEarly) })
    : claim
}

interface ProbationParts {
  readonly core: Core
  readonly suspectQueue: SuspectQueue
  readonly alarms: Alarms
}

/**
 * Returns a function that begins the probation of a process, if its claim says that the process is suspected of killing
 * nodes.
 */
export const makeProbations = (
  core: Core
): (process: LocalProcess, isMoved: boolean) => Probation | undefined => {
  const { fork, nowMs } = core.parts
  const parts = {
    core,
    suspectQueue: new SuspectQueue(),
    alarms: new Alarms(nowMs, (ms, run) => fork(later(ms, run)))
  }
  return (process, isMoved) => {
    const suspicion = core.names.extras(process.sworm, process.name)?.suspicion
    if (suspicion === undefined || (isMoved && !Rules.needsMarks(suspicion))) return undefined
    return new ProcessProbation(parts, process, suspicion)
  }
}

/**
 * A trial: the time during which a suspected process's claim records an attempt at its work, so that a death of the
 * node is blamed on that attempt. Attempts that run concurrently with `run` share the trial of `run`.
 */
interface ProbationTrial extends Suspect {
  readonly firstAttempt: Attempt
  markedMs: number | undefined
  /** The alarm that ends the trial. It is set once the attempts have begun. */
  endAlarm: Alarm | undefined
}

/** The probation of one process that is suspected of killing nodes: delays its work until each attempt is recorded. */
class ProcessProbation implements Probation {
  readonly #parts: ProbationParts
  readonly #process: LocalProcess
  #suspicion: Rules.Suspicion
  readonly #watchedUntilMs: number
  /** The attempts at work that wait for their trial, for the claim to be stored, or for the quarantine to end. */
  #waitingAttempts: ReadonlyArray<Attempt> = []
  #claimStatus: "unknown" | "awaited" | "stored" = "unknown"
  #trial: ProbationTrial | undefined
  #quarantineAlarm: Alarm | undefined
  /** The requests of operators that wait for the next delivery of the suspected send. */
  readonly #returnRequests = new Set<Deferred.Deferred<ReturnOutcome>>()

  constructor(parts: ProbationParts, process: LocalProcess, suspicion: Rules.Suspicion) {
    this.#parts = parts
    this.#process = process
    this.#suspicion = suspicion
    this.#watchedUntilMs = suspicion.atMs + Math.min(WATCH_MS, suspicion.trialMs)
    if (this.quarantine === undefined) return
    const { name, sworm, type } = process
    const seconds = Math.ceil((suspicion.untilMs - process.wallMs()) / 1000)
    const pause = seconds <= 60 ? `${seconds} seconds` : `${Math.ceil(seconds / 60)} minutes`
    // A deletion doesn't remove a send, which may create the process again, without the evidence against it.
    const remedies = isLabelOfSend(suspicion.attempt)
      ? "sworm return gives that send back unhandled, and sworm restart resumes the process sooner"
      : "sworm restart resumes it sooner, and sworm end deletes it"
    const next = type.implementation?.quarantine?.instead !== undefined
      ? ""
      : `. It keeps its data and answers calls; its timers, its run and sends to it wait for ${pause}, and then go on. ` +
        `If it is the cause, correct that; ${remedies}`
    parts.core.parts.fork(
      withLogSubject(process, logWarning(`"${name}" of "${sworm}" is in quarantine: ${this.quarantine}${next}`))
    )
  }

  get quarantine(): string | undefined {
    return this.#suspicion.untilMs > this.#process.wallMs() ? Rules.whySuspected(this.#suspicion) : undefined
  }

  get isOver(): boolean {
    return this.#claimStatus === "stored" && this.#waitingAttempts.length === 0 && this.#trial === undefined &&
      this.#suspicion.deaths === 0 && this.#process.wallMs() >= this.#watchedUntilMs
  }

  attempt(attempt: Attempt): void {
    // A stored label that names only the sender stands for every send of that sender.
    const isToBeReturned = this.#returnRequests.size > 0 && this.#suspicion.deaths > 0 &&
      attempt.label.startsWith(this.#suspicion.attempt)
    if (isToBeReturned && attempt.returnUnhandled) return attempt.returnUnhandled(() => this.#onReturned(attempt))
    const why = this.quarantine
    if (why !== undefined && attempt.quarantined !== undefined) return attempt.quarantined(why, () => this.release())
    const needsTrial = this.#isWatched(attempt)
    const isRunOnTrial = this.#trial?.endAlarm !== undefined && this.#trial.firstAttempt.isOver !== undefined
    if (why === undefined && (needsTrial ? isRunOnTrial : this.#claimStatus === "stored")) {
      return attempt.begin(() => {})
    }
    const replaced = this.#waitingAttempts.find(({ label }) => label === attempt.label)
    this.#waitingAttempts = [...this.#waitingAttempts.filter((other) => other !== replaced), attempt]
    replaced?.dropped?.()
    if (why !== undefined) this.#awaitQuarantineEnd()
    else if (needsTrial) this.#awaitTrial(attempt)
    else this.#awaitClaim()
  }

  #isWatched({ label }: Attempt): boolean {
    return Rules.needsMarks(this.#suspicion) &&
      (this.#process.wallMs() < this.#watchedUntilMs || Rules.deathCountOfAttempt(this.#suspicion, label) > 0)
  }

  #takeWaiting(): ReadonlyArray<Attempt> {
    const waiting = this.#waitingAttempts
    this.#waitingAttempts = []
    return waiting
  }

  #retryWaiting(): void {
    if (!this.#process.isServing) return
    for (const attempt of this.#takeWaiting()) this.attempt(attempt)
  }

  /** Waits until the process's claim is stored, because its count of failovers must survive the death of this node. */
  #awaitClaim(): void {
    if (this.#claimStatus !== "unknown") return
    this.#claimStatus = "awaited"
    this.#onceStored(() => {
      this.#claimStatus = "stored"
      this.#retryWaiting()
    })
  }

  #onceStored(onStored: () => void): void {
    const { fork, sections } = this.#parts.core.parts
    const { name, snapshots, sworm } = this.#process
    const { replica } = sections
    const stored = Effect.andThen(
      Effect.ignore(sections.stored(replica.versionOf(replica.own, nameKey(sworm, name)), "mark")),
      () => Effect.asVoid(snapshots?.awaitRecord() ?? Effect.void)
    )
    fork(Effect.map(within(this.#parts.alarms, HEARTBEAT_TIMEOUT_MS, stored, Effect.void), onStored))
  }

  #awaitQuarantineEnd(): void {
    this.#quarantineAlarm ??= this.#parts.alarms.in(this.#suspicion.untilMs - this.#process.wallMs(), () => {
      this.#quarantineAlarm = undefined
      this.#retryWaiting()
    })
  }

  release(): void {
    if (this.quarantine === undefined) return
    this.#writeSuspicion({ ...this.#suspicion, untilMs: 0, atMs: this.#process.wallMs() })
    this.#retryWaiting()
  }

  returnSuspectedSend(): Effect.Effect<ReturnOutcome> {
    const { attempt } = this.#suspicion
    if (!isLabelOfSend(attempt)) {
      return Exit.succeed({ ok: false, detail: `it is in quarantine because of ${attempt}, which is not a send to it` })
    }
    const request = Deferred.makeUnsafe<ReturnOutcome>()
    this.#returnRequests.add(request)
    const detail = `${attempt} was not delivered again and returned within ${RETURN_WITHIN_MS / 1000} seconds. ` +
      "Check that the sender runs and that the store works, and try again"
    return Effect.ensuring(
      within(this.#parts.alarms, RETURN_WITHIN_MS, Deferred.await(request), Exit.succeed({ ok: false, detail })),
      Effect.sync(() => this.#returnRequests.delete(request))
    )
  }

  #onReturned({ label }: Attempt): void {
    const process = this.#process
    const text = `"${process.name}" of "${process.sworm}" has returned ${label} unhandled, and its quarantine is over`
    this.#parts.core.parts.fork(withLogSubject(process, logWarning(text)))
    this.#writeSuspicion(Rules.withoutDeaths(this.#suspicion))
    const requests = [...this.#returnRequests]
    this.#onceStored(() =>
      requests.forEach((request) => Deferred.doneUnsafe(request, Exit.succeed({ ok: true, send: label })))
    )
    this.#retryWaiting()
  }

  #awaitTrial(firstAttempt: Attempt): void {
    if (this.#trial !== undefined) return
    const { core, suspectQueue } = this.#parts
    // The trial begins after a yield, because the previous trial may end while its process's claim is being changed.
    const begin = (isApart: boolean): void =>
      core.parts.fork(Effect.map(Effect.yieldNow, () => this.#markAndBegin(trial, isApart)))
    const trial: ProbationTrial = this.#trial = { firstAttempt, begin, markedMs: undefined, endAlarm: undefined }
    const deaths = Rules.deathCountOfAttempt(this.#suspicion, firstAttempt.label)
    if (deaths === 0) return begin(false)
    if (suspectQueue.join(trial, this.#suspicion.deathsApart > 0 ? Infinity : deaths)) return
    const { name, sworm } = this.#process
    const why = Rules.whySuspected(this.#suspicion)
    core.reports.warnAbout(
      { sworm, name },
      `"${name}" of "${sworm}": ${why}. That work waits while other suspects are tried`,
      "suspects"
    )
  }

  #markAndBegin(trial: ProbationTrial, isApart: boolean): void {
    if (this.#trial !== trial) return
    const { isEndless = false, label } = trial.firstAttempt
    trial.markedMs = this.#process.nowMs()
    this.#writeSuspicion({ ...this.#suspicion, atMs: this.#process.wallMs(), mark: { attempt: label, isApart } })
    this.#onceStored(() => {
      if (this.#trial !== trial) return
      const pass = (isUntried?: boolean): void => this.#passTrial(trial, isUntried === true)
      trial.endAlarm = this.#parts.alarms.in(
        Math.min(this.#suspicion.trialMs, isEndless ? ENDLESS_RUN_TRIAL_MS : Infinity),
        pass
      )
      const markedAttempt = this.#waitingAttempts.find((attempt) => attempt.label === label)
      this.#waitingAttempts = this.#waitingAttempts.filter((attempt) => attempt !== markedAttempt)
      if (markedAttempt === undefined) return pass(true)
      markedAttempt.begin(pass, true)
      // A timer or a send is short, so the next attempt waits for a trial of its own. `run` may never end, so the other
      // attempts proceed concurrently with it.
      if (markedAttempt.isOver !== undefined) this.#retryWaiting()
    })
  }

  #passTrial(trial: ProbationTrial, isUntried = false): void {
    if (this.#trial !== trial) return
    this.#endTrial(
      trial,
      isUntried ? { ...this.#suspicion, mark: undefined } : Rules.suspicionAfterPassedTrial(this.#suspicion)
    )
    this.#retryWaiting()
  }

  #endTrial(trial: ProbationTrial, suspicion: Rules.Suspicion): void {
    const { alarms, core: { parts: { authority, loadMonitor } }, suspectQueue } = this.#parts
    this.#trial = undefined
    if (trial.endAlarm !== undefined) alarms.cancel(trial.endAlarm)
    const { markedMs } = trial
    // If this node has stalled and lost its lease during the trial, that counts as a death, so the attempt stays
    // recorded in the registry. A lease that was lost through an outage of the database doesn't count.
    const hasStalled = authority?.holds() === false && loadMonitor.stallEndedMs > (markedMs ?? 0)
    if (markedMs !== undefined && !hasStalled) this.#writeSuspicion(suspicion)
    suspectQueue.leave(trial)
  }

  stored(): void {
    const trial = this.#trial
    if (trial?.endAlarm !== undefined && trial.firstAttempt.isOver?.() === true) this.#passTrial(trial)
  }

  onStoppedServing(): void {
    if (this.#quarantineAlarm !== undefined) this.#parts.alarms.cancel(this.#quarantineAlarm)
    this.#quarantineAlarm = undefined
    if (this.#trial !== undefined) this.#endTrial(this.#trial, { ...this.#suspicion, mark: undefined })
    const waiting = this.#takeWaiting()
    // A waiting attempt to start `run` stays queued, because `run` survives a failed move. All other attempts are
    // dropped.
    this.#waitingAttempts = waiting.filter(({ isOver }) => isOver !== undefined)
    for (const attempt of waiting) attempt.dropped?.()
  }

  onServing(): void {
    this.#retryWaiting()
  }

  #writeSuspicion(suspicion: Rules.Suspicion): void {
    const { names, parts: { processes } } = this.#parts.core
    const { name, sworm } = this.#process
    this.#suspicion = suspicion
    if (processes.get(sworm, name) !== this.#process) return
    names.attempt(sworm, name, { _tag: "Change", change: { _tag: "Suspicion", suspicion } })
  }
}
