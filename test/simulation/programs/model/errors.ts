/** The rules for errors, interruptions and defects. Each needs a cause, and the allowances list the possible causes. */
import { hasStaleChange, type History, isTurn, type Run, type Span, type Step } from "../history.ts"
import { ON_PURPOSE } from "../interpreter.ts"
import * as P from "../program.ts"
import * as T from "../timings.ts"
import type { Facts } from "./facts.ts"
import { Faults } from "./faults.ts"
import { type Allowance, each, type Quotation, type Rule } from "./rule.ts"
import {
  DISTURBING,
  extended,
  intersect,
  is,
  isComplete,
  isStart,
  lengthOf,
  overlap,
  ROUGH,
  STOPPING
} from "./terms.ts"
import {
  holdsMailbox,
  holdsUpSendOfTarget,
  isBackingOff,
  longestIdleMs,
  needlessWaitMs,
  NO_ROOM,
  OWN_NAME_IN_HOOK,
  QUICK,
  receiversOf,
  RETRIED_SEND,
  RETRIED_START,
  UNDETECTED_CYCLE,
  unregistersOwnSender
} from "./waits.ts"

export const REQUESTS = [...P.CALLS, "stream", "commit"] as const

const TIMEOUTS = ["Timeout", "Unavailable"]
const CUT_OFF = ["Stopped", "OutcomeUnknown"]
const UNREACHED = [...TIMEOUTS, ...CUT_OFF, "IndexUnavailable"]

/** An allowance for some errors of a request. */
const cause = (
  id: string,
  errors: ReadonlyArray<string>,
  cites: Quotation,
  applies: Allowance<Step>["applies"]
): Allowance<Step> => ({ id, cites, applies: (step, facts) => errors.includes(step.error!) && applies(step, facts) })

/** Streams and commits belong to one instance. */
const belongsToInstance = (request: Step): boolean => is(request, "stream", "commit")

const startsOf = ({ id, end, target }: Step, { runs }: Facts): ReadonlyArray<Run> =>
  runs.filter((run) => run.name === target && isStart(run) && run.id < end && run.end > id)

/** Whether a request has lasted as long as its timeout. */
const hasReachedLimit = (request: Step, { program }: Facts): boolean => {
  const defaultMs = is(request, ...REQUESTS, "multicall", "relay") ? T.CALL_TIMEOUT_MS : T.CHANGE_TIMEOUT_MS
  const ownMs = is(request, "stream") ? undefined : request.operation.ms
  return lengthOf(request) + T.roundTripMs(program) >= (ownMs ?? defaultMs)
}

/** Whether the target of a request is itself waiting for a request. */
const isTargetWaiting = (request: Step, { allSteps }: Facts): boolean =>
  allSteps.some((step) =>
    step.run.name === request.target && step.run.place !== "client" && is(step, ...REQUESTS, "relay") &&
    overlap(step, request)
  )

/** Whether the user's code has kept a request waiting, apart from the short times that Sworm needs in between. */
const waitsForCode = (request: Step, facts: Facts): boolean => {
  const { end, runs, target } = request
  if (!is(request, ...REQUESTS, "unregister", "reset")) {
    return needlessWaitMs(request, facts) < T.promptMs(facts.program)
  }
  const names = facts.mayEnd(target, end) ? receiversOf(target, end, facts) : [target]
  const blocks = (run: Run): boolean => runs.includes(run) || !P.isOneOf(run.place, ["run", "read", "stream"])
  return longestIdleMs(names, request, facts, blocks) < T.promptMs(facts.program)
}

/** The timers whose messages can have been in the mailbox of a request's target. */
const dueTimersAt = (request: Step, facts: Facts): ReadonlyArray<Step> =>
  facts.steps("after").filter(({ endMs, operation, runs, target }) =>
    target === request.target && endMs + operation.ms! <= request.endMs && runs.some(({ id }) => id > request.id)
  )

