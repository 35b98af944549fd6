/** The rules for errors, interruptions and defects. Each needs a cause, and the allowances list the possible causes. */
import { hasStaleChange, type History, isTurn, type Run, type Span, type Step } from "../history.ts"
import { ON_PURPOSE } from "../interpreter.ts"
import * as P from "../program.ts"
import * as T from "../timings.ts"
import type { Facts } from "./facts.ts"
import { Faults } from "./faults.ts"
import { type Allowance, each, type Rule } from "./rule.ts"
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
  says: string,
  applies: Allowance<Step>["applies"]
): Allowance<Step> => ({ id, says, applies: (step, facts) => errors.includes(step.error!) && applies(step, facts) })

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
    "A request can fail if its process is deleted before or during the request.",
    (request, facts) => facts.mayEndDuring(request.target, request)
  ),
  cause(
    "name is not registered yet",
    ["NotRegistered"],
    "A request fails with `NotRegistered` until the first registration of its name is complete.",
    (request, facts) => facts.isUnborn(request.target, request)
  ),
  cause(
    "node has formed its own cluster",
    ["NotRegistered"],
    "A node that has started while it was cut off on gossip doesn't know the names of the other " +
      "nodes until it meets them.",
    ({ run }, { faults }) => faults.hasStartedAlone(run)
  ),
  cause(
    "circular call",
    ["Reentrant"],
    "A call from process code fails with `Reentrant` if its target is itself waiting for a request, " +
      "and so may close a cycle.",
    (request, facts) => request.run.place !== "client" && isTargetWaiting(request, facts)
  ),
  cause(
    "full mailbox",
    ["MailboxFull"],
    "A request fails with `MailboxFull` if other messages have filled the mailbox to its `mailboxCapacity`.",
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
    "A busy process rejects a call if it estimates that the handler can't start within a " +
      "quarter of the call's timeout.",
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
    "A node whose memory is full rejects new streams.",
    (request, { faults }) =>
      is(request, "stream") &&
      [request.run.node, ...faults.nodesOf(request.target, request)].some((node) => faults.isFull(node, request))
  ),
  cause(
    "registration finds no room",
    ["TooManyProcesses"],
    "If no node has room, a request that has to register its process fails with `TooManyProcesses`.",
    (request, { faults }) => faults.lacksRoom(request)
  ),
  cause(NO_ROOM.id, TIMEOUTS, NO_ROOM.says, NO_ROOM.applies),
  cause(
    "turn has changed an old Ref",
    ["Encoding"],
    "A turn that changes the `Ref` of an earlier instance is rolled back, and fails with `Encoding`.",
    ({ runs }) => runs.some(hasStaleChange)
  ),
  cause(
    "key of a stopped process",
    ["Encoding"],
    "A call fails with `KeyReused` if a process of its name has committed the same key, and has then stopped. " +
      "The crash of a `temporary` process with pending sends is stored as a `stop`.",
    (request, facts) =>
      is(request, "keyedCall") && request.detail!.includes("KeyReused") &&
      facts.turns.some((turn) =>
        turn.name === request.target && turn.id < request.end && is(turn.cause!, "keyedCall") &&
        turn.cause!.operation.key === request.operation.key &&
        (facts.fates.ofTurn(turn) !== false || facts.mayBeSplit(turn)) &&
        (facts.endsOfLife(turn.name, turn.state.life, request.end).some((end) => is(end, "stop")) ||
          (facts.program.options.restart === "temporary" && facts.crashesOf(turn.name, request.end).length > 0 &&
            facts.steps("send").some(({ run, target }) => [run.name, target].includes(turn.name))))
      )
  ),
  cause(
    "start has failed",
    ["StartFailed", "Crashed", ...CUT_OFF],
    "A request can fail if `acquire` or `init` fails or runs out of time while the request waits.",
    (request, facts) => startsOf(request, facts).some(({ outcome }) => outcome !== "ok")
  ),
  cause(
    "handler has died",
    ["Crashed"],
    "A request fails with `Crashed` if its handler doesn't reach its end.",
    ({ runs }) => runs.some((run) => !isComplete(run))
  ),
  cause(
    "process pauses",
    ["Crashed"],
    "While a process pauses after too many crashes, calls fail with `Crashed`.",
    (request, facts) =>
      facts.failuresOf(request.target).some((atMs) =>
        intersect({ startMs: atMs, endMs: atMs + T.MAX_PAUSE_MS }, request)
      )
  ),
  cause(
    "process has crashed during the handler",
    ["Crashed", "OutcomeUnknown", "Timeout"],
    "A request can fail if its handler is cut short, or if other code crashes the process before the response.",
    (request, facts) =>
      request.runs.some((run) =>
        (!isComplete(run) && request.error !== "Timeout") || facts.crashesDuring(run, { ...run, endMs: request.endMs })
      )
  ),
  cause(
    "instance of a stream or a commit has closed",
    CUT_OFF,
    "A stream or a `Process.commit` belongs to one instance, and can fail if that instance crashes, moves or closes.",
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
    "A request times out if the user's code keeps it waiting for its whole timeout.",
    (request, facts) => hasReachedLimit(request, facts) && waitsForCode(request, facts)
  ),
  cause(
    "handler was interrupted",
    ["Timeout"],
    "A request whose handler was interrupted can fail with `Timeout`.",
    ({ runs }) => runs.some(({ outcome }) => outcome === "interrupted")
  ),
  cause(
    "deletion would wait for its caller",
    ["Unavailable"],
    "`unregister` can fail with `Unavailable` if the calling handler holds up a send of the " +
      "process that is to be deleted.",
    holdsUpSendOfTarget
  ),
  cause(
    "commit or shutdown waits for the user's code",
    ["OutcomeUnknown"],
    "A `Process.commit`, or a request to a node that shuts down, " +
      "can fail with `OutcomeUnknown` if the user's code keeps it waiting.",
    (request, facts) =>
      (is(request, "commit") || facts.faults.onProcess(request.target, request, STOPPING).length > 0) &&
      waitsForCode(request, facts)
  ),
  cause(
    "restart is delayed",
    [...TIMEOUTS, "MailboxFull"],
    "While a process waits for its restart, requests wait until their timeout, and can fill the mailbox.",
    (request, facts) => isBackingOff(request.target, request, facts)
  ),
  cause(
    "handler is partly committed",
    ["OutcomeUnknown"],
    "If a handler was cut short after a part of it was committed, " +
      "a retry with the same key fails with `OutcomeUnknown`.",
    (request, facts) => facts.repeatsHalfDone(request)
  ),
  cause(
    "nested call rolled back",
    ["OutcomeUnknown"],
    "A call fails with `OutcomeUnknown` if the rollback of a nested call also affects the changes of its handler.",
    (request, facts) => request.runs.some((run) => facts.mayFailWithNested(run))
  ),
  cause(
    "stream waits for a handler",
    ["OutcomeUnknown"],
    "A stream fails with `OutcomeUnknown` if a handler keeps its changes from being stored within the time limit.",
    (request, facts) => is(request, "stream") && lengthOf(request) >= T.STREAM_COMMIT_MS && waitsForCode(request, facts)
  ),
  cause(
    "handoff: false",
    ["OutcomeUnknown"],
    "If a process in memory with `handoff: false` moves, its calls in progress can fail with `OutcomeUnknown`.",
    (request, { faults, program }) =>
      !program.durable && program.options.handoff === false && faults.mayFreeze(request.target, request)
  ),
  cause(
    "starts change each other",
    ["Unavailable"],
    "If two starting processes change each other's names, " +
      "the change that closes the cycle fails immediately with `Unavailable`.",
    (step, facts) =>
      isStart(step.run) && is(step, ...P.NAMING) && lengthOf(step) < T.promptMs(facts.program) &&
      startsOf(step, facts).some((start) =>
        start !== step.run && start.steps.some((one) => is(one, ...P.NAMING) && overlap(one, step))
      )
  ),
  cause(
    "handler unregisters its own process",
    ["Unavailable"],
    "A handler that unregisters its own process can fail immediately with `Unavailable` if that " +
      "process has made or received sends.",
    (step, facts) =>
      unregistersOwnSender(step, facts) && holdsMailbox(step.run) && lengthOf(step) < T.promptMs(facts.program)
  ),
  cause(RETRIED_SEND.id, ["Unavailable"], RETRIED_SEND.says, RETRIED_SEND.applies),
  cause(RETRIED_START.id, TIMEOUTS, RETRIED_START.says, RETRIED_START.applies),
  cause(UNDETECTED_CYCLE.id, ["Unavailable"], UNDETECTED_CYCLE.says, UNDETECTED_CYCLE.applies),
  cause(
    "index is being built",
    ["IndexUnavailable"],
    "A query can fail with `IndexUnavailable` while hosts start or leave, " +
      "since a host builds the index when it starts.",
    (request, { faults, history }) =>
      // The hosts build an index when they start.
      faults.during(request, STOPPING).length > 0 ||
      history.uptimes.some(({ readyMs, startMs }) => intersect({ startMs, endMs: readyMs + T.RECOVERY_MS }, request))
  ),
  cause(
    "own name in a hook",
    ["Unavailable"],
    OWN_NAME_IN_HOOK.says,
    (step, facts) =>
      OWN_NAME_IN_HOOK.applies(step, facts) ||
      // Finalizers and fibers that outlive their instance follow the rule for the hook.
      (step.target === step.run.name && step.run.place !== "client" &&
        (step.isFinalizer || facts.outlivesInstance(step)))
  ),
  cause(
    "fault on its path",
    UNREACHED,
    "A request can fail if a node or the database on its path is lost or out of reach.",
    (request, { faults }) => faults.onRequest(request, [...ROUGH, "restartAll"]).length > 0
  ),
  cause(
    "own node or quorum is leaving",
    UNREACHED,
    "A request can fail if a graceful shutdown takes away the caller's node, its quorum or all nodes.",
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
  says: "Sworm may interrupt a call whose caller has left or timed out, and the body of a `Process.commit`.",
  applies: (turn, facts) => {
    if (!isTurn(turn)) return false
    const { end, error, outcome } = turn.cause!
    const hasTimedOut = (error === "Timeout" || is(turn.cause!, "multicall")) && hasReachedLimit(turn.cause!, facts)
    return turn.place === "commit" ||
      (turn.place === "call" && (end < turn.end || hasTimedOut || outcome === "interrupted"))
  }
}, {
  id: "process stops",
  says: "Sworm may interrupt a turn if its process crashes, is deleted, is struck by a fault or has two instances.",
  applies: (turn, facts) =>
    isTurn(turn) && (facts.crashesDuring(turn, turn) || facts.mayEndDuring(turn.name, turn) ||
      facts.faults.onProcess(turn.name, turn).length > 0 || facts.faults.isSplit(turn.name, turn))
}, {
  id: "caller is out of reach",
  says: "Sworm may interrupt a call if a fault strikes the node of its caller.",
  applies: (turn, { faults }) => turn.place === "call" && faults.onNode(turn.cause!.run.node, turn).length > 0
}]

