/** Watches the processes that this node has taken over, by the rules of `protocol/rules/suspicion.ts`. */
import { Effect } from "effect"
import type { Core } from "../node/core.ts"
import type { Attempt, Probation } from "../process/attempts.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import { extrasOf, withExtras } from "../protocol/rules/claimExtras.ts"
import type { Claim } from "../protocol/rules/claims.ts"
import * as Rules from "../protocol/rules/suspicion.ts"
import { nameKey } from "../protocol/wire/wire.ts"
import type { DurableNames } from "../storage/names/durableNames.ts"
import { type Alarm, Alarms, later } from "../util/alarms.ts"
import { about, logWarning } from "../util/log.ts"
import { within } from "../util/timeLimit.ts"
import { type Suspect, SuspectLine } from "./suspectLine.ts"

/** Attempts are marked for at most this long after a takeover: work that is overdue is repeated at once. */
const WATCH_MS = 60_000
/** An attempt doesn't wait longer for its mark: without the store, the work matters more than the evidence. */
const STORED_MS = 5000
/** A `run` without an end is under way at every death of its node, so only an early death counts against it. */
const ENDLESS_TRIAL_MS = 15_000

/** Whether this node has lost the store since the last takeover or mark, and not by a stall of its own. */
const followsOutage = ({ parts }: Core, { atMs }: Rules.Suspicion): boolean => {
  const isSince = (steadyMs = -Infinity): boolean => parts.nowMs() - steadyMs <= parts.wallMs() - atMs
  return isSince(parts.authority?.failedMs) && !isSince(parts.workload.stallEndedMs)
}

/** Counts a takeover in its claim, if the process may have work that is repeated. */
export const countTakeover = (core: Core, process: LocalProcess, claim: Claim): Claim => {
  const { suspicion, timers } = extrasOf(claim)
  if (suspicion !== undefined && followsOutage(core, suspicion)) {
    return withExtras(claim, { suspicion: { ...suspicion, atMs: process.wallMs(), mark: undefined } })
  }
  const { quarantine, run } = process.type.implementation ?? {}
  const takesSends = process.hosted.names === "durable" && process.isAtomic
  return suspicion !== undefined || timers.length > 0 || takesSends || run !== undefined
    ? withExtras(claim, { suspicion: Rules.afterTakeover(suspicion, process.wallMs(), quarantine?.retriesEarly) })
    : claim
}

interface ProbationParts {
  readonly core: Core
  readonly durable: DurableNames
  readonly line: SuspectLine
  readonly alarms: Alarms
}

/** Returns a function that begins the probation of a process, if its claim asks for one. */
export const makeProbations = (
  core: Core,
  durable: DurableNames
): (process: LocalProcess, isMoved: boolean) => Probation | undefined => {
  const { fork, nowMs } = core.parts
  const parts = { core, durable, line: new SuspectLine(), alarms: new Alarms(nowMs, (ms, run) => fork(later(ms, run))) }
  return (process, isMoved) => {
    const suspicion = core.names.extras(process.sworm, process.name)?.suspicion
    if (suspicion === undefined || (isMoved && !Rules.needsMarks(suspicion))) return undefined
    return new ProcessProbation(parts, process, suspicion)
  }
}

/** The time during which a process is marked. Attempts beside `run` share its trial. */
interface MarkedTime extends Suspect {
  readonly first: Attempt
  markedMs: number | undefined
  /** Its end; set once the attempts run. */
  limit: Alarm | undefined
}

class ProcessProbation implements Probation {
  readonly #parts: ProbationParts
  readonly #process: LocalProcess
  #suspicion: Rules.Suspicion
  readonly #watchedUntilMs: number
  /** Attempts that are held back. */
  #waiting: ReadonlyArray<Attempt> = []
  #claim: "unknown" | "awaited" | "stored" = "unknown"
  #trial: MarkedTime | undefined
  #pause: Alarm | undefined

