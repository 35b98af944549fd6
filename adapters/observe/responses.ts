/** The JSON bodies that the endpoints return to the command-line tool and the dashboard. */
import type { Difference, Member } from "../../src/Membership.ts"
import type { PhaseTimes } from "../../src/services/inspection/callTimes.ts"
import type { ExecutionDetails, ExecutionEntry } from "../workflow/Executions.ts"
import type { TimelinePage } from "../workflow/timelineSchema.ts"
import type { Finding } from "./doctorFinding.ts"
import type { StatusCounts } from "./executionTally.ts"

export interface MembersResponse {
  /** Id of the node that responds. */
  readonly self: string
  readonly members: ReadonlyArray<Member>
  /** Ids of dead members that have been replaced by other nodes. */
  readonly replaced: ReadonlyArray<string>
  /** The number of names on each node. */
  readonly names: Readonly<Record<string, number>>
  readonly differences: ReadonlyArray<Difference>
}

export type SwormsResponse = ReadonlyArray<{
  readonly sworm: string
  /** The number of names in the registry, which excludes sleeping processes. */
  readonly names: number
  /** The number of sleeping processes. It is absent until they have been counted. */
  readonly asleep?: number | undefined
  /** Whether the sworm's names are durable, in which case `/stored` also lists its sleeping processes. */
  readonly isStored?: true | undefined
}>

export interface NamesResponse {
  readonly names: ReadonlyArray<{ readonly name: string; readonly node: string; readonly type?: string | undefined }>
  /** The offset of the next page. It is absent on the last page. */
  readonly next?: number | undefined
}

export interface FindResponse {
  /** The matches, best first: exact matches, then names that begin with the text, then names that contain it. */
  readonly names: ReadonlyArray<{
    readonly sworm: string
    readonly name: string
    /** The node that runs the process. The field is absent while the process waits for one. */
    readonly node?: string | undefined
    readonly type?: string | undefined
  }>
  /** The number of matching names, capped at 1,000. */
  readonly matches: number
  /** Whether only a part of the names was searched. */
  readonly isPartial: boolean
  /** The value of `after` that requests the next page. It is absent on the last page. */
  readonly next?: string | undefined
}

export interface StoredResponse {
  readonly names: ReadonlyArray<{
    readonly name: string
    readonly type?: string | undefined
    /** Whether the process is sleeping. Its next message wakes it. */
    readonly isAsleep: boolean
    readonly groups: ReadonlyArray<string>
    readonly aliases: ReadonlyArray<string>
    readonly metadata?: unknown
  }>
  /** The number of matching names up to `next`. It is set only for `count=true`, which leaves `names` empty. */
  readonly count?: number | undefined
  /** The name after which the next page begins. It is absent on the last page. */
  readonly next?: string | undefined
}

export interface ExecutionsResponse {
  readonly executions: ReadonlyArray<ExecutionEntry>
  /** The id after which the next page begins. It is absent on the last page. */
  readonly next?: string | undefined
}

export type ExecutionResponse = ExecutionDetails

export interface NewestResponse {
  readonly counts: StatusCounts
  /** Whether the first scan of the executions has finished. Until then, the counts may be too low. */
  readonly isComplete: boolean
  /** The store's error, while the scan is waiting to retry. */
  readonly error?: string | undefined
  readonly executions: ReadonlyArray<ExecutionEntry>
  /** The number of executions on all pages. */
  readonly listed: number
  readonly pageSize: number
}

export interface TimelineResponse extends ExecutionEntry, TimelinePage {
  readonly showsValues: boolean
  readonly pageSize: number
  readonly nowMs: number
}

export interface ContentsResponse {
  readonly state: unknown
  readonly unreadable?: string | undefined
  readonly collections: ReadonlyArray<string>
  /** The collection that the entries belong to. */
  readonly collection?: string | undefined
  readonly entries: ReadonlyArray<
    { readonly key?: string | number; readonly value?: unknown; readonly unreadable?: string | undefined }
  >
  readonly hasMore: boolean
}

