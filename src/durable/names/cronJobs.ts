/**
 * Gives cron jobs their current schedule after a rolling deploy. A job sets its schedule in `init`, so the schedule
 * comes from the program version of the node on which the job starts. During a deploy, a job may start on a node with
 * the previous version, and then fall asleep with the previous schedule. Nodes don't know the version of their program,
 * so they can't detect this. Instead, whenever a host leaves, each node wakes the jobs that its program has requested.
 * Once the last host with the previous version has left, these jobs run `init` of the deployed version.
 */
import { Effect } from "effect"
import type { Core } from "../../node/core.ts"
import type { Claim } from "../../protocol/rules/claims.ts"
import type { SectionId } from "../../protocol/rules/ids.ts"
import { polling } from "../../util/time/pollingLoops.ts"
import type { DurableNames } from "./durableNames.ts"
import type { WakeLimiter } from "./wakeLimiter.ts"

/**
 * The number of jobs of a sworm that a node remembers. A program requests its jobs when it starts, so the first jobs
 * matter most.
 */
export const MAX_CRON_JOBS = 1000
/** The delay before the first attempt and each retry. It gives the other nodes time to learn that the host has left. */
const WAKE_AFTER_MS = 10_000

interface SwormJobs {
  readonly names: Set<string>
  hosts: ReadonlyArray<SectionId>
  toWake: Set<string>
  /** Whether the node has warned that it remembers no further job. */
  hasWarned: boolean
}

/** Remembers the cron jobs that this node's program has requested, and wakes them whenever a host leaves. */
export class CronJobs {
  readonly #core: Core
  readonly #durable: DurableNames
  readonly #wakeLimiter: WakeLimiter
  readonly #sworms = new Map<string, SwormJobs>()

  constructor(core: Core, durable: DurableNames, wakeLimiter: WakeLimiter) {
    this.#core = core
    this.#durable = durable
    this.#wakeLimiter = wakeLimiter
  }

  /** Called when `whereisOrRegister` or `ensureAll` has found or registered a process. */
  found(sworm: string, name: string): void {
    const { directory, fork } = this.#core.parts
    if (!directory.isStored(sworm)) return
    const claim = directory.firstClaim(sworm, name)
    if (claim !== undefined || !this.#durable.storesNamesOf(sworm)) return this.#remember(sworm, name, claim)
    // The process has fallen asleep while the rest of its batch was starting, so its timers are read from the name
    // store. `StoreAccess` logs any failure.
    const record = this.#durable.read(sworm, name)
    fork(Effect.ignore(Effect.map(record, (stored) => this.#remember(sworm, name, stored?.claim))))
  }

  #remember(sworm: string, name: string, claim: Claim | undefined): void {
    if (claim?.extras?.timers.some(({ cron }) => cron !== undefined) !== true) return
    const jobs = this.#sworms.getOrInsertComputed(
      sworm,
      (): SwormJobs => ({ names: new Set(), hosts: this.#hostsOf(sworm), toWake: new Set(), hasWarned: false })
    )
    if (jobs.names.size < MAX_CRON_JOBS) jobs.names.add(name)
    if (jobs.names.has(name) || jobs.hasWarned) return
    jobs.hasWarned = true
    const text =
      `This node remembers only ${MAX_CRON_JOBS} cron jobs of "${sworm}". If a deploy changes their schedule, ` +
      `"${name}" and all further jobs keep the old schedule until they next wake. Call each of them after such a deploy`
    this.#core.reports.warnAbout({ sworm, name }, text, `cron jobs of ${sworm}`)
  }

  #hostsOf(sworm: string): ReadonlyArray<SectionId> {
    return this.#core.hosts.of(sworm).map(({ section }) => section)
  }

  clusterChanged(): void {
    for (const [sworm, jobs] of this.#sworms) {
      const hosts = this.#hostsOf(sworm)
      if (jobs.hosts.some((host) => !hosts.includes(host))) jobs.toWake = new Set(jobs.names)
      jobs.hosts = hosts
      if (jobs.toWake.size > 0) this.#poll(this.#core.parts.fork)
    }
  }

  readonly #poll = polling(
    WAKE_AFTER_MS,
    () => [...this.#sworms.values()].some(({ toWake }) => toWake.size > 0),
    () => Effect.forEach(this.#sworms, ([sworm, jobs]) => this.#wake(sworm, jobs), { discard: true })
  )

  #wake(sworm: string, { names, toWake }: SwormJobs): Effect.Effect<void> {
    return this.#wakeLimiter.each(sworm, [...toWake], (name, outcome) =>
      Effect.sync(() => {
        if (outcome._tag === "Absent") names.delete(name)
        if (outcome._tag !== "Failed" || outcome.isLasting) toWake.delete(name)
      }))
  }
}
