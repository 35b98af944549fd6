/**
 * The rules for the duration of requests. A request may wait for the user's code for as long as that code runs. Between two runs of
 * such code, Sworm has only `promptMs` for its own work.
 */
import { isTurn, type Run, type Step } from "../history.ts"
import * as P from "../program.ts"
import * as T from "../timings.ts"
import type { Facts } from "./facts.ts"
import { type Allowance, each, type Rule } from "./rule.ts"
import { extended, intersect, is, isStart, lengthOf, longestGapMs, overlap, type Period, resists } from "./terms.ts"

/** Requests that wait for no handler. */
export const QUICK = [
  ...P.ENTRY_WRITES,
  ...P.ENTRY_READS,
  ...P.TIMER_CHANGES,
  ...P.NAMING,
  "send",
  "stop",
  "query",
  "cast",
  "publish",
  "inspect"
] as const

const isHook = (run: Run): boolean => isStart(run) || run.place === "stop" || run.place === "beginHandoff"
export const holdsMailbox = (run: Run): boolean => isHook(run) || isTurn(run) || run.place === "middleware"

/** The times in which the code of a run keeps its process from serving or closing. */
const busyPeriodsOf = (run: Run, blocks: (run: Run) => boolean): ReadonlyArray<Period> => [
  ...blocks(run) ? [run] : [],
  ...run.interruptedMs === undefined ? [] : [{ startMs: run.interruptedMs, endMs: run.endMs }],
  ...run.steps.filter((step) =>
    resists(step) && (step.end > run.end || step.outcome === "interrupted" || run.outcome === "interrupted")
  )
]

/** The longest part of a period in which none of these processes has run code that can keep others waiting. */
export const longestIdleMs = (
  names: ReadonlyArray<string>,
  period: Period,
  { runs }: Facts,
  blocks: (run: Run) => boolean = holdsMailbox
): number =>
  longestGapMs(
    period,
    runs.filter((run) => names.includes(run.name) && run.place !== "client").flatMap((run) =>
      busyPeriodsOf(run, blocks)
    )
  )

/** A process, the receivers of its sends, and their receivers. Its deletion can wait for each of them. */
export const receiversOf = (name: string, beforeTick: number, facts: Facts): ReadonlyArray<string> => {
  const reached = new Set([name])
  for (const sender of reached) {
    for (const { id, run, target } of facts.steps("send")) {
      if (id < beforeTick && run.name === sender) reached.add(target)
    }
  }
  return [...reached]
}

/** Whether a process waits for its restart during a period: for its backoff, or in a pause after too many crashes. */
export const isBackingOff = (name: string, period: Period, facts: Facts): boolean => {
  const { backoff = 0 } = facts.program.options
  const names = facts.isLinked(Infinity) ? facts.program.names : [name]
  const restarts = facts.runs.filter((run) =>
    names.includes(run.name) && (facts.crashes.includes(run) || run.reason === "Ended")
  )
  const pauses = names.flatMap((one) => facts.failuresOf(one))
  return (backoff > 0 && restarts.some((run) => intersect(extended(run, backoff), period))) ||
    pauses.some((atMs) => intersect({ startMs: atMs, endMs: atMs + T.MAX_PAUSE_MS }, period))
}

export const DISTURBED_REQUEST: Allowance<Step> = {
  id: "fault on its path",
  says: "A request can wait while a node or the database on its path is struck by a fault, or recovers from one.",
  applies: (request, { faults }) => faults.onRequest(request).length > 0
}

export const NO_ROOM: Allowance<Step> = {
  id: "no node has room",
  says: "A request waits while no node has room to start its process or to replicate its turn.",
  applies: (request, facts) => subjectsOf(request, facts).some((name) => facts.faults.waitsForRoom(name, request))
}

