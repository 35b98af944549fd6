/** Restart intensity of one process: at most `max` restarts within any window of `withinMs` milliseconds. */
export interface RestartLimit {
  readonly max: number
  readonly withinMs: number
}

/**
 * The times of a process's recent restarts. Each process has its own window, so that no process uses up the budget of
 * another.
 */
export class RestartWindow {
  #restartTimes: Array<number> = []

  /** Whether the last crash is older than the window, so that the back-off begins again. */
  isFresh(nowMs: number, { withinMs }: RestartLimit): boolean {
    const last = this.#restartTimes.at(-1)
    return last === undefined || last <= nowMs - withinMs
  }

  /** Records a crash at `nowMs`. Returns `false` if the limit is exceeded, and the process must not be restarted. */
  allow(nowMs: number, limit: RestartLimit): boolean {
    this.#restartTimes = this.#restartTimes.filter((time) => time > nowMs - limit.withinMs)
    if (this.#restartTimes.length >= limit.max) return false
    this.#restartTimes.push(nowMs)
    return true
  }
}