  constructor(parts: ProbationParts, process: LocalProcess, suspicion: Rules.Suspicion) {
    this.#parts = parts
    this.#process = process
    this.#suspicion = suspicion
    this.#watchedUntilMs = suspicion.atMs + Math.min(WATCH_MS, suspicion.trialMs)
    if (this.quarantine === undefined) return
    const { name, sworm, type } = process
    const seconds = Math.ceil((suspicion.untilMs - process.wallMs()) / 1000)
    const pause = seconds <= 60 ? `${seconds} seconds` : `${Math.ceil(seconds / 60)} minutes`
    const next = type.implementation?.quarantine?.instead !== undefined
      ? ""
      : `. It keeps its data and answers calls; its timers, its run and sends to it wait for ${pause}, and then go on. ` +
        "If it is the cause, correct that; sworm restart resumes it sooner, and sworm end deletes it"
    parts.core.parts.fork(
      about(process, logWarning(`"${name}" of "${sworm}" is in quarantine: ${this.quarantine}${next}`))
    )
  }

  get quarantine(): string | undefined {
    return this.#suspicion.untilMs > this.#process.wallMs() ? Rules.whySuspected(this.#suspicion) : undefined
  }

  get isOver(): boolean {
    return this.#claim === "stored" && this.#waiting.length === 0 && this.#trial === undefined &&
      this.#suspicion.deaths === 0 && this.#process.wallMs() >= this.#watchedUntilMs
  }

  attempt(attempt: Attempt): void {
    const why = this.quarantine
    if (why !== undefined && attempt.quarantined !== undefined) return attempt.quarantined(why, () => this.release())
    const isMarked = this.#isWatched(attempt)
    const isBesideRun = this.#trial?.limit !== undefined && this.#trial.first.isOver !== undefined
    if (why === undefined && (isMarked ? isBesideRun : this.#claim === "stored")) return attempt.begin(() => {})
    const replaced = this.#waiting.find(({ label }) => label === attempt.label)
    this.#waiting = [...this.#waiting.filter((other) => other !== replaced), attempt]
    replaced?.dropped?.()
    if (why !== undefined) this.#awaitRelease()
    else if (isMarked) this.#awaitTrial(attempt)
    else this.#awaitClaim()
  }

  #isWatched({ label }: Attempt): boolean {
    return Rules.needsMarks(this.#suspicion) &&
      (this.#process.wallMs() < this.#watchedUntilMs || Rules.deathsFor(this.#suspicion, label) > 0)
  }

  #takeWaiting(): ReadonlyArray<Attempt> {
    const waiting = this.#waiting
    this.#waiting = []
    return waiting
  }

  #retry(): void {
    if (!this.#process.isServing) return
    for (const attempt of this.#takeWaiting()) this.attempt(attempt)
  }

  /** The count of the takeover has to outlast this node. */
  #awaitClaim(): void {
    if (this.#claim !== "unknown") return
    this.#claim = "awaited"
    this.#onceStored(() => {
      this.#claim = "stored"
      this.#retry()
    })
  }

  #onceStored(goOn: () => void): void {
    const { core: { parts: { fork, sections } }, durable } = this.#parts
    const { name, sworm } = this.#process
    const { replica } = sections
    const stored = Effect.andThen(
      Effect.ignore(sections.stored(replica.versionOf(replica.own, nameKey(sworm, name)), "mark")),
      () => Effect.ignore(durable.settled(sworm, name, "mark"))
    )
    fork(Effect.map(within(this.#parts.alarms, STORED_MS, stored, Effect.void), goOn))
  }

  #awaitRelease(): void {
    this.#pause ??= this.#parts.alarms.in(this.#suspicion.untilMs - this.#process.wallMs(), () => {
      this.#pause = undefined
      this.#retry()
    })
  }

  release(): void {
    if (this.quarantine === undefined) return
    this.#write({ ...this.#suspicion, untilMs: 0, atMs: this.#process.wallMs() })
    this.#retry()
  }

