/**
 * The figures, their goals, and what other libraries reach: Swarm 3.4.0, Horde 0.10, Sworm 0.5.13 and syn 3 on Elixir
 * 1.14 and OTP 25, a plain `GenServer` called by pid, and effect/cluster 4.1.0 on Node 24, Deno 2.9 and Bun 1.4.
 * Measured on a machine with 2 shared cores and 24 GiB (Debian 12), each node an operating-system process
 * on loopback, medians of 3 to 6 runs.
 */
import type { Line, Unit } from "./measure.ts"
import type { Kind } from "./stored/databases.ts"

/** When the peers were measured. */
export const PEERS_MEASURED = "2026-11-20"

export type Peer = "swarm" | "horde" | "sworm" | "syn" | "plain" | "effectCluster"

/** Values in the unit of the figure: one, the lowest and the highest, or a text instead. */
export type Measured = number | readonly [lowest: number, highest: number] | string

export interface Goal {
  /**
   * Whether the goal applies to the ratio to the yardstick, or to the figure. Only figures that don't depend on the machine's
   * speed have the latter: counts of names, and overheads in percent.
   */
  readonly of: "value" | "ratio"
  readonly is: "atLeast" | "atMost"
  readonly limit: number
}

export interface Workload {
  readonly what: string
  readonly unit: Unit
  /** The goal refers to the first one. */
  readonly yardstick?: string
  /** A figure without a goal is measured for `--compare`. */
  readonly goal?: Goal
  readonly peers?: Partial<Readonly<Record<Peer, Measured>>>
}

type Workloads = Readonly<Record<string, Workload>>

const atLeast = (limit: number): Goal => ({ of: "ratio", is: "atLeast", limit })
const atMost = (limit: number): Goal => ({ of: "ratio", is: "atMost", limit })

/** No name is lost, there twice, or not found, in any round. */
const none: Goal = { of: "value", is: "atMost", limit: 0 }

const rate = (what: string, yardstick: string, ratio?: number): Workload => ({
  what,
  unit: "ops/s",
  yardstick,
  ...ratio !== undefined && { goal: atLeast(ratio) }
})

const ENTITY = "an entity of effect/cluster that upserts its row"
const CONDITIONAL = "an entity that loads its state, and writes it conditionally"
const ENGINE = "effect's `ClusterWorkflowEngine`"
const OBJECTS = "Durable Objects on `workerd`"
const UNSHARED = "the same without `groupCommit`"

const TUNED = "effect/cluster, tuned"

const core: Workloads = {
  "core.start": rate("3 OS nodes: new processes, each with its first call, 100 callers", TUNED, 10),
  "core.call": rate("calls to the processes of the other two nodes, 100 callers", TUNED, 10),
  "core.failover": {
    what: "one node is killed: until its third of 1,000 processes responds from the others",
    unit: "ms",
    yardstick: TUNED,
    goal: atMost(0.1)
  },
  "core.handoff": { what: "the same if the node leaves", unit: "ms", yardstick: TUNED, goal: atMost(0.1) },
  "core.handoff.5000": {
    what: "the same for a third of 15,000 processes",
    unit: "ms",
    yardstick: TUNED,
    goal: atMost(0.1)
  },
  "core.failover.unproved": { what: "the failover without a proof of death, if the node freezes", unit: "s" },
  "core.failover.postgres": { what: "the failover on PostgreSQL, if the node freezes", unit: "s" }
}

const deployed: Workloads = {
  "deployed": rate("3 OS nodes, PostgreSQL 2 ms away: 100 callers of one name with `groupCommit`", UNSHARED),
  "deployed.p99": { what: "the p99 of these calls", unit: "ms", yardstick: UNSHARED },
  "deployed.many": { what: "100 more callers of 1,000 names, at the same time", unit: "ops/s" },
  "deployed.many.p99": { what: "the p99 of these calls", unit: "ms" },
  "deployed.failover": { what: "one of these nodes is killed: until the others have called all names", unit: "s" }
}

