/**
 * The record of a node: one point each 5 seconds for an hour, which takes about 200 KB, and the calls and events that are
 * recorded elsewhere. Nothing is sent until another node asks.
 */
import { Effect, Latch } from "effect"
import type { Core } from "../../node/core.ts"
import { RECORDED_MINUTES, type RecordedMessage } from "../../process/recordedCalls.ts"
import { usage } from "../../util/environment.ts"
import type { SentRecord } from "../../messaging/requests/messages/reports.ts"

export const POINT_MS = 5000
export const MAX_POINTS: number = (RECORDED_MINUTES * 60_000) / POINT_MS
/** Interval at which the delay of the event loop is measured. */
const LAG_EVERY_MS = 1000
const IDLE_AFTER_MS = 10_000

/** What has happened in `POINT_MS`. */
export type Point = SentRecord["points"][number]

export class Recorder {
  readonly #core: Core
  readonly #points: Array<Point> = []
  readonly #woken = Latch.makeUnsafe(false)
  /** The period whose point comes next. */
  #slot: number
  /** The totals at the last point. */
  #moves = { arrived: 0, departed: 0 }
  #lagMs = 0
  #isResting = false
  #busyAtMs: number

  constructor(core: Core) {
    this.#core = core
    this.#slot = this.slot
    this.#busyAtMs = core.parts.nowMs()
    core.parts.timings.recorded.worked.listen(this.#wake)
    core.reports.log.worked.listen(this.#wake)
  }

  /** The period that has begun, by the wall clock, so that those of all nodes begin together. */
  get slot(): number {
    return Math.floor(this.#core.parts.wallMs() / POINT_MS)
  }

  readonly #wake = (): void => {
    if (!this.#isResting) return
    this.#isResting = false
    this.#busyAtMs = this.#core.parts.nowMs()
    // before what has woken it is counted
    this.#look()
    this.#woken.openUnsafe()
  }

  /** Runs until it is interrupted. It rests while the node is idle, so that it doesn't wake the program. */
  readonly run: Effect.Effect<never> = Effect.gen({ self: this }, function* () {
    const { nowMs, wallMs } = this.#core.parts
    while (true) {
      const pauseMs = LAG_EVERY_MS - wallMs() % LAG_EVERY_MS
      const beganMs = nowMs()
      yield* Effect.sleep(pauseMs)
      this.#lagMs = Math.max(this.#lagMs, nowMs() - beganMs - pauseMs)
      // with a new point all calls are counted, and the next of each message wakes it
      if (!this.#look() || nowMs() - this.#busyAtMs < IDLE_AFTER_MS) continue
      this.#woken.closeUnsafe()
      this.#isResting = true
      yield* this.#woken.await
    }
  })

  /** Adds the points of the periods that are over; `false` if there are none. */
  #look(): boolean {
    const { slot } = this
    if (slot === this.#slot) return false
    // the clock was set back: the times of the points are wrong
    if (slot < this.#slot) {
      this.#points.length = 0
      this.#slot = slot
      return false
    }
    const { parts: { nowMs, processes, timings }, reports: { moves } } = this.#core
    timings.catchUp()
    const { calls, errors, latencies } = timings.recorded.take()
    const [arrived, departed] = [moves.arrived - this.#moves.arrived, moves.departed - this.#moves.departed]
    if (calls + errors + arrived + departed > 0) this.#busyAtMs = nowMs()
    const count = [...processes.sworms()].reduce((sum, { id }) => sum + processes.count(id), 0)
    const now = { processes: count, memoryBytes: usage().memoryBytes }
    this.#points.push({ slot: this.#slot, calls, errors, latencies, arrived, departed, lagMs: this.#lagMs, ...now })
    // the node was idle, or blocked
    for (let idle = Math.max(this.#slot + 1, slot - MAX_POINTS); idle < slot; idle++) {
      this.#points.push({ slot: idle, calls: 0, errors: 0, latencies: [], arrived: 0, departed: 0, lagMs: 0, ...now })
    }
    this.#points.splice(0, this.#points.length - MAX_POINTS)
    this.#slot = slot
    this.#moves = { ...moves }
    this.#lagMs = 0
    return true
  }

  /** The points after a slot. */
  since(slot: number): ReadonlyArray<Point> {
    this.#look()
    return this.#points.filter((point) => point.slot > slot)
  }

  messages(minutes: number): ReadonlyArray<RecordedMessage> {
    this.#core.parts.timings.catchUp()
    return this.#core.parts.timings.recorded.lately(minutes)
  }
}
