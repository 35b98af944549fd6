// The judge passes a healthy hour, and each of its verdicts fails a run with one defect.
import { describe, expect, it } from "vitest"
import { judge, type Run, type Sample, SAMPLE_EVERY_MS } from "./judge.ts"
import { OFFERED, PERMANENT } from "./plan.ts"
import type { NodeSample, TableSample } from "./samples.ts"
import { kinds, one, type Tallies } from "./tally.ts"

const talliesOf = (minutes: number): Tallies =>
  Object.fromEntries(kinds.map((kind) => [kind, { count: OFFERED[kind] * minutes, sum: 7 * OFFERED[kind] }])) as Tallies

const rowsOf = (rows: number, bytesEach: number = 200) => ({ rows, bytes: rows * bytesEach })

/** In a healthy run, the heaps grow only during the warm-up, and the table only by the remains of deleted processes. */
const sampleAt = (atMs: number): Sample => {
  const minute = atMs / 60_000
  const created = 50 * minute
  const node = { heapBytes: 30e6 + 1e6 * Math.min(minute, 15), residentBytes: 1e8, descriptors: 40, sessions: 4 }
  const table = { live: rowsOf(100), deleted: rowsOf(created), cleanup: rowsOf(2 * created), diskBytes: 1000 * created }
  const nodes = { "deno-steady": node, "bun-steady": node, "node-steady": node }
  return { atMs, operations: 400 * minute, created, nodes, tables: { rows: table } }
}

const healthyFor = (minutes: number): Run => ({
  minutes,
  runtimes: ["deno", "bun", "node"],
  ordered: talliesOf(minutes),
  recounted: talliesOf(minutes),
  retries: 5,
  faults: ["deploy", "kill", "deploy", "kill", "deploy", "kill"],
  failures: [],
  crashes: [],
  living: PERMANENT,
  samples: Array.from({ length: minutes * 60_000 / SAMPLE_EVERY_MS }, (_, at) => sampleAt((at + 1) * SAMPLE_EVERY_MS))
})
const hour = healthyFor(60)

const withSamples = (change: (sample: Sample) => Partial<Sample>): Partial<Run> => ({
  samples: hour.samples.map((sample) => ({ ...sample, ...change(sample) }))
})
const withNode = (change: (sample: Sample) => Partial<NodeSample>): Partial<Run> =>
  withSamples((sample) => ({
    nodes: { ...sample.nodes, "bun-steady": { ...sample.nodes["bun-steady"]!, ...change(sample) } }
  }))
const withTable = (change: (sample: Sample) => Partial<TableSample>): Partial<Run> =>
  withSamples((sample) => ({ tables: { rows: { ...sample.tables["rows"]!, ...change(sample) } } }))
const withRecount = (changes: Partial<Tallies>): Partial<Run> => ({ recounted: { ...hour.recounted, ...changes } })

/** The number of nodes that have been replaced, at four in twenty minutes. */
const replaced = ({ atMs }: Sample): number => Math.floor(atMs / 300_000)
const { calls, timers } = hour.ordered

describe("the checker of the endurance run", () => {
  it.each<[string, Partial<Run>]>([
    ["a healthy hour", {}],
    ["one high sample of a heap", withNode(({ atMs }) => ({ heapBytes: atMs === 50 * 60_000 ? 9e7 : 3e7 }))],
    ["a pool that is often full late in the run", withNode(({ atMs }) => ({ sessions: atMs > 45 * 60_000 ? 8 : 4 }))]
  ])("accepts %s", (_, changes) => {
    const { levels, violations } = judge({ ...hour, ...changes })
    expect(violations).toEqual([])
    expect(levels).toHaveLength(12)
  })

  it("skips the resource checks if a run is shorter than its warm-up", () => {
    expect(judge(healthyFor(12))).toEqual({ violations: [], levels: [] })
  })

  it.each<[string, Partial<Run>, string]>([
    ["a lost call", withRecount({ calls: { ...calls, count: calls.count - 1 } }), "recount: calls"],
    ["a duplicate that hides a loss", withRecount({ timers: { ...timers, sum: timers.sum + 1 } }), "recount: timers"],
    ["a returned send", withRecount({ returns: one(0) }), "recount: returns"],
    ["a visit without a response", { failures: ["join lobby got no response"] }, "failure: join"],
    ["a crashed node", { crashes: ["bun-steady has ended"] }, "crash: bun-steady"],
    ["a process that is never deleted", { living: [...PERMANENT, "cart-7"] }, "leftover: cart-7"],
    [
      "a heap that keeps 100 bytes of each operation",
      withNode(({ operations }) => ({ heapBytes: 3e7 + 100 * operations })),
      "growth: bun-steady: heap bytes"
    ],
    [
      "a socket for each replaced node",
      withNode((sample) => ({ descriptors: 40 + replaced(sample) })),
      "growth: bun-steady: file descriptors"
    ],
    [
      "a session for each replaced node",
      withNode((sample) => ({ sessions: 4 + replaced(sample) })),
      "growth: bun-steady: PostgreSQL sessions"
    ],
    [
      "a live row for every tenth process",
      withTable(({ created }) => ({ live: { rows: 100 + created / 10, bytes: 20_000 } })),
      "growth: rows: live rows"
    ],
    [
      "rows that keep growing",
      withTable(({ operations }) => ({ live: { rows: 100, bytes: 10 * operations } })),
      "growth: rows: live bytes"
    ],
    [
      "dead rows that are never reclaimed",
      withSamples(({ operations }) => ({ tables: { rows: { live: rowsOf(100), diskBytes: 100 * operations } } })),
      "growth: rows: bytes on disk"
    ],
    [
      "a cleanup task for each operation",
      withTable(({ operations }) => ({ cleanup: rowsOf(operations) })),
      "remains: rows has 24000 cleanup rows"
    ],
    [
      "deleted processes that keep their state",
      withTable(({ created }) => ({ deleted: rowsOf(created, 1000) })),
      "remains: rows has 3000000 bytes"
    ],
    ["too few operations", { ordered: talliesOf(29), recounted: talliesOf(29) }, "tooLittle: only"],
    ["a missing fault", { faults: hour.faults.slice(1) }, "tooLittle: only 5 faults"],
    ["missing samples", { samples: hour.samples.slice(0, 39) }, "tooLittle: only 0 samples in third 3"],
    ["a node whose sessions are not found", withNode(() => ({ sessions: 0 })), "tooLittle: no node on bun"]
  ])("rejects %s", (_, changes, start) => {
    const found = judge({ ...hour, ...changes }).violations.map(({ detail, kind }) => `${kind}: ${detail}`)
    expect([...new Set(found.map((text) => text.slice(0, start.length)))]).toEqual([start])
  })
})
