/** A generated program is plain data: a setup, and trees of operations that one process type and its clients interpret. */
import type { Process } from "@sworm/sworm"

/** `mark` appends a unique number to the state, and `mutate` does the same in place. */
export const MARKS = ["mark", "mutate"] as const
export const ENTRY_WRITES = ["put", "remove", "removeRange", "clear"] as const
export const ENTRY_READS = ["list", "get", "count"] as const
export const TIMER_SETS = ["after", "every", "cron"] as const
export const TIMER_CHANGES = [...TIMER_SETS, "cancel"] as const
/** Calls of a plain message, and of one with an annotation, a key or a middleware. */
export const CALLS = ["call", "uninterruptibleCall", "keyedCall", "guardedCall", "read"] as const
export const MESSAGES = [...CALLS, "cast", "publish", "stream"] as const
export const NAMING = [
  "join",
  "leave",
  "setMetadata",
  "alias",
  "unalias",
  "putMeta",
  "link",
  "unlink",
  "renew"
] as const
export const OBSERVERS = ["follow", "monitor", "watch", "inspect", "query"] as const
export const CONTROL_FLOW = ["timeout", "race", "both", "ensuring", "uninterruptible", "fork"] as const

export type OperationKind =
  | (typeof MARKS | typeof ENTRY_WRITES | typeof ENTRY_READS | typeof TIMER_CHANGES | typeof MESSAGES)[number]
  | (typeof NAMING | typeof OBSERVERS | typeof CONTROL_FLOW)[number]
  | "send"
  | "commit"
  /** Changes the `Ref` that `self.state` was in an earlier start, if there is one. Only calls, casts and commits do this. */
  | "staleMark"
  | "emit"
  | "sleep"
  | "fail"
  | "die"
  | "interrupt"
  | "stop"
  | "unregister"
  | "reset"
  | "adopt"
  | "multicall"
  /** Calls a process of a second sworm, whose handler can call back. */
  | "relay"
  /** Acquires a resource in the scope of the running code. Its body is the finalizer. */
  | "resource"
  /** Waits until the code is interrupted. */
  | "wait"
  /** Uses an outside service until the code is interrupted, and dies when its node can't reach that service. */
  | "poll"
  | "fault"
  /** Never generated: the interpreter records it at the end of each turn, where it stands for the commit. */
  | "return"

export const DEPLOYS = ["deploySchedule", "deployIndex", "deployVersion"] as const

/** The memory of one node is full, or that of all nodes. */
export const FULL_MEMORY = ["fullNode", "fullAll"] as const

export const FAULTS = [
  "move",
  /** A move to a healthy node that is cordoned. */
  "rejectedMove",
  /** `init` and `acquire` fail on one node. Unless that node holds the process, the fault begins with a move to that node. */
  "failingInit",
  /** An operator replaces the stored state with an equal state. */
  "correction",
  "addNode",
  "restartNode",
  "restartAll",
  "kill",
  "killAll",
  "databaseOutage",
  "serviceOutage",
  /** One node can't reach the other nodes. */
  "partition",
  /** One node reaches nothing: no other node, no database and no outside service. */
  "offline",
  "stall",
  "lostWrites",
  ...FULL_MEMORY,
  ...DEPLOYS
] as const

export type FaultKind = typeof FAULTS[number]

export interface FaultPlan {
  readonly kind: FaultKind
  readonly forMs: number
  /** Strikes the node that runs the operation. Otherwise, the fault strikes the node that last started the target. */
  readonly isLocal?: true | undefined
  /** The operation does nothing until another fault has begun. */
  readonly isSecond?: true | undefined
  /** The node of a database outage is the only one that still reaches the database. */
  readonly sparesNode?: true | undefined
}

export interface Operation {
  readonly kind: OperationKind
  /** The name that the operation concerns, or `"self"`. */
  readonly target?: string | undefined
  /** Selects an entry, a timer, a group, an alias or an idempotency key. */
  readonly key?: number | undefined
  /** A delay, a duration or a timeout. A follower without a duration stays until its node stops. */
  readonly ms?: number | undefined
  /** How often `die` or `interrupt` strikes or a timer repeats, how many elements a reader takes, or how many keys a range has. */
  readonly count?: number | undefined
  /**
   * How a stream produces, a fiber is forked, a send starts its receiver, an adoption takes its name, a timer fails, or
   * the finalizer of a resource ends.
   */
  readonly variant?:
    | "pull"
    | "push"
    | "scoped"
    | "child"
    | "detached"
    | "start"
    | "replace"
    | "callError"
    | "dies"
    | undefined
  readonly fault?: FaultPlan | undefined
  /** The handler of a message or a timer, or the code within a combinator. */
  readonly body?: Script | undefined
  /** The second branch, the finalizer, the middleware, or the handler `returned` of a send. */
  readonly also?: Script | undefined
}

export type Script = ReadonlyArray<Operation>

/** Code other than a handler. It runs `times` times for each name. */
export interface Hook {
  readonly place: "acquire" | "init" | "run" | "beginHandoff" | "stop" | "singleton"
  /** Restricts `stop` to one reason. */
  readonly reason?: Process.StopReason | undefined
  readonly times: number
  /** The number of earlier runs, in which the hook does nothing. */
  readonly skips?: number | undefined
  readonly body: Script
}

