/** Everything that the code of a program has done and seen, on all nodes. One counter of ticks orders all of it. */
import { Cause, type Exit } from "effect"
import { type Process, type Registry, type Supervisor, SwormError } from "@sworm/sworm"
import type { StopCause } from "../../../src/process/lifecycle/status.ts"
import { type FaultKind, isOneOf, type Operation, type Program } from "./program.ts"

export const TURNS = ["call", "cast", "timer", "send", "returned", "commit"] as const

export type RunPlace =
  | typeof TURNS[number]
  | "read"
  | "stream"
  | "middleware"
  | "acquire"
  | "init"
  | "run"
  | "beginHandoff"
  | "stop"
  | "singleton"
  | "relay"
  | "client"

export interface Span {
  /** The tick at which it began, which also identifies it. */
  readonly id: number
  /** The tick at which it ended, or `Infinity`. */
  end: number
  readonly startMs: number
  endMs: number
  /** `"failed"` is the program's declared error, and `"error"` any error of Sworm. */
  outcome: "open" | "ok" | "failed" | "error" | "died" | "interrupted" | "killed"
  /** The reason of a `CallError`, or the tag of another error of Sworm. */
  error?: string
  detail?: string
  /** Set for a `CallError`. */
  mayHaveRun?: boolean | undefined
}

export interface ActorState {
  /** The id of the run of `init` that made this state from the args. */
  readonly life: number
  /** The ids of the steps that have changed this state. */
  readonly marks: ReadonlyArray<number>
  /** The version of the state, which each migration raises. */
  readonly version: number
}

/** A state as a response, an element or a view has shown it. `by` is the run or the step that has produced it. */
export interface Shown extends ActorState {
  readonly by: number
}

/** A run is one execution of a handler, a stream, a hook or a client. */
export interface Run extends Span {
  readonly place: RunPlace
  readonly name: string
  readonly node: string
  /** The state at its beginning. */
  readonly state: ActorState
  /** The step that has sent its message or set its timer. */
  readonly cause: Step | undefined
  /** The reason that a `stop` hook or a returned send was given. */
  readonly reason: Process.StopReason | string | undefined
  /** The value of `self.held` at its beginning. */
  readonly held?: unknown
  /** The `self` that the code was given. An instance gets a new one if the previous instance has not closed in time. */
  readonly self?: object
  readonly steps: Array<Step>
  /** The fibers and resources that the run has tied to its scope. */
  readonly holdings: Array<Holding>
  /** When Sworm asked `run` or the singleton to end. Uninterruptible code continues beyond this time. */
  interruptedMs?: number
  /** Set if the run has seen a service of its caller, or has lacked a service of its layer. */
  wrongServices?: "of its caller" | "without those of its layer"
}

/** A fiber or a resource, from its start until its finalizers have ended. */
export interface Holding extends Span {
  /** When the finalizer of a resource began. */
  closingMs?: number
  /** Whether the finalizer of a resource has died. */
  hasDied?: boolean
}

/** A step is one execution of an operation. */
export interface Step extends Span {
  readonly operation: Operation
  readonly run: Run
  /** The name that it concerns. */
  readonly target: string
  /** Whether no turn or stream owns it, as in `run`, or in a fork that has outlived its handler. */
  readonly isLoose: boolean
  readonly isFinalizer: boolean
  /** The runs that it has caused. */
  readonly runs: Array<Run>
  /** The states that it has received, each with the tick of its arrival. */
  readonly received: Array<Shown & { readonly tick: number }>
  /** The entries that a read of the collection has found. */
  entries?: ReadonlyMap<number, number>
  /** Set if a mark has written the memo: the marks that it found there and in the state, and the tick of its report. */
  memo?: { readonly found: ReadonlyArray<number>; readonly state: ReadonlyArray<number>; reportedAt: number }
  /** Set if a `staleMark` has found the `Ref` of an earlier start, and has changed it. */
  isStale?: true
  /** How many entries a `removeRange` has removed. */
  removed?: number
  /** The result of a `count`, or the number of processes to which a cast was sent. */
  count?: number
  indexed?: ReadonlyArray<
    { readonly name: string; readonly key: readonly [life: number, marks: number, lastMark: number] }
  >
  monitored?: Array<Registry.MonitorEvent & { readonly tick: number }>
  /** The node of each name, according to the events of a watch. */
  watched?: Map<string, string>
  /** The stream of a follower without a duration. */
  following?: Span
  /** The ids in the list of timers, right after this step has set or cancelled a timer. */
  listed?: ReadonlyArray<string>
  /** The names in the result of a `multicall`. */
  members?: ReadonlyArray<string>
}