const ERROR_CAUSES: ReadonlyArray<Allowance<Step>> = [
  cause(
    "name has ended",
    ["NotRegistered", "Unregistered", "StartFailed", ...CUT_OFF],
    ["process-reference", "If the process is deleted, queued messages fail with Stopped."],
    (request, facts) => facts.mayEndDuring(request.target, request)
  ),
  cause(
    "name is not registered yet",
    ["NotRegistered"],
    ["troubleshooting", "No process has this name."],
    (request, facts) => facts.isUnborn(request.target, request)
  ),
  cause(
    "node has formed its own cluster",
    ["NotRegistered"],
    ["cluster-reference", "Clusters that formed separately merge in the same way."],
    ({ run }, { faults }) => faults.hasStartedAlone(run)
  ),
  cause(
    "circular call",
    ["Reentrant"],
    ["calls", "Sworm detects the cycle, and fails B's call with Reentrant."],
    (request, facts) => request.run.place !== "client" && isTargetWaiting(request, facts)
  ),
  cause(
    "full mailbox",
    ["MailboxFull"],
    ["troubleshooting", "The process has too many queued messages"],
    (request, facts) =>
      facts.program.options.mailboxCapacity !== undefined &&
      (!facts.isUndisturbed(request.target, request) ||
        facts.runs.some((run) =>
          run.name === request.target && run.place !== "client" && run.id < request.end &&
          run.endMs >= request.startMs - T.promptMs(facts.program)
        ) ||
        facts.runs.some(({ cause, id, name, place }) =>
          place === "cast" && name === request.target && cause!.id < request.end && id > request.id
        ) ||
        dueTimersAt(request, facts).length >= facts.program.options.mailboxCapacity ||
        facts.allSteps.some((other) =>
          other !== request && other.target === request.target && is(other, ...REQUESTS) && overlap(other, request)
        ))
  ),
  cause(
    "overloaded mailbox",
    ["MailboxFull"],
    ["operate", "it accepts a call only if the handler can start within a quarter of the call's timeout."],
    (request, facts) => {
      // A process estimates the wait in its mailbox from its earlier turns, and from the restarts between them.
      const earlier = facts.runs.filter((run) =>
        run.name === request.target && run.id < request.end && holdsMailbox(run)
      )
      const busyMs = earlier.reduce((sum, run) => sum + lengthOf(run) + T.commitMs(facts.program), 0)
      return busyMs > T.admissionMs(request.operation.ms ?? T.CALL_TIMEOUT_MS)
    }
  ),
  cause(
    "stream on a full node",
    ["MailboxFull"],
    [
      "cluster-reference",
      "a node rejects new streams, followers of views and WebSockets of Web.layer with Overloaded"
    ],
    (request, { faults }) =>
      is(request, "stream") &&
      [request.run.node, ...faults.nodesOf(request.target, request)].some((node) => faults.isFull(node, request))
  ),
  cause(
    "registration finds no room",
    ["TooManyProcesses"],
    ["operate", "If all nodes are full, register fails with a TooManyProcesses error"],
    (request, { faults }) => faults.lacksRoom(request)
  ),
  cause(NO_ROOM.id, TIMEOUTS, NO_ROOM.cites, NO_ROOM.applies),
  cause(
    "turn has changed an old Ref",
    ["Encoding"],
    ["process-reference", "A turn that changes the old Ref is rolled back, and fails with Encoding."],
    ({ runs }) => runs.some(hasStaleChange)
  ),
  cause(
    "start has failed",
    ["StartFailed", "Crashed", ...CUT_OFF],
    ["options", "How long init may take."],
    (request, facts) => startsOf(request, facts).some(({ outcome }) => outcome !== "ok")
  ),
  cause(
    "handler has died",
    ["Crashed"],
    ["troubleshooting", "The handler died."],
    ({ runs }) => runs.some((run) => !isComplete(run))
  ),
  cause(
    "process pauses",
    ["Crashed"],
    ["supervisor", "During the pause, calls fail immediately with Crashed."],
    (request, facts) =>
      facts.failuresOf(request.target).some((atMs) =>
        intersect({ startMs: atMs, endMs: atMs + T.MAX_PAUSE_MS }, request)
      )
  ),
  cause(
    "process has crashed during the handler",
    ["Crashed", "OutcomeUnknown", "Timeout"],
    ["troubleshooting", "The process was lost during the call."],
    (request, facts) =>
      request.runs.some((run) =>
        (!isComplete(run) && request.error !== "Timeout") || facts.crashesDuring(run, { ...run, endMs: request.endMs })
      )
  ),
  cause(
    "instance of a stream or a commit has closed",
    CUT_OFF,
    ["guarantees", "It doesn't survive a crash or a move."],
    (request, facts) =>
      belongsToInstance(request) &&
      (facts.faults.mayFreeze(request.target, request) || (is(request, "commit") && request.isLoose) ||
        facts.runs.some((run) =>
          run.name === request.target && run.place !== "client" && overlap(run, request) && run.outcome !== "ok"
        ) ||
        request.runs.some((run) => facts.crashesDuring(run, request)))
  ),
  cause(
    "waits for the user's code",
    TIMEOUTS,
    ["troubleshooting", "No response arrived in time."],
    (request, facts) => hasReachedLimit(request, facts) && waitsForCode(request, facts)
  ),
  cause(
    "handler was interrupted",
    ["Timeout"],
    ["guarantees", "A handler that is interrupted commits nothing."],
    ({ runs }) => runs.some(({ outcome }) => outcome === "interrupted")
  ),
  cause(
    "deletion would wait for its caller",
    ["Unavailable"],
    ["process-reference", "The same happens if a send of the worker is queued behind the calling handler"],
    holdsUpSendOfTarget
  ),
  cause(
    "commit or shutdown waits for the user's code",
    ["OutcomeUnknown"],
    ["processes", "Like a call, it can fail with a CallError"],
    (request, facts) =>
      (is(request, "commit") || facts.faults.onProcess(request.target, request, STOPPING).length > 0) &&
      waitsForCode(request, facts)
  ),
  cause(
    "restart is delayed",
    [...TIMEOUTS, "MailboxFull"],
    ["supervisor", "While a process waits to restart, calls to it wait until their timeout."],
    (request, facts) => isBackingOff(request.target, request, facts)
  ),
  cause(
    "handler is partly committed",
    ["OutcomeUnknown"],
    ["process-reference", "a retry of the outer call fails with OutcomeUnknown, even with the same idempotency key."],
    (request, facts) => facts.repeatsHalfDone(request)
  ),
  cause(
    "nested call rolled back",
    ["OutcomeUnknown"],
    ["process-reference", "The outer handler then fails with OutcomeUnknown."],
    (request, facts) => request.runs.some((run) => facts.mayFailWithNested(run))
  ),
  cause(
    "stream waits for a handler",
    ["OutcomeUnknown"],
    ["process-reference", "when the store rejects the write or takes more than 30 seconds."],
    (request, facts) => is(request, "stream") && lengthOf(request) >= T.STREAM_COMMIT_MS && waitsForCode(request, facts)
  ),
  cause(
    "handoff: false",
    ["OutcomeUnknown"],
    ["process-reference", "Calls in progress may fail with OutcomeUnknown."],
    (request, { faults, program }) =>
      !program.durable && program.options.handoff === false && faults.mayFreeze(request.target, request)
  ),
  cause(
    "starts change each other",
    ["Unavailable"],
    ["process-reference", "the change that closes the cycle fails immediately with Unavailable."],
    (step, facts) =>
      isStart(step.run) && is(step, ...P.NAMING) && lengthOf(step) < T.promptMs(facts.program) &&
      startsOf(step, facts).some((start) =>
        start !== step.run && start.steps.some((one) => is(one, ...P.NAMING) && overlap(one, step))
      )
  ),
  cause(
    "handler unregisters its own process",
    ["Unavailable"],
    ["process-reference", "A handler can't unregister its own process until Sworm has settled"],
    (step, facts) =>
      unregistersOwnSender(step, facts) && holdsMailbox(step.run) && lengthOf(step) < T.promptMs(facts.program)
  ),
  cause(RETRIED_SEND.id, ["Unavailable"], RETRIED_SEND.cites, RETRIED_SEND.applies),
  cause(RETRIED_START.id, TIMEOUTS, RETRIED_START.cites, RETRIED_START.applies),
  cause(UNDETECTED_CYCLE.id, ["Unavailable"], UNDETECTED_CYCLE.cites, UNDETECTED_CYCLE.applies),
  cause(
    "index is being built",
    ["IndexUnavailable"],
    ["guarantees", "Otherwise, the query fails with IndexUnavailable."],
    (request, { faults, history }) =>
      // The hosts build an index when they start.
      faults.during(request, STOPPING).length > 0 ||
      history.uptimes.some(({ readyMs, startMs }) => intersect({ startMs, endMs: readyMs + T.RECOVERY_MS }, request))
  ),
  cause(
    "own name in a hook",
    ["Unavailable"],
    OWN_NAME_IN_HOOK.cites,
    (step, facts) =>
      OWN_NAME_IN_HOOK.applies(step, facts) ||
      // Finalizers and fibers that outlive their instance follow the rule for the hook.
      (step.target === step.run.name && step.run.place !== "client" &&
        (step.isFinalizer || facts.outlivesInstance(step)))
  ),
  cause(
    "fault on its path",
    UNREACHED,
    ["guarantees", "If a node doesn't respond, a registration can fail with Unavailable"],
    (request, { faults }) => faults.onRequest(request, [...ROUGH, "restartAll"]).length > 0
  ),
  cause(
    "own node or quorum is leaving",
    UNREACHED,
    ["guarantees", "A graceful shutdown interrupts the remaining turns of a sworm together"],
    (request, { faults }) =>
      faults.uptimeOf(request.run).leavingMs <= request.endMs ||
      faults.during(request, STOPPING).some((fault) => faults.endsQuorum(fault, request.run.node)) ||
      faults.losesAllNodes(request.endMs) && faults.during(request, STOPPING).length > 0
  )
]