export interface Client {
  /** The position of its node among those that are ready. */
  readonly node: number
  readonly atMs: number
  readonly body: Script
}

/** The options of the process type, the sworm and the registrations, as data. Durations are in ms. */
export interface Options {
  readonly restart?: Process.Restart
  readonly restartLimit?: { readonly max: number; readonly within: number }
  readonly startTimeout?: number
  readonly mailboxCapacity?: number
  readonly handoff?: false
  readonly shutdownTimeout?: number | "brutal" | "infinite"
  readonly idleTimeout?: number
  /** Where the options above are set. Default: on the process type. */
  readonly setOn?: "sworm" | "registration"
  readonly backoff?: number
  readonly reentrant?: true
  readonly rememberKeys?: number
  readonly snapshot?: { readonly every: "call" | number; readonly replicas?: number; readonly groupCommit?: true }
  readonly placement?: "quorum" | "keepMajority" | "keepOldest" | "downAll" | "leastLoaded" | "firstNode"
  /** Whether `Placement.keepAll` wraps the placements of the singleton and, unless that has a quorum, of the sworm. */
  readonly keepAll?: true
  readonly redistribution?: "passive"
  readonly maxChildren?: number
  readonly maxResident?: number
  /** The lease of the last name. */
  readonly lease?: number
  /** Whether calls register their names. Otherwise the names are registered once, before the clients begin. */
  readonly ensure?: true
  readonly index?: true
  /** The evidence on which a strict backend ends the lease of a dead node early. */
  readonly eviction?: "proof" | "suspicion"
  /** Whether the second sworm closes before or after the first one. Default: concurrently. */
  readonly helpersClose?: "first" | "last"
}

export interface Program {
  /** The seed of the world's delays and schedules. */
  readonly seed: number
  readonly backend: "alone" | "strict" | "gossip"
  readonly durable: boolean
  readonly nodes: number
  /** The longest time that a request takes to the database, or its response back. */
  readonly storeMs: number
  /** How far the clock of each of the first nodes is ahead. */
  readonly clocksAheadMs?: ReadonlyArray<number>
  readonly names: ReadonlyArray<string>
  readonly options: Options
  readonly hooks: ReadonlyArray<Hook>
  readonly clients: ReadonlyArray<Client>
}

/** The name that clients adopt. */
export const ADOPTED = "connection"
/** The name of the only process of the second sworm. */
export const HELPER = "helper"
/** The name under which the history records the singleton. */
export const SINGLETON = "singleton"
/** The keys of the collection. */
export const ENTRY_KEYS = [0, 1, 2, 3] as const
/** With this idle timeout no process sleeps, so the final kill finds the changes that only a sleep would store. */
export const NEVER_MS = 86_400_000

export const isOneOf = <A>(value: A, list: ReadonlyArray<NoInfer<A>>): boolean => list.includes(value)

/** Drops the option `snapshot` if the program is durable, and the option asks for a period or for replicas. */
export const withOptionsOfKind = <A extends Pick<Program, "durable" | "options">>(program: A): A => {
  const { snapshot, ...options } = program.options
  return program.durable && snapshot?.groupCommit !== true ? { ...program, options } : program
}

/** The number of nodes that the placement `"quorum"` needs. */
export const QUORUM = 2

/** Whether the placement of the program stops one side of a network partition. */
export const hasQuorum = ({ options }: Program): boolean =>
  isOneOf(options.placement, ["quorum", "keepMajority", "keepOldest", "downAll"])

/** Whether a process, or the singleton, runs only on the side of the majority although no placement says so. */
export const hasDefaultMajority = (program: Program, name?: string): boolean => {
  const { backend, durable, options: { keepAll, snapshot } } = program
  if (backend !== "gossip" || keepAll || name === HELPER) return false
  return name === SINGLETON || (!hasQuorum(program) && !durable && snapshot?.every === "call")
}

/** Lets all sides of a partition run a program. Returns the same object if the program has no default majority. */
export const withKeepAll = (program: Program): Program =>
  hasDefaultMajority(program, hasHook(program, "singleton") ? SINGLETON : undefined)
    ? { ...program, options: { ...program.options, keepAll: true } }
    : program

export const leaseOf = ({ names, options }: Program, name: string): number | undefined =>
  name === names.at(-1) ? options.lease : undefined

export const operationsOf = ({ clients, hooks }: Program): ReadonlyArray<Operation> => {
  const within = (script: Script = []): Script =>
    script.flatMap((one) => [one, ...within(one.body), ...within(one.also)])
  return [...hooks, ...clients].flatMap(({ body }) => within(body))
}

export const hasOperation = (program: Program, kind: OperationKind): boolean =>
  operationsOf(program).some((operation) => operation.kind === kind)

export const hasHook = ({ hooks }: Program, place: Hook["place"]): boolean => hooks.some((hook) => hook.place === place)

/** Whether only an interruption ends an operation. */
export const isEndless = ({ body = [], kind }: Operation): boolean =>
  kind === "poll" || kind === "wait" || (kind === "ensuring" && body.some(isEndless))

export const hasFault = (program: Program, kind: FaultKind): boolean =>
  operationsOf(program).some(({ fault }) => fault?.kind === kind)
