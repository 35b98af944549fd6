// The fixed limits of docs/api/options.md. Their values are read from the source.
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { root } from "../run.ts"

/** The value of a constant, or of what the first group of a pattern matches: a number, or a product of numbers. */
export const valueIn = (path: string, constant: string | RegExp): number => {
  const pattern = typeof constant === "string" ? new RegExp(`^(?:export )?const ${constant} = (.+)$`, "m") : constant
  const [, product = "missing"] = pattern.exec(readFileSync(join(root, path), "utf8")) ?? []
  const value = product.split(" * ").reduce((all, factor) => all * Number(factor.replaceAll("_", "")), 1)
  if (Number.isNaN(value)) throw new Error(`${path} has no number ${constant}: correct scripts/options/limits.ts`)
  return value
}

/** Reads a value, and writes it in the largest unit that divides it. */
const inUnits =
  (units: ReadonlyArray<readonly [size: number, name: string]>) =>
  (path: string, constant: string | RegExp, times = 1): string => {
    const value = valueIn(path, constant) * times
    const [size, name] = units.findLast(([size]) => value % size === 0)!
    return `${(value / size).toLocaleString("en-US")} ${name}`.trim()
  }

const count = inUnits([[1, ""]])
const bytes = inUnits([[1, "bytes"], [1024, "KiB"], [1024 ** 2, "MiB"]])
const time = inUnits([[1, "ms"], [1000, "s"], [60_000, "min"], [86_400_000, "days"]])

type Limit = readonly [what: string, limit: string]

const ofNames = (): ReadonlyArray<Limit> => [
  ["a name, alias or group", `${bytes("src/model/hosted/nameLimit.ts", "MAX_NAME_BYTES")} of UTF-8; not empty`],
  [
    "the args, metadata, groups and aliases of a process",
    `a quarter of a frame each, ${bytes("src/membership/options.ts", /deltaBytes: Math\.min\(([^,]+),/)} at most; ` +
    "half as much for aliases"
  ],
  [
    "timers of a process",
    `${count("src/process/timers/api.ts", "MAX_TIMERS")}, with ${
      bytes("src/process/timers/api.ts", "MAX_TIMER_BYTES")
    } of payloads`
  ],
  [
    "hosts that a node with `layerClient` asks for one page of `list`, or for `exists`",
    count("src/durable/names/storeHosts.ts", "MAX_ASKED_HOSTS")
  ],
  ["cron jobs of a sworm that a node wakes after a deploy", count("src/durable/names/cronJobs.ts", "MAX_CRON_JOBS")],
  [
    "casts from `init` and hooks that are queued in the background",
    `${
      count("src/messaging/calls/castSender.ts", "MAX_QUEUED")
    } per receiver, or the \`mailboxCapacity\` of a local receiver if that is larger and the cast uses no alias`
  ],
  [
    "casts of `publish` that are queued for a member that is not running",
    `the member's \`mailboxCapacity\` divided by one more than the number of nodes, and at most ${
      count("src/messaging/calls/castSender.ts", "MAX_QUEUED")
    }`
  ],
  ["the id of a timer", bytes("src/process/timers/api.ts", "MAX_ID_BYTES")],
  ["the period of a timer", `at least ${time("src/protocol/rules/claimExtras.ts", "SHORTEST_PERIOD_MS")}`],
  ["processes in a link", count("src/services/supervisor.ts", "MAX_LINKED")],
  ["permanently failed processes that a node records", count("src/supervisor/permanentFailures.ts", "MAX_RECORDS")],
  ["deletions recorded for one name", count("src/protocol/rules/claimTransitions.ts", "MAX_ENDS")],
  [
    "registry changes, events or moves buffered for a slow reader",
    `${
      count("src/node/directory/wiring.ts", /Topic\.make<RegistryChange>\((\w+)\)/)
    }; beyond that, the oldest are dropped`
  ]
]

const ofCalls = (): ReadonlyArray<Limit> => [
  [
    "responses for idempotency keys that a process keeps in memory",
    `${count("src/protocol/rules/responseCache.ts", "MAX_ANSWERS")}, and ` +
    `${bytes("src/supervisor/processOwner.ts", "MAX_RESPONSE_BYTES")} or a quarter of \`maxStateBytes\``
  ],
  [
    "calls that wait for a busy node",
    `${count("src/util/pacing/workLane.ts", "MAX_WAITING")}, or as many as fit their deadlines; then \`Overloaded\``
  ],
  [
    "rejected calls that a node records",
    `${count("src/protocol/rules/rejectedCalls.ts", "GENERATION_SIZE")}, for ${
      time("src/protocol/rules/rejectedCalls.ts", "MAX_DUPLICATE_DELAY_MS")
    }`
  ],
  [
    "casts per process that wait for an earlier one",
    `${count("src/protocol/rules/casts.ts", "MAX_EARLY_CASTS")}, for ${
      time("src/protocol/rules/casts.ts", "REORDER_WAIT_MS")
    }`
  ],
  [
    "casts per node that wait for a process that has just gone to sleep",
    `${count("src/messaging/calls/castsAwaitingWake.ts", "MAX_WAITING")}, for ${
      time("src/messaging/calls/castsAwaitingWake.ts", "MAX_WAIT_MS")
    }`
  ],
  ["chunks of a stream buffered for a slow reader", count("src/messaging/calls/streams.ts", "WINDOW")],
  [
    "how long a stream waits for an acknowledgement from the reader's node",
    time("src/messaging/calls/streams.ts", "SILENCE_TIMEOUT_MS")
  ],
  [
    "nesting of args, and of a payload that is sent, or goes to a process that stores each turn",
    `${count("src/protocol/wire/depthLimit.ts", "MAX_NESTING")} levels`
  ]
]