export interface Fault {
  readonly kind: FaultKind
  readonly node: string
  /** The name that a move or a correction concerns. */
  readonly name: string
  readonly sparesNode?: true | undefined
  readonly startMs: number
  endMs: number
  /** How many processes of the crowd a full node has woken, if their timers were not due before the fault. */
  woken?: number
}

/** The time from the start of a node until its program has exited. */
export interface Uptime {
  readonly node: string
  readonly startMs: number
  /** When the node first became ready, or `Infinity`. */
  readyMs: number
  /** When its graceful shutdown began, or `Infinity`. */
  leavingMs: number
  endMs: number
  /** Whether the node died before it had closed. */
  isKilled: boolean
}

/** An event of the supervisor, or a warning in the log. */
export interface Report {
  readonly atMs: number
  readonly node: string
  readonly tag: Supervisor.SupervisorEvent["_tag"] | "Warning"
  /** The name in an event. */
  readonly name?: string | undefined
  readonly text: string
}

/** The conditions that `play.ts` waits for once the faults have stopped. */
export type Expectation =
  | "quiet"
  | "shutdown"
  | "response"
  | "sleep"
  | "balance"
  | "agreement"
  | "watch"
  | "monitor"
  | "follow"
  | "singleton"
  | "expiry"
  | "schedule"
  | "crowd"
  | "cleanup"

export class History {
  readonly program: Program
  readonly runs: Array<Run> = []
  readonly steps = new Map<number, Step>()
  readonly faults: Array<Fault> = []
  readonly uptimes: Array<Uptime> = []
  readonly reports: Array<Report> = []
  /** The rows of `STOP_PLANS` that the engine has used. No rule reads them. */
  readonly stopCauses = new Set<StopCause>()
  readonly expectations: Array<{ readonly kind: Expectation; readonly problem: string | undefined }> = []
  /** The entries of all names after the last calls. */
  finalEntries: ReadonlyArray<Omit<Registry.DurableEntry, "isAsleep">> = []
  /** The tick from which on hooks do nothing, no fault strikes, and only the final checks send messages. */
  calmTick = Infinity
  calmMs = Infinity
  /** When code of the program last began or ended. */
  activeMs = 0
  ticks = 0
  readonly #nowMs: () => number

  constructor(program: Program, nowMs: () => number) {
    this.program = program
    this.#nowMs = nowMs
  }

  get nowMs(): number {
    return this.#nowMs()
  }

  get isCalm(): boolean {
    return this.calmTick < Infinity
  }

  beginSpan(): Span {
    this.activeMs = this.#nowMs()
    return { id: ++this.ticks, end: Infinity, startMs: this.activeMs, endMs: Infinity, outcome: "open" }
  }

  beginRun(
    given: Pick<Run, "place" | "name" | "node" | "state"> & Partial<Pick<Run, "cause" | "reason" | "held" | "self">>
  ): Run {
    const state = { ...given.state, marks: [...given.state.marks] }
    const run: Run = {
      ...this.beginSpan(),
      cause: undefined,
      reason: undefined,
      ...given,
      state,
      steps: [],
      holdings: []
    }
    this.runs.push(run)
    run.cause?.runs.push(run)
    return run
  }

