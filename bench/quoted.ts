/** The rows that the README and `docs/performance.md` quote, by the stored run that they come from. */
import { figureOf } from "./families.ts"
import type { RunName } from "./results.ts"
import type { Kind } from "./stored/databases.ts"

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

const TITLES: Readonly<Record<Kind, string>> = { postgres: "PostgreSQL", sqlite: "SQLite" }
const KINDS = Object.keys(TITLES) as ReadonlyArray<Kind>

const ENTITY = "effect/cluster with an upsert"
const IDEAL = "a handler and batched writes alone"
const UNSHARED = "Sworm without `groupCommit`"
const OBJECTS = "Durable Objects on `workerd`"
const ENGINE = "`ClusterWorkflowEngine`"
const RPC = "effect's `RpcServer` alone"

const storedOn = (kind: Kind): Array<Row> => {
  const [id, on] = [`stored.${kind}`, TITLES[kind]]
  return [
    ...rows(`${id}.call`, `${on}: stored calls, one caller`, ["", "a bare upsert"], ["entity", ENTITY], [
      "ideal",
      IDEAL
    ]),
    ...rows(`${id}.call.100`, `${on}: stored calls, 100 callers`, ["", "bare upserts, 100 to a transaction"], [
      "entity",
      ENTITY
    ], ["ideal", IDEAL]),
    ...rows(`${id}.hot`, `${on}: a hot name, 100 callers`, ["", ENTITY]),
    ...rows(`${id}.first`, `${on}: new names with a first call`, ["", ENTITY]),
    ...rows(`${id}.wake`, `${on}: calls that wake a name`, ["", "Sworm's stored calls"]),
    ...rows(`${id}.send`, `${on}: transfers by \`send\``, ["", "Sworm's stored calls"])
  ]
}

const referenceRows: ReadonlyArray<Row> = [
  ...rows("deployed", "three nodes, PostgreSQL 2 ms away: a hot name, 100 callers", ["", UNSHARED]),
  ...rows("deployed.p99", "… p99 of its calls", ["", UNSHARED]),
  ...rows("deployed.many", "… 1,000 other names meanwhile, 100 callers"),
  ...rows("deployed.many.p99", "… p99 of their calls"),
  ...KINDS.flatMap(storedOn),
  ...rows("stored.http", "SQLite behind HTTP, one caller", ["", OBJECTS]),
  ...rows("stored.http.100", "SQLite behind HTTP, 100 callers", ["", OBJECTS]),
  ...rows("stored.http.hot", "SQLite behind HTTP, a hot name, 100 callers", ["", OBJECTS]),
  ...rows("stored.http.append", "SQLite behind HTTP, 100,000 entries: appends, 100 callers", ["", OBJECTS]),
  ...rows("stored.http.latest", "… reads of the last 50, one caller", ["", OBJECTS]),
  ...rows("stored.http.latest.100", "… reads of the last 50, 100 callers", ["", OBJECTS]),
  ...rows("web.websocket", "`Web.layer` on a WebSocket, 100 callers", ["", RPC]),
  ...rows("web.http", "`Web.layer` over HTTP, 100 callers", ["", RPC]),
  ...rows(
    "call.local",
    "calls in memory, one caller",
    ["", "effect/cluster"],
    ["moleculer", "moleculer, which has no mailbox or state"],
    ["nact", "nact"]
  ),
  ...rows(
    "call.remote.100",
    "calls to another node, 100 callers",
    ["effect-cluster", "effect/cluster"],
    ["moleculer", "moleculer"],
    ["", "round trips over raw `ws`"]
  ),
  { id: "failover.1k", what: "1,000 names on three gossip nodes, one is killed: until all answer" },
  { id: "memory.million", what: "memory of a node with a million processes" }
]

/** The README has at most six rows, and a peer is ahead in one of them. */
export const readmeRows: ReadonlyArray<Row> = [
  { id: "stored.postgres.call.100.entity", what: "one node on PostgreSQL: stored calls, 100 callers", beside: ENTITY },
  { id: "stored.postgres.call.entity", what: "… one caller", beside: ENTITY },
  { id: "stored.http.100", what: "one node on SQLite behind HTTP: stored calls, 100 callers", beside: OBJECTS },
  { id: "failover.1k", what: "three nodes on gossip, one is killed: until 1,000 names answer" }
]

/** Temporal's development server stores in SQLite only. */
const enginesOn = (kind: Kind): Array<Beside> =>
  kind === "sqlite"
    ? [["", ENGINE], ["temporal", "Temporal's development server"], ["temporal-local", "… with local activities"]]
    : [["", ENGINE]]

const workflowRows: ReadonlyArray<Row> = KINDS.flatMap((kind) => [
  ...rows(`stored.${kind}.workflow`, `${TITLES[kind]}: steps, one caller`, ...enginesOn(kind)),
  ...rows(`stored.${kind}.workflow.100`, `${TITLES[kind]}: steps, 100 callers`, ...enginesOn(kind)),
  ...rows(`stored.${kind}.workflow.long`, `${TITLES[kind]}: steps of an execution that has 1,000 steps of 1 KB`, [
    "",
    ENGINE
  ])
])

const otherRows: ReadonlyArray<Row> = [
  ...rows("lookup.10k", "look-ups among 10,000 names"),
  ...rows("call.local.100", "calls in memory, 100 callers of 10,000 names", ["", "effect/cluster"], [
    "moleculer",
    "moleculer"
  ]),
  ...rows("call.remote", "a call to another node", ["effect-cluster", "effect/cluster"], [
    "",
    "a round trip over raw `ws`"
  ]),
  ...rows("call.remote.100.tls", "calls to another node over TLS, 100 callers", ["", "Sworm without TLS"]),
  ...rows("start.local", "starts on one node", ["effect-cluster", "effect/cluster"], ["nact", "nact"]),
  ...rows("start.cluster", "starts on three nodes, 100 callers", ["", "round trips over raw `ws`"]),
  ...rows("etcd.register", "starts through etcd, 64 callers", ["", "transactions of etcd alone"]),
  ...rows("postgres.register", "starts through PostgreSQL, 100 callers", ["", "ordered transactions of one name each"]),
  ...rows("failover.10k", "10,000 names on three nodes, one is killed: until all answer"),
  ...rows("etcd.failover", "the same, 3,000 names on etcd with a node's lease of 2 s"),
  ...rows("handoff.leave10k", "10,000 names on three nodes, one leaves: until all answer, with their states"),
  ...rows("handoff.pause", "what a caller of a moving process waits, p99"),
  ...rows("heal", "a split heals: until 1,000 names have one copy each"),
  ...rows("follow.1000", "1,000 followers on another node, 10 changes a second: share of a core")
]

export const quotedRuns: Readonly<Record<RunName, { readonly heading: string; readonly rows: ReadonlyArray<Row> }>> = {
  reference: { heading: "Headline figures", rows: referenceRows },
  workflows: { heading: "Workflows", rows: workflowRows },
  others: { heading: "Other figures", rows: otherRows }
}

/** The figures that a stored run has to measure. */
export const figuresOf = (
  name: RunName
): Array<string> => [...new Set(quotedRuns[name].rows.map(({ id }) => figureOf(id)))]
