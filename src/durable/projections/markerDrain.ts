/**
 * Writes the rows of marked names to a projection's table. Each page takes these steps in this order: read the markers,
 * draw a version, read the states, write the rows, and remove the markers. A write with a higher version has therefore
 * seen every change whose marker a write with a lower version removes, even if two nodes write concurrently.
 *
 * The markers of a name whose row stays unwritten are merged into the oldest, so that an outage of the table doesn't fill
 * the store. Only a write that begins after the merge may remove that marker.
 */
import { Cause, Effect } from "effect"
import type { NamedRow } from "../../model/hosted/projections.ts"
import type { ChangeMarker } from "./rules.ts"
import type { StoreRequestFailure } from "../store/storeRequests.ts"
import { PROJECTION_PAGE_SIZE } from "./storedProjection.ts"
import type { TableAccess } from "./tableAccess.ts"
import {
  MAX_CONCURRENT_STATES,
  readExpectedRow,
  TABLE_TIMEOUT_MS,
  TABLE_TIMEOUT_REASON,
  warnOfProjection,
  type WriterContext
} from "./writerContext.ts"

/**
 * A busy node commits many changes during each request to the store. To keep up, the writer must handle more markers than
 * that for each of its own requests, so its pages are large.
 */
const MARKERS_PER_PAGE = 5000
const [FIRST_RETRY_MS, MAX_RETRY_MS] = [1000, 60_000]
/** This many rejected rows in succession suggest an outage, so the rest of their page waits for the next pass. */
const MAX_REJECTIONS = 3
const MAX_FAILING_NAMES = 10_000
/** The pause after a page from which no marker was removed, which spares the store during an outage of the table. */
const STUCK_PAGE_PAUSE_MS = 1000

export class MarkerDrain {
  readonly #writing: WriterContext
  readonly #table: Pick<TableAccess, "write">
  readonly #onProgress: () => void
  /** The names whose rows have failed on their own. After a pause, they are retried at the end of their page. */
  readonly #failing = new Map<string, { readonly pauseMs: number; readonly retryAtMs: number }>()
  /** Shrinks after a failure, in order to isolate a row that the table rejects. */
  #batchSize = PROJECTION_PAGE_SIZE
  /**
   * The number of failing rows that the next retry writes together. A successful retry suggests that an outage has ended,
   * so it doubles this number, and the remaining rows don't wait for the ends of their pauses.
   */
  #retrySize = 1
  /** The time that failed writes have taken in this pass. It is limited, so that a hanging table can't stall a pass. */
  #wastedMs = 0

  constructor(writing: WriterContext, table: Pick<TableAccess, "write">, onProgress: () => void) {
    this.#writing = writing
    this.#table = table
    this.#onProgress = onProgress
  }

  /** Visits all markers once, and returns whether it has found none. */
  readonly pass: Effect.Effect<boolean, StoreRequestFailure> = Effect.gen({ self: this }, function* () {
    const { stored } = this.#writing
    this.#wastedMs = 0
    let last: ChangeMarker | undefined
    while (true) {
      const page = yield* stored.markers(last, MARKERS_PER_PAGE)
      if (page.length === 0) return last === undefined
      last = page.at(-1)
      const byName = new Map<string, Array<ChangeMarker>>()
      for (const marker of page.toSorted((a, b) => a.atMs - b.atMs)) {
        byName.getOrInsertComputed(marker.name, () => []).push(marker)
      }
      const written = yield* this.#writeNames(yield* this.#namesInOrder(byName))
      const finished = page.filter(({ name }) => written.has(name))
      const mergeable = [...byName].flatMap(([name, markers]) =>
        written.has(name) || markers.length < 2 ? [] : [markers]
      )
      yield* stored.removeMarkers(finished, Math.min(...written.values()))
      yield* stored.mergeMarkers(mergeable)
      const hasProgressed = finished.length + mergeable.length > 0
      if (hasProgressed) this.#onProgress()
      if (page.length < MARKERS_PER_PAGE) return false
      if (!hasProgressed) yield* Effect.sleep(STUCK_PAGE_PAUSE_MS)
    }
  })