const onEachDatabase: Workloads = {
  "call": rate("a stored call, one caller", "one flushed upsert, by the same driver"),
  "call.entity": rate("the same", ENTITY),
  "call.ideal": rate("the same", "the ideal"),
  "call.100": rate("stored calls, 100 callers of 1,000 names", "upserts, 100 to a transaction"),
  "call.100.entity": rate("the same", ENTITY, 6),
  "call.100.ideal": rate("the same", "the ideal", 0.25),
  "hot": rate("100 callers of one name with `groupCommit`", ENTITY, 12),
  "first": rate("a new name and its first call, 20 callers", "that entity's first call", 1),
  "wake": rate("a call that wakes a name, 100 callers", "stored calls to names in memory", 0.4),
  "send": rate("a transfer by `send`, until its receiver has stored it, 100 callers", "stored calls", 0.4),
  "workflow": rate("steps of workflows of ten activities, one caller", ENGINE, 1),
  "workflow.100": rate("the same, 100 callers", ENGINE, 3),
  "workflow.long": rate("steps of one workflow of 1,000 activities with results of 1 KB", ENGINE, 1),
  "timers": rate("100,000 sleeping names whose timers are due", "10,000 of them", 0.85),
  "group": rate("`publish` to a group of 100,000 sleeping names", "10,000 of them", 0.85)
}

const storedOn = (kind: Kind): Workloads =>
  Object.fromEntries(Object.entries(onEachDatabase).map(([name, one]) => [`stored.${kind}.${name}`, one]))

const projections: Workloads = {
  "projection.call": rate(
    "stored calls on PostgreSQL until a projected table has them, 100 callers",
    "no projection",
    0.8
  ),
  "projection.backfill": {
    what: "the backfill of 100,000 sleeping processes",
    unit: "s",
    yardstick: "10,000 of them",
    goal: atMost(12)
  }
}

const distant: Workloads = {
  "distant.first": {
    what: "PostgreSQL 1 ms away: a new name and its first call, one caller, p50",
    unit: "ms",
    yardstick: "one round trip"
  },
  "distant.wake": { what: "the same for a call that wakes a process", unit: "ms", yardstick: "one round trip" }
}

const PERSISTED = "effect/cluster with persisted messages, whose entity upserts its row"
const PG_BOSS = "pg-boss, whose worker fetches up to 500 jobs, and upserts a row for each"
const inboxes: Workloads = {
  "inbox.100": rate("messages through an inbox on PostgreSQL until they are handled, 100 receivers", PERSISTED, 3),
  "inbox.100.pg-boss": rate("the same", PG_BOSS),
  "inbox.first": rate("the same with a new receiver for each message, without the later cleanup", PERSISTED, 1),
  "inbox.first.pg-boss": rate("the same", PG_BOSS)
}

const entities: Workloads = {
  "entities.call.100": rate("PostgreSQL: stored calls, 100 callers", CONDITIONAL),
  "entities.call.100.persisted": rate("the same", PERSISTED),
  "entities.call": rate("PostgreSQL: stored calls, one caller", CONDITIONAL),
  "entities.call.persisted": rate("the same", PERSISTED),
  "entities.first": rate("PostgreSQL: new names with a first call, 20 callers", CONDITIONAL),
  "entities.first.persisted": rate("the same", PERSISTED)
}

const wakes: Workloads = {
  "wakes": { what: "3 OS nodes on PostgreSQL: wakes, each with a stored call and a sleep, 600 callers", unit: "ops/s" },
  "wakes.bystander": { what: "processor time for each of these, on the node that runs no process", unit: "us" },
  "wakes.slow": { what: "the same wakes, if each flush takes 20 ms longer", unit: "ops/s" }
}

const behindHttp: Workloads = {
  "stored.http": rate("a stored call on SQLite behind plain HTTP, one caller", OBJECTS, 1.2),
  "stored.http.100": rate("the same, 100 callers of 1,000 names", OBJECTS, 5),
  "stored.http.hot": rate("the same, 100 callers of one name with `groupCommit`", OBJECTS, 3),
  "stored.http.append": rate("appends to a collection of 100,000 entries behind HTTP, 100 callers", OBJECTS, 2),
  "stored.http.latest": rate("reads of its last 50 entries, one caller", OBJECTS, 1),
  "stored.http.latest.100": rate("the same, 100 callers", OBJECTS, 1),
  "web.websocket": rate("calls in memory through `Web.layer`, 100 callers on a WebSocket", "effect's `RpcServer`", 0.8),
  "web.http": rate("the same over HTTP", "effect's `RpcServer`", 0.8)
}

