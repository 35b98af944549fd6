/** A FIFO queue of work that waits for the processor; see `pacer.ts`. */
import { Backlog, type Deadline } from "./backlog.ts"

/** Limit of the calls that wait. */
const MAX_WAITING = 100_000

export interface Job {
  /** Does the work; returns `false` if it is no longer wanted. Must not throw. */
  run(): boolean | void
  /** The tag of its message: jobs of one kind cost about the same. */
  readonly kind?: unknown
  /** Set for a call. */
  readonly call?: (Deadline & { refuse(why: string): void }) | undefined
}

export class WorkLane {
  readonly #nowMs: () => number
  readonly #onAdded: () => void
  #jobs: Array<Job> = []
  /** Index of the first job that has not run. */
  #first = 0
  #backlog = new Backlog(0)
  /** When its last slice ended, or its first job came. */
  idleSinceMs = 0

  constructor(nowMs: () => number, onAdded: () => void) {
    this.#nowMs = nowMs
    this.#onAdded = onAdded
  }

  get size(): number {
    return this.#jobs.length - this.#first
  }

  add(job: Job): void {
    if (this.#jobs.length === 0) this.#backlog = this.#backlog.next(this.idleSinceMs = this.#nowMs())
    this.#jobs.push(job)
    this.#backlog.added(job.kind)
    this.#onAdded()
  }

  /** Returns why a new call is to be refused, if so. */
  refuses(timeoutMs: number, isNested: boolean): string | undefined {
    const { size } = this
    if (size === 0) return undefined
    const isLong = size >= MAX_WAITING || this.#backlog.refuses(size, timeoutMs, isNested, this.#nowMs())
    return isLong ? this.#why() : undefined
  }

  /** Whether it has lately refused calls with such a timeout. */
  isOverloaded(timeoutMs: number): boolean {
    return this.#backlog.isOverloaded(timeoutMs, this.#nowMs())
  }

  #why(): string {
    return this.#backlog.describe(this.size, "on its node")
  }

  /** Runs jobs while `mayGoOn` allows it. */
  work(mayGoOn: () => boolean): void {
    let served = 0
    while (this.size > 0 && mayGoOn()) {
      const job = this.#jobs[this.#first++]!
      this.#backlog.begins(job.kind, this.#nowMs)
      if (job.run() !== false) served++
    }
    this.idleSinceMs = this.#nowMs()
    // jobs that have run are removed in batches
    if (this.#first >= this.size) this.#replaceJobs(this.#jobs.slice(this.#first))
    if (this.#backlog.served(served, this.size, this.idleSinceMs)) this.#refuseLate()
  }

  #replaceJobs(jobs: Array<Job>): void {
    this.#jobs = jobs
    this.#first = 0
  }

  #refuseLate(): void {
    const jobs = this.#jobs.slice(this.#first)
    const late = this.#backlog.late(jobs, ({ call }) => call, ({ kind }) => kind, this.idleSinceMs)
    if (late.size === 0) return
    const why = this.#why()
    this.#replaceJobs(jobs.filter((job) => !late.has(job)))
    for (const { call } of late) call!.refuse(why)
  }
}
