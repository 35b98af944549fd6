/** The rules for timers and sends, whose messages are stored with a turn. */
import { FAST_RETRY_COUNT as TRIES } from "../../../../src/process/timers/retries.ts"
import { MAX_UNSTARTED } from "../../../../src/durable/names/dueNames.ts"
import { type Fault, isTurn, type Run, type Step } from "../history.ts"
import * as P from "../program.ts"
import * as T from "../timings.ts"
import type { Facts } from "./facts.ts"
import { LOOSE_WARNING } from "./losses.ts"
import { type Allowance, each, type Rule } from "./rule.ts"
import { extended, is, isComplete, isStart, lifeOf, overlap, type Period, ROUGH, since } from "./terms.ts"
import { holdsMailbox, isBackingOff, longestIdleMs } from "./waits.ts"

const clockErrorMs = ({ program }: Facts): number => T.ROUNDING_MS + Math.max(0, ...program.clocksAheadMs ?? [])

/** The time from when a timer is due at the latest until a firing. A repeating timer is due again within one period. */
const delayOf = (firing: Run): Period => {
  const { endMs, operation, runs } = firing.cause!
  return { startMs: (runs[runs.indexOf(firing) - 1]?.endMs ?? endMs) + operation.ms!, endMs: firing.startMs }
}

/**
 * Whether the node of a process can still run it, and commit its turns, during a fault. In a partition, gossip first has to declare
 * the other nodes dead.
 */
const onlyDelaysWaking = ({ kind, node, sparesNode }: Fault, { node: holder }: Run, { program }: Facts): boolean =>
  (sparesNode ? node === holder : kind === "partition" && program.backend === "strict") &&
  program.durable && !P.hasQuorum(program)

/** When a send was delivered, returned or rolled back, or `Infinity` if the history doesn't show that. */
const finishedMsOf = (send: Step, { fates }: Facts): number => {
  const { run, runs } = send
  if (fates.of(send) === false) return Math.max(run.endMs, run.place === "stream" ? run.cause!.endMs : send.endMs)
  const last = runs.at(-1)
  return last?.outcome === "ok" && fates.ofTurn(last) !== false ? last.endMs : Infinity
}

/** Whether a send can delay the deletion of a process in a period, because it is pending or its receipt may not be stored yet. */
const delaysDeletion = (send: Step, name: string, { endMs, startMs }: Period, facts: Facts): boolean => {
  const hasArrived = send.target === name && send.runs.some((run) => run.place === "send" && run.startMs <= endMs)
  if (send.startMs > endMs || !(send.run.name === name || hasArrived)) return false
  const parties = [send.run.name, send.target]
  const settling = { startMs: finishedMsOf(send, facts), endMs: startMs }
  const isHindered = (party: string): boolean =>
    facts.faults.onWork(party, settling).length > 0 || facts.faults.waitsForRoom(party, settling) ||
    isBackingOff(party, settling, facts)
  // A delivery that has timed out gets its receipt only from a retry, which waits in the mailbox.
  return settling.startMs >= startMs || parties.some(isHindered) ||
    longestIdleMs(parties, settling, facts) <= T.SEND_PAUSE_MS + T.promptMs(facts.program)
}