const onOneNode: Workloads = {
  "lookup.10k": {
    what: "`whereis` of random names, 10,000 registered, one caller",
    unit: "ops/s",
    yardstick: "Map.get",
    goal: atLeast(0.1),
    peers: { swarm: 2.4e6, horde: 1e6, sworm: 0.59e6, syn: 1.7e6, plain: 2.2e6, effectCluster: "none" }
  },
  "lookup.100k": {
    what: "the same, 100,000 registered",
    unit: "ops/s",
    yardstick: "Map.get",
    goal: atLeast(0.1),
    peers: { swarm: 0.93e6, horde: 0.57e6, sworm: 0.41e6, syn: 0.76e6, effectCluster: "none" }
  },
  "call.local": {
    what: "typed call by name, process on the same node, one caller, in sequence",
    unit: "ops/s",
    yardstick: "effect/cluster local entity; moleculer local action; nact query",
    goal: atLeast(28),
    peers: { swarm: 297e3, horde: 243e3, sworm: 176e3, syn: 224e3, plain: 320e3, effectCluster: [35e3, 48e3] }
  },
  "call.local.100": {
    what: "the same, 100 concurrent callers, 10,000 names",
    unit: "ops/s",
    yardstick: "effect/cluster local entity; moleculer local action",
    goal: atLeast(16),
    peers: { swarm: 255e3, horde: 186e3, sworm: 201e3, syn: 267e3, plain: 336e3, effectCluster: [29e3, 54e3] }
  },
  "start.local": {
    what: "register and start 10,000 processes, one node, one caller",
    unit: "ops/s",
    yardstick: "plain Map.set and an object; nact spawn; effect/cluster's first call of an entity",
    goal: atLeast(0.014),
    peers: { swarm: [64e3, 83e3], horde: 10.7e3, sworm: 6.7e3, syn: 62e3, plain: 146e3, effectCluster: [7e3, 18e3] }
  },
  "start.local.many": {
    what: "the same in one `registerAll`",
    unit: "ops/s"
  },
  "start.slow": {
    what: "starts with an `init` of 10 ms, 100 concurrent callers, one node",
    unit: "ops/s",
    yardstick: "as many callers that wait for a timer",
    goal: atLeast(0.7),
    peers: { swarm: 91, horde: 91, sworm: 91, syn: 91 }
  },
  "exit.mass": {
    what: "the longest that a start takes while 1,000 of 20,000 processes exit at once",
    unit: "ms",
    peers: { swarm: 600, syn: 0.4 }
  },
  import: {
    what: "processor time of a program that only imports the built package",
    unit: "ms",
    yardstick: "importing `effect` and `effect/rpc`",
    goal: atMost(1.4)
  },
  "observability.overhead": {
    what: "what a local call costs more with events, metrics and tracing on",
    unit: "%",
    goal: { of: "value", is: "atMost", limit: 5 }
  },
  "observability.overhead.off": {
    what: "what it costs more once they are off again; 2 is noise",
    unit: "%",
    goal: { of: "value", is: "atMost", limit: 2 }
  }
}

