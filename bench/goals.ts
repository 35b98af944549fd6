/**
 * The figures, their goals, and what other libraries reach: Swarm 3.4.0, Horde 0.10, Sworm 0.5.13 and syn 3 on Elixir
 * 1.14 and OTP 25, a plain `GenServer` called by pid, and effect/cluster 4.1.0 on Node 24, Deno 2.9 and Bun 1.4.
 * Measured on a machine with 2 shared cores and 24 GiB (Debian 12), each node an operating-system process
 * on loopback, medians of 3 to 6 runs.
 */
import type { Line, Unit } from "./measure.ts"

/** When the peers were measured. */
export const PEERS_MEASURED = "2026-11-20"

export type Peer = "swarm" | "horde" | "sworm" | "syn" | "plain" | "effectCluster"

/** Values in the unit of the figure: one, the lowest and the highest, or a text instead. */
export type Measured = number | readonly [lowest: number, highest: number] | string

export interface Goal {
  readonly workload: string
  readonly unit: Unit
  /** Whether the goal applies to the figure, or to its ratio to the yardstick. */
  readonly of: "value" | "ratio"
  readonly is: "atLeast" | "atMost"
  readonly limit: number
  /** Every round is to reach it, not just the median. */
  readonly everyRound?: boolean
  readonly yardstick?: string
  readonly peers: Partial<Readonly<Record<Peer, Measured>>>
}

type Given = Omit<Goal, "of" | "is" | "limit"> & { readonly of?: Goal["of"] }

const atLeast = (limit: number, given: Given): Goal => ({ of: "value", is: "atLeast", limit, ...given })
const atMost = (limit: number, given: Given): Goal => ({ of: "value", is: "atMost", limit, ...given })

const onOneNode = {
  "lookup.10k": atLeast(9e6, {
    workload: "`whereis` of random names, 10,000 registered, one caller",
    unit: "ops/s",
    yardstick: "Map.get",
    peers: { swarm: 2.4e6, horde: 1e6, sworm: 0.59e6, syn: 1.7e6, plain: 2.2e6, effectCluster: "none" }
  }),
  "lookup.100k": atLeast(4e6, {
    workload: "the same, 100,000 registered",
    unit: "ops/s",
    yardstick: "Map.get",
    peers: { swarm: 0.93e6, horde: 0.57e6, sworm: 0.41e6, syn: 0.76e6, effectCluster: "none" }
  }),
  "call.local": atLeast(2.5e6, {
    workload: "typed call by name, process on the same node, one caller, in sequence",
    unit: "ops/s",
    yardstick: "effect/cluster local entity; moleculer local action; nact query",
    peers: { swarm: 297e3, horde: 243e3, sworm: 176e3, syn: 224e3, plain: 320e3, effectCluster: [35e3, 48e3] }
  }),
  "call.local.100": atLeast(1.5e6, {
    workload: "the same, 100 concurrent callers, 10,000 names",
    unit: "ops/s",
    yardstick: "effect/cluster local entity; moleculer local action",
    peers: { swarm: 255e3, horde: 186e3, sworm: 201e3, syn: 267e3, plain: 336e3, effectCluster: [29e3, 54e3] }
  }),
  "start.local": atLeast(300e3, {
    workload: "register and start 10,000 processes, one node, one caller",
    unit: "ops/s",
    yardstick: "plain Map.set and an object; nact spawn; effect/cluster's first call of an entity",
    peers: { swarm: [64e3, 83e3], horde: 10.7e3, sworm: 6.7e3, syn: 62e3, plain: 146e3, effectCluster: [7e3, 18e3] }
  }),
  "start.local.many": atLeast(400e3, {
    workload: "the same in one `registerAll`",
    unit: "ops/s",
    peers: {}
  }),
  "start.slow": atLeast(5000, {
    workload: "starts with an `init` of 10 ms, 100 concurrent callers, one node",
    unit: "ops/s",
    peers: { swarm: 91, horde: 91, sworm: 91, syn: 91 }
  }),
  "exit.mass": atMost(2, {
    workload: "the longest that a start takes while 1,000 of 20,000 processes exit at once",
    unit: "ms",
    peers: { swarm: 600, syn: 0.4 }
  }),
  "observability.overhead": atMost(5, {
    workload: "what a local call costs more with events, metrics and tracing on",
    unit: "%",
    peers: {}
  }),
  "observability.overhead.off": atMost(2, {
    workload: "what it costs more once they are off again; 2 is noise",
    unit: "%",
    peers: {}
  })
}

