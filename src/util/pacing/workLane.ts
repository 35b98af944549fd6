/** A FIFO queue of work that waits for the processor; see `pacer.ts`. */
import { Backlog, type Deadline } from "./backlog.ts"

/** The most jobs that may wait in one queue. Beyond this limit, new calls are rejected. */
const MAX_WAITING = 100_000

export interface Job {
  /** Does the work; returns `false` if it is no longer wanted. Must not throw. */
  run(): boolean | void
  /** The tag of the job's message. Jobs of one kind cost about the same. */
  readonly kind?: unknown
  /** If the job is a call, its deadline and the function that rejects it. */
  readonly call?: (Deadline & { refuse(reason: string): void }) | undefined
}

/** A FIFO queue of jobs that wait for the processor. The `Pacer` gives each lane time slices. */
export class WorkLane {
  readonly #nowMs: () => number
  readonly #onAdded: () => void
  #jobs: Array<Job> = []
  /** Index of the first job that has not run. */
  #nextJobIndex = 0
  #backlog = new Backlog(0)
  /** When this queue's last time slice ended, or when a job arrived in the empty queue. */
  idleSinceMs = 0

  constructor(nowMs: () => number, onAdded: () => void) {
    this.#nowMs = nowMs
    this.#onAdded = onAdded
  }

  get size(): number {
    return this.#jobs.length - this.#nextJobIndex
  }

  add(job: Job): void {
    if (this.#jobs.length === 0) this.#backlog = this.#backlog.next(this.idleSinceMs = this.#nowMs())
    this.#jobs.push(job)
    this.#backlog.recordAdded(job.kind)
    this.#onAdded()
  }

  /** Returns the reason to reject a new call, or `undefined` if the call is admitted. */
  whyRejected(timeoutMs: number, isNested: boolean): string | undefined {
    const { size } = this
    if (size === 0) return undefined
    const isTooLong = size >= MAX_WAITING || this.#backlog.shouldReject(size, timeoutMs, isNested, this.#nowMs())
    return isTooLong ? this.#describeQueue() : undefined
  }

  /** Whether this queue has recently rejected calls with a similar timeout. */
  isOverloaded(timeoutMs: number): boolean {
    return this.#backlog.isOverloaded(timeoutMs, this.#nowMs())
  }

  #describeQueue(): string {
    return this.#backlog.describe(this.size, "on its node")
  }

  /** Runs jobs while `mayContinue` allows it. */
  runJobs(mayContinue: () => boolean): void {
    let servedCount = 0
    while (this.size > 0 && mayContinue()) {
      const job = this.#jobs[this.#nextJobIndex++]!
      this.#backlog.recordBegin(job.kind, this.#nowMs)
      if (job.run() !== false) servedCount++
    }
    this.idleSinceMs = this.#nowMs()
    // Jobs that have run are removed in batches.
    if (this.#nextJobIndex >= this.size) this.#replaceJobs(this.#jobs.slice(this.#nextJobIndex))
    if (this.#backlog.recordServed(servedCount, this.size, this.idleSinceMs)) this.#rejectLateCalls()
  }

  #replaceJobs(jobs: Array<Job>): void {
    this.#jobs = jobs
    this.#nextJobIndex = 0
  }

  #rejectLateCalls(): void {
    const jobs = this.#jobs.slice(this.#nextJobIndex)
    const lateJobs = this.#backlog.findLate(jobs, ({ call }) => call, ({ kind }) => kind, this.idleSinceMs)
    if (lateJobs.size === 0) return
    const reason = this.#describeQueue()
    this.#replaceJobs(jobs.filter((job) => !lateJobs.has(job)))
    for (const { call } of lateJobs) call!.refuse(reason)
  }
}