const betweenNodes: Workloads = {
  "call.remote": {
    what: "typed call by name to a process in another OS process on loopback, in sequence, p50",
    unit: "us",
    yardstick: "raw ws ping-pong, 32 bytes, p50; effect/cluster; moleculer over TCP",
    goal: atMost(1.2),
    peers: { swarm: [49, 86], horde: 125, sworm: 168, syn: 49, plain: 50, effectCluster: [225, 290] }
  },
  "call.remote.100": {
    what: "the same, 100 concurrent callers",
    unit: "ops/s",
    yardstick:
      "raw ws, 100-byte messages, 100 under way; the same in frames of 64 KiB; effect/cluster; moleculer over TCP",
    goal: atLeast(0.6),
    peers: { swarm: 24e3, horde: 20e3, sworm: 26e3, syn: 33e3, plain: 39e3, effectCluster: [5e3, 13e3] }
  },
  "call.remote.100.tls": {
    what: "the same, over TLS",
    unit: "ops/s",
    yardstick: "the same without TLS",
    goal: atLeast(0.7)
  },
  "follow.1000": {
    what: "two nodes: what 1,000 followers of a process on the other one take of a core, at 10 changes a second",
    unit: "%"
  },
  "follow.heap.events": {
    what: "Node only: a server's heap per follower of a view, by server-sent events",
    unit: "bytes",
    yardstick: "an open response"
  },
  "follow.heap.http": {
    what: "the same for the typed client over HTTP",
    unit: "bytes",
    yardstick: "an open response"
  },
  "follow.heap.websocket": {
    what: "the same for the typed client, with a WebSocket for each follower",
    unit: "bytes",
    yardstick: "an open response"
  },
  "follow.heap.further": {
    what: "the same for each further follower on an open WebSocket",
    unit: "bytes",
    yardstick: "an open response"
  },
  "editing.session": {
    what: "Node only: a server's processor time for a keystroke and its cursor, while ten clients edit a Yjs document",
    unit: "us",
    yardstick: "Hocuspocus",
    goal: atMost(1)
  },
  "editing.large": {
    what: "Node only: a server's processor time for a keystroke in a Yjs document of 5 MB, including compaction",
    unit: "us",
    yardstick: "a document of 500 KB",
    goal: atMost(1)
  },
  "room.delivery": {
    what: "Node only: a server's processor time for each delivery of a room's event to 1,000 clients",
    unit: "us",
    yardstick: "raw ws; Socket.IO",
    goal: atMost(1.2)
  },
  "room.burst": {
    what: "the same in bursts of 10 events",
    unit: "us",
    yardstick: "Socket.IO; raw ws",
    goal: atMost(0.33)
  },
  "room.signal": {
    what: "the same for single signals",
    unit: "us",
    yardstick: "raw ws",
    goal: atMost(1.1)
  },
  "room.heap": {
    what: "the server's heap for each of these clients",
    unit: "bytes",
    yardstick: "Socket.IO; raw ws",
    goal: atMost(1)
  },
  "room.audience": {
    what: "Node only: 2,000 clients of a room on PostgreSQL answer at once, until the last response",
    unit: "ms"
  },
  "start.cluster": {
    what: "3 OS nodes, 10,000 names registered from one, placed over all, 100 concurrent callers",
    unit: "ops/s",
    yardstick: "raw ws",
    goal: atLeast(0.25),
    peers: { swarm: 18.3e3, horde: 2.6e3, sworm: 0.9e3, syn: "25,000, no placement", effectCluster: [3e3, 6e3] }
  },
  "start.cluster.cold": {
    what: "the same, as the first that nodes do which have just started",
    unit: "ops/s",
    yardstick: "raw ws",
    goal: atLeast(0.09)
  },
  "start.cluster.many": {
    what: "the same on 3 OS nodes in one `registerAll`",
    unit: "ops/s"
  },
  "start.cluster.seq": {
    what: "the same, one caller, p50",
    unit: "ms",
    yardstick: "raw ws",
    goal: atMost(1.5),
    peers: { swarm: 0.2, horde: 0.36, sworm: 0.56 }
  },
  "visible": {
    what: "after the last of 10,000 registers on A: until B and C see all",
    unit: "ms",
    peers: { swarm: [3.2, 3.6], horde: [228, 268], sworm: [210, 249], syn: [2.7, 4.4] }
  }
}

const whenNodesGoAndCome: Workloads = {
  "failover.1k": {
    what: "3 OS nodes, 1,000 processes, SIGKILL of one: until every name answers again, polled from a survivor",
    unit: "ms",
    peers: { swarm: 42, horde: "363, in 2 of 4 runs never", sworm: 460, syn: "none", effectCluster: 27_900 }
  },
  "failover.10k": {
    what: "the same, 10,000 processes",
    unit: "ms",
    peers: { swarm: 1928, horde: [1287, 4454], sworm: "3,909, in 2 of 4 runs never", syn: "none" }
  },
  "handoff.leave10k": {
    what: "3 OS nodes, 10,000 processes with state, one leaves by SIGTERM: until all live elsewhere",
    unit: "ms",
    peers: {
      swarm: "3,313 lost; 1,853 if the program moves each by hand",
      horde: "2,400 to never, 793 lost, all without state",
      sworm: "6,728 to 7,812, 1,628 to 3,388 without state, 4,650 unresolvable",
      syn: "none",
      effectCluster: "state always lost"
    }
  },
  "handoff.join10k": {
    what: "a fourth node joins",
    unit: "ms",
    peers: {
      swarm: "1,252 to 1,387, 86 to 127 wrong in the table",
      horde: "12,700 to 14,300, 313 to 429 missing, state lost",
      sworm: "nothing moves, 1,729 lost",
      syn: "none"
    }
  },
  "handoff.pause": {
    what: "what a caller of a moving name waits, p99",
    unit: "ms",
    peers: { swarm: "not bounded", horde: "not bounded", sworm: "not bounded" }
  },
  "heal": {
    what: "1,000 names on 3 nodes, one cut off until both sides run all, healed: until one copy of each is left",
    unit: "ms",
    peers: {
      swarm: "113 to 268, but 382 names don't resolve on one node",
      horde: "0 to 34 with two copies, 392 to 451 resolve nowhere",
      sworm: "1 to 851 with two copies, 349 to 1,000 resolve nowhere"
    }
  },
  "blip": {
    what: "1,000 names, a cut of 200 ms: wrong names 10 s later",
    unit: "names",
    goal: none,
    peers: { horde: 269, sworm: "431 with no copy, 95 with two, 555 resolve nowhere" }
  },
  "race": {
    what: "1,000 names registered on two nodes at once: duplicates and disagreements 5 s later",
    unit: "names",
    goal: none,
    peers: { swarm: [171, 294], horde: [19, 212], sworm: [858, 1000], syn: 0 }
  },
  "boot": {
    what: "five nodes started within 100 ms: until all see all",
    unit: "ms",
    peers: { swarm: "in 8 of 10 boots not within 5,000" }
  }
}