  #awaitTrial(first: Attempt): void {
    if (this.#trial !== undefined) return
    const { core, line } = this.#parts
    // after a break: the trial before may end within a change of its claim
    const begin = (isApart: boolean): void =>
      core.parts.fork(Effect.map(Effect.yieldNow, () => this.#mark(trial, isApart)))
    const trial: MarkedTime = this.#trial = { first, begin, markedMs: undefined, limit: undefined }
    const deaths = Rules.deathsFor(this.#suspicion, first.label)
    if (deaths === 0) return begin(false)
    if (line.join(trial, this.#suspicion.deathsApart > 0 ? Infinity : deaths)) return
    const { name, sworm } = this.#process
    const why = Rules.whySuspected(this.#suspicion)
    core.reports.warnAbout(
      { sworm, name },
      `"${name}" of "${sworm}": ${why}. That work waits while other suspects are tried`,
      "suspects"
    )
  }

  #mark(trial: MarkedTime, isApart: boolean): void {
    if (this.#trial !== trial) return
    const { isEndless = false, label } = trial.first
    trial.markedMs = this.#process.nowMs()
    this.#write({ ...this.#suspicion, atMs: this.#process.wallMs(), mark: { attempt: label, isApart } })
    this.#onceStored(() => {
      if (this.#trial !== trial) return
      const pass = (isUntried?: boolean): void => this.#pass(trial, isUntried === true)
      trial.limit = this.#parts.alarms.in(
        Math.min(this.#suspicion.trialMs, isEndless ? ENDLESS_TRIAL_MS : Infinity),
        pass
      )
      const tried = this.#waiting.find((attempt) => attempt.label === label)
      this.#waiting = this.#waiting.filter((attempt) => attempt !== tried)
      if (tried === undefined) return pass(true)
      tried.begin(pass)
      // a timer or a send is short, and the next one gets a trial of its own; `run` goes on beside them
      if (tried.isOver !== undefined) this.#retry()
    })
  }

  #pass(trial: MarkedTime, isUntried = false): void {
    if (this.#trial !== trial) return
    this.#end(trial, isUntried ? { ...this.#suspicion, mark: undefined } : Rules.afterPass(this.#suspicion))
    this.#retry()
  }

  #end(trial: MarkedTime, suspicion: Rules.Suspicion): void {
    const { alarms, core: { parts: { authority, workload } }, line } = this.#parts
    this.#trial = undefined
    if (trial.limit !== undefined) alarms.cancel(trial.limit)
    const { markedMs } = trial
    // a stall that has cost the lease counts as a death, but an outage of the store doesn't
    const hasStalled = authority?.holds() === false && workload.stallEndedMs > (markedMs ?? 0)
    if (markedMs !== undefined && !hasStalled) this.#write(suspicion)
    line.leave(trial)
  }

  stored(): void {
    const trial = this.#trial
    if (trial?.limit !== undefined && trial.first.isOver?.() === true) this.#pass(trial)
  }

  ceased(): void {
    if (this.#pause !== undefined) this.#parts.alarms.cancel(this.#pause)
    this.#pause = undefined
    if (this.#trial !== undefined) this.#end(this.#trial, { ...this.#suspicion, mark: undefined })
    const waiting = this.#takeWaiting()
    // `run` outlasts a move that fails, and goes on waiting
    this.#waiting = waiting.filter(({ isOver }) => isOver !== undefined)
    for (const attempt of waiting) attempt.dropped?.()
  }

  serves(): void {
    this.#retry()
  }

  #write(suspicion: Rules.Suspicion): void {
    const { names, parts: { processes } } = this.#parts.core
    const { name, sworm } = this.#process
    this.#suspicion = suspicion
    if (processes.get(sworm, name) !== this.#process) return
    names.attempt(sworm, name, { _tag: "Change", change: { _tag: "Suspicion", suspicion } })
  }
}