  /**
   * Returns the names of a page, oldest first. A failing row that has since been deleted goes to the front and no longer
   * counts as failing, so that an erasure doesn't wait for the retries of all other rows.
   */
  #namesInOrder(
    byName: ReadonlyMap<string, ReadonlyArray<ChangeMarker>>
  ): Effect.Effect<ReadonlyArray<string>, StoreRequestFailure> {
    const names = [...byName.keys()]
    const changedSinceFailure = names.filter((name) => this.#failing.has(name) && byName.get(name)!.length > 1)
    return Effect.map(this.#readRows(changedSinceFailure), (rows) => {
      const deleted = rows.filter(([, row]) => row === undefined).map(([name]) => name)
      for (const name of deleted) this.#failing.delete(name)
      return [...new Set([...deleted, ...names])]
    })
  }

  /** Returns the names whose rows the table has accepted, each with the version of its write. */
  #writeNames(names: ReadonlyArray<string>): Effect.Effect<ReadonlyMap<string, number>, StoreRequestFailure> {
    const { stored } = this.#writing
    const { nowMs } = stored.core.parts
    const retryAtMs = (name: string): number => this.#failing.get(name)?.retryAtMs ?? Infinity
    return Effect.gen({ self: this }, function* () {
      const fresh = names.filter((name) => !this.#failing.has(name))
      const failing = names.filter((name) => this.#failing.has(name)).sort((a, b) => retryAtMs(a) - retryAtMs(b))
      const startedMs = nowMs()
      const hasWork = (): boolean =>
        fresh.length > 0 || (failing.length > 0 && (this.#retrySize > 1 || retryAtMs(failing[0]!) <= startedMs))
      const written = new Map<string, number>()
      let rejections = 0
      while (hasWork() && rejections < MAX_REJECTIONS && this.#wastedMs < TABLE_TIMEOUT_MS / 2) {
        // A failed write may still arrive, so each attempt has a version of its own.
        const version = yield* stored.update()
        const isRetry = fresh.length === 0
        const rows = yield* this.#readRows(
          isRetry ? failing.splice(0, this.#retrySize) : fresh.splice(0, this.#batchSize)
        )
        const retrySize = this.#retrySize
        if (isRetry) this.#retrySize = 1
        if (rows.length === 0) continue
        const startMs = nowMs()
        const exit = yield* Effect.exit(Effect.timeoutOrElse(this.#table.write(rows, version), {
          duration: TABLE_TIMEOUT_MS,
          orElse: () => Effect.fail(TABLE_TIMEOUT_REASON)
        }))
        if (exit._tag === "Success") {
          for (const [name] of rows) {
            this.#failing.delete(name)
            written.set(name, version)
          }
          this.#batchSize = Math.min(PROJECTION_PAGE_SIZE, 2 * this.#batchSize)
          if (isRetry && failing.length > 0) this.#retrySize = Math.min(PROJECTION_PAGE_SIZE, 2 * retrySize)
          rejections = 0
          continue
        }
        this.#wastedMs += nowMs() - startMs
        if (rows.length > 1 && isRetry) failing.unshift(...rows.map(([name]) => name))
        else if (rows.length > 1) {
          this.#batchSize = Math.ceil(rows.length / 4)
          fresh.unshift(...rows.map(([name]) => name))
        } else {
          this.#postpone(rows[0]![0], "write", exit.cause)
          rejections++
          // The writer continues at the other end, so that new changes don't wait behind a long run of rejected rows.
          fresh.reverse()
        }
      }
      return written
    })
  }

  /** Reads the current rows, and postpones the names whose rows can't be computed. */
  #readRows(names: ReadonlyArray<string>): Effect.Effect<ReadonlyArray<NamedRow>, StoreRequestFailure> {
    const read = (name: string) =>
      Effect.map(readExpectedRow(this.#writing, name), ({ isUnregistered, row }): ReadonlyArray<NamedRow> => {
        if (row._tag === "Success") return [[name, row.success, isUnregistered]]
        this.#postpone(name, "compute", Cause.fail(row.failure))
        return []
      })
    return Effect.map(Effect.forEach(names, read, { concurrency: MAX_CONCURRENT_STATES }), (rows) => rows.flat())
  }

  #postpone(name: string, step: "compute" | "write", cause: Cause.Cause<unknown>): void {
    const { stored } = this.#writing
    const previous = this.#failing.get(name)
    const pauseMs = previous === undefined ? FIRST_RETRY_MS : Math.min(MAX_RETRY_MS, 2 * previous.pauseMs)
    this.#failing.set(name, { pauseMs, retryAtMs: stored.core.parts.nowMs() + pauseMs })
    if (this.#failing.size > MAX_FAILING_NAMES) this.#failing.delete(this.#failing.keys().next().value!)
    const advice = step === "write" ? "Repair the table" : "Correct the function or the state"
    warnOfProjection(
      stored,
      step,
      `can't ${step} the row of "${name}", which stays outdated and is retried. ${advice}`,
      cause
    )
  }
}
