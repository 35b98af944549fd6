/** JSON bodies that the endpoints return, and that the command and the page read. Earlier releases lack optional fields. */
import type { Difference, Member } from "../../src/Membership.ts"
import type { Parts } from "../../src/services/inspection/callTimes.ts"
import type { ExecutionDetails, ExecutionEntry } from "../workflow/Executions.ts"
import type { TimelinePage } from "../workflow/timelineSchema.ts"
import type { StatusCounts } from "./executionTally.ts"
import type { Finding } from "./finding.ts"

export interface MembersResponse {
  /** Id of the node that responds. */
  readonly self: string
  readonly members: ReadonlyArray<Member>
  /** Ids of dead members that have been replaced by other nodes. */
  readonly replaced?: ReadonlyArray<string>
  /** The number of names on each node. */
  readonly names: Readonly<Record<string, number>>
  readonly differences: ReadonlyArray<Difference>
}

export type SwormsResponse = ReadonlyArray<{
  readonly sworm: string
  /** The number of names that nodes know. */
  readonly names: number
  /** The number of further names that are asleep; missing until they have been counted. */
  readonly asleep?: number | undefined
  /** Whether a store keeps its names, so that `/stored` lists more of them. */
  readonly isStored?: true | undefined
}>

export interface NamesResponse {
  readonly names: ReadonlyArray<{ readonly name: string; readonly node: string; readonly type?: string | undefined }>
  /** Offset of the next page; missing after the last one. */
  readonly next?: number | undefined
}

export interface FindResponse {
  /** The best matches first: equal names, names that begin with the text, names that contain it. */
  readonly names: ReadonlyArray<{
    readonly sworm: string
    readonly name: string
    readonly node: string
    readonly type?: string | undefined
  }>
  /** Number of names that match; 1,000 if there are more. */
  readonly matches: number
  /** Whether only a part of the names was searched. */
  readonly isPartial: boolean
}

export interface StoredResponse {
  readonly names: ReadonlyArray<{
    readonly name: string
    readonly type?: string | undefined
    /** Whether no node runs it: its next message wakes it. */
    readonly isAsleep: boolean
    readonly groups: ReadonlyArray<string>
    readonly aliases: ReadonlyArray<string>
    readonly metadata?: unknown
  }>
  /** With `count=true`: the number of matching names up to `next`, which are not listed then. */
  readonly count?: number | undefined
  /** The name after which the next page begins; missing after the last one. */
  readonly next?: string | undefined
}

export interface ExecutionsResponse {
  readonly executions: ReadonlyArray<ExecutionEntry>
  /** The id after which the next page begins; missing after the last one. */
  readonly next?: string | undefined
}

export type ExecutionResponse = ExecutionDetails

export interface NewestResponse {
  readonly counts: StatusCounts
  /** Whether a scan has ended, and why it waits. */
  readonly isComplete: boolean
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

/** Columns of equal length, oldest first; `null` where nothing is known. */
export interface Series {
  /** Calls that processes have handled, per second. */
  readonly calls: ReadonlyArray<number | null>
  /** Those that failed, per second. Errors that a message declares are regular responses. */
  readonly errors: ReadonlyArray<number | null>
  /** Percentiles of the time from a call's arrival to its answer, in ms. */
  readonly p50: ReadonlyArray<number | null>
  readonly p99: ReadonlyArray<number | null>
  readonly processes: ReadonlyArray<number | null>
  /** Processes that came from other nodes or went there, per second. */
  readonly moves: ReadonlyArray<number | null>
  /** Memory of the program, in bytes. */
  readonly memory: ReadonlyArray<number | null>
  /** The longest time in which the event loop was blocked, in ms. */
  readonly lag: ReadonlyArray<number | null>
}

export interface ClusterHealth {
  readonly level: "ok" | "warning" | "critical"
  /** One line for the operator. */
  readonly text: string
  /** Findings of `/doctor` that need attention, the most important first. */
  readonly findings: ReadonlyArray<Finding>
}

export interface OverviewNode {
  readonly node: string
  readonly status: string
  readonly cordoned: boolean
  readonly names: number
  /** Whether it doesn't respond, or runs an earlier release. */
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
  readonly nodes: ReadonlyArray<OverviewNode>
}

/** Times of the calls with one message, in ms. */
export interface MessageTimes {
  readonly calls: number
  readonly errors: number
  readonly mean: number
  readonly p99: number
  /** The parts of `mean`. */
  readonly parts: Parts
  /** The part that takes most. */
  readonly mostly: keyof Parts
}

export interface MessagesResponse {
  readonly minutes: number
  /** Nodes whose calls are missing: they don't respond, or run an earlier release. */
  readonly silent: ReadonlyArray<string>
  /** Those that took most time first. */
  readonly messages: ReadonlyArray<
    MessageTimes & {
      readonly sworm: string
      readonly type: string
      readonly message: string
      readonly nodes: ReadonlyArray<MessageTimes & { readonly node: string }>
    }
  >
}

/** Alike events of one node that followed each other. */
export interface HappenedEvent {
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
  /** Some of the processes. */
  readonly names: ReadonlyArray<string>
}

export interface HappenedResponse {
  /** The newest first. */
  readonly events: ReadonlyArray<HappenedEvent>
  /** Value of `before` for the next page; missing after the last one. */
  readonly next?: number | undefined
}
