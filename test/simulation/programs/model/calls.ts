/** The rules for calls, casts and streams, and for the errors and durations of all requests. */
import { isTurn, type Run, type Step } from "../history.ts"
import { ON_PURPOSE } from "../interpreter.ts"
import * as P from "../program.ts"
import type { Facts } from "./facts.ts"
import { is, isComplete, ISOLATING, overlap, ROUGH, STOPPING } from "./terms.ts"
import { each, type Rule } from "./rule.ts"

const NOT_EXECUTED = ["NotRegistered", "Stopped", "MailboxFull", "Reentrant"]
const REQUESTS = [...P.CALLS, "stream", "commit"] as const
/** Requests that wait for no handler. */
const QUICK = [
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
const STALL_MS = 4000

const UNREACHED = ["Timeout", "OutcomeUnknown", "Unavailable", "IndexUnavailable"]

/** The errors that a fault can cause in a request. */
const errorsOf = (kind: P.FaultKind, request: Step, isOnItsNode: boolean): ReadonlyArray<string> => {
  // A stream or a commit belongs to one instance.
  const ofMove = is(request, "stream", "commit") ? ["Stopped", "OutcomeUnknown"] : []
  if (ROUGH.includes(kind) || kind === "restartAll") return [...UNREACHED, "Stopped"]
  if (STOPPING.includes(kind)) return isOnItsNode ? [...UNREACHED, "Stopped"] : [...ofMove, "IndexUnavailable"]
  return kind === "serviceOutage" ? [] : ofMove
}

/** A turn ends only after its forks, which may resist their interruption. */
const withResistingForks = (run: Run): Run => {
  const last = run.steps.filter((step) => (step.isFinalizer || is(step, "uninterruptible")) && step.end > run.end)
    .sort((a, b) => a.end - b.end).at(-1)
  return last === undefined ? run : { ...run, end: last.end, endMs: last.endMs }
}

/** The code that has kept the target of a request busy. */
const occupantsOf = ({ runs }: Facts, request: Step): ReadonlyArray<Run> =>
  runs.map(withResistingForks).filter((run) =>
    run.name === request.target && run.place !== "client" && overlap(run, request) &&
    (run.place !== "run" || run.steps.some((step) => step.isFinalizer || is(step, "uninterruptible")))
  )

const holdsMailbox = (run: Run): boolean => isTurn(run) || P.isOneOf(run.place, ["acquire", "init", "stop"])

const busyMs = (runs: ReadonlyArray<Run>): number => runs.reduce((sum, { endMs, startMs }) => sum + endMs - startMs, 0)

/** Whether the target of a request is ending, and waits for the delivery of a send to a receiver that is busy. */
const waitsForLastSend = (facts: Facts, { end, target }: Step): boolean =>
  facts.mayEnd(target, end) &&
  facts.steps("send").some((send) => send.run.name === target && busyMs(occupantsOf(facts, { ...send, end })) > 3000)

/** Whether the program itself has caused the error of a request. */
const isOwnError = (facts: Facts, request: Step): boolean => {
  const { detail = "", end, error, operation, run, runs, target } = request
  const { backoff, mailboxCapacity, restart, startTimeout } = facts.program.options
  const occupants = occupantsOf(facts, request)
  const hasCrashed = facts.crashesOf(target, end).length > 0 || runs.some((one) => !isComplete(one))
  const mayEnd = facts.mayEnd(target, end) || (restart === "permanent" && facts.isLinked(end))
  const isImpatient = !is(request, "stream") && (operation.ms ?? Infinity) < 7000
  const isSlow = isImpatient || busyMs(occupants) > 3000 || (backoff !== undefined && (hasCrashed || mayEnd))
  // Streams and commits belong to one instance, and end when it stops, or when another turn is rolled back with their changes.
  const isCutOff = is(request, "stream", "commit") &&
    (request.isLoose && is(request, "commit") || occupants.some(({ outcome }) => outcome !== "ok"))
  // "A handler must not wait for a stream that changes its process, since the stream waits for its end."
  const waitsForOwnStream = detail.includes("not stored within") && busyMs(occupants.filter(isTurn)) > 25_000
  switch (error) {
    case "NotRegistered":
      return mayEnd || facts.isUnborn(target, request)
    case "Unregistered":
      return mayEnd
    case "Reentrant":
      return run.place !== "client"
    case "MailboxFull":
      // A process estimates the wait in its mailbox from its earlier turns, and from the restarts between them.
      return mailboxCapacity !== undefined || isSlow ||
        busyMs(facts.runs.filter((one) => one.name === target && one.end < end && holdsMailbox(one))) > 10_000
    case "StartFailed":
      return hasCrashed || mayEnd || startTimeout !== undefined
    case "Crashed":
      // The restart limit also counts the normal ends of a permanent process.
      return hasCrashed || (restart === "permanent" && mayEnd)
    case "Stopped":
      return mayEnd || hasCrashed || isCutOff
    case "Timeout":
    case "Unavailable":
      return isSlow || hasCrashed || waitsForLastSend(facts, request)
    case "OutcomeUnknown":
      return facts.dropsOnMove || mayEnd || hasCrashed || isCutOff ||
        (isSlow && (is(request, "commit") || facts.isNear(request, STOPPING))) ||
        request.runs.some((run) => facts.mayFailWithNested(run)) || facts.repeatsHalfDone(request) ||
        waitsForOwnStream
    default:
      return false
  }
}

const isDisturbed = (facts: Facts, span: Step | Run): boolean => facts.isNear(span, [...ROUGH, ...STOPPING])

/** A change of another name waits for the start of that process. So two hooks can wait for each other until they time out. */
const waitsByChoice = (step: Step): boolean =>
  is(step, "sleep", "call") || (is(step, ...P.NAMING) && (step.target !== step.run.name || step.run.place === "stop"))

/** A stop waits for `run` up to `shutdownTimeout`, as it does for a hook. */
const resistsStop = ({ outcome, place, steps }: Run): boolean =>
  place === "run" && outcome === "interrupted" && steps.some((step) => step.isFinalizer || is(step, "uninterruptible"))

/** Whether a process starts or stops slowly by its own sleeps and requests, so that changes of its name have to wait. */
const meetsSlowHook = ({ runs }: Facts, step: Step): boolean =>
  busyMs(
    runs.filter((run) =>
      (P.isOneOf(run.place, ["acquire", "init", "stop"]) || (run.name === step.target && resistsStop(run))) &&
      overlap(run, step) &&
      run.steps.some((one) => waitsByChoice(one) && one !== step && one.endMs - one.startMs > 900)
    )
  ) > 1000

/** Whether a stop waits for an uninterruptible fiber in the scope of its process. */
const meetsSlowFork = (facts: Facts, step: Step): boolean =>
  facts.steps("uninterruptible").some((fork) =>
    (fork.run.name === step.target || is(step, "link")) && fork.outcome === "interrupted" && fork.end > fork.run.end &&
    fork.endMs - fork.startMs > STALL_MS && overlap(fork, step)
  )

/** "`init` and `stop` can't change their own registration." */
const changesOwnNameInStop = (step: Step): boolean =>
  step.run.place === "stop" && is(step, ...P.NAMING) && step.target === step.run.name

/** Whether a link has begun to restart the process during a turn, which ends that turn even if its handler resists. */
const isOfFollowedProcess = ({ run, startMs }: Step, { history }: Facts): boolean =>
  history.reports.some(({ atMs, name, tag }) =>
    tag === "Followed" && name === run.name && run.startMs <= atMs && atMs <= startMs
  )

const isAnnouncement = (step: Step): boolean =>
  is(step, "cast", "publish") && P.isOneOf(step.run.place, ["acquire", "init", "stop"])

/** A read that unregisters its own name is repeated on each next life, and a change of that name finds none that lasts. */
const meetsShortLives = ({ runs }: Facts, step: Step): boolean =>
  runs.filter((run) =>
    (run.name === step.target || is(step, "link")) && run.reason === "Unregistered" && overlap(run, step)
  ).length >= 5

/** A query builds a new index itself, in five steps of several requests each. */
const limitMsOf = (step: Step, { program }: Facts): number => STALL_MS + (is(step, "query") ? 20 * program.storeMs : 0)

const stalls = (step: Step, facts: Facts): boolean =>
  step.endMs - step.startMs > limitMsOf(step, facts) && step.outcome !== "killed" && !isDisturbed(facts, step) &&
  !meetsSlowHook(facts, step) && !meetsSlowFork(facts, step) && !changesOwnNameInStop(step) &&
  !meetsShortLives(facts, step) &&
  // The changes of a stream wait for the handler that is running.
  !(step.run.place === "stream" && busyMs(occupantsOf(facts, step).filter(isTurn)) > 3000)

/** An interruption that arrives during a finalizer takes effect only after the read has recorded its own outcome. */
const isInterruptedRead = (run: Run, facts: Facts): boolean =>
  run.place === "read" &&
  (run.outcome === "interrupted" ||
    ((isDisturbed(facts, run) || facts.isNearCrash(run)) && run.steps.some(({ isFinalizer }) => isFinalizer)))

/** The time that `ensure` spends on the first start after its process has stopped, which doesn't count against the timeout. */
const restartMsOf = (facts: Facts, call: Step): number => {
  const { program, runs } = facts
  const during = runs.filter(({ id, name }) => name === call.target && call.id < id && id < call.end)
  const stop = during.find(({ place }) => place === "stop")
  const init = stop && during.find(({ id, place }) => place === "init" && id > stop.id)
  if (!program.options.ensure || stop === undefined || init === undefined) return 0
  // After an outage, the registration pauses before it finds the running process.
  const handler = isDisturbed(facts, call) ? call.runs.find(({ id }) => id > init.id) : undefined
  return Math.min(handler?.startMs ?? init.endMs, call.endMs) - stop.startMs
}

/** Two instances from a partition are merged only once neither pauses. Until then, a stale one yields to the stored state. */
const hasPausedDuplicate = ({ history: { faults, reports } }: Facts, turn: Run): boolean => {
  const pauses = reports.filter(({ atMs, name, tag }) => tag === "GivenUp" && name === turn.name && atMs < turn.startMs)
  return faults.some(({ kind, startMs }) => ISOLATING.includes(kind) && startMs < turn.startMs) &&
    new Set(pauses.map(({ node }) => node)).size > 1
}

export const callRules: ReadonlyArray<Rule> = [{
  id: "call-twice",
  cites: ["guarantees", "A call takes effect at most once, even if the process moves."],
  needs: "intact database",
  check: each(["call", "uninterruptibleCall", "guardedCall", "keyedCall", "cast", "commit"], (call, facts) => {
    const turns = call.runs.filter(isTurn)
    // A node that shuts down rolls back a turn that takes too long, and the next node may then handle the call.
    const isRolledBack = (turn: Run): boolean =>
      P.storesEachTurn(facts.program) && turn.outcome === "interrupted" && facts.isNear(turn, STOPPING)
    if (!turns.slice(0, -1).every(isRolledBack) && !facts.isNear(call, ROUGH)) {
      return "its handler has run twice without a fault"
    }
    return P.storesEachTurn(facts.program) && turns.filter((turn) => facts.fates.hasEffect(turn)).length > 1 &&
      "it has taken effect twice"
  })
}, {
  id: "executed-anyway",
  cites: ["guarantees", "If the error says not executed, no delayed duplicate of the call is executed either"],
  needs: "stored turns",
  check: each(
    REQUESTS,
    ({ error = "", runs }, { fates }) =>
      NOT_EXECUTED.includes(error) && runs.some((run) => fates.hasEffect(run)) && "it has taken effect"
  )
}, {
  id: "begun-anyway",
  cites: [
    "guarantees",
    "If a call fails with mayHaveRun: false, no handler has begun it, except for a read that was interrupted."
  ],
  needs: "always",
  check: each(REQUESTS, ({ mayHaveRun, runs }, facts) =>
    mayHaveRun === false &&
    runs.some((run) => run.place !== "middleware" && !isInterruptedRead(run, facts)) &&
    "its handler has begun")
}, {
  id: "key-twice",
  cites: [
    "guarantees",
    "Of all calls and casts with the same idempotency key, one is executed, for as long as the process remembers the key."
  ],
  needs: "stored turns",
  *check({ fates, program, turns }) {
    const keyed = turns.filter((turn) => is(turn.cause!, "keyedCall") && fates.ofTurn(turn))
    for (const turn of keyed) {
      const first = keyed.find(({ cause, id, startMs, state }) =>
        id < turn.id && state.life === turn.state.life && cause!.operation.key === turn.cause!.operation.key &&
        turn.startMs < startMs + (program.options.rememberKeys ?? 600_000) - 10
      )
      if (first !== undefined) yield { at: turn, text: `#${first.id} had the same key` }
    }
  }
}, {
  id: "cast-lost",
  cites: ["guarantees", "A cast can be lost if its connection breaks, its node dies, or the mailbox is full."],
  needs: "intact database",
  check: each(["cast", "publish"], (cast, facts) => {
    const receivers = is(cast, "cast") ? [cast.target] : facts.program.names
    return cast.runs.length < (cast.count ?? 0) && !facts.hasHad([...ROUGH, ...STOPPING]) &&
      !receivers.some((name) => facts.isReported(name, cast.startMs, /^CastDropped/)) && "it is lost without a report"
  })
}, {
  id: "two-at-once",
  cites: ["guarantees", "Only read-only messages and reentrant calls skip the queue."],
  needs: "intact database",
  *check(facts) {
    for (const turn of facts.turns.filter((one) => !facts.isNear(one, [...ISOLATING, "databaseOutage"]))) {
      const other = facts.turns.find((one) =>
        one.state.life === turn.state.life && one.id < turn.id && turn.id < one.end &&
        !facts.nestedIn(one).includes(turn)
      )
      // A handler that resists its interruption may outlive its instance.
      const isOfEarlierInstance = other &&
        facts.runs.some(({ id, name, place }) =>
          place === "init" && name === turn.name && other.id < id && id < turn.id
        )
      if (other !== undefined && !isOfEarlierInstance) yield { at: turn, text: `it has begun during #${other.id}` }
    }
  }
}, {
  id: "deadline",
  cites: ["guarantees", "A call gets a response or fails with a typed error by its deadline."],
  needs: "always",
  check: each(P.CALLS, (call, facts) => {
    const isLate =
      call.endMs - call.startMs - restartMsOf(facts, call) > (call.operation.ms ?? P.CALL_TIMEOUT_MS) + 1000
    // The timeout of `ensure` counts only after a registration.
    const mayRegister = facts.program.options.ensure &&
      (facts.isUnborn(call.target, call) || facts.mayEnd(call.target, call.end))
    return isLate && !mayRegister && !facts.program.options.reentrant && !facts.isNear(call, ["stall"]) &&
      "it has missed its deadline"
  })
}, {
  id: "needless-error",
  cites: ["internals/programs", "Each error has a cause in the program, or in a fault that can cause this error."],
  needs: "intact database",
  check: each([...REQUESTS, ...QUICK], (request, facts) => {
    const { detail = "", error, run } = request
    if (error === undefined) return false
    const faults = facts.faultsNear(request)
    const isLeaving = (kind: P.FaultKind, node: string): boolean =>
      node === run.node || P.isOneOf(kind, P.DEPLOYS) || faults.length > 1
    if (faults.some(({ kind, node }) => errorsOf(kind, request, isLeaving(kind, node)).includes(error))) return false
    const isExplained = is(request, ...REQUESTS)
      ? isOwnError(facts, request)
      : !error.endsWith("Unavailable") || /being built|its own name in init/.test(detail) ||
        meetsSlowHook(facts, request) || changesOwnNameInStop(request)
    return !isExplained && `nothing explains ${error}`
  })
}, {
  id: "needless-interruption",
  cites: [
    "internals/programs",
    "Sworm interrupts a handler only if its caller has left or its process stops, and never interrupts a client."
  ],
  needs: "intact database",
  *check(facts) {
    for (const run of facts.runs.filter((one) => one.outcome === "interrupted" && !isDisturbed(facts, one))) {
      if (run.place === "client" && run.cause === undefined) yield { at: run, text: "Sworm has interrupted the client" }
      if (!isTurn(run)) continue
      const { end, error, outcome } = run.cause!
      const hasLeft = run.place === "commit" ||
        (run.place === "call" && (end < run.end || error === "Timeout" || outcome === "interrupted"))
      const hasCause = hasLeft || facts.isNearCrash(run) || facts.mayEnd(run.name, run.end) ||
        run.steps.some((step) => is(step, "interrupt")) || hasPausedDuplicate(facts, run)
      if (!hasCause) yield { at: run, text: "nothing explains its interruption" }
    }
  }
}, {
  id: "hook-waits",
  cites: [
    "guarantees",
    "A cast or publish from init or a hook never waits for its own process, or for another process that is starting"
  ],
  needs: "intact database",
  check: each(
    ["cast", "publish"],
    (step, facts) => isAnnouncement(step) && stalls(step, facts) && "it has waited for seconds"
  )
}, {
  id: "stall",
  cites: [
    "internals/programs",
    "Every wait ends, and without a fault, a request that needs no handler takes at most four seconds."
  ],
  needs: "always",
  *check(facts) {
    const { calmTick } = facts.history
    const hanging = facts.allSteps.findLast((step) => step.id < calmTick && step.end > calmTick && !is(step, "poll"))
    if (hanging !== undefined) yield { at: hanging, text: "it never ends" }
    for (const step of facts.steps(...QUICK)) {
      if (!isAnnouncement(step) && stalls(step, facts)) yield { at: step, text: "it has waited for seconds" }
    }
  }
}, {
  id: "defect",
  cites: ["guarantees", "rejected: the operation fails, and the log says why."],
  needs: "always",
  *check(facts) {
    const { allSteps, history } = facts
    for (const step of allSteps.filter((one) => one.outcome === "died" && !is(one, ...P.CONTROL_FLOW))) {
      const isRefused = (step.isLoose || step.end > step.run.end || isOfFollowedProcess(step, facts)) &&
        is(step, ...P.ENTRY_WRITES, "send", "commit")
      const hasOutlivedInstance = is(step, ...P.ENTRY_READS) && facts.outlivesInstance(step)
      if (!isRefused && !hasOutlivedInstance && !step.detail!.includes(ON_PURPOSE)) {
        yield { at: step, text: "Sworm has thrown" }
      }
    }
    for (const { text } of history.reports) if (/TypeError|RangeError|ReferenceError/.test(text)) yield { text }
  }
}]
