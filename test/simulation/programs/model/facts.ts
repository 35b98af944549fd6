/** The questions that several rules ask about a history: what has overlapped, crashed, ended or been reported. */
import {
  type Fault,
  type History,
  isTurn,
  type Report,
  type Run,
  type Shown,
  type Span,
  type Step
} from "../history.ts"
import * as P from "../program.ts"
import { Fates } from "./fates.ts"
import { is, isComplete, overlap, ROUGH, STOPPING } from "./terms.ts"

/** A change or a response may still be under way this long after its code has ended. */
const IN_FLIGHT_MS = 3000
/** The cluster may take this long to recover from a fault. */
const RECOVERY_MS = 45_000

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
  readonly fates: Fates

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
      (outcome === "died" && place !== "middleware") || (place === "run" && outcome === "failed") ||
      ((place === "init" || place === "acquire") && outcome === "interrupted") ||
      (place === "stop" && (reason === "Crashed" || reason === "Followed"))
    )
    this.fates = new Fates(this)
  }

  steps(...kinds: ReadonlyArray<P.OperationKind>): ReadonlyArray<Step> {
    return this.allSteps.filter((step) => is(step, ...kinds))
  }

  /** Whether the state that a run began with still exists at the end. */
  survives({ name, state }: Run): boolean {
    return this.finalStates.get(name)?.life === state.life
  }

  // ---- faults and crashes

  faultsNear({ endMs, startMs }: Pick<Span, "startMs" | "endMs">): ReadonlyArray<Fault> {
    return this.history.faults.filter((fault) =>
      fault.startMs < endMs + IN_FLIGHT_MS && startMs < fault.endMs + RECOVERY_MS
    )
  }

  isNear(span: Pick<Span, "startMs" | "endMs">, kinds: ReadonlyArray<P.FaultKind>): boolean {
    return this.faultsNear(span).some(({ kind }) => kinds.includes(kind))
  }

  /** Whether no fault has struck, and no process has crashed. */
  get isUneventful(): boolean {
    return this.history.faults.length === 0 && this.crashes.length === 0
  }

  hasHad(kinds: ReadonlyArray<P.FaultKind>): boolean {
    return this.history.faults.some(({ kind }) => kinds.includes(kind))
  }

  /** Whether the program has asked to drop a state with each move, and a fault may have caused a move. */
  get dropsOnMove(): boolean {
    return !this.program.durable && this.program.options.handoff === false && this.history.faults.length > 0
  }

  /** Whether the instance that a step belongs to has stopped before the step ended, as with a detached fork. */
  outlivesInstance({ end, run }: Step): boolean {
    return this.runs.some(({ id, name, place }) => place === "stop" && name === run.name && run.id < id && id < end)
  }

  /** Whether a link may restart a process because of another one. */
  isLinked(beforeTick: number): boolean {
    return this.program.names.length > 1 && this.steps("link").some(({ id }) => id < beforeTick)
  }

  /** The crashes of a name before a tick, and of the names that are linked to it. */
  crashesOf(name: string, beforeTick = Infinity): ReadonlyArray<Run> {
    return this.crashes.filter((crash) => crash.id < beforeTick && (crash.name === name || this.isLinked(beforeTick)))
  }

  /** Whether other code has crashed the process of a run, between the start of the run and shortly after `until`. */
  isNearCrash(run: Run, until: Span = run): boolean {
    return this.crashesOf(run.name).some((crash) => {
      const atMs = crash.place === "stop" ? crash.startMs : crash.endMs
      return crash !== run && crash.endMs > run.startMs - 500 && atMs < until.endMs + IN_FLIGHT_MS
    })
  }

  // ---- ends

  /** Whether the program's options can end a name without a command: by its lease, or after a crash or the loss of a node. */
  mayEndByOptions(name: string, beforeTick: number): boolean {
    const { durable, options } = this.program
    const hasCrashed = this.crashesOf(name, beforeTick).length > 0
    return P.leaseOf(this.program, name) !== undefined ||
      (options.restart === "temporary" && (hasCrashed || this.hasHad(ROUGH))) ||
      (!durable && (hasCrashed || this.hasHad([...ROUGH, "restartAll"]) || this.history.faults.length > 1))
  }

  /** The steps that have asked for the end of a name. */
  endsOf(name: string, beforeTick = Infinity): ReadonlyArray<Step> {
    return this.steps("stop", "unregister").filter(({ id, target }) => id < beforeTick && target === name)
  }

  mayEnd(name: string, beforeTick: number): boolean {
    return this.endsOf(name, beforeTick).length > 0 || this.mayEndByOptions(name, beforeTick)
  }

  /** Whether the first registration of a name may not have been complete when a step began. */
  isUnborn(name: string, { startMs }: Span): boolean {
    const start = this.runs.find((run) => run.place === "init" && run.name === name)
    return start?.outcome !== "ok" || start.endMs > startMs - 2000 || this.isNear(start, [...ROUGH, ...STOPPING]) ||
      this.runs.some((run) =>
        run.name === name && run.id === run.state.life && run !== start && run.endMs > startMs - 2000
      )
  }

  // ---- nesting

  /** The runs that wait for a run, through a chain of requests. */
  callersOf({ cause, place }: Run): ReadonlyArray<Run> {
    return cause !== undefined && P.isOneOf(place, ["call", "stream", "read", "middleware"])
      ? [cause.run, ...this.callersOf(cause.run)]
      : []
  }

  /** The reentrant calls and streams within a turn or a middleware: those that begin while it waits for a request. */
  nestedIn(turn: Run): ReadonlyArray<Run> {
    if (!this.program.options.reentrant || !(isTurn(turn) || turn.place === "middleware")) return []
    const requests = turn.steps.filter((step) => is(step, ...P.CALLS, "stream"))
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

  /** Whether an event or a warning about a name has come since a time. A warning that stands for several counts for all names. */
  isReported(name: string, sinceMs: number, pattern: RegExp): boolean {
    const concerns = (report: Report): boolean =>
      report.name === undefined
        ? report.text.includes(`"${name}"`) || /more like this|processes could not be handed over/.test(report.text)
        : report.name === name
    return this.history.reports.some((report) =>
      report.atMs >= sinceMs && concerns(report) && pattern.test(`${report.tag} ${report.text}`)
    )
  }
}