const betweenNodes = {
  "call.remote": atMost(1.2, {
    workload: "typed call by name to a process in another OS process on loopback, in sequence, p50",
    unit: "us",
    of: "ratio",
    yardstick: "raw ws ping-pong, 32 bytes, p50; effect/cluster; moleculer over TCP",
    peers: { swarm: [49, 86], horde: 125, sworm: 168, syn: 49, plain: 50, effectCluster: [225, 290] }
  }),
  "call.remote.100": atLeast(200e3, {
    workload: "the same, 100 concurrent callers",
    unit: "ops/s",
    yardstick:
      "raw ws, 100-byte messages, 100 under way; the same in frames of 64 KiB; effect/cluster; moleculer over TCP",
    peers: { swarm: 24e3, horde: 20e3, sworm: 26e3, syn: 33e3, plain: 39e3, effectCluster: [5e3, 13e3] }
  }),
  "call.remote.100.tls": atLeast(0.7, {
    workload: "the same, over TLS",
    unit: "ops/s",
    of: "ratio",
    yardstick: "the same without TLS",
    peers: {}
  }),
  "follow.1000": atMost(15, {
    workload: "two nodes: what 1,000 followers of a process on the other one take of a core, at 10 changes a second",
    unit: "%",
    peers: {}
  }),
  "start.cluster": atLeast(60e3, {
    workload: "3 OS nodes, 10,000 names registered from one, placed over all, 100 concurrent callers",
    unit: "ops/s",
    yardstick: "raw ws",
    peers: { swarm: 18.3e3, horde: 2.6e3, sworm: 0.9e3, syn: "25,000, no placement", effectCluster: [3e3, 6e3] }
  }),
  "start.cluster.cold": atLeast(20e3, {
    workload: "the same, as the first that nodes do which have just started",
    unit: "ops/s",
    peers: {}
  }),
  "start.cluster.many": atLeast(120e3, {
    workload: "the same on 3 OS nodes in one `registerAll`",
    unit: "ops/s",
    peers: {}
  }),
  "start.cluster.seq": atMost(1.5, {
    workload: "the same, one caller, p50",
    unit: "ms",
    of: "ratio",
    yardstick: "raw ws",
    peers: { swarm: 0.2, horde: 0.36, sworm: 0.56 }
  }),
  "visible": atMost(3, {
    workload: "after the last of 10,000 registers on A: until B and C see all",
    unit: "ms",
    peers: { swarm: [3.2, 3.6], horde: [228, 268], sworm: [210, 249], syn: [2.7, 4.4] }
  })
}

const whenNodesGoAndCome = {
  "failover.1k": atMost(70, {
    workload: "3 OS nodes, 1,000 processes, SIGKILL of one: until every name answers again, polled from a survivor",
    unit: "ms",
    everyRound: true,
    peers: { swarm: 42, horde: "363, in 2 of 4 runs never", sworm: 460, syn: "none", effectCluster: 27_900 }
  }),
  "failover.10k": atMost(200, {
    workload: "the same, 10,000 processes",
    unit: "ms",
    everyRound: true,
    peers: { swarm: 1928, horde: [1287, 4454], sworm: "3,909, in 2 of 4 runs never", syn: "none" }
  }),
  "handoff.leave10k": atMost(400, {
    workload: "3 OS nodes, 10,000 processes with state, one leaves by SIGTERM: until all live elsewhere",
    unit: "ms",
    peers: {
      swarm: "3,313 lost; 1,853 if the program moves each by hand",
      horde: "2,400 to never, 793 lost, all without state",
      sworm: "6,728 to 7,812, 1,628 to 3,388 without state, 4,650 unresolvable",
      syn: "none",
      effectCluster: "state always lost"
    }
  }),
  "handoff.join10k": atMost(500, {
    workload: "a fourth node joins",
    unit: "ms",
    peers: {
      swarm: "1,252 to 1,387, 86 to 127 wrong in the table",
      horde: "12,700 to 14,300, 313 to 429 missing, state lost",
      sworm: "nothing moves, 1,729 lost",
      syn: "none"
    }
  }),
  "handoff.pause": atMost(20, {
    workload: "what a caller of a moving name waits, p99",
    unit: "ms",
    peers: { swarm: "not bounded", horde: "not bounded", sworm: "not bounded" }
  }),
  "heal": atMost(200, {
    workload: "1,000 names on 3 nodes, one cut off until both sides run all, healed: until one copy of each is left",
    unit: "ms",
    peers: {
      swarm: "113 to 268, but 382 names don't resolve on one node",
      horde: "0 to 34 with two copies, 392 to 451 resolve nowhere",
      sworm: "1 to 851 with two copies, 349 to 1,000 resolve nowhere"
    }
  }),
  "blip": atMost(0, {
    workload: "1,000 names, a cut of 200 ms: wrong names 10 s later",
    unit: "names",
    everyRound: true,
    peers: { horde: 269, sworm: "431 with no copy, 95 with two, 555 resolve nowhere" }
  }),
  "race": atMost(0, {
    workload: "1,000 names registered on two nodes at once: duplicates and disagreements 5 s later",
    unit: "names",
    everyRound: true,
    peers: { swarm: [171, 294], horde: [19, 212], sworm: [858, 1000], syn: 0 }
  }),
  "boot": atMost(500, {
    workload: "five nodes started within 100 ms: until all see all",
    unit: "ms",
    everyRound: true,
    peers: { swarm: "in 8 of 10 boots not within 5,000" }
  })
}

