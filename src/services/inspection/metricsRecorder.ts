/**
 * Records a node's metrics as one data point every 5 seconds for an hour, which takes about 200 KB. Calls and events
 * are recorded elsewhere. Nothing is sent until another node requests the data points.
 */
import { type Context, Effect, Latch, Metric } from "effect"
import type { SentRecord } from "../../messaging/requests/messages/reports.ts"
import type { Core } from "../../node/core.ts"
import { RECORDED_MINUTES, type RecordedMessage } from "../../process/load/callStatistics.ts"
import { usage } from "../../util/environment.ts"

export const SAMPLE_INTERVAL_MS = 5000
export const MAX_POINTS: number = (RECORDED_MINUTES * 60_000) / SAMPLE_INTERVAL_MS
/** The interval at which the lag of the event loop is measured. */
const LAG_EVERY_MS = 1000
const IDLE_AFTER_MS = 10_000

/** The metrics of one period of `SAMPLE_INTERVAL_MS`. */
export type MetricsPoint = SentRecord["points"][number]

interface RoomTotals {
  readonly connections: number
  readonly events: number
}

/**
 * Reads the metrics of the room adapter. They are found by their names, since the engine imports no adapter. Returns
 * `undefined` until the program has used one of these metrics.
 */
const roomTotalsOf = (services: Context.Context<never>): RoomTotals | undefined => {
  const totals = { connections: 0, events: 0 }
  const metrics = Metric.snapshotUnsafe(services).filter(({ id }) => id.startsWith("sworm_room_"))
  for (const { id, state, type } of metrics) {
    if (type === "Gauge" && id === "sworm_room_connections") totals.connections += Number(state.value)
    if (type === "Counter" && id === "sworm_room_events_total") totals.events += Number(state.count)
  }
  return metrics.length === 0 ? undefined : totals
}

/** Samples this node's metrics once per period of `SAMPLE_INTERVAL_MS`, and keeps the data points of the last hour. */
export class MetricsRecorder {
  readonly #core: Core
  readonly #points: Array<MetricsPoint> = []
  readonly #wakeLatch = Latch.makeUnsafe(false)
  /** The number of the period for which the next point is recorded. */
  #nextSlot: number
  /** The total numbers of moves at the time of the last point. */
  #movesAtLastPoint = { arrived: 0, departed: 0 }
  #roomEventsAtLastPoint = 0
  #roomConnectionsAtStart = 0
  /** The services with which `run` was started. They contain Effect's registry of metrics. */
  #services: Context.Context<never> | undefined
  #lagMs = 0
  #isPaused = false
  #lastActiveMs: number

  constructor(core: Core) {
    this.#core = core
    this.#nextSlot = this.slot
    this.#lastActiveMs = core.parts.nowMs()
    core.parts.timings.recorded.onCallsAdded.listen(this.#wake)
    core.reports.log.activity.listen(this.#wake)
  }

  /** The number of the current period. It follows the wall clock, so that the periods of all nodes begin together. */
  get slot(): number {
    return Math.floor(this.#core.parts.wallMs() / SAMPLE_INTERVAL_MS)
  }

  readonly #wake = (): void => {
    if (!this.#isPaused) return
    this.#isPaused = false
    this.#lastActiveMs = this.#core.parts.nowMs()
    // The data points of the idle periods are recorded first, so that the work that has woken the recorder counts for
    // the current period.
    this.#recordEndedPeriods()
    this.#wakeLatch.openUnsafe()
  }

  /**
   * Records points until interrupted. The loop pauses while the node is idle, so that its timer doesn't wake the
   * program.
   */
  readonly run: Effect.Effect<never> = Effect.gen({ self: this }, function* () {
    const { nowMs, wallMs } = this.#core.parts
    this.#services = yield* Effect.context<never>()
    // The program's metrics can be older than this node, for example if an earlier simulation has left connections open.
    const rooms = roomTotalsOf(this.#services)
    this.#roomEventsAtLastPoint = rooms?.events ?? 0
    this.#roomConnectionsAtStart = rooms?.connections ?? 0
    while (true) {
      const pauseMs = LAG_EVERY_MS - wallMs() % LAG_EVERY_MS
      const beganMs = nowMs()
      yield* Effect.sleep(pauseMs)
      this.#lagMs = Math.max(this.#lagMs, nowMs() - beganMs - pauseMs)
      // The loop pauses only if the node is idle and a data point has just been recorded. All calls have been counted
      // at that moment, so the next call wakes the loop.
      if (!this.#recordEndedPeriods() || nowMs() - this.#lastActiveMs < IDLE_AFTER_MS) continue
      this.#wakeLatch.closeUnsafe()
      this.#isPaused = true
      yield* this.#wakeLatch.await
    }
  })

  /** Adds a point for each period that has ended. Returns `false` if no point was added. */
  #recordEndedPeriods(): boolean {
    const { slot } = this
    if (slot === this.#nextSlot) return false
    // If the wall clock was set back, all data points are discarded, since their times are wrong.
    if (slot < this.#nextSlot) {
      this.#points.length = 0
      this.#nextSlot = slot
      return false
    }
    const { parts: { nowMs, processes, timings }, reports: { moves } } = this.#core
    timings.catchUp()
    const { calls, errors, latencies } = timings.recorded.take()
    const [arrived, departed] = [
      moves.arrived - this.#movesAtLastPoint.arrived,
      moves.departed - this.#movesAtLastPoint.departed
    ]
    const rooms = this.#services && roomTotalsOf(this.#services)
    const roomEvents = (rooms?.events ?? 0) - this.#roomEventsAtLastPoint
    const hasConnections = (rooms?.connections ?? 0) !== this.#roomConnectionsAtStart
    if (hasConnections || calls + errors + arrived + departed + roomEvents > 0) this.#lastActiveMs = nowMs()
    const count = [...processes.sworms()].reduce((sum, { id }) => sum + processes.count(id), 0)
    const gauges = {
      processes: count,
      memoryBytes: usage().memoryBytes,
      ...rooms && { roomConnections: rooms.connections }
    }
    this.#points.push({
      slot: this.#nextSlot,
      calls,
      errors,
      latencies,
      arrived,
      departed,
      lagMs: this.#lagMs,
      ...rooms && { roomEvents },
      ...gauges
    })
    // The node was idle or blocked during the remaining periods, which get empty points.
    for (let idleSlot = Math.max(this.#nextSlot + 1, slot - MAX_POINTS); idleSlot < slot; idleSlot++) {
      this.#points.push({
        slot: idleSlot,
        calls: 0,
        errors: 0,
        latencies: [],
        arrived: 0,
        departed: 0,
        lagMs: 0,
        ...gauges
      })
    }
    this.#points.splice(0, this.#points.length - MAX_POINTS)
    this.#nextSlot = slot
    this.#movesAtLastPoint = { ...moves }
    this.#roomEventsAtLastPoint += roomEvents
    this.#lagMs = 0
    return true
  }

  /** Returns the points of the periods after `slot`. */
  since(slot: number): ReadonlyArray<MetricsPoint> {
    this.#recordEndedPeriods()
    return this.#points.filter((point) => point.slot > slot)
  }

  messages(minutes: number): ReadonlyArray<RecordedMessage> {
    this.#core.parts.timings.catchUp()
    return this.#core.parts.timings.recorded.recentMinutes(minutes)
  }
}
