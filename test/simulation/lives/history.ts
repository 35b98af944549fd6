/** What clients and the program's own code have seen. The checkers read nothing else. */
import { Schema } from "effect"
import type { Fault, Request, RequestKind, Setup } from "./plan.ts"

export const Ids = Schema.Array(Schema.Int)

/** The state of a box: the id of the request that has registered it, and the values appended since. */
export const Content = Schema.Struct({ life: Schema.Int, log: Ids })
export type Content = typeof Content.Type

/** The answer of a box. */
export const Seen = Schema.Struct({
  ...Content.fields,
  /** The life that its args name. */
  args: Schema.Int,
  entries: Ids,
  /** The count of its recent values, and the time until its cron timer is due. */
  chores: Schema.optionalKey(Schema.Struct({ recent: Schema.Int, dueInMs: Schema.NullOr(Schema.Number) })),
  /** The ids of its aliases, groups and metadata. */
  marks: Ids
})
export type Seen = typeof Seen.Type

export interface Answer {
  /** `"ok"`, `"no answer"`, the tag or reason of an error, `"Interrupted"` or `"Defect"`. */
  readonly outcome: string
  readonly seen?: Seen
  /** The socket that has answered a ping. */
  readonly socket?: number
  /** Whether the `onLost` of a closed socket has run. Only sockets that replace have one. */
  readonly wasTold?: boolean
  /** The sends that the post office has got. */
  readonly notes?: ReadonlyArray<number>
  /** The node that a `NameTaken` names. */
  readonly holder?: string
  readonly detail?: string
}

export interface Call extends Request, Answer {
  readonly node: string
  readonly fromMs: number
  /** The time of the answer, or else of the node's death, or else `Infinity`. */
  readonly toMs: number
  /** The time at which the caller's node left or died, or `Infinity`. */
  readonly nodeGoneMs: number
  /** Whether it ended before the first fault, or belongs to the audit. */
  readonly isQuiet: boolean
}

interface Event {
  readonly name: string
  readonly node: string
  readonly atMs: number
}

/** A copy has run `stop`, or a temporary one has crashed. The store may still refuse that end. */
export interface Ending extends Event {
  readonly content: Content
  /** The id of the request, or `"run"`. */
  readonly by: number | "run"
}

export interface Firing extends Event {
  readonly setIn: number
  readonly firedIn: number
}

/** A whole index beside the keys of all stored states, after a commit of this name. */
export interface Scan extends Event {
  readonly entries: string
  readonly states: string
}

export interface Injected extends Fault {
  readonly node: string
  readonly atMs: number
}

export interface History {
  readonly setup: Setup
  readonly calls: ReadonlyArray<Call>
  readonly endings: ReadonlyArray<Ending>
  readonly firings: ReadonlyArray<Firing>
  readonly scans?: ReadonlyArray<Scan>
  readonly faults: ReadonlyArray<Injected>
  /** The last attempts of the audit's requests that never got the answer they need. */
  readonly stuck: ReadonlyArray<Call>
}

export interface Finding {
  readonly kind: string
  readonly why: string
  /** The call, the timer or the commit that shows it. */
  readonly at: Call | Firing | Scan
  /** The time of the answer that contradicts it, if that comes later. */
  readonly provenMs?: number
}

const REFUSALS = ["NotRegistered", "NameTaken", "Stopped", "MailboxFull"]

export const isOk = ({ outcome }: Answer): boolean => outcome === "ok"
/** Whether the answer says that the request was not executed. */
export const isRefused = ({ outcome }: Answer): boolean => REFUSALS.includes(outcome)

export const callsOf = ({ calls }: History, ...kinds: ReadonlyArray<RequestKind>): ReadonlyArray<Call> =>
  calls.filter(({ kind }) => kinds.includes(kind))

/** The part of a history that concerns one name. */
export const about = (history: History, name: string): History => {
  const own = <A extends { readonly name: string }>(all: ReadonlyArray<A>) => all.filter((one) => one.name === name)
  const { calls, endings, firings, stuck } = history
  return { ...history, calls: own(calls), endings: own(endings), firings: own(firings), stuck: own(stuck) }
}
