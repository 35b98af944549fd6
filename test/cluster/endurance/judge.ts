/**
 * Judges a finished endurance run. The first third of a run is its warm-up. A measurement has _levelled off_ if the
 * last third exceeds the second third by no more than a margin. Each of those thirds has one deploy and one kill.
 *
 * Each operation must take effect exactly once, and a cancelled message never. At the end, only the permanent processes
 * may exist, and the projections must match their states. Heaps, connections and tables must level off.
 *
 * Three tables can't level off in an hour, because a deleted process leaves rows for seven days
 * (docs/state.md#delete-a-process-or-erase-a-user-gdpr), including a projection's tombstone. The judge counts these
 * rows and the sweeper's future tasks separately, and limits their number and size for each process. The run doesn't
 * see their removal.
 */
import type { RuntimeName } from "../../../scripts/runtimes.ts"
import { OFFERED, PERMANENT } from "./plan.ts"
import type { Measurements, NodeSample, TableSample } from "./samples.ts"
import { isSame, kinds, type Tallies } from "./tally.ts"

export interface Sample extends Measurements {
  /** The time since the load began. */
  readonly atMs: number
  /** The operations so far. */
  readonly operations: number
  /** The processes so far that were created in order to be deleted. */
  readonly created: number
}

export interface Run {
  readonly minutes: number
  /** The runtimes that the machine has, and on which nodes have run. */
  readonly runtimes: ReadonlyArray<RuntimeName>
  readonly ordered: Tallies
  readonly recounted: Tallies
  readonly retries: number
  readonly faults: ReadonlyArray<"deploy" | "kill">
  readonly failures: ReadonlyArray<string>
  readonly crashes: ReadonlyArray<string>
  /** The processes that existed at the end. */
  readonly living: ReadonlyArray<string>
  readonly samples: ReadonlyArray<Sample>
}

export interface Violation {
  readonly kind: "recount" | "failure" | "crash" | "leftover" | "growth" | "remains" | "tooLittle"
  readonly detail: string
}

export interface Level {
  readonly what: string
  readonly early: number
  readonly late: number
  /** The highest value of `late` that passes. */
  readonly limit: number
}

export const SAMPLE_EVERY_MS = 60_000

/** A run that is shorter than an hour has the six faults of an hour, at shorter intervals. */
export const faultEveryMs = (minutes: number): number => Math.min(10, minutes / 6) * 60_000

export const faultCount = (minutes: number): number => Math.max(6, Math.floor(minutes / 10))

/** The warm-up must outlast the 17 minutes in which the lobby fills its replay log. Shorter runs are only recounted. */
export const MIN_MINUTES_FOR_LEVELS = 54

/** A node that keeps one small object for each operation of the cluster needs more than this. */
const HEAP_BYTES_PER_OPERATION = 64
/** Four nodes are replaced in a third of an hour, so one forgotten connection for each exceeds this margin. */
const SPARE_CONNECTIONS = 3
/**
 * A table that grows steadily from the start is two thirds larger in the last third than in the second. The live rows
 * vary by a sixth, since changes are retained for a minute and pruned every ten seconds. The files also hold the dead
 * rows between two runs of autovacuum.
 */
const [LIVE_SHARE, DISK_SHARE] = [1 / 4, 1 / 2]
/** Tables that are almost empty get fixed margins. A page has 8 KiB, and a table has several files. */
const [SPARE_ROWS, SPARE_BYTES, SPARE_DISK_BYTES] = [10, 8192, 8 * 8192]
/** A retained row has a name, a few ids and no state. With its index entries and free space, it may need twice as much. */
const RETAINED_ROW_BYTES = 512
/** A process has one task that removes its row, and one for its expired responses in each of up to two hours. */
const RETAINED_ROWS_PER_PROCESS = { deleted: 1, cleanup: 3 } as const

const median = (values: ReadonlyArray<number>): number => values.toSorted((a, b) => a - b)[values.length >> 1]!
const lowest = (values: ReadonlyArray<number>): number => Math.min(...values)

const thirdOf = ({ minutes, samples }: Run, third: number): ReadonlyArray<Sample> =>
  samples.filter(({ atMs }) => Math.floor(atMs / (minutes * 20_000)) === third)

