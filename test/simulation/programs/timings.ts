/**
 * Every limit and margin of time in the checker. Each follows from an option or a constant of the product, so a failing seed is no
 * reason to change one.
 */
import { engineOptions, resolveGossip } from "../../../adapters/gossip/Options.ts"
import { TIMINGS } from "../../../src/util/time/defaultTimings.ts"
import { OVERTIME_MS } from "../../../src/handoff/leaveBudget.ts"
import { resolveOptions as resolveEngineOptions } from "../../../src/membership/options.ts"
import { LEAVE_MS } from "../../../src/membership/strict/session.ts"
import { CHANGE_TIMEOUT_MS, QUICK_REQUEST_TIMEOUT_MS } from "../../../src/node/retries.ts"
import { resolveOptions as resolveProcessOptions } from "../../../src/process/definition/options.ts"
import { CHANGE_OUTSIDE_TURN_DELAY_MS } from "../../../src/process/state/processSnapshots.ts"
import { MAX_PAUSE_MS, MIN_PAUSE_MS } from "../../../src/process/lifecycle/restartBudget.ts"
import { registerTimeoutMillis } from "../../../src/registry/limits.ts"
import { DURABLE_RETENTION_MS } from "../../../src/protocol/rules/responseCache.ts"
import { BACKSTOP_MS, SCAN_INTERVAL_MS as DUE_NAMES_MS } from "../../../src/durable/names/dueNames.ts"
import { RETRY_MAX_MS as FAILOVER_RETRY_MS } from "../../../src/supervisor/takeover.ts"
import { FAIR } from "../../../src/testing/simulation/World.ts"
import type { Program } from "./program.ts"

export { LOCAL_WAIT_MS as HOOK_CAST_MS } from "../../../src/messaging/calls/castSender.ts"
export { MAINTENANCE_INTERVAL_MS as DEADLINE_CHECK_MS } from "../../../src/messaging/calls/dispatch.ts"
export { PAUSE_MAX_MS as ENSURE_PAUSE_MS } from "../../../src/messaging/calls/callWithEnsure.ts"
export { MEASUREMENT_TTL_MS as MEMORY_READING_MS } from "../../../src/node/memoryLimit.ts"
export { WARN_EVERY_MS } from "../../../src/node/eventReporter.ts"
export { COMMIT_MS as LAST_COMMIT_MS } from "../../../src/process/lifecycle/lifecycle.ts"
export { MIN_WAIT_MS as RUN_WAIT_MS } from "../../../src/process/lifecycle/runHookExecutor.ts"
export { COMMIT_TIMEOUT_MS as STREAM_COMMIT_MS } from "../../../src/process/messages/streamWriter.ts"
export { FIRST_RETRY_MS as TIMER_RETRY_MS } from "../../../src/process/timers/retries.ts"
export { END_CHECK_MS as VIEW_MS } from "../../../src/process/views/latestValue.ts"
export { CLOSE_TIMEOUT_MS as END_CLOSE_MS } from "../../../src/registry/deletion/removeInstance.ts"
export { INDEX_CHECK_MS } from "../../../src/durable/indexes/hostedIndex.ts"
export { AUDIT_MS } from "../../../src/durable/names/ownershipAudit.ts"
export { MAX_PAUSE_MS as SEND_PAUSE_MS } from "../../../src/durable/sends/sendRouter.ts"
export { SKIP_REPLICA_MS as FULL_REPLICA_MS } from "../../../src/replicas/replication.ts"
export { REPLICA_TIMEOUT_MS } from "../../../src/replicas/snapshotSender.ts"
export { SILENCE_MS as SILENT_STORE_MS } from "../../../src/testing/simulation/StoreNetwork.ts"
export { CHANGE_OUTSIDE_TURN_DELAY_MS, CHANGE_TIMEOUT_MS, FAILOVER_RETRY_MS, MAX_PAUSE_MS }

// ---- the options of the nodes, which are those of `Setup`

export const { callTimeout: CALL_TIMEOUT_MS, leaseTtl: LEASE_MS, preset: PRESET, silenceTimeout: SILENCE_MS } = TIMINGS

