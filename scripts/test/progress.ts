// A reporter for vitest that prints the progress every 15 seconds.
import { clearInterval, setInterval } from "node:timers"
import type { Reporter, TestCase, TestModule } from "vitest/node"

const EVERY_MS = 15_000

const clock = (ms: number): string => {
  const seconds = Math.round(ms / 1000)
  return `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, "0")}`
}

export default class Progress implements Reporter {
  readonly #running = new Set<string>()
  #files = 0
  #ended = 0
  #passed = 0
  #failed = 0
  #endedAtLastLine = 0
  #timer: ReturnType<typeof setInterval> | undefined

  onTestRunStart(specifications: ReadonlyArray<unknown>): void {
    const start = performance.now()
    this.#files = specifications.length
    this.#timer = setInterval(() => console.log(this.#line(performance.now() - start)), EVERY_MS)
  }

  onTestModuleStart({ relativeModuleId }: TestModule): void {
    this.#running.add(relativeModuleId)
  }

  onTestModuleEnd({ relativeModuleId }: TestModule): void {
    this.#running.delete(relativeModuleId)
    this.#ended++
  }

  onTestCaseResult(test: TestCase): void {
    const { state } = test.result()
    if (state === "passed") this.#passed++
    if (state === "failed") this.#failed++
  }

  onTestRunEnd(): void {
    clearInterval(this.#timer)
  }

  #line(ms: number): string {
    // If no file has ended since the last line, the names show which files are slow or hang.
    const running = this.#ended === this.#endedAtLastLine ? [...this.#running].join(", ") : ""
    this.#endedAtLastLine = this.#ended
    return `${
      clock(ms)
    }  ${this.#ended} of ${this.#files} files, ${this.#passed} tests passed, ${this.#failed} failed` +
      (running === "" ? "" : `; still running ${running}`)
  }
}