/** Whether a fault explains why the calls that set the timers of the crowd have failed, or are still open. */
export const explainsCrowdFailure = (history: History, calls: Omit<Span, "id" | "end">): boolean => {
  const { error = "", outcome } = calls
  const faults = new Faults(history)
  if (outcome === "open") {
    // The only node takes its callers with it, and runs no new ones until it is ready again.
    const [first, second] = history.uptimes
    return intersect({ startMs: Math.min(first!.leavingMs, first!.endMs), endMs: second?.readyMs ?? Infinity }, calls)
  }
  return (["TooManyProcesses", ...TIMEOUTS].includes(error) && faults.lacksRoom(calls)) ||
    (UNREACHED.includes(error) && faults.during(calls, DISTURBING).length > 0)
}

const INTERRUPTION_CAUSES: ReadonlyArray<Allowance<Run>> = [{
  id: "caller has left",
  cites: ["internals/programs", "Sworm interrupts a handler only if its caller has left or its process stops"],
  applies: (turn, facts) => {
    if (!isTurn(turn)) return false
    const { end, error, outcome } = turn.cause!
    const hasTimedOut = (error === "Timeout" || is(turn.cause!, "multicall")) && hasReachedLimit(turn.cause!, facts)
    return turn.place === "commit" ||
      (turn.place === "call" && (end < turn.end || hasTimedOut || outcome === "interrupted"))
  }
}, {
  id: "process stops",
  cites: ["process-reference", "Sworm interrupts the running handler."],
  applies: (turn, facts) =>
    isTurn(turn) && (facts.crashesDuring(turn, turn) || facts.mayEndDuring(turn.name, turn) ||
      facts.faults.onProcess(turn.name, turn).length > 0 || facts.faults.isSplit(turn.name, turn))
}, {
  id: "caller is out of reach",
  cites: ["guarantees", "A handler that is interrupted commits nothing."],
  applies: (turn, { faults }) => turn.place === "call" && faults.onNode(turn.cause!.run.node, turn).length > 0
}]

