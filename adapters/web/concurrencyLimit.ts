/**
 * Finds out how many runs of a query may be in flight before they slow each other down, as they do in the queue of a
 * connection pool. The size of that pool is unknown, and the query may have none.
 *
 * Each _round_ measures a few runs at the current limit. The limit rises while runs wait for a turn and take their usual
 * time, and halves when they take longer. A change is a _trial_, which the next round undoes if a rise has slowed the runs,
 * or if a cut has not sped them up. A source that is slower at any concurrency therefore keeps its limit.
 *
 * A rise that fills a pool's queue for a whole timeout makes the source seem to hang, since each run gets its connection
 * too late. So the limit of slow runs begins with a smaller rise, and the earlier limit applies again while a round waits
 * for its last results.
 *
 * Runs that hang, or that are slow from the start, deliver no measurement for seconds. The limit then rises with time instead,
 * since nothing shows that it helps.
 */

const INITIAL_LIMIT = 8
const MIN_LIMIT = 2
/** The limit grows by this factor until a rise has first failed, and doubles afterwards. */
const INITIAL_GROWTH = 4
/** Runs count as slower than others if three quarters of them exceed the others' median by this factor and this margin. */
const [SLOWDOWN_FACTOR, SLOWDOWN_MARGIN_MS] = [1.3, 10]
const [MIN_ROUND_SIZE, MAX_ROUND_SIZE] = [8, 32]
/** After a failed rise, the next one waits for a number of rounds that doubles up to this. */
const MAX_PAUSE_ROUNDS = 32
/** The share of a round in the usual duration. That duration rises slowly, so that a gradual slowdown is noticed too. */
const [FALLING_WEIGHT, RISING_WEIGHT] = [1 / 4, 1 / 32]
/** Runs have stalled if they make no progress for this time, and for this multiple of their usual or latest duration. */
const [MIN_STALL_MS, STALL_FACTOR] = [500, 2]

const halfOf = (limit: number): number => Math.max(MIN_LIMIT, Math.floor(limit / 2))

/** The runs that measure one limit. */
export class MeasuringRound {
  readonly size: number
  /** The number of measured runs, including the unfinished ones. */
  runCount = 0
  lastStartMs = 0
  /** The durations of the finished runs in ascending order. A run that has timed out took forever. */
  readonly durationsMs: Array<number> = []
  maxInFlight = 0
  hasHadQueue = false

  constructor(limit: number) {
    this.size = Math.min(MAX_ROUND_SIZE, Math.max(MIN_ROUND_SIZE, 2 * limit))
  }

  /** Returns the median once no unfinished run can change it, so that a few slow names don't prolong the round. */
  medianMs(nowMs: number): number | undefined {
    const medianMs = this.durationsMs[this.size / 2]
    if (medianMs === undefined || this.runCount < this.size) return undefined
    return this.durationsMs.length === this.size || medianMs <= nowMs - this.lastStartMs ? medianMs : undefined
  }

  isSlowerThan(medianMs: number): boolean {
    return this.durationsMs[Math.floor(this.size / 4)]! > SLOWDOWN_FACTOR * medianMs + SLOWDOWN_MARGIN_MS
  }
}

/** The limit and the round before the change that the current round tries. */
interface LimitTrial {
  readonly limit: number
  readonly round: MeasuringRound
}

