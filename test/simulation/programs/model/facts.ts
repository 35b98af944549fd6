/** The questions that several rules ask about a history: what has overlapped, crashed, ended or been reported. */
import { type History, isTurn, type Report, type Run, type Shown, type Span, type Step } from "../history.ts"
import * as P from "../program.ts"
import * as T from "../timings.ts"
import { Fates } from "./fates.ts"
import { Faults } from "./faults.ts"
import { DISTURBING, extended, intersect, is, isComplete, isStart, lifeOf, overlap, type Period } from "./terms.ts"

/** A defect in these places crashes no process. A send or a returned send is only rolled back, and retried. */
const DIES_WITHOUT_CRASH = ["send", "returned", "middleware", "stream", "read", "singleton", "relay", "client"] as const

export class Facts {
  readonly history: History
  readonly program: P.Program
  readonly runs: ReadonlyArray<Run>
  readonly turns: ReadonlyArray<Run>
  readonly allSteps: ReadonlyArray<Step>
  /** The calls that have got a response from a handler. */
  readonly responses: ReadonlyArray<Step>
  /** The state of each name, as the last calls have found it. */
  readonly finalStates: ReadonlyMap<string, Shown>
  /** The runs that have crashed their process, or have seen it crash or fail to start. */
  readonly crashes: ReadonlyArray<Run>
  readonly faults: Faults
  readonly fates: Fates
  readonly #results = new Map<string, unknown>()

  constructor(history: History) {
    this.history = history
    this.program = history.program
    this.runs = history.runs
    this.turns = history.runs.filter(isTurn)
    this.allSteps = [...history.steps.values()]
    this.responses = this.steps(...P.CALLS, "commit").filter(isComplete)
    const last = this.responses.filter((call) => call.id > history.calmTick && is(call, "call"))
    this.finalStates = new Map(last.map(({ received, target }) => [target, received[0]!]))
    this.crashes = history.runs.filter(({ outcome, place, reason }) =>
      (outcome === "died" && !P.isOneOf(place, DIES_WITHOUT_CRASH)) ||
      (place === "run" && outcome === "failed") ||
      ((place === "init" || place === "acquire") && outcome === "interrupted") ||
      (place === "stop" && (reason === "Crashed" || reason === "Followed"))
    )
    this.faults = new Faults(history)
    this.fates = new Fates(this)
  }

  steps(...kinds: ReadonlyArray<P.OperationKind>): ReadonlyArray<Step> {
    return this.#once(`steps ${kinds}`, () => this.allSteps.filter((step) => is(step, ...kinds)))
  }

  /** Remembers a result that the rules need for each run, since a crash loop makes thousands of runs. */
  #once<A>(key: string, compute: () => A): A {
    if (!this.#results.has(key)) this.#results.set(key, compute())
    return this.#results.get(key) as A
  }

  /** Whether the state that a run began with still exists at the end. */
  survives({ name, state }: Run): boolean {
    return this.finalStates.get(name)?.life === state.life
  }

  // ---- instances and crashes

  hasHad(kinds: ReadonlyArray<P.FaultKind>): boolean {
    return this.history.faults.some(({ kind }) => kinds.includes(kind))
  }

  /** Whether nothing has crashed a process during a period, and no fault has delayed it or made it move. */
  isUndisturbed(name: string, period: Period): boolean {
    return !this.faults.mayFreeze(name, period) && !this.crashesOf(name).some((crash) => intersect(crash, period))
  }

  /** The `stop` hook that has closed the instance of a run. */
  closingOf(run: Run, isCandidate: (hook: Run) => boolean = () => true): Run | undefined {
    // The hook of an instance that has not closed in time can begin after the next instance has started.
    const isOfEarlierInstance = ({ self }: Run): boolean =>
      (isTurn(run) || run.place === "run") && self !== run.self &&
      this.runs.some((earlier) => earlier.id < run.id && earlier.self === self)
    return this.runs.find((hook) =>
      hook.place === "stop" && hook.name === run.name && hook.node === run.node && hook.id >= run.id &&
      this.faults.uptimeOf(hook) === this.faults.uptimeOf(run) && !isOfEarlierInstance(hook) && isCandidate(hook)
    )
  }

  /** Whether the instance that a step belongs to has stopped before the step ended, as with a detached fork. */
  outlivesInstance({ end, endMs, run }: Step): boolean {
    const isOverdue = (code?: Run): boolean => endMs >= (code?.interruptedMs ?? Infinity) + T.closeMsOf(this.program)
    // If the `stop` hook has to wait for `run`, the instance closes at the time limit of `run`, before that hook begins.
    const hook = run.place === "stop" ? run : this.closingOf(run)
    const awaited = hook &&
      this.runs.findLast((one) =>
        one.place === "run" && one.name === hook.name && one.end < hook.id && one.endMs >= hook.startMs
      )
    if (
      run === hook
        ? isOverdue(awaited)
        : isOverdue(run) || (isOverdue(awaited) && run.startMs <= awaited!.interruptedMs!)
    ) {
      return true
    }
    // With a `shutdownTimeout` of zero, only the next start shows that an instance has closed.
    const skipsHook = T.closeMsOf(this.program) === 0
    return this.runs.some(({ id, name, node, place }) =>
      name === run.name && run.id < id && id < end &&
      (place === "stop"
        ? node === run.node
        : place === "init" && run.place !== "acquire" && (skipsHook || node === run.node))
    )
  }