const DEFECT_CAUSES: ReadonlyArray<Allowance<Step>> = [{
  id: "outside a turn",
  says: "Outside a turn, Sworm may reject a write to a collection, a send or a `Process.commit` with a defect.",
  // A crash ends a turn even if its handler resists.
  applies: (step, facts) =>
    is(step, ...P.ENTRY_WRITES, "send", "commit") &&
    (step.isLoose || step.end > step.run.end || facts.crashesDuring(step.run, extended(step.run, 0)))
}, {
  id: "instance has closed",
  says: "A read of a collection can die if its fiber has outlived the instance.",
  applies: (step, facts) => is(step, ...P.ENTRY_READS) && facts.outlivesInstance(step)
}]

export const errorRules: ReadonlyArray<Rule> = [{
  id: "needless-error",
  says: "Each error has a cause in the program, or in a fault that can cause this error.",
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
  says: "Sworm interrupts neither a handler nor a client without a cause.",
  needs: "intact database",
  check: ({ runs }) =>
    runs.filter((run) =>
      run.outcome === "interrupted" && (isTurn(run) || (run.place === "client" && run.cause === undefined)) &&
      !run.steps.some((step) => is(step, "interrupt"))
    ).map((at) => ({ at, text: "nothing explains its interruption" })),
  unless: INTERRUPTION_CAUSES
}, {
  id: "defect",
  says: "No operation dies with a defect that the program hasn't raised on purpose.",
  needs: "always",
  check: ({ allSteps }) =>
    allSteps.filter((step) =>
      step.outcome === "died" && !is(step, ...P.CONTROL_FLOW) && !step.detail!.includes(ON_PURPOSE)
    ).map((at) => ({ at, text: "Sworm has thrown" })),
  unless: DEFECT_CAUSES
}, {
  id: "internal-error",
  says: "Sworm logs no exception of its own.",
  needs: "always",
  check: ({ history }) => history.reports.filter(({ text }) => /TypeError|RangeError|ReferenceError/.test(text))
}]