export const RETRIED_START: Allowance<Step> = {
  id: "start is retried",
  says: "While Sworm retries a failed start, calls to the process and changes of its name wait until their timeout.",
  applies: (request, facts) => {
    const names = subjectsOf(request, facts)
    // A failed first start is not retried. Its caller gets the error, and no event reports it.
    const pauses = facts.runs.filter((run) =>
      names.includes(run.name) && isStart(run) && run.outcome !== "ok" &&
      facts.history.reports.some(({ atMs, tag, text }) =>
        tag === "StartFailed" && text.includes(`"${run.name}"`) &&
        intersect(extended(run, T.closeMsOf(facts.program)), { startMs: atMs, endMs: atMs })
      )
    ).map((run) => extended(run, T.FAILOVER_RETRY_MS))
    const starts = facts.runs.filter((run) => names.includes(run.name) && holdsMailbox(run))
    return pauses.some((pause) => intersect(pause, request)) &&
      longestGapMs(request, [...pauses, ...starts]) < T.promptMs(facts.program)
  }
}

export const OWN_NAME_IN_HOOK: Allowance<Step> = {
  id: "own name in a hook",
  says: "A hook that unregisters its own process or changes its name can wait and fail, " +
    "since the change may wait for the hook.",
  applies: (step) => isHook(step.run) && is(step, ...P.NAMING, "unregister") && step.target === step.run.name
}

/** Whether a step unregisters its own process, which has made or received sends. */
export const unregistersOwnSender = (step: Step, facts: Facts): boolean =>
  is(step, "unregister") && step.target === step.run.name &&
  facts.steps("send").some(({ id, run, target }) => id < step.end && [run.name, target].includes(step.target))

/** Whether a handler unregisters a process whose send that handler is handling, or keeps waiting. */
export const holdsUpSendOfTarget = (step: Step, facts: Facts): boolean =>
  is(step, "unregister") && isTurn(step.run) &&
  facts.steps("send").some(({ id, run, runs, target }) =>
    id < step.end && run.name === step.target && target === step.run.name &&
    !runs.some((turn) => turn.endMs + T.promptMs(facts.program) < step.startMs && facts.fates.ofTurn(turn))
  )

export const UNDETECTED_CYCLE: Allowance<Step> = {
  id: "cycle closed by another fiber",
  says: "Sworm detects that a deletion would wait for its caller only if a handler calls " +
    "`unregister` on its own fiber. Otherwise, `unregister` waits.",
  applies: (step, facts) => {
    const isForked = step.run.steps.some((outer) =>
      is(outer, "timeout", "race", "both", "fork") && outer.id < step.id && (is(outer, "fork") || step.end < outer.end)
    )
    const closesCycle = unregistersOwnSender(step, facts) || holdsUpSendOfTarget(step, facts)
    // The cycle ends with the handler, so the deletion has to continue then.
    const endsWithHandler = step.endMs <= step.run.endMs + T.END_CLOSE_MS + T.promptMs(facts.program)
    return closesCycle && (step.run.place === "stream" || (holdsMailbox(step.run) && isForked && endsWithHandler))
  }
}

export const RETRIED_SEND: Allowance<Step> = {
  id: "send waits for its retry",
  says:
    "`unregister` waits for a pending send, which is retried after pauses while the mailbox of its receiver is full.",
  applies: (step, facts) => {
    const names = receiversOf(step.target, step.end, facts)
    const hasPendingSend = facts.steps("send").some(({ id, run, runs }) =>
      run.name === step.target && id < step.end && runs.every((turn) => turn.end > step.id)
    )
    return is(step, "unregister") && facts.program.options.mailboxCapacity !== undefined && hasPendingSend &&
      longestIdleMs(names, step, facts) < T.SEND_PAUSE_MS + T.promptMs(facts.program)
  }
}

/** The names whose starts and stops a request may have to wait for. */
const subjectsOf = (step: Step, { program }: Facts): ReadonlyArray<string> =>
  is(step, "link", "unlink", "publish", "query") ? program.names : [step.target]

/** The longest time for which a request that needs no handler has waited without a reason in the program. */
export const needlessWaitMs = (step: Step, facts: Facts): number => {
  // The changes of a stream wait for the handler that is running, and so does a move, which locks the name.
  const waitsForTurns = step.run.place === "stream" || facts.faults.mayFreeze(step.target, step)
  const blocks = (run: Run): boolean => run !== step.run && (waitsForTurns ? holdsMailbox(run) : isHook(run))
  return longestIdleMs(subjectsOf(step, facts), step, facts, blocks)
}

const limitMsOf = (step: Step, { program }: Facts): number =>
  is(step, "query") ? T.queryMs(program) : T.promptMs(program)