const ofInboxes = (): ReadonlyArray<Limit> => [
  ["payload and args of one message", bytes("adapters/inbox/messageSize.ts", "MAX_MESSAGE_BYTES")],
  ["the id of a message", "the same as a name"],
  [
    "messages that are `Sending` to one receiver",
    `${count("adapters/inbox/inboxTurn.ts", "MAX_SENDING")}; the others wait`
  ],
  [
    "the pause before a failed message is retried",
    `${time("adapters/inbox/inboxTurn.ts", "MIN_RETRY_PAUSE_MS")} to ${
      time("adapters/inbox/inboxTurn.ts", "MAX_RETRY_PAUSE_MS")
    }`
  ]
]

const ofSends = (): ReadonlyArray<Limit> => [
  [
    "pending sends of a process",
    `${count("src/durable/sends/rules.ts", "MAX_PENDING_SENDS")}, with ` +
    `${bytes("src/durable/sends/rules.ts", "MAX_PENDING_BYTES")} of payloads and args; then \`Overloaded\``
  ],
  ["payload and args of one send", bytes("src/durable/sends/rules.ts", "MAX_SEND_BYTES")],
  [
    "the error of a send's handler",
    `${bytes("src/durable/sends/receiving.ts", "MAX_ERROR_BYTES")}; a larger error counts as a defect in the handler`
  ],
  [
    "defects in a send's handler, or failed starts of its receiver",
    `${count("src/durable/sends/defectCounts.ts", "MAX_TRIES")}; then the send is returned`
  ],
  [
    "a chain of processes with full outboxes, where A waits for B, B for C, and so on",
    `${count("src/durable/sends/rules.ts", "MAX_WAITING_OUTBOXES")}; then the send is returned`
  ],
  [
    "recent senders that a receiver tracks",
    `${count("src/durable/sends/rules.ts", "MAX_SENDERS")}; additional senders wait`
  ]
]

const PATIENCE = "src/node/adaptiveTimeout.ts"
const COLLECTIONS = "src/durable/collections/rules.ts"

const ofStores = (): ReadonlyArray<Limit> => [
  [
    "a key of a collection; a value",
    `${bytes(COLLECTIONS, "MAX_KEY_BYTES")}; ${bytes(COLLECTIONS, "MAX_VALUE_BYTES")}`
  ],
  ["entries that one `list` or `getAll` returns", count(COLLECTIONS, "MAX_PAGE_ENTRIES")],
  [
    "one request to the store for a page, a `getAll`, a scan or the states of waking processes",
    `${bytes("src/model/rows/pages.ts", "MAX_REQUEST_BYTES")}, and one more value`
  ],
  [
    "writes of one turn to collections",
    `${count(COLLECTIONS, "MAX_TURN_WRITES")}, of ${bytes(COLLECTIONS, "MAX_TURN_BYTES")} together`
  ],
  [
    "the timeout of a request to the snapshot store",
    `${time("src/durable/store/storeRequests.ts", "TIMEOUT_MS")}, growing to ` +
    `${time(PATIENCE, "MAX_TIMEOUT_MS")} while the store is slow`
  ],
  [
    "the timeout of the write that commits a call",
    `${time(PATIENCE, "MAX_TIMEOUT_MS")}, or ${
      time(PATIENCE, "MAX_QUEUED_WRITE_MS")
    } while the store's queue makes progress`
  ],
  ["a state in the PostgreSQL snapshot store", bytes("adapters/sql/GroupCommit.ts", "POSTGRES_ROW_BYTES_MAX")],
  [
    "how long the tombstone of a deleted durable process is kept",
    time("src/protocol/rules/durableNames.ts", "DELETION_RETENTION_MS")
  ],
  [
    "processes that a node wakes for timers and groups",
    `${count("src/durable/names/wakeLimiter.ts", "MAX_CONCURRENT_WAKES")} at a time`
  ],
  ["a wait for a lock in PostgreSQL", `${count("adapters/postgres/tables.ts", /lock_timeout = '(\d+)s'/)} s`]
]