const LATE_TIMERS: ReadonlyArray<Allowance<Run>> = [{
  id: "no node runs the process",
  says: "A timer waits while a fault or a delayed restart keeps its process from running.",
  applies: (firing, facts) => {
    const period = { ...delayOf(firing), startMs: delayOf(firing).startMs - T.promptMs(facts.program) }
    return facts.faults.onWork(firing.name, period).some((fault) => !onlyDelaysWaking(fault, firing, facts)) ||
      isBackingOff(firing.name, period, facts)
  }
}, {
  id: "no node has room",
  says: "A timer waits while no node has room to start its process or to replicate its turn.",
  applies: (firing, { faults }) => faults.waitsForRoom(firing.name, delayOf(firing))
}, {
  id: "deletion waits for sends",
  says: "The timers of a process wait while `unregister` waits for its sends.",
  applies: (firing, facts) => {
    const { name } = firing
    const isExplainedBy = ({ endMs, startMs }: Period): boolean =>
      [{ ...delayOf(firing), endMs: startMs }, { ...delayOf(firing), startMs: endMs }]
        .every((rest) => longestIdleMs([name], rest, facts) <= T.promptMs(facts.program) + clockErrorMs(facts))
    return facts.steps("unregister").some((step) => {
      const wait = {
        startMs: Math.max(step.startMs, delayOf(firing).startMs),
        endMs: Math.min(step.endMs, step.startMs + T.UNREGISTER_MS, firing.startMs)
      }
      return step.target === name && wait.startMs <= wait.endMs && isExplainedBy(wait) &&
        facts.steps("send").some((send) => delaysDeletion(send, name, wait, facts))
    })
  }
}, {
  id: "partition",
  says: "A network partition can delay the timer of a sleeping process until a host looks for overdue timers itself.",
  applies: (firing, facts) =>
    facts.faults.onWork(firing.name, delayOf(firing)).length > 0 &&
    longestIdleMs([firing.name], delayOf(firing), facts) <= T.BACKSTOP_DELAY_MS + T.promptMs(facts.program)
}]

/** The other steps that set or cancel the same timer. */
const rivalsOf = (set: Step, facts: Facts): ReadonlyArray<Step> =>
  facts.steps(...P.TIMER_CHANGES).filter((other) =>
    other !== set && other.target === set.target && other.operation.key === set.operation.key
  )

/** Whether the order of two changes is unknown. */
const race = (a: Step, b: Step): boolean =>
  overlap(a, b) || (a.run !== b.run && (overlap(a.run, b) || overlap(b.run, a)))

/** Whether setting a timer again leaves its overdue message, as `init` and `run` do unless they change a cron schedule. */
const keepsOverdue = (again: Step, set: Step): boolean =>
  again.isLoose && !is(again, "cancel") &&
  !(again.run.place === "init" && is(again, "cron") && is(set, "cron") && again.operation.ms !== set.operation.ms)

/** With `"eachCall"`, a timer that no turn has set is discarded like a change of the state, and a warning has to say so. */
const isDiscarded = (set: Step, facts: Facts): boolean =>
  facts.program.options.snapshot?.every === "call" && !isTurn(set.run) &&
  facts.isReported(set.target, set.startMs, LOOSE_WARNING)

/** Whether a stream has failed because a crash, or the rollback of a concurrent turn before a tick, has discarded its changes. */
const isRolledBackStream = (stream: Run, facts: Facts, beforeTick = Infinity): boolean => {
  const { cause: reader, name, place } = stream
  return place === "stream" && reader!.error === "OutcomeUnknown" &&
    (facts.crashesDuring(stream, reader!) ||
      facts.runs.some((run) =>
        run.name === name && holdsMailbox(run) && !isComplete(run) && overlap(run, reader!) && run.end <= beforeTick
      ))
}

/** Whether a freeze has ended a stream before one of its changes, which both its reader's error and a warning report. */
const isCutOff = (change: Step, facts: Facts): boolean => {
  const { cause: reader, name, place } = change.run
  return place === "stream" && reader!.error === "OutcomeUnknown" && facts.faults.mayFreeze(name, change) &&
    reader!.endMs <= change.endMs + T.promptMs(facts.program) &&
    facts.isReported(name, change.startMs, /stream .* may be lost/)
}

const DISCARDED_TIMERS: ReadonlyArray<Allowance<Step>> = [{
  id: "crash before the timer is stored",
  says: "With a snapshot after each call, a crash discards a timer that was set outside a turn and " +
    "isn't stored yet, with a warning.",
  applies: (set, facts) =>
    isDiscarded(set, facts) && facts.crashesDuring(set.run, extended(set, T.CHANGE_OUTSIDE_TURN_DELAY_MS))
}, {
  id: "turn crashes with its nested call",
  says: "If a nested handler dies, the outer turn is rolled back with the timers that it has set.",
  applies: (set, facts) =>
    facts.program.options.snapshot?.every === "call" && set.run.cause?.error === "Crashed" &&
    facts.fates.acknowledgedAt(set) === Infinity && facts.nestedIn(set.run).some(({ outcome }) => outcome === "died")
}, {
  id: "stream fails with its timer",
  says: "A stream that fails because its changes were rolled back loses the timers that it has set, with a warning.",
  applies: (set, facts) => isDiscarded(set, facts) && isRolledBackStream(set.run, facts)
}]

