/** Restart intensity of one process: at most `max` restarts within any window of `withinMs` milliseconds. */
export interface RestartLimit {
  readonly max: number
  readonly withinMs: number
}

/** Times of a process's recent restarts. Each process has its own, so that none uses up the budget of another. */
export class RestartWindow {
  #times: Array<number> = []

  /** Whether the last crash is older than the window, so that the back-off begins again. */
  isFresh(nowMs: number, { withinMs }: RestartLimit): boolean {
    const last = this.#times.at(-1)
    return last === undefined || last <= nowMs - withinMs
  }

  /** Records a crash at `nowMs`. `false` if the limit is exceeded, and the process must not be restarted. */
  allow(nowMs: number, limit: RestartLimit): boolean {
    this.#times = this.#times.filter((time) => time > nowMs - limit.withinMs)
    if (this.#times.length >= limit.max) return false
    this.#times.push(nowMs)
    return true
  }
}