const costs: Workloads = {
  "memory.process": {
    what: "resident bytes per registered running process, 100,000 of them",
    unit: "bytes",
    yardstick: "bare object",
    goal: atMost(8),
    peers: { swarm: 4915, horde: 8602, sworm: 13_517, syn: 5222, plain: 4506 }
  },
  "memory.million": {
    what: "1,000,000 registered processes on one node: resident memory",
    unit: "GB",
    peers: { plain: 4.4, effectCluster: "at most 10,000 by default" }
  },
  "memory.million.start": {
    what: "1,000,000 registered processes on one node: the time to start them",
    unit: "s"
  },
  "rest": {
    what: "what a node of 3 sends at rest with 100,000 names: as much as with few",
    unit: "bytes/s",
    yardstick: "the same with 1,000 names",
    goal: atMost(1.1),
    peers: { horde: "walks merkle trees", sworm: "walks merkle trees", effectCluster: "polls the database" }
  },
  "rest.50": {
    what: "the same, a node of 50",
    unit: "bytes/s",
    yardstick: "the same with 1,000 names",
    goal: atMost(1.1)
  },
  "etcd.register": {
    what: "register through etcd, 64 concurrent",
    unit: "ops/s",
    yardstick: "raw etcd transactions, as many at once",
    goal: atLeast(0.8)
  },
  "postgres.register": {
    what: "register 10,000 names through PostgreSQL, 100 callers on 3 nodes",
    unit: "ops/s",
    yardstick: "ordered transactions of one name each, as many callers",
    goal: atLeast(0.8)
  }
}

export const workloads: Workloads = {
  ...core,
  ...deployed,
  ...storedOn("sqlite"),
  ...storedOn("postgres"),
  ...projections,
  ...distant,
  ...inboxes,
  ...entities,
  ...wakes,
  ...behindHttp,
  ...onOneNode,
  ...betweenNodes,
  ...whenNodesGoAndCome,
  ...costs
}

/** The goal of a figure; `undefined` where there is none. */
export const goalOf = ({ id, unit }: Pick<Line, "id" | "unit">): Goal | undefined =>
  unit === "names" ? none : workloads[id]?.goal

/** Whether a figure reaches its goal; `undefined` where there is none, or no yardstick to compare it with. */
export const verdictOf = (line: Line): "met" | "missed" | undefined => {
  const goal = goalOf(line)
  if (goal === undefined) return undefined
  // a count of names that varies from round to round has its highest value among the params
  const highest = line.unit === "names" ? line.params["max"] : undefined
  const value = goal.of === "ratio" ? line.ratio : typeof highest === "number" ? highest : line.value
  if (value === undefined) return undefined
  return (goal.is === "atLeast" ? value >= goal.limit : value <= goal.limit) ? "met" : "missed"
}

/** Formats the goal of a figure: "≤ 1.2 × its yardstick", "≤ 0 names", or nothing. */
export const goalText = (figure: Pick<Line, "id" | "unit">): string => {
  const goal = goalOf(figure)
  if (goal === undefined) return ""
  return `${goal.is === "atLeast" ? "≥" : "≤"} ${goal.limit} ${goal.of === "ratio" ? "× its yardstick" : figure.unit}`
}
