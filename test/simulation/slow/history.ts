/** What callers, process code and the log have seen of a slow cluster. The checkers read nothing else. */

/** An append or a read that has returned a list. */
export interface Response {
  readonly node: string
  readonly sinceMs: number
  readonly endedMs: number
  /** The value that an append has added. All values are different. */
  readonly value?: number | undefined
  readonly values: ReadonlyArray<number>
}

/** The start of a handler or of `run`. */
export interface Turn {
  readonly atMs: number
  readonly node: string
  /** Identifies the execution of `init` that has created the instance. */
  readonly instance: number
  readonly epoch: number
}

/** An execution of `run`. It also ends when its node is killed. */
export interface Execution {
  readonly node: string
  readonly sinceMs: number
  endedMs?: number | undefined
}

/** A registrar's request to the previous registrar of a name. */
export interface RegistrarQuery {
  readonly sinceMs: number
  respondedMs?: number | undefined
}

/** An event by which Sworm reports that a state was lost, dropped or unreachable. */
export interface LossReport {
  readonly atMs: number
  readonly node: string
  readonly detail: string
}

/** The history of one list. Each array is in the order of time. */
export class ListHistory {
  readonly name: string
  /** Whether the list has `"eachCall"` snapshots. Other lists survive only moves. */
  readonly hasSnapshots: boolean
  readonly responses: Array<Response> = []
  /** The calls that have failed, although a majority with the list's state had been undisturbed for a failover. */
  readonly needlessFailures: Array<LogLine> = []
  readonly turns: Array<Turn> = []
  readonly executions: Array<Execution> = []
  readonly starts: Array<Start> = []
  readonly registrarQueries: Array<RegistrarQuery> = []
  readonly lossReports: Array<LossReport> = []
  /** The times at which the list's node was killed, or was cut from its store for long enough to lose its lease. */
  readonly nodeLosses: Array<Period> = []
  /** The times at which all nodes that had the acknowledged changes of a list with snapshots had ended. */
  readonly stateLosses: Array<Period> = []
  /** The node of the last turn and the nodes of later starts, except those that have released the list in a move. */
  readonly holders = new Set<string>()
  /** The final call, if it has succeeded. */
  audit: Response | undefined

  constructor(name: string, hasSnapshots: boolean) {
    this.name = name
    this.hasSnapshots = hasSnapshots
  }
}

/** An execution of `init`. */
export interface Start {
  readonly atMs: number
  readonly node: string
  /** Whether the instance has no state to continue from. */
  readonly isEmpty: boolean
  /** Whether the instance has not been reported as started. A failover drops its instance if another node was faster. */
  isUnused?: boolean
}

/** A time in which a node had a fault. */
export interface Period {
  readonly node: string
  readonly sinceMs: number
  readonly untilMs: number
}

/** A time in which the frames from one node to another were dropped. */
export interface Cut {
  readonly from: string
  readonly to: string
  readonly sinceMs: number
  untilMs: number
}

export interface LogLine {
  readonly atMs: number
  readonly text: string
}

export class History {
  readonly isStrict: boolean
  /** Whether only a majority runs the lists, as on gossip by default. */
  readonly keepsMajority: boolean
  readonly lists = new Map<string, ListHistory>()
  readonly stalls: Array<Period> = []
  readonly storeCuts: Array<Period> = []
  readonly cuts: Array<Cut> = []
  /** The number of calls during a cut that had to succeed, because a majority with the state had been undisturbed. */
  owedCallCount = 0
  /** The changes of the cluster and the faults, at their true times. */
  readonly actions: Array<LogLine> = []
  /** What Sworm has logged. */
  readonly log: Array<LogLine> = []
  /** With `keepAll`, the first time at which gossip has declared a living node dead although no partition was planned. */
  partitionedMs = Infinity

  constructor(isStrict: boolean, keepsMajority = false) {
    this.keepsMajority = keepsMajority
    this.isStrict = isStrict
  }
}