const node = resolveGossip({ preset: PRESET }, resolveEngineOptions(engineOptions({ preset: PRESET }), 0))

export const HANDOFF_MS: number = node.handoffTimeoutMs
export const JOIN_GRACE_MS: number = node.joinGraceMs
export const SYNC_MS: number = node.syncIntervalMs
/** A leaving node gives up its moves after this time without progress. */
export const STANDSTILL_MS: number = node.standstillMs
/** A leaving node has closed within this time. */
export const NODE_EXIT_MS: number = node.shutdownTimeoutMs + OVERTIME_MS + LEAVE_MS
/** No trace of a fault or a deletion lasts longer than a tombstone. */
export const SETTLE_MS: number = node.tombAgeMs
/** Processes keep running through an outage of up to half a lease. */
export const SAFE_OUTAGE_MS: number = LEASE_MS / 2
/** After a fault, a silent connection is replaced, the dead node is detected or dialled again, and its failover is retried. */
export const RECOVERY_MS: number = SILENCE_MS + Math.max(LEASE_MS, node.redialIntervalMs) + FAILOVER_RETRY_MS

/** In a partition, a host looks for overdue timers itself, and may first ask a node that it can't reach. */
export const BACKSTOP_DELAY_MS: number = 2 * BACKSTOP_MS + QUICK_REQUEST_TIMEOUT_MS

// ---- the options of the processes

const defaults = resolveProcessOptions()

export const CLOSE_MS: number = defaults.shutdownTimeoutMs
export const START_MS: number = defaults.startTimeoutMs
/** A registration fails after this time. No program has a `startTimeout` above the default. */
export const REGISTER_MS: number = registerTimeoutMillis(undefined)
/** After this time, `unregister` fails with `Unavailable`, and the process resumes. */
export const UNREGISTER_MS: number = CHANGE_TIMEOUT_MS + QUICK_REQUEST_TIMEOUT_MS
/** The option `atMost` of all followers. */
export const FOLLOW_EVERY_MS = 50

export const closeMsOf = ({ options: { shutdownTimeout } }: Program): number =>
  resolveProcessOptions({ shutdownTimeout }).shutdownTimeoutMs
export const maxRestartsOf = ({ options }: Program): number => (options.restartLimit ?? defaults.restartLimit).max
/** Each pause after too many crashes is twice as long as the previous one, up to a limit. */
export const pauseMsAfter = (earlierPauses: number): number => Math.min(MAX_PAUSE_MS, MIN_PAUSE_MS * 2 ** earlierPauses)
export const keysMsOf = ({ durable, options }: Program): number =>
  options.rememberKeys ?? (durable ? DURABLE_RETENTION_MS : defaults.rememberKeysMs)

// ---- the work of Sworm itself

/** Clocks count whole milliseconds, so the difference of two readings can be wrong by this much. */
export const ROUNDING_MS = 2

/** The longest round trip to another node, and from there to the database. */
export const roundTripMs = ({ storeMs }: Program): number => 2 * (storeMs + FAIR.delay!.maxMs)

/** A commit may wait for the commit before it. */
export const commitMs = (program: Program): number => 2 * roundTripMs(program)

/** The round trips to the database that a start and a move need. */
const START_TRIPS = 6
const MOVE_TRIPS = 6

/**
 * The longest time for which Sworm may keep a request or a timer waiting, without a fault and while no user code runs. The process
 * may have to wait for a periodic check, and then move and start.
 */
export const promptMs = (program: Program): number =>
  Math.max(DUE_NAMES_MS, CHANGE_OUTSIDE_TURN_DELAY_MS, SYNC_MS) + (START_TRIPS + MOVE_TRIPS) * roundTripMs(program)

/** A query may first build its index, in five steps that each need no more than a start. */
export const queryMs = (program: Program): number => 5 * promptMs(program)

/** An overloaded mailbox accepts a call only if the handler can start within a quarter of the call's timeout. */
export const admissionMs = (timeoutMs: number): number => timeoutMs / 4