const DEFECT_CAUSES: ReadonlyArray<Allowance<Step>> = [{
  id: "outside a turn",
  cites: ["guarantees", "rejected: the operation fails, and the log says why."],
  // A crash ends a turn even if its handler resists.
  applies: (step, facts) =>
    is(step, ...P.ENTRY_WRITES, "send", "commit") &&
    (step.isLoose || step.end > step.run.end || facts.crashesDuring(step.run, extended(step.run, 0)))
}, {
  id: "instance has closed",
  cites: ["process-reference", "They wait while the store is unavailable, and die on any other error."],
  applies: (step, facts) => is(step, ...P.ENTRY_READS) && facts.outlivesInstance(step)
}]

export const errorRules: ReadonlyArray<Rule> = [{
  id: "needless-error",
  cites: ["internals/programs", "Each error has a cause in the program, or in a fault that can cause this error."],
  needs: "intact database",
  check: each([...REQUESTS, ...QUICK, "unregister", "reset"], (request) => {
    const { error } = request
    // A change of a name can have a typed result, such as `NameTaken`. Other rules judge those results.
    const isFailure = error !== undefined && (is(request, ...REQUESTS) || error.endsWith("Unavailable"))
    return isFailure && `nothing explains ${error}`
  }),
  unless: ERROR_CAUSES
}, {
  id: "needless-interruption",
  cites: [
    "internals/programs",
    "Sworm interrupts a handler only if its caller has left or its process stops, and never interrupts a client."
  ],
  needs: "intact database",
  check: ({ runs }) =>
    runs.filter((run) =>
      run.outcome === "interrupted" && (isTurn(run) || (run.place === "client" && run.cause === undefined)) &&
      !run.steps.some((step) => is(step, "interrupt"))
    ).map((at) => ({ at, text: "nothing explains its interruption" })),
  unless: INTERRUPTION_CAUSES
}, {
  id: "defect",
  cites: ["guarantees", "rejected: the operation fails, and the log says why."],
  needs: "always",
  check: ({ allSteps }) =>
    allSteps.filter((step) =>
      step.outcome === "died" && !is(step, ...P.CONTROL_FLOW) && !step.detail!.includes(ON_PURPOSE)
    ).map((at) => ({ at, text: "Sworm has thrown" })),
  unless: DEFECT_CAUSES
}, {
  id: "internal-error",
  cites: ["internals/programs", "Sworm logs no exception of its own."],
  needs: "always",
  check: ({ history }) => history.reports.filter(({ text }) => /TypeError|RangeError|ReferenceError/.test(text))
}]