/** Measurements over time. The arrays have equal length, are ordered oldest first, and have `null` for missing data. */
export interface Series {
  /** Calls that processes have handled, per second. */
  readonly calls: ReadonlyArray<number | null>
  /**
   * Failed calls per second. A handler that dies counts on its node, and any other failure on the caller's node. An
   * error that a message declares counts as a regular response, not as a failure.
   */
  readonly errors: ReadonlyArray<number | null>
  /** Percentiles of the time from a call's arrival to its response, in ms. */
  readonly p50: ReadonlyArray<number | null>
  readonly p99: ReadonlyArray<number | null>
  readonly processes: ReadonlyArray<number | null>
  /** Moves to or from other nodes, per second. */
  readonly moves: ReadonlyArray<number | null>
  /** Memory of the program, in bytes. */
  readonly memory: ReadonlyArray<number | null>
  /** The longest time in which the event loop was blocked, in ms. */
  readonly lag: ReadonlyArray<number | null>
  /** Connections to rooms, counted on the node that has the socket. Programs that have used no room have `null`. */
  readonly roomConnections: ReadonlyArray<number | null>
  /** Events of rooms per second, counted once on the node that hosts the room. */
  readonly roomEvents: ReadonlyArray<number | null>
}

export interface ClusterHealth {
  readonly level: "ok" | "warning" | "critical"
  /** A one-line summary for the operator. */
  readonly text: string
  /** Findings of `/doctor` that need attention, the most important first. */
  readonly findings: ReadonlyArray<Finding>
  /** The warnings that the nodes have logged, newest first. They don't count as problems, since those may have ended. */
  readonly pastWarnings: ReadonlyArray<{ readonly atMs: number; readonly text: string }>
}

export interface OverviewNode {
  readonly node: string
  readonly status: string
  readonly cordoned: boolean
  readonly names: number
  /** Whether the node has sent no measurements, because it doesn't respond. */
  readonly isSilent: boolean
  readonly series: Series
}

export interface OverviewResponse {
  readonly self: string
  /** Time of the first point of each series, and the time between two points. */
  readonly fromMs: number
  readonly everyMs: number
  readonly nowMs: number
  readonly health: ClusterHealth
  readonly cluster: Series
  /** The nodes whose measurements may be missing, because they don't respond, or have stopped in this period. */
  readonly partial: ReadonlyArray<string>
  readonly nodes: ReadonlyArray<OverviewNode>
}

/** The number of calls of one message, and their durations in ms. */
export interface MessageTimes {
  readonly calls: number
  readonly errors: number
  readonly mean: number
  readonly p99: number
  /** The breakdown of `mean` into the phases of a call. */
  readonly parts: PhaseTimes
  /** The phase that takes the most time. */
  readonly mostly: keyof PhaseTimes
}

export interface MessagesResponse {
  readonly minutes: number
  /** The nodes whose calls are not included, because those nodes don't respond. */
  readonly silent: ReadonlyArray<string>
  /** The nodes whose calls may be missing, because they don't respond, or have stopped in this period. */
  readonly partial: ReadonlyArray<string>
  /** The messages, sorted by their total time in descending order. */
  readonly messages: ReadonlyArray<
    MessageTimes & {
      readonly sworm: string
      readonly type: string
      readonly message: string
      readonly nodes: ReadonlyArray<MessageTimes & { readonly node: string }>
    }
  >
}

/** A group of similar events that occurred on one node in close succession. */
export interface HistoryEventGroup {
  /** Time of the first and of the last event. */
  readonly atMs: number
  readonly untilMs: number
  readonly node: string
  readonly kind: string
  readonly level: "info" | "warning" | "error"
  readonly count: number
  /** What happened, for the operator. */
  readonly text: string
  readonly sworm?: string | undefined
  /** The names of a few of the affected processes. */
  readonly names: ReadonlyArray<string>
}

export interface EventHistoryResponse {
  /** The events, newest first. */
  readonly events: ReadonlyArray<HistoryEventGroup>
  /** The nodes whose events may be missing, because they don't respond, or have stopped in the last day. */
  readonly partial: ReadonlyArray<string>
  /** The value of `before` that requests the next page. It is absent on the last page. */
  readonly next?: number | undefined
}