  /** Whether a link may restart a process because of another one. */
  isLinked(beforeTick: number): boolean {
    return this.program.names.length > 1 && this.steps("link").some(({ id }) => id < beforeTick)
  }

  /** The crashes of a name before a tick, and of the names that are linked to it. */
  crashesOf(name: string, beforeTick = Infinity): ReadonlyArray<Run> {
    return this.crashes.filter((crash) =>
      crash.id < beforeTick && (crash.name === name || this.isLinked(Math.min(beforeTick, crash.end)))
    )
  }

  /** The events of a kind about a name. */
  events(name: string, tag: Report["tag"]): ReadonlyArray<Report> {
    return this.history.reports.filter((report) => report.name === name && report.tag === tag)
  }

  /** Whether other code or a link has crashed the instance of a run during a period. */
  crashesDuring(run: Run, period: Period): boolean {
    // Code of an instance can continue after its crash, until the next start.
    const isOwn = (crash: Run): boolean =>
      crash !== run && crash.name === run.name && crash.node === run.node && crash.place !== "stop" &&
      !isStart(crash) &&
      crash.endMs <= period.endMs &&
      !this.runs.some((start) =>
        isStart(start) && start.name === run.name && crash.end < start.id && start.id <= run.id
      )
    const follows = ({ atMs, node }: Report): boolean =>
      node === run.node && this.isLinked(Infinity) && run.startMs <= atMs && atMs <= period.endMs
    return this.crashes.some(isOwn) || this.events(run.name, "Followed").some(follows)
  }

  // ---- ends

  /** The times at which a process has been marked as failed, after more restarts than its limit allows. */
  failuresOf(name: string): ReadonlyArray<number> {
    return this.#once(`failures ${name}`, () => this.#findFailures(name))
  }