const isAnnouncement = (step: Step): boolean => is(step, "cast", "publish") && isHook(step.run)

const LATE_CALLS: ReadonlyArray<Allowance<Step>> = [{
  id: "reentrant call",
  says: "A handler keeps waiting for a reentrant call even after the timeout, until the nested handler has ended.",
  applies: (call, facts) =>
    facts.program.options.reentrant === true && call.run.place !== "client" &&
    facts.runs.some((nested) =>
      nested.name === call.run.name && nested.id > call.id && nested.id < call.end && holdsMailbox(nested) &&
      Math.max(nested.endMs, ...nested.steps.map(({ endMs }) => endMs)) + T.promptMs(facts.program) > call.endMs
    )
}, {
  id: "first start",
  says: "If a call has to start its process by `ensure`, the call's timeout applies only after that start.",
  applies: (call, facts) => {
    const { end, endMs, operation, target } = call
    const findsNoProcess = facts.isUnborn(target, call) || facts.mayEnd(target, end) ||
      facts.runs.some((run) => run.name === target && run.reason === "Shutdown" && overlap(run, call))
    if (!facts.program.options.ensure || !findsNoProcess) return false
    if (call.error === "StartFailed") return true
    if (call.error === "Unavailable" && lengthOf(call) <= (operation.ms ?? T.CALL_TIMEOUT_MS) + T.REGISTER_MS) {
      return true
    }
    // Other callers may have started and stopped the process several times before this call's registration has found it.
    // A read can also have been interrupted in an earlier life, before it has registered the name.
    const handled = call.runs.find(({ state }) => state.life > call.id) ?? call.runs[0]
    const started = facts.runs.findLast((run) =>
      run.name === target && isStart(run) && run.end > call.id && run.id < (handled?.id ?? end)
    )
    const startedMs = Math.max(call.startMs, started?.endMs ?? Infinity) + T.promptMs(facts.program)
    return endMs < startedMs + (operation.ms ?? T.CALL_TIMEOUT_MS) + T.ENSURE_PAUSE_MS ||
      DISTURBED_REQUEST.applies(call, facts)
  }
}, {
  id: "caller stalled",
  says: "A call can't time out while the node of its caller is blocked.",
  applies: (call, { history }) =>
    history.faults.some((fault) => fault.kind === "stall" && fault.node === call.run.node && intersect(fault, call))
}]

export const waitRules: ReadonlyArray<Rule> = [{
  id: "deadline",
  says: "A call gets a response or fails with a typed error by its deadline.",
  needs: "always",
  check: each(
    P.CALLS,
    (call) =>
      lengthOf(call) > (call.operation.ms ?? T.CALL_TIMEOUT_MS) + T.DEADLINE_CHECK_MS + T.ROUNDING_MS &&
      "it has missed its deadline"
  ),
  unless: LATE_CALLS
}, {
  id: "hook-waits",
  says: "A `cast` or `publish` from `init` or a hook never waits for the start of its receiver beyond a short limit.",
  needs: "intact database",
  check: each(
    ["cast", "publish"],
    (step, { program }) =>
      isAnnouncement(step) && step.outcome !== "killed" && lengthOf(step) > T.HOOK_CAST_MS + T.promptMs(program) &&
      "it has waited for seconds"
  ),
  unless: [DISTURBED_REQUEST]
}, {
  id: "endless-wait",
  says: "Every wait ends.",
  needs: "always",
  check: ({ allSteps, history: { calmTick } }) =>
    allSteps.filter(({ end, id, operation }) => id < calmTick && end > calmTick && !P.isEndless(operation)).slice(-1)
      .map((at) => ({ at, text: "it never ends" }))
}, {
  id: "stall",
  says: "Without a fault, a request that needs no handler waits only for the start or the stop of its process.",
  needs: "always",
  check: each(QUICK, (step, facts) => {
    if (isAnnouncement(step) || step.outcome === "killed" || lengthOf(step) <= limitMsOf(step, facts)) return false
    const waitMs = needlessWaitMs(step, facts)
    return waitMs > limitMsOf(step, facts) && `it has waited for ${waitMs.toFixed()} ms without a reason`
  }),
  unless: [DISTURBED_REQUEST, NO_ROOM, OWN_NAME_IN_HOOK, RETRIED_START]
}]
