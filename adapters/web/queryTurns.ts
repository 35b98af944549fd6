/**
 * Makes the runs of a live query wait for their turns here, where their timeouts have not begun, instead of in the
 * application's pool.
 *
 * The runs wait in three lanes. A free place goes to the lane with the fewest runs in flight, and a lane without any may
 * always start one. So new names, refreshes and names that keep failing can't starve each other.
 *
 * A lane makes progress when one of its runs begins, or a run ahead of that one succeeds, as in the queue of a pool. A lane
 * without progress raises the limit, so that names that hang don't hold up the others.
 *
 * A run waits for at most one timeout during which no run succeeds. The source may be down, and the followers must learn
 * of that. The run then starts in spite of the limit, since its own name may be fine. Only a name that has failed before
 * raises no limit, and fails without a run, because such runs would keep the pool full when the source returns.
 */
import { Effect, Latch } from "effect"
import { ConcurrencyLimit, type MeasuringRound } from "./concurrencyLimit.ts"

export type QueryLane = "first value" | "refresh" | "after failure"
export type RunOutcome = "succeeded" | "failed" | "timed out"

interface LaneState {
  readonly waiting: Set<QueryTurn>
  inFlight: number
  lastBeganMs: number
  lastProgressMs: number
}

export interface QueryTurn {
  readonly lane: QueryLane
  readonly requestedMs: number
  readonly begun: Latch.Latch
  beganMs?: number
  measuredBy?: MeasuringRound | undefined
}

const emptyLane = (): LaneState => ({ waiting: new Set(), inFlight: 0, lastBeganMs: 0, lastProgressMs: 0 })

export class QueryTurns {
  readonly #nowMs: () => number
  readonly #timeoutMs: number
  readonly #limit: ConcurrencyLimit
  readonly #lanes: Readonly<Record<QueryLane, LaneState>> = {
    "first value": emptyLane(),
    refresh: emptyLane(),
    "after failure": emptyLane()
  }
  /** When a run last succeeded, or last found the source idle. */
  #silentSinceMs = 0

  constructor(nowMs: () => number, timeoutMs: number) {
    this.#nowMs = nowMs
    this.#timeoutMs = timeoutMs
    this.#limit = new ConcurrencyLimit(timeoutMs)
  }

  /** Queues a run. The caller must call `end`, even if the turn never begins. */
  request(lane: QueryLane): QueryTurn {
    const turn = { lane, requestedMs: this.#nowMs(), begun: Latch.makeUnsafe() }
    if (this.#count(({ inFlight }) => inFlight) === 0) this.#silentSinceMs = turn.requestedMs
    this.#lanes[lane].waiting.add(turn)
    this.#fillPlaces()
    return turn
  }

  /** Waits until a turn begins. Returns `false` if the run must fail instead, because the source is down. */
  wait(turn: QueryTurn): Effect.Effect<boolean> {
    return Effect.suspend(() => {
      const hasFailedBefore = turn.lane === "after failure"
      if (!turn.begun.isOpen() && this.#untilStallMs(turn) < 1) this.#raiseLimit(turn.lane)
      if (turn.begun.isOpen()) return Effect.succeed(true)
      const sinceMs = hasFailedBefore ? Math.max(turn.requestedMs, this.#silentSinceMs) : this.#silentSinceMs
      const remainingMs = sinceMs + this.#timeoutMs - this.#nowMs()
      const pauseMs = Math.min(remainingMs, this.#untilStallMs(turn))
      if (remainingMs >= 1) return Effect.andThen(Effect.timeoutOption(turn.begun.await, pauseMs), this.wait(turn))
      if (!hasFailedBefore) this.#begin(turn)
      return Effect.succeed(!hasFailedBefore)
    })
  }

  /** Frees a turn's place. A run that can't be interrupted has no place after its timeout. */
  end(turn: QueryTurn, outcome: RunOutcome | undefined): void {
    const [lane, nowMs] = [this.#lanes[turn.lane], this.#nowMs()]
    if (turn.beganMs === undefined) return void lane.waiting.delete(turn)
    lane.inFlight--
    if (outcome === "succeeded") this.#noteSuccess(turn.beganMs, nowMs)
    const durationMs = outcome === "succeeded" ? nowMs - turn.beganMs : outcome === "timed out" ? Infinity : undefined
    this.#limit.onEnd(nowMs, turn.measuredBy, durationMs)
    this.#fillPlaces()
  }

  #noteSuccess(beganMs: number, nowMs: number): void {
    this.#silentSinceMs = nowMs
    for (const lane of Object.values(this.#lanes)) if (beganMs <= lane.lastBeganMs) lane.lastProgressMs = nowMs
  }

  #untilStallMs({ lane }: QueryTurn): number {
    return lane === "after failure" ? Infinity : this.#lanes[lane].lastProgressMs + this.#limit.stallMs - this.#nowMs()
  }

  #raiseLimit(stalled: QueryLane): void {
    this.#lanes[stalled].lastProgressMs = this.#nowMs()
    this.#limit.onStall(this.#count(({ inFlight }) => inFlight))
    this.#fillPlaces()
  }

  #count(amountOf: (lane: LaneState) => number): number {
    return Object.values(this.#lanes).reduce((sum, lane) => sum + amountOf(lane), 0)
  }

  #fillPlaces(): void {
    while (true) {
      const lanes = Object.values(this.#lanes).filter(({ waiting }) => waiting.size > 0)
      const [next] = lanes.sort((a, b) => a.inFlight - b.inFlight)
      if (next === undefined) return
      if (next.inFlight > 0 && this.#count(({ inFlight }) => inFlight) >= this.#limit.value) return
      this.#begin(next.waiting.values().next().value!)
    }
  }

  #begin(turn: QueryTurn): void {
    const lane = this.#lanes[turn.lane]
    lane.waiting.delete(turn)
    lane.inFlight++
    turn.beganMs = lane.lastBeganMs = lane.lastProgressMs = this.#nowMs()
    const [inFlight, waiting] = [this.#count(({ inFlight }) => inFlight), this.#count(({ waiting }) => waiting.size)]
    turn.measuredBy = this.#limit.onStart(turn.beganMs, inFlight, waiting)
    turn.begun.openUnsafe()
  }
}
