/** Separates a benchmark's own messages from the logs of its nodes and servers, which are shown only after a failure. */
import process from "node:process"

const NOTICE = "[bench] "
const FAILURE = "[bench failure] "

export const KEPT_LINES = 300

const write = (prefix: string, text: string): void => void process.stderr.write(`${text.replaceAll(/^/gm, prefix)}\n`)

/** Writes a message that is always shown, such as the reason why a figure is left out. */
export const notify = (text: string): void => write(NOTICE, text)

/** Writes a message that is shown together with the logs that precede it. */
export const reportFailure = (text: string): void => write(FAILURE, text)

/** Holds back the latest log lines of a program. */
export class HeldLogs {
  readonly #show: (line: string) => void
  readonly #lines: Array<string> = []
  #omitted = 0

  constructor(show: (line: string) => void) {
    this.#show = show
  }

  take(line: string): void {
    if (line.startsWith(FAILURE)) this.release()
    if (line.startsWith(FAILURE) || line.startsWith(NOTICE)) return this.#show(line)
    if (this.#lines.push(line) <= KEPT_LINES) return
    this.#lines.shift()
    this.#omitted++
  }

  release(): void {
    if (this.#omitted > 0) this.#show(`${NOTICE}${this.#omitted} earlier log lines are omitted`)
    this.#omitted = 0
    for (const line of this.#lines.splice(0)) this.#show(line)
  }
}