const levelsOf = (earlySamples: ReadonlyArray<Sample>, lateSamples: ReadonlyArray<Sample>): ReadonlyArray<Level> => {
  type Read = (sample: Sample) => number
  const growthOf = (read: Read): number => median(lateSamples.map(read)) - median(earlySamples.map(read))
  const level = (what: string, read: Read, margin: (early: number) => number, summary = median): Level => {
    const early = summary(earlySamples.map(read))
    return { what, early, late: summary(lateSamples.map(read)), limit: Math.floor(early + margin(early)) }
  }
  const { nodes, tables } = lateSamples.at(-1)!
  const ofNodes = Object.keys(nodes).flatMap((id) => {
    const read = (field: keyof NodeSample): Read => ({ nodes }) => nodes[id]![field]
    const heapMargin = HEAP_BYTES_PER_OPERATION * growthOf(({ operations }) => operations)
    // Guests and pooled connections come and go, so a leak of connections shows best in the lowest count.
    return [
      level(`${id}: heap bytes`, read("heapBytes"), () => heapMargin),
      level(`${id}: file descriptors`, read("descriptors"), () => SPARE_CONNECTIONS, lowest),
      level(`${id}: PostgreSQL sessions`, read("sessions"), () => SPARE_CONNECTIONS, lowest)
    ]
  })
  const ofTables = Object.keys(tables).flatMap((name) => {
    const read = (of: (table: TableSample) => number | undefined): Read => ({ tables }) =>
      of(tables[name] ?? { diskBytes: 0 }) ?? 0
    const retainedRows = growthOf(read(({ cleanup, deleted }) => (cleanup?.rows ?? 0) + (deleted?.rows ?? 0)))
    const diskMargin = SPARE_DISK_BYTES + 2 * RETAINED_ROW_BYTES * retainedRows
    return [
      level(`${name}: live rows`, read(({ live }) => live?.rows), (early) => early * LIVE_SHARE + SPARE_ROWS),
      level(`${name}: live bytes`, read(({ live }) => live?.bytes), (early) => early * LIVE_SHARE + SPARE_BYTES),
      level(`${name}: bytes on disk`, read(({ diskBytes }) => diskBytes), (early) => early * DISK_SHARE + diskMargin)
    ]
  })
  return [...ofNodes, ...ofTables]
}

/** Retained rows can't level off within a run, so their number and size must follow from the number of processes. */
function* excessRemains({ created, tables }: Sample): Generator<string> {
  for (const [name, table] of Object.entries(tables)) {
    for (const rowClass of ["deleted", "cleanup"] as const) {
      const { bytes = 0, rows = 0 } = table[rowClass] ?? {}
      if (rows > RETAINED_ROWS_PER_PROCESS[rowClass] * (created + PERMANENT.length)) {
        yield `${name} has ${rows} ${rowClass} rows for ${created} processes`
      }
      if (bytes > RETAINED_ROW_BYTES * rows) yield `${name} has ${bytes} bytes in ${rows} ${rowClass} rows`
    }
  }
}

/** A run proves nothing without its faults, its runtimes, and at least half of its operations and samples. */
function* shortfalls(run: Run): Generator<string> {
  const { faults, minutes, recounted, samples } = run
  for (const kind of kinds) {
    if (recounted[kind].count < OFFERED[kind] * minutes / 2) yield `only ${recounted[kind].count} ${kind}`
  }
  if (faults.length < faultCount(minutes)) yield `only ${faults.length} faults`
  for (const third of [1, 2]) {
    const { length } = thirdOf(run, third)
    if (length < Math.floor(minutes * 20_000 / SAMPLE_EVERY_MS / 2)) {
      yield `only ${length} samples in third ${third + 1}`
    }
  }
  for (const runtime of run.runtimes) {
    const isMeasured = samples.every(({ nodes }) => (nodes[`${runtime}-steady`]?.sessions ?? 0) > 0)
    if (!isMeasured) yield `no node on ${runtime} was connected in all samples`
  }
}

export interface Verdict {
  readonly violations: ReadonlyArray<Violation>
  /** The list is empty if the run was too short for a comparison. */
  readonly levels: ReadonlyArray<Level>
}

export const judge = (run: Run): Verdict => {
  const { living, ordered, recounted, samples } = run
  const [early, late] = [thirdOf(run, 1), thirdOf(run, 2)]
  const levels = run.minutes >= MIN_MINUTES_FOR_LEVELS && early.length > 0 && late.length > 0
    ? levelsOf(early, late)
    : []
  const details: Record<Violation["kind"], Iterable<string>> = {
    recount: kinds.filter((kind) => !isSame(ordered[kind], recounted[kind])).map((kind) =>
      `${kind}: ${JSON.stringify(ordered[kind])} were ordered, and ${JSON.stringify(recounted[kind])} are stored`
    ),
    failure: run.failures,
    crash: run.crashes,
    leftover: living.filter((name) => !PERMANENT.includes(name)).map((name) => `${name} was not deleted`),
    growth: levels.filter(({ late, limit }) => late > limit).map(({ early, late, limit, what }) =>
      `${what} grew from ${early} to ${late}, past ${limit}`
    ),
    remains: samples.slice(-1).flatMap((sample) => [...excessRemains(sample)]),
    tooLittle: shortfalls(run)
  }
  const violations = Object.entries(details).flatMap(([kind, all]) =>
    Array.from(all, (detail) => ({ kind: kind as Violation["kind"], detail }))
  )
  return { violations, levels }
}