  beginStep(operation: Operation, run: Run, isFinalizer: boolean): Step {
    const isLoose = run.outcome !== "open" || !(isTurn(run) || run.place === "stream")
    const target = operation.target === undefined || operation.target === "self" ? run.name : operation.target
    const step: Step = { ...this.beginSpan(), operation, run, target, isLoose, isFinalizer, runs: [], received: [] }
    this.steps.set(step.id, step)
    run.steps.push(step)
    return step
  }

  beginHolding(run: Run): Holding {
    const holding = this.beginSpan()
    run.holdings.push(holding)
    return holding
  }

  finish(span: Span, exit: Exit.Exit<unknown, unknown> | "killed"): void {
    if (span.outcome !== "open") return
    this.activeMs = this.#nowMs()
    Object.assign(
      span,
      { end: ++this.ticks, endMs: this.activeMs },
      exit === "killed" ? { outcome: exit } : outcomeOf(exit)
    )
  }

  /** Ends the runs and steps of a node that has died. */
  bury(node: string): void {
    for (const run of this.runs.filter((one) => one.node === node)) {
      const followers = run.steps.flatMap(({ following }) => following ?? [])
      for (const span of [...run.steps, ...run.holdings, ...followers, run]) this.finish(span, "killed")
    }
  }

  report(report: Omit<Report, "atMs">): void {
    this.reports.push({ ...report, atMs: this.#nowMs() })
  }
}

export const isTurn = ({ place }: Run): boolean => isOneOf(place, TURNS)

export const hasStaleChange = ({ steps }: Run): boolean => steps.some(({ isStale }) => isStale)

export const outcomeOf = (
  exit: Exit.Exit<unknown, unknown>
): Pick<Span, "outcome" | "error" | "detail" | "mayHaveRun"> => {
  if (exit._tag === "Success") return { outcome: "ok" }
  const defects = exit.cause.reasons.filter(Cause.isDieReason).map(({ defect }) => String(defect))
  if (defects.length > 0) return { outcome: "died", detail: defects.join("; ") }
  if (!Cause.hasFails(exit.cause)) return { outcome: "interrupted" }
  const error = Cause.squash(exit.cause) as { readonly _tag: string; readonly message: string }
  if (error._tag === "Declined") return { outcome: "failed" }
  return {
    outcome: "error",
    error: error instanceof SwormError.CallError ? error.reason : error._tag,
    mayHaveRun: error instanceof SwormError.CallError ? error.mayHaveRun : undefined,
    detail: error.message
  }
}

export const describeSpan = (span: Run | Step): string => {
  const what = "operation" in span
    ? `${span.operation.kind}${span.operation.target ? ` ${span.target}` : ""} in ${span.run.place} #${span.run.id}`
    : `${span.place} ${span.reason ?? ""} of ${span.name} on ${span.node}, life ${span.state.life}` +
      (span.cause ? `, by #${span.cause.id}` : "")
  return `#${span.id} ${what.replace("  ", " ")}: ${span.detail ?? span.outcome}`
}

/** The history as lines of text, in the order of time. */
export const traceOf = ({ faults, reports, runs, steps }: History): ReadonlyArray<string> => {
  const spans = [...runs, ...steps.values()].sort((a, b) => a.id - b.id)
    .filter((span) => !("operation" in span && span.operation.kind === "return"))
  const until = (ms: number): string => `, until ${ms.toFixed()}`
  return [
    ...spans.map((span) =>
      [span.startMs, describeSpan(span) + (span.endMs > span.startMs ? until(span.endMs) : "")] as const
    ),
    ...runs.flatMap(({ holdings, id }) =>
      holdings.map(({ endMs, startMs }) => [startMs, `a fiber or resource of #${id} is open${until(endMs)}`] as const)
    ),
    ...faults.map(({ endMs, kind, node, startMs }) => [startMs, `FAULT ${kind} of ${node}${until(endMs)}`] as const),
    ...reports.map(({ atMs, name = "", node, tag, text }) => [atMs, `${node}: ${tag} ${name} ${text}`] as const)
  ].sort(([a], [b]) => a - b).map(([ms, text]) => `${ms.toFixed()} ${text}`)
}
