/** What really happened in a seed with load, as its processes and clients report it. */

/** One attempt of a client. A repetition is another call, with another id. */
export interface Call {
  readonly name: string
  readonly sentMs: number
  /** The name that gets the entry `-id` by a timer or a send of the handler. */
  readonly echo: string | undefined
  runs: number
  /** Absent while it is open, and if its caller has died. `outcome`: "answered", or the reason of the failure. */
  end?: { readonly atMs: number; readonly outcome: string }
}

export interface Restart {
  readonly name: string
  readonly atMs: number
  readonly from: string
  readonly to: string
  /** Whether the node before is dead, or one of the two has stalled or joined since the start before. */
  readonly hasCause: boolean
}

export interface Period {
  readonly fromMs: number
  readonly untilMs: number
}

export class Journal {
  readonly calls: Map<number, Call> = new Map()
  readonly restarts: Array<Restart> = []
  /** The names that a log has reported to be in quarantine. */
  readonly quarantined: Set<string> = new Set()
  /** The last states; absent for a name that gave no answer. */
  readonly entries: Map<string, ReadonlyArray<number>> = new Map()
  /** When the audit asked for them. */
  auditMs = Infinity
  /** For names without snapshots: whether they still have their state. */
  readonly kept: Map<string, boolean> = new Map()
  /** Nodes that the culprit has killed. */
  deaths = 0
  /** The steady part of an overload, and how many answers the processors or the store allow in it. */
  overload: Period & { readonly capacity: number } | undefined
  /** Calls that begin in this time have to be answered, however slowly. */
  slow: Period | undefined
  /** Calls that begin in this time have to be answered quickly. */
  recovered: Period | undefined
}
