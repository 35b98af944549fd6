/** Prints the progress of one phase every 15 seconds, and at its end. */
import { clearInterval, setInterval } from "node:timers"

const EVERY_MS = 15_000

export class Progress {
  readonly #total: number
  readonly #unit: string
  readonly #detail: () => string
  readonly #timer = setInterval(() => this.#print(), EVERY_MS)
  #done = 0

  constructor(total: number, unit: string, detail = (): string => "") {
    this.#total = total
    this.#unit = unit
    this.#detail = detail
  }

  advance(count = 1): void {
    this.#done += count
  }

  end(): void {
    clearInterval(this.#timer)
    this.#print()
  }

  #print(): void {
    const seconds = Math.round(performance.now() / 1000)
    const clock = `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, "0")}`
    console.log(`${clock}  ${this.#done} of ${this.#total} ${this.#unit}${this.#detail()}`)
  }
}
