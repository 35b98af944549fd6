/** Records when each copy of a name is active, and finds the overlaps. Writes are synchronous, so a killed node loses none. */
import { openSync, readFileSync, writeSync } from "node:fs"
import process from "node:process"

export type Activity = "handlers" | "run" | "resources"

export interface Copy {
  readonly name: string
  readonly epoch: number
}

interface Entry {
  readonly atMs: number
  /** Absent in a mere sign of life. */
  readonly event?: Copy & { readonly activity: Activity; readonly continues: boolean }
}

/** One activity of one copy, from its first entry to its last. */
interface Span {
  readonly activity: Activity
  readonly name: string
  readonly fromMs: number
  toMs: number
}

const ALIVE_EVERY_MS = 10

/** The steady clock that all programs of a machine share. */
const nowMs = (): number => Number(process.hrtime.bigint()) / 1e6

export class Journal {
  readonly #descriptor: number

  constructor(file: string) {
    this.#descriptor = openSync(file, "w")
    setInterval(() => this.noteAlive(), ALIVE_EVERY_MS).unref()
  }

  /** An activity that `continues` lasts until its next entry, or else until the node's last sign of life. */
  note(activity: Activity, { epoch, name }: Copy, continues: boolean): void {
    this.#write({ atMs: nowMs(), event: { activity, name, epoch, continues } })
  }

  noteAlive(): void {
    this.#write({ atMs: nowMs() })
  }

  #write(entry: Entry): void {
    writeSync(this.#descriptor, `${JSON.stringify(entry)}\n`)
  }
}

const spansIn = (file: string): Array<Span> => {
  const entries = readFileSync(file, "utf8").split("\n").slice(0, -1).map((line) => JSON.parse(line) as Entry)
  const spans: Array<Span> = []
  const latest = new Map<string, Span>()
  for (const { atMs, event } of entries) {
    if (event === undefined) continue
    const { activity, continues, epoch, name } = event
    const key = `${activity} ${name} ${epoch}`
    const toMs = continues ? entries.at(-1)!.atMs : atMs
    // after a failed move, the same copy begins a new span
    const known = continues ? undefined : latest.get(key)
    if (known !== undefined) {
      known.toMs = toMs
    } else {
      const span = { activity, name, fromMs: atMs, toMs }
      spans.push(span)
      latest.set(key, span)
    }
  }
  return spans
}

/** The longest time for which a copy was still active after another copy of its name had begun. */
const longestOverlapMs = (spans: ReadonlyArray<Span>): number => {
  const activeUntilMs = new Map<string, number>()
  let longest = 0
  for (const { fromMs, name, toMs } of spans.toSorted((a, b) => a.fromMs - b.fromMs)) {
    const earlierMs = activeUntilMs.get(name) ?? fromMs
    longest = Math.max(longest, earlierMs - fromMs)
    activeUntilMs.set(name, Math.max(earlierMs, toMs))
  }
  return Math.ceil(longest)
}

export const overlapsIn = (files: ReadonlyArray<string>): Record<Activity, number> => {
  const spans = files.flatMap(spansIn)
  const of = (activity: Activity): number => longestOverlapMs(spans.filter((span) => span.activity === activity))
  return { handlers: of("handlers"), run: of("run"), resources: of("resources") }
}

/** Counts the starts of processes. */
export const startsIn = (files: ReadonlyArray<string>): number =>
  files.flatMap(spansIn).filter(({ activity }) => activity === "resources").length