const costs = {
  "memory.process": atMost(1024, {
    workload: "resident bytes per registered running process, 100,000 of them",
    unit: "bytes",
    yardstick: "bare object",
    peers: { swarm: 4915, horde: 8602, sworm: 13_517, syn: 5222, plain: 4506 }
  }),
  "memory.million": atMost(1, {
    workload: "1,000,000 registered processes on one node: resident memory",
    unit: "GB",
    peers: { plain: 4.4, effectCluster: "at most 10,000 by default" }
  }),
  "memory.million.start": atMost(5, {
    workload: "1,000,000 registered processes on one node: the time to start them",
    unit: "s",
    peers: {}
  }),
  "rest": atMost(1.1, {
    workload: "what a node of 3 sends at rest with 100,000 names: as much as with few",
    unit: "bytes/s",
    of: "ratio",
    yardstick: "the same with 1,000 names",
    peers: { horde: "walks merkle trees", sworm: "walks merkle trees", effectCluster: "polls the database" }
  }),
  "rest.50": atMost(1024, {
    workload: "the same, a node of 50",
    unit: "bytes/s",
    yardstick: "the same with 1,000 names",
    peers: {}
  }),
  "etcd.register": atLeast(0.8, {
    workload: "register through etcd, 64 concurrent",
    unit: "ops/s",
    of: "ratio",
    yardstick: "raw etcd transactions, as many at once",
    peers: {}
  }),
  "postgres.register": atLeast(3000, {
    workload: "register 10,000 names through PostgreSQL, 100 callers on 3 nodes",
    unit: "ops/s",
    yardstick: "ordered transactions of one name each, as many callers",
    peers: {}
  })
}

export const goals: Readonly<Record<string, Goal>> = { ...onOneNode, ...betweenNodes, ...whenNodesGoAndCome, ...costs }

/** Names that are lost, twice there, or not found: none, whatever is measured. */
const noNames = atMost(0, {
  workload: "names that are not as they should be",
  unit: "names",
  everyRound: true,
  peers: {}
})

/** The goal of a figure; `undefined` where there is none. */
export const goalOf = ({ id, unit }: Pick<Line, "id" | "unit">): Goal | undefined =>
  goals[id] ?? (unit === "names" ? noNames : undefined)

/** Seconds, and bytes, in one unit, so that a figure may be in another than its goal. */
const inBase: Partial<Readonly<Record<Unit, readonly [kind: string, factor: number]>>> = {
  us: ["time", 1e-6],
  ms: ["time", 1e-3],
  s: ["time", 1]
}

const inUnit = (value: number, from: Unit, to: Unit): number | undefined => {
  if (from === to) return value
  const [one, other] = [inBase[from], inBase[to]]
  return one !== undefined && other !== undefined && one[0] === other[0] ? value * one[1] / other[1] : undefined
}

/** Whether a figure reaches its goal; `undefined` where there is none, or no yardstick to compare it with. */
export const verdictOf = (line: Line): "met" | "missed" | undefined => {
  const goal = goalOf(line)
  if (goal === undefined) return undefined
  // figures that vary from round to round have their highest value among the params
  const highest = line.params["max"]
  const value = goal.of === "ratio"
    ? line.ratio
    : inUnit(goal.everyRound === true && typeof highest === "number" ? highest : line.value, line.unit, goal.unit)
  if (value === undefined) return undefined
  return (goal.is === "atLeast" ? value >= goal.limit : value <= goal.limit) ? "met" : "missed"
}

/** Formats a goal: "≥ 5,000,000 ops/s", "≤ 1.2 × its yardstick". */
export const goalText = ({ is, limit, of, unit }: Goal): string => {
  const sign = is === "atLeast" ? "≥" : "≤"
  return of === "ratio" ? `${sign} ${limit} × its yardstick` : `${sign} ${limit.toLocaleString("en")} ${unit}`
}