const ofViews = (): ReadonlyArray<Limit> => [
  [
    "a value of a view",
    `must fit in one frame; sent at least ${
      time("src/process/views/viewMessages.ts", "MIN_EVERY_MS")
    } after the previous value`
  ],
  ["followers on a node", count("src/process/views/followedViews.ts", "MAX_FOLLOWERS")],
  [
    "nodes that follow one view",
    `${count("src/process/views/publishedViews.ts", "MAX_READERS")}; with middleware ` +
    `${count("src/process/views/publishedViews.ts", "MAX_GUARDED_READERS")} followers; then \`MailboxFull\``
  ],
  ["concurrent calls on one connection", count("adapters/web/connections.ts", "MAX_RUNNING")],
  [
    "calls of one page at one process, except read-only calls",
    `${count("adapters/web/callConcurrency.ts", "WINDOW_SIZE")}; further calls wait`
  ],
  [
    "recently active clients that `rateLimit` tracks",
    `${count("adapters/web/rateLimits.ts", "MAX_BUCKETS")}; then the oldest count is reset`
  ],
  [
    "how long a web client waits for a silent server",
    `${time("adapters/remote/frames.ts", "HEARTBEAT_MS", valueIn("adapters/remote/webSocket.ts", "SILENT_TICKS"))}; ` +
    `a heartbeat comes every ${time("adapters/remote/frames.ts", "HEARTBEAT_MS")}`
  ],
  ["the timeout of `allow`", `${time("adapters/web/authorization.ts", "ALLOW_TIMEOUT_MS")}; then \`MailboxFull\``],
  [
    "names in one page of `list`",
    `${count("adapters/remote/exposed.ts", /const limit = .*maximum: (\w+)/)}, by default ` +
    `${count("adapters/web/listNames.ts", "DEFAULT_PAGE_SIZE")}; the server reads up to ` +
    `${count("adapters/web/listNames.ts", "MAX_NAMES_READ")} names to fill a page`
  ]
]

const ofNodes = (): ReadonlyArray<Limit> => [
  [
    "labels of a node",
    `${count("src/services/services.ts", "MAX_LABELS")}, with ` +
    `${count("src/services/services.ts", "MAX_LABEL_CHARACTERS")} characters in all`
  ],
  ["the response of a discovery source", `within ${time("adapters/discovery/combine.ts", "LOOKUP_TIMEOUT_MS")}`],
  [
    "how long a joining node waits for unresponsive members",
    `${time("src/node/readiness.ts", "MIN_WAIT_MS")}; on gossip, 12 s if the node has a sworm in memory`
  ],
  [
    "how long a leaving node waits for a joining node, if no other node can take its processes",
    time("src/handoff/gracefulLeave.ts", "TARGET_WAIT_MS")
  ],
  [
    "nesting of a payload in `sworm call`, or of a state in `sworm state set`",
    `${count("adapters/observe/depthLimit.ts", "MAX_DEPTH")} levels of arrays and objects`
  ],
  [
    "the metric history that a node keeps for its dashboard",
    `${count("src/process/load/callStatistics.ts", "RECORDED_MINUTES")} min, a point every ` +
    time("src/services/inspection/metricsRecorder.ts", "SAMPLE_INTERVAL_MS")
  ],
  [
    "events that a node keeps for its dashboard",
    `the last ${count("src/node/eventLog.ts", "MAX_ENTRIES")}, and as many important ones for a day`
  ],
  [
    "the history of processes, for `explain`",
    `${
      count("src/node/directory/processEventLog.ts", "HISTORY_SIZE")
    } lines each of timers, other events and changes per node; from ` +
    `${count("src/services/inspection/processReports.ts", "MAX_QUERIED_NODES")} nodes, within ${
      time("src/services/inspection/processReports.ts", "REQUEST_TIMEOUT_MS")
    }`
  ]
]

const tableOf = (subject: string, limits: ReadonlyArray<Limit>): string =>
  [`| ${subject} | limit |`, "| --- | --- |", ...limits.map((row) => `| ${row.join(" | ")} |`)].join("\n")

/** The heading and the tables of the limits. */
export const limits = (): ReadonlyArray<string> => [
  "## Limits",
  "These limits are not configurable. Unless its row says otherwise, a request that exceeds a limit fails with a typed\n" +
  "error. A handler that exceeds a limit dies.",
  tableOf("names and processes", ofNames()),
  tableOf("calls", ofCalls()),
  tableOf("sends", ofSends()),
  tableOf("inboxes", ofInboxes()),
  tableOf("stores", ofStores()),
  tableOf("views and browsers", ofViews()),
  tableOf("nodes", ofNodes()),
  "A registration with a short name takes about 200 bytes on a strict backend, plus its metadata, groups and timers. " +
  "The epochs in fencing tokens overflow after about 10¹² transactions.",
  "A stream survives the loss of its connection if there is another connection within 3 seconds.",
  "A snapshot also holds the latest responses to other nodes, up to a quarter of `maxStateBytes`. If the node is lost " +
  "before a caller has received an earlier response, that call fails with `OutcomeUnknown`, and its message says that " +
  "the call was executed."
]