export class ConcurrencyLimit {
  readonly #timeoutMs: number
  #value = INITIAL_LIMIT
  #round = new MeasuringRound(INITIAL_LIMIT)
  /** The median duration of runs that don't slow each other down. */
  #usualMs: number | undefined
  /** The duration of the latest run that has succeeded. */
  #lastSuccessMs = 0
  #trial: LimitTrial | undefined
  #growth = INITIAL_GROWTH
  #pauseRounds = 0
  #remainingPauseRounds = 0

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs
  }

  get value(): number {
    const isAwaitingResults = this.#round.runCount === this.#round.size
    return isAwaitingResults ? Math.min(this.#value, this.#trial?.limit ?? Infinity) : this.#value
  }

  /** How long the runs that occupy all places may make no progress before `onStall` applies. */
  get stallMs(): number {
    return Math.max(MIN_STALL_MS, STALL_FACTOR * Math.max(this.#usualMs ?? 0, this.#lastSuccessMs))
  }

  /** Makes room beside runs that have stalled, and measures the new limit from scratch. */
  onStall(inFlight: number): void {
    this.#value = INITIAL_GROWTH * inFlight
    this.#trial = undefined
    this.#round = new MeasuringRound(this.#value)
  }

  /** Records the start of a run, which `inFlight` includes. Returns the round that measures this run, if one does. */
  onStart(nowMs: number, inFlight: number, waiting: number): MeasuringRound | undefined {
    const round = this.#round
    round.maxInFlight = Math.max(round.maxInFlight, inFlight)
    round.hasHadQueue ||= waiting > 0
    // After a rise, many runs start together, and only the last of them feel the new limit.
    if (round.runCount === round.size || Math.min(this.#value - inFlight, waiting) >= round.size) return undefined
    round.runCount++
    round.lastStartMs = nowMs
    return round
  }

  /** Records the end of a run. A run that has failed has no duration, since a failure says nothing about the load. */
  onEnd(nowMs: number, measuredBy: MeasuringRound | undefined, durationMs: number | undefined): void {
    const round = this.#round
    if (durationMs !== undefined && durationMs < Infinity) this.#lastSuccessMs = durationMs
    if (measuredBy === round) {
      if (durationMs === undefined) round.runCount--
      else round.durationsMs.splice(round.durationsMs.findLastIndex((other) => other <= durationMs) + 1, 0, durationMs)
    }
    const medianMs = round.medianMs(nowMs)
    if (medianMs === undefined) return
    this.#value = this.#nextLimit(round, medianMs)
    this.#round = new MeasuringRound(this.#value)
  }

  #nextLimit(round: MeasuringRound, medianMs: number): number {
    const [limit, trial] = [this.#value, this.#trial]
    const half = halfOf(Math.min(limit, round.maxInFlight))
    const isRise = trial !== undefined && trial.limit < limit
    this.#trial = undefined
    if (medianMs === Infinity) {
      if (isRise) return this.#undoRise(trial)
      // Timeouts hide whether a cut has helped, so the search starts over from below.
      this.#growth = INITIAL_GROWTH
      this.#pauseRounds = this.#remainingPauseRounds = 0
      return Math.min(INITIAL_LIMIT, half)
    }
    if (trial !== undefined && trial.limit > limit) {
      const hasCutHelped = trial.round.isSlowerThan(medianMs)
      this.#usualMs = hasCutHelped ? Math.min(this.#usualMs!, medianMs) : medianMs
      if (!hasCutHelped) return trial.limit
    }
    const usualMs = this.#usualMs ??= medianMs
    if (round.isSlowerThan(usualMs)) {
      if (isRise) return this.#undoRise(trial)
      if (half < Math.min(limit, round.maxInFlight)) return this.#try(half, round)
      this.#usualMs = medianMs
      return limit
    }
    this.#usualMs += (medianMs - usualMs) * (medianMs < usualMs ? FALLING_WEIGHT : RISING_WEIGHT)
    if (isRise) this.#pauseRounds = 0
    if (!round.hasHadQueue || this.#remainingPauseRounds-- > 0) return limit
    return this.#try(Math.ceil(this.#growthFor(medianMs, isRise) * limit), round)
  }

  /** If the pool is already full, the duration grows by the same factor as the limit, and must stay below the timeout. */
  #growthFor(medianMs: number, hasJustRisen: boolean): number {
    if (this.#growth * medianMs <= this.#timeoutMs / 2) return this.#growth
    return this.#growth !== INITIAL_GROWTH ? 1.5 : hasJustRisen ? INITIAL_GROWTH : 2
  }

  #try(limit: number, round: MeasuringRound): number {
    this.#trial = { limit: this.#value, round }
    return limit
  }

  /** The pool may have been full even before the rise, so the next round tries half of the earlier limit. */
  #undoRise(trial: LimitTrial): number {
    this.#growth = 2
    this.#remainingPauseRounds = this.#pauseRounds = Math.min(MAX_PAUSE_ROUNDS, 2 * this.#pauseRounds || 1)
    this.#trial = trial
    return halfOf(trial.limit)
  }
}
