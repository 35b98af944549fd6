/** The rows that the README and the docs quote, by the stored run that they come from. */
import { figureOf } from "./families.ts"
import type { RunName } from "./results.ts"

export interface Row {
  /** The id of the line. */
  readonly id: string
  readonly what: string
  /** The yardstick of that line; without it the row has only the value. */
  readonly beside?: string
}

type Beside = readonly [suffix: string, beside: string]

/** A row for each yardstick of a figure. The suffix of its first one is empty. */
const rows = (id: string, what: string, ...besides: ReadonlyArray<Beside>): Array<Row> =>
  besides.length === 0 ? [{ id, what }] : besides.map(([suffix, beside]) => ({
    id: suffix === "" ? id : `${id}.${suffix}`,
    what,
    beside
  }))

const ENTITY = "effect/cluster with an upsert"
const OBJECTS = "Durable Objects on `workerd`"

const TUNED: Beside = ["", "effect/cluster"]
const PLAIN: Beside = ["plain", "Sworm with `snapshot: false`"]

const coreRows: ReadonlyArray<Row> = [
  ...rows("core.start", "starts with a first call, 100 callers", TUNED, PLAIN),
  ...rows("core.call", "calls to another node, 100 callers", TUNED, PLAIN),
  ...rows("core.handoff", "handoff: a node leaves", TUNED),
  ...rows("core.handoff.5000", "handoff of 5,000 processes", TUNED),
  ...rows("core.failover", "failover: a node is killed, and proved dead", TUNED),
  ...rows("core.failover.unproved", "failover without a proof: a node freezes"),
  ...rows("core.failover.postgres", "failover on PostgreSQL: a node freezes")
]

const referenceRows: ReadonlyArray<Row> = [
  ...rows("stored.postgres.call.100", "stored calls, 100 callers", ["entity", ENTITY], [
    "",
    "bare upserts, 100 to a transaction"
  ]),
  ...rows("stored.postgres.call", "stored calls, one caller", ["entity", ENTITY], ["", "a bare upsert"]),
  ...rows("stored.postgres.first", "new names with a first call, 20 callers", ["", ENTITY]),
  ...rows("distant.first", "latency of a first call to a new name, database 1 ms away"),
  ...rows("distant.wake", "latency of a call that wakes a process, database 1 ms away")
]

const OTHER_ENTITIES: ReadonlyArray<Beside> = [
  ["", "effect/cluster with conditional writes"],
  ["persisted", "effect/cluster with persisted messages"]
]

const entityRows: ReadonlyArray<Row> = [
  ...rows("entities.call.100", "stored calls, 100 callers", ...OTHER_ENTITIES),
  ...rows("entities.call", "stored calls, one caller", ...OTHER_ENTITIES),
  ...rows("entities.first", "new names with a first call, 20 callers", ...OTHER_ENTITIES)
]

const wakeRows: ReadonlyArray<Row> = [
  ...rows("wakes", "wakes, each with a stored call and a sleep, 600 callers"),
  ...rows("wakes.slow", "the same if each flush takes 20 ms longer"),
  ...rows("wakes.bystander", "processor time for each wake, on a node that runs none of the processes")
]

const comparisonRows: ReadonlyArray<Row> = [
  ...rows("stored.postgres.hot", "PostgreSQL: a hot name, 100 callers", ["", ENTITY]),
  ...rows("stored.postgres.workflow", "PostgreSQL: workflow steps, one caller", ["", "`ClusterWorkflowEngine`"]),
  ...rows("stored.http", "SQLite behind HTTP: stored calls, one caller", ["", OBJECTS]),
  ...rows("stored.http.100", "SQLite behind HTTP: stored calls, 100 callers", ["", OBJECTS]),
  ...rows("web.websocket", "`Web.layer` on a WebSocket, 100 callers", ["", "Effect's `RpcServer` alone"]),
  ...rows(
    "call.local",
    "calls in memory, one caller",
    ["", "effect/cluster"],
    ["moleculer", "moleculer, which has no mailbox or state"],
    ["nact", "nact"]
  ),
  ...rows(
    "call.remote.100",
    "calls to a single process on another node, 100 callers",
    ["moleculer", "moleculer"],
    ["", "round trips over raw `ws`"]
  ),
  ...rows("memory.million", "memory of a node with a million processes that are not durable")
]