export const timerRules: ReadonlyArray<Rule> = [{
  id: "timer-lost",
  says: "A stored timer fires until it is replaced or cancelled. " +
    "A one-shot timer commits a turn, or is reported by `TimerFailed`.",
  needs: "stored turns",
  check: each(P.TIMER_SETS, (set, facts) => {
    const { fates } = facts
    const isReplaced = rivalsOf(set, facts).some((other) =>
      (other.id > set.id || race(other, set)) && fates.of(other) !== false
    )
    if (!fates.of(set) || !facts.survives(set.run) || isReplaced) return false
    if (!is(set, "after")) return "the repeated timer has stopped"
    // Nothing waits for a timer that is set during the final checks.
    if (set.id > facts.history.calmTick) return false
    return set.runs.every((firing) => fates.ofTurn(firing) === false && !facts.mayBeSplit(firing)) &&
      !facts.isReported(set.target, set.startMs, /^TimerFailed/) && "no turn of the timer has committed"
  })
}, {
  id: "unstored-timer-lost",
  says: "A timer of a process in memory fires, unless it is replaced, the process ends, or a fault cuts off its node.",
  needs: "intact database",
  check: each(P.TIMER_SETS, (set, facts) => {
    // A freeze waits for handlers, but not for the forks that outlive them.
    const isCaptured = isTurn(set.run)
      ? set.id < set.run.end || !facts.faults.mayFreeze(set.target, set)
      : !facts.faults.mayFreeze(set.target, extended(set.run, T.HANDOFF_MS))
    const isSure = set.outcome === "ok" && isComplete(set.run) && set.run.place !== "stop" &&
      !facts.outlivesInstance(set) && !facts.mayFailWithNested(set.run) && isCaptured
    const isAtRisk = facts.mayEnd(set.target, Infinity) || facts.crashesOf(set.target).some(isStart) ||
      facts.faults.onProcess(set.target, since(set.startMs), [...ROUGH, "restartAll"]).length > 0
    return !facts.program.durable && isSure && !isAtRisk && rivalsOf(set, facts).length === 0 &&
      set.runs.length === 0 && "it has never fired"
  }),
  unless: DISCARDED_TIMERS
}, {
  id: "timer-half-done",
  says: "A timer whose handler is cut short after a reentrant call fires again, or is reported by `TimerFailed`.",
  needs: "stored turns",
  check: each(["after"], (set, facts) => {
    const isReplaced = rivalsOf(set, facts).some((other) =>
      (other.id > set.id || race(other, set)) && facts.fates.of(other) !== false
    )
    const isCutShort = set.runs.some((firing) => facts.mayBeSplit(firing)) &&
      set.runs.every((firing) => facts.fates.ofTurn(firing) === false)
    return isCutShort && facts.survives(set.run) && !isReplaced &&
      !facts.isReported(set.target, set.startMs, /^TimerFailed/) &&
      "its handler has never reached its end"
  })
}, {
  id: "timer-twice",
  says: "A one-shot timer commits at most one turn.",
  needs: "stored turns",
  check: (facts) =>
    facts.steps("after").flatMap(({ runs }) => runs.filter((firing) => facts.fates.ofTurn(firing)).slice(1))
      .map((at) => ({ at, text: "an earlier turn of its timer has committed, too" }))
}, {
  id: "timer-reruns",
  says: "The side of a network partition that can't commit runs a timer's handler at most once for each due time.",
  needs: "stored turns",
  check: each(["after"], ({ runs }, facts) => {
    const isolated = runs.filter((firing) =>
      isComplete(firing) && facts.faults.isSplit(firing.name, firing) &&
      !facts.crashesDuring(firing, extended(firing, T.LAST_COMMIT_MS))
    )
    // One more run may follow on the same node when the partition has healed.
    const isRerun = isolated.some(({ node }) => isolated.filter((other) => other.node === node).length > 2)
    return facts.program.backend === "gossip" && isRerun && `its handler has run ${runs.length} times`
  })
}, {
  id: "timer-unlisted",
  says: "The list of timers includes the changes that the running handler has made.",
  needs: "always",
  check: each(P.TIMER_CHANGES, (change, facts) => {
    const { isLoose, listed, operation, run } = change
    // Another fiber can change the timer before the list is read.
    const isAlone = !rivalsOf(change, facts).some((other) => overlap(other, change))
    const isDropped = facts.outlivesInstance(change) || facts.crashesDuring(run, change) ||
      facts.mayEndDuring(run.name, change) || isRolledBackStream(run, facts, change.end) || isCutOff(change, facts)
    return listed !== undefined && !isLoose && isAlone && run.outcome === "ok" && !isDropped &&
      listed.includes(`timer${operation.key}`) === is(change, "cancel") && `the list has [${listed.join()}]`
  })
}, {
  id: "timer-early",
  says: "No timer fires before it is due.",
  needs: "intact database",
  check: each(
    ["after", "every"],
    (set, facts) =>
      set.runs.some(({ startMs }) => startMs < set.startMs + set.operation.ms! - clockErrorMs(facts)) &&
      !(set.isLoose && rivalsOf(set, facts).some(({ id }) => id < set.id)) && "it has fired early"
  )
}, {
  id: "timer-late",
  says: "A timer that is due fires as soon as its process is free.",
  needs: "intact database",
  *check(facts) {
    for (const set of facts.steps(...P.TIMER_SETS)) {
      // Retries have their own delays, and another change of the timer can move its due time.
      const isOnSchedule = (firing: Run, at: number): boolean =>
        (at === 0 ||
          (!is(set, "after") && facts.fates.ofTurn(set.runs[at - 1]!) !== false && isComplete(set.runs[at - 1]!))) &&
        rivalsOf(set, facts).every(({ id }) => id > firing.id)
      for (const at of set.runs.filter(isOnSchedule)) {
        const idleMs = longestIdleMs([set.target], delayOf(at), facts)
        if (idleMs > T.promptMs(facts.program) + clockErrorMs(facts)) {
          yield { at, text: `it was overdue for ${idleMs.toFixed()} ms while its process was free` }
        }
      }
    }
  },
  unless: LATE_TIMERS
}, {
  id: "woken-without-room",
  says: `A full node loads the names of at most ${MAX_UNSTARTED} sleeping processes of a sworm for their due timers.`,
  needs: "intact database",
  check: ({ history }) =>
    history.faults.filter(({ woken = 0 }) => woken > MAX_UNSTARTED)
      .map(({ woken }) => ({ text: `the full node has woken ${woken} processes` }))
}, {
  id: "timer-backoff",
  says: "A timer whose handler dies is retried after pauses that begin at one second, and double each time.",
  needs: "stored turns",
  check: each(["after", "every"], (set, facts) => {
    const { runs, target } = set
    const hasOtherCrash = facts.crashesOf(target).some((crash) => crash.place !== "stop" && !runs.includes(crash))
    if (hasOtherCrash || facts.mayEnd(target, Infinity)) return false
    const early = runs.slice(1, TRIES).find((retry, at) =>
      runs.slice(0, at + 1).every((firing) => firing.outcome === "died" && !facts.mayBeSplit(firing)) &&
      rivalsOf(set, facts).every(({ id }) => id > retry.id) &&
      !facts.faults.mayFreeze(target, { startMs: runs[0]!.startMs, endMs: retry.startMs }) &&
      retry.startMs < runs[at]!.endMs + T.TIMER_RETRY_MS * 2 ** at - clockErrorMs(facts)
    )
    return early && `the attempt #${early.id} has come too early`
  })
}, {
  id: "run-not-retried",
  says: "Each failed run of a cron timer is retried, beginning again with the shortest pause.",
  needs: "stored turns",
  check: each(["cron"], (set, facts) => {
    const { runs, target } = set
    const hasOtherWork = facts.program.hooks.length > 0 || facts.program.options.backoff !== undefined ||
      facts.turns.some((turn) => turn.id > set.id && turn.id < facts.history.calmTick && !runs.includes(turn))
    if (facts.faults.mayFreeze(target, since(set.startMs)) || hasOtherWork || facts.mayEnd(target, Infinity)) {
      return false
    }
    const isOnlyAttempt = (firing: Run, at: number): boolean =>
      firing.outcome === "died" && !facts.mayBeSplit(firing) &&
      (runs[at + 1]?.startMs ?? 0) - firing.endMs > T.TIMER_RETRY_MS + T.promptMs(facts.program)
    return runs.some(isOnlyAttempt) && "a run has failed, and was not retried before the next run"
  })
}, {
  id: "timer-error-silent",
  says: "If the handler of a timer fails with an error, Sworm reports the error with `TimerFailed`.",
  needs: "stored turns",
  check: each(P.TIMER_SETS, ({ runs, target }, facts) =>
    !facts.mayEnd(target, Infinity) &&
    runs.some((firing) =>
      firing.outcome === "failed" && facts.fates.ofTurn(firing) &&
      facts.isUndisturbed(target, extended(firing, T.commitMs(facts.program))) &&
      !facts.isReported(target, firing.startMs, /^TimerFailed/)
    ) && "its error was not reported")
}, {
  id: "timer-postponed",
  says: "An overdue timer that has woken its process still fires if `init` or `run` sets the timer again.",
  needs: "stored turns",
  check: each(["after"], (set, facts) => {
    const [again, next] = rivalsOf(set, facts).filter(({ id }) => id > set.id)
    if (again === undefined || !is(again, "after") || !P.isOneOf(again.run.place, ["init", "run"])) return false
    const isWokenByTimer = Math.abs(set.startMs + set.operation.ms! - again.startMs) < clockErrorMs(facts) &&
      facts.allSteps.every(({ endMs, id }) => id >= again.id || endMs < again.startMs - T.CHANGE_TIMEOUT_MS)
    // Another timer that is due at the same time may fire first, and its handler may replace the overdue timer.
    const isReplacedAgain = next !== undefined && (next.run === again.run ||
      (next.run.place === "timer" && next.run.startMs < again.startMs + T.promptMs(facts.program)))
    return facts.isUndisturbed(set.target, since(set.startMs)) && isWokenByTimer && !isReplacedAgain &&
      facts.fates.of(set) &&
      set.runs.length === 0 &&
      `it has woken its process, and #${again.id} has replaced it`
  })
}, {
  id: "first-tick-skipped",
  says: "If the first tick of a repeating timer comes due while no node runs the process, " +
    "it fires as soon as a node does.",
  needs: "stored turns",
  check: each(["every"], (set, facts) => {
    const [first] = set.runs
    if (first === undefined || facts.history.faults.some(({ kind }) => kind !== "kill")) return false
    const before = facts.runs.filter(({ id, name, place }) =>
      name === set.target && place !== "client" && id < first.id
    )
    const readyMs = Math.max(
      set.startMs + set.operation.ms!,
      ...[...before, ...facts.history.faults].map(({ endMs }) => endMs)
    )
    return facts.crashes.length === 0 && before.at(-1)?.place === "init" && first.startMs > readyMs + T.RECOVERY_MS &&
      "its first tick was skipped"
  })
}, {
  id: "timer-replaced",
  says: "A timer that was replaced or cancelled doesn't fire, even if its message was already waiting.",
  needs: "stored turns",
  check: each(P.TIMER_SETS, (set, facts) => {
    const later = rivalsOf(set, facts).filter((other) => other.id > set.end && lifeOf(other) === lifeOf(set))
    const firesAfter = (other: Step): boolean =>
      set.runs.some((firing) =>
        firing.id > (other.isLoose ? other : other.run).end && facts.fates.ofTurn(firing) &&
        !facts.faults.isSplit(firing.name, firing)
      )
    const replacing = later.find((other) => facts.fates.of(other) && !race(other, set) && firesAfter(other))
    return replacing && !later.some((other) => keepsOverdue(other, set)) && `it has fired after #${replacing.id}`
  })
}, {
  id: "timer-of-ended-life",
  says: "A new process inherits no timer from a deleted process of the same name.",
  needs: "stored turns",
  check: each(
    P.TIMER_SETS,
    (set, facts) =>
      // A reset and the end of a permanent process replace only the state.
      facts.program.options.restart !== "permanent" && !facts.endsOf(set.target).some((end) => is(end, "reset")) &&
      facts.responses.some((call) => !is(call, "read") && call.received[0]!.life === lifeOf(set)) &&
      set.runs.some((firing) => firing.state.life !== lifeOf(set) && facts.fates.ofTurn(firing)) &&
      "it has fired in another life"
  )
}, {
  id: "timer-without-first-state",
  says: "If `init` sets a timer, the state is stored together with that timer.",
  needs: "stored turns",
  check: each(P.TIMER_SETS, (set, facts) => {
    // A reset and the end of a permanent process replace only the state.
    const mayStartOver = facts.program.options.restart === "permanent" ||
      facts.endsOf(set.target).some((end) => is(end, "reset"))
    const [firstStart] = facts.runs.filter(({ name, place }) => name === set.target && place === "init")
    return set.run === firstStart && !mayStartOver &&
      set.runs.some((firing) => firing.state.life !== lifeOf(set) && facts.fates.ofTurn(firing)) &&
      "it has outlived the state of its init, so a second init could set it again"
  })
}, {
  id: "send-once",
  says: "A stored send changes its receiver once or is returned to its sender once, " +
    "unless `SendsDropped` reports its loss.",
  needs: "stored turns",
  check: each(["send"], (send, facts) => {
    const { fates } = facts
    if (
      send.runs.filter((run) => fates.ofTurn(run) && run.reason !== "OutcomeUnknown").length > 1
    ) return "it has taken effect twice"
    return fates.of(send) && send.runs.every((run) => fates.ofTurn(run) === false) &&
      !facts.isReported(send.run.name, send.startMs, /^SendsDropped/) && "it has neither arrived nor come back"
  })
}, {
  id: "send-order",
  says: "Sends stay in order for each sender and receiving name.",
  needs: "stored turns",
  check: each(["send"], (send, facts) => {
    const arrivalOf = ({ runs }: Step) => runs.find((run) => run.place === "send" && facts.fates.ofTurn(run))?.id ?? NaN
    const overtaken = facts.steps("send").find((other) =>
      lifeOf(other) === lifeOf(send) && other.target === send.target && other.end < send.id &&
      arrivalOf(other) > arrivalOf(send)
    )
    return overtaken && `it has overtaken #${overtaken.id}`
  })
}, {
  id: "send-returned",
  says: "A send is returned only if its handler fails with a declared error or dies in all attempts, " +
    "or if its receiver is missing or can't start.",
  needs: "stored turns",
  check: each(["send"], (send, facts) => {
    const back = send.runs.find(({ place }) => place === "returned")
    if (back === undefined) return false
    const hasCause = back.reason === "Failed"
      ? send.runs.some(({ outcome }) => outcome === "failed")
      : back.reason === "Crashed"
      ? send.runs.filter((run) => !isComplete(run)).length >= TRIES
      : facts.mayEnd(send.target, back.id) || facts.isUnborn(send.target, send) ||
        facts.crashesOf(send.target).some(({ outcome }) => outcome === "interrupted")
    return !hasCause && `it has come back as ${back.reason}`
  })
}]