  #findFailures(name: string): ReadonlyArray<number> {
    const names = this.isLinked(Infinity) ? this.program.names : [name]
    const restarts = this.runs.filter((run) =>
      names.includes(run.name) && run.place !== "stop" && this.crashes.includes(run)
    )
    const ends = this.program.options.restart === "permanent" ? names.flatMap((one) => this.endsOf(one)) : []
    const exceedsLimit = (atMs: number): boolean =>
      [...restarts, ...ends].filter(({ startMs }) => startMs <= atMs).length > T.maxRestartsOf(this.program)
    return this.events(name, "GivenUp").map(({ atMs }) => atMs).filter(exceedsLimit)
  }

  /** Whether a process without snapshots has failed permanently. */
  hasFailedForGood(name: string, beforeTick: number): boolean {
    // The event follows the close of the instance, so it can come after the errors that the failure causes.
    // A link can likewise be made between a crash and its event.
    const crashes = this.isLinked(beforeTick) ? this.crashes : this.crashesOf(name)
    const hasRestarted = crashes.some(({ id }) => id < beforeTick) || this.program.options.restart === "permanent"
    const hasSnapshots = this.program.durable || this.program.options.snapshot !== undefined
    return !hasSnapshots && hasRestarted && this.failuresOf(name).length > 0
  }

  /** Whether a name can have ended without a command: by its lease, by a failure, or with all nodes that knew it. */
  mayEndByOptions(name: string, beforeTick: number): boolean {
    const { backend, durable, options } = this.program
    const untilMs = this.#msOf(beforeTick)
    return P.leaseOf(this.program, name) !== undefined || this.hasFailedForGood(name, beforeTick) ||
      (options.restart === "temporary" && this.crashesOf(name, beforeTick).length > 0) ||
      (!durable && backend === "gossip" && this.faults.losesAllNodes(untilMs))
  }

  /** An upper bound for the time of a tick. */
  #msOf(tick: number): number {
    return this.allSteps.find(({ id }) => id >= tick)?.startMs ?? Infinity
  }

  /** The steps that have asked for the end of a name, or for a reset of its state. */
  endsOf(name: string, beforeTick = Infinity): ReadonlyArray<Step> {
    return this.steps("stop", "unregister", "reset").filter(({ id, target }) => id < beforeTick && target === name)
  }

  mayEnd(name: string, beforeTick: number): boolean {
    return this.endsOf(name, beforeTick).length > 0 || this.mayEndByOptions(name, beforeTick)
  }

  /** The steps before a tick that can end the life which has begun with a run of `init`. Other ends were over by then. */
  endsOfLife(name: string, life: number, beforeTick = Infinity): ReadonlyArray<Step> {
    return this.endsOf(name, beforeTick).filter((end) =>
      is(end, "stop") ? lifeOf(end) >= life : !isComplete(end) && end.error !== "NotRegistered" || end.end > life
    )
  }

  /** Whether a name may be ending or may have ended during a span, and not only in one of its earlier lives. */
  mayEndDuring(name: string, { end, id, startMs }: Span): boolean {
    const birth = this.runs.findLast((run) =>
      run.name === name && run.id === run.state.life && run.outcome === "ok" && run.id < id &&
      run.endMs + T.promptMs(this.program) < startMs && !this.faults.mayFreeze(name, run)
    )
    return this.endsOfLife(name, birth?.id ?? 0, end).length > 0 || this.mayEndByOptions(name, end)
  }

  /** Whether the first registration of a name may not have been complete when a step began. */
  isUnborn(name: string, { startMs }: Period): boolean {
    const births = this.runs.filter((run) => run.name === name && run.id === run.state.life)
    const [first] = births
    const registering = (birth: Run): Period => extended(birth, T.promptMs(this.program))
    const hasFailedToStart = this.runs.some((run) =>
      run.name === name && isStart(run) && run.outcome !== "ok" && run.id <= (first?.id ?? Infinity)
    )
    return first === undefined || hasFailedToStart || this.faults.during(registering(first), DISTURBING).length > 0 ||
      registering(first).endMs > startMs
  }

  // ---- nesting

  /** The runs that wait for a run, through a chain of requests. */
  callersOf({ cause, place }: Run): ReadonlyArray<Run> {
    return cause !== undefined && P.isOneOf(place, ["call", "stream", "read", "middleware", "relay"])
      ? [cause.run, ...this.callersOf(cause.run)]
      : []
  }

  /** The reentrant calls and streams within a turn or a middleware: those that begin while it waits for a request. */
  nestedIn(turn: Run): ReadonlyArray<Run> {
    if (!this.program.options.reentrant || !(isTurn(turn) || turn.place === "middleware")) return []
    const requests = turn.steps.filter((step) => is(step, ...P.CALLS, "stream", "relay"))
    return this.runs.filter((run) =>
      run.name === turn.name && P.isOneOf(run.place, ["call", "stream"]) && turn.id < run.id && run.id < turn.end &&
      (this.callersOf(run).includes(turn) || requests.some(({ end, id }) => id < run.id && run.id < end))
    )
  }

  /** Whether a request may have come back to a turn and committed a part of it, even one that no handler has seen. */
  mayBeSplit(turn: Run): boolean {
    const comesBack = (request: Step): boolean =>
      request.target === turn.name && request.run.place !== "client" && request.id > turn.id && overlap(request, turn)
    return this.program.options.reentrant === true &&
      (this.nestedIn(turn).length > 0 || this.steps(...P.CALLS, "stream").some(comesBack))
  }

  /** Whether a fork has made a change during the middleware of a nested call, and that call was then rolled back. */
  isUndoneWithMiddleware(change: Step): boolean {
    return this.program.options.reentrant === true && !change.isLoose &&
      this.runs.some((run) =>
        run.place === "middleware" && run.name === change.run.name && run.id > change.run.id && overlap(run, change) &&
        !run.cause!.runs.every(isComplete)
      )
  }

  /** Whether the rollback of a nested call may have failed a turn: by a change in place, or by removing the change of a fork. */
  mayFailWithNested(turn: Run): boolean {
    const changes = turn.steps.filter((step) =>
      is(step, ...P.MARKS, ...P.ENTRY_WRITES, ...P.TIMER_CHANGES, "send", "stop")
    )
    const mutates = ({ steps }: Run): boolean => steps.some((step) => is(step, "mutate"))
    // A turn begins with its middleware.
    const failsInMiddleware = this.runs.some((run) =>
      run.place === "middleware" && run.cause === turn.cause &&
      this.nestedIn(run).some((nested) => !isComplete(nested) && mutates(nested))
    )
    return failsInMiddleware || changes.some((change) => this.isUndoneWithMiddleware(change)) ||
      this.nestedIn(turn).some((nested) =>
        (!isComplete(nested) || this.mayFailWithNested(nested)) &&
        (mutates(nested) || changes.some((change) => overlap(change, nested)))
      )
  }

  /** Whether an earlier call with the key of this request was cut short after a nested call or a stream could commit a part of it. */
  repeatsHalfDone(request: Step): boolean {
    const meetsStream = (turn: Run): boolean =>
      this.runs.some((run) => run.place === "stream" && run.name === turn.name && overlap(run, turn))
    return is(request, "keyedCall") &&
      this.turns.some((turn) =>
        turn.name === request.target && turn.id < request.end && turn.cause!.operation.key === request.operation.key &&
        turn.cause!.outcome !== "ok" && (this.mayBeSplit(turn) || meetsStream(turn))
      )
  }

  // ---- reports

  /** Whether an event or a log line since a time names a process and matches a pattern. A line with a count stands for all names. */
  isReported(name: string, sinceMs: number, pattern: RegExp): boolean {
    const concerns = (report: Report): boolean =>
      report.name === undefined
        ? report.text.includes(`"${name}"`) || /and \d+ more/.test(report.text)
        : report.name === name
    return this.history.reports.some((report) =>
      report.atMs >= sinceMs && concerns(report) && pattern.test(`${report.tag} ${report.text}`)
    )
  }
}