const roomRows: ReadonlyArray<Row> = [
  ...rows("room.delivery", "processor time for each delivery", ["", "raw `ws`"], ["socketio", "Socket.IO"]),
  ...rows("room.burst", "the same in bursts of 10 events", ["ws", "raw `ws`"], ["", "Socket.IO"]),
  ...rows("room.signal", "processor time for each delivery of a signal", ["", "raw `ws`"]),
  ...rows("room.heap", "heap for each client", ["ws", "raw `ws`"], ["", "Socket.IO"])
]

const editingRows: ReadonlyArray<Row> = [
  ...rows("editing.session", "processor time for a keystroke, ten clients", [
    "",
    "Hocuspocus, which stores less often"
  ]),
  ...rows("editing.large", "the same for one client in a document of 5 MB, with compaction", [
    "",
    "a document of 500 KB"
  ]),
  ...rows("room.audience", "2,000 clients answer at once on PostgreSQL: until the last response")
]

const OTHER_QUEUES: ReadonlyArray<Beside> = [["", "effect/cluster with persisted messages"], ["pg-boss", "pg-boss"]]

const tableRows: ReadonlyArray<Row> = [
  ...rows("projection.call", "stored calls with a projection, 100 callers", ["", "the same without one"]),
  ...rows("inbox.100", "messages through an inbox, 100 receivers", ...OTHER_QUEUES),
  ...rows("inbox.first", "the same with a new receiver for each message", ...OTHER_QUEUES)
]

const otherRows: ReadonlyArray<Row> = [
  ...rows("lookup.10k", "look-ups among 10,000 names"),
  ...rows("start.local", "starts on one node"),
  ...rows("failover.10k", "10,000 names on three nodes, one is killed: until all answer"),
  ...rows("etcd.failover", "the same, 3,000 names on etcd with a node's lease of 2 s"),
  ...rows("handoff.leave10k", "10,000 names on three nodes, one leaves: until all answer, with their states"),
  ...rows("handoff.pause", "what a caller of a moving process waits, p99"),
  ...rows("heal", "a split heals: until 1,000 names have one copy each"),
  ...rows("follow.1000", "1,000 followers on another node, 10 changes a second: share of a core")
]

export const quotedRuns: Readonly<Record<RunName, { readonly heading: string; readonly rows: ReadonlyArray<Row> }>> = {
  core: { heading: "Three nodes with 1,000 processes", rows: coreRows },
  reference: { heading: "One node on PostgreSQL", rows: referenceRows },
  entities: { heading: "Beside entities with stronger guarantees", rows: entityRows },
  wakes: { heading: "Wakes on three nodes with PostgreSQL", rows: wakeRows },
  comparisons: { heading: "Further comparisons", rows: comparisonRows },
  rooms: { heading: "A room with 1,000 clients", rows: roomRows },
  editing: { heading: "Yjs documents and audiences", rows: editingRows },
  tables: { heading: "Projections and inboxes on PostgreSQL", rows: tableRows },
  others: { heading: "Other figures", rows: otherRows }
}

/** Rows of the README that come from one run, and a sentence that says what they measure. */
export interface ReadmeRows {
  readonly run: RunName
  readonly about: string
  /** `hasNoPeer` marks a figure that the run doesn't measure for effect/cluster. */
  readonly rows: ReadonlyArray<Row & { readonly hasNoPeer?: true }>
}

/** The README compares Sworm with effect/cluster, and shows the cases in which either is ahead. */
export const readmeRows: ReadonlyArray<ReadmeRows> = [{
  run: "core",
  about:
    "The first four figures are of three nodes with 1,000 processes. Sworm uses gossip and replicates each change, whereas " +
    "effect/cluster keeps no copy, and has shortened timings",
  rows: [
    { id: "core.call", what: "Calls to another node, 100 callers" },
    { id: "core.start", what: "Starts with a first call, 100 callers" },
    { id: "core.failover", what: "Failover after a kill on the same machine" },
    {
      id: "core.failover.unproved",
      what: "Failover without a proof of death, as when a machine is lost",
      hasNoPeer: true
    }
  ]
}, {
  run: "reference",
  about: "The stored figures are of a separate run, in which one node commits to PostgreSQL before it responds. The " +
    "entity of effect/cluster runs one upsert",
  rows: [
    { id: "stored.postgres.call.100.entity", what: "Stored calls, 100 callers" },
    { id: "stored.postgres.call.entity", what: "Stored calls, one caller" },
    { id: "stored.postgres.first", what: "Stored starts with a first call, 20 callers" }
  ]
}]

/** The figures that a stored run has to measure. */
export const figuresOf = (
  name: RunName
): Array<string> => [...new Set(quotedRuns[name].rows.map(({ id }) => figureOf(id)))]
