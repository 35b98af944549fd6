/** The rules for the life of a name: its end, and what monitors see. */
import type { Run, Step } from "../history.ts"
import * as P from "../program.ts"
import { ROUNDING_MS } from "../timings.ts"
import type { Facts } from "./facts.ts"
import { CHANGES } from "./fates.ts"
import { each, type Rule } from "./rule.ts"
import { DISTURBING, is, isComplete, lifeOf, ROUGH, since } from "./terms.ts"

/** The runs of `init` that have made a state from the args. */
const birthsOf = ({ runs }: Facts): ReadonlyArray<Run> => runs.filter(({ id, state }) => id === state.life)

const changesOf = (facts: Facts, birth: Run): ReadonlyArray<Step> =>
  facts.steps(...CHANGES).filter((change) => lifeOf(change) === birth.id)

const mayBeRefunded = ({ fates, runs }: Facts, stop: Step): boolean =>
  runs.some((run) =>
    run.place === "returned" && run.name === stop.run.name && run.id > stop.id && fates.ofTurn(run) !== false &&
    run.steps.some((step) => is(step, ...P.MARKS, ...P.ENTRY_WRITES, ...P.TIMER_SETS)) &&
    !run.steps.some((step) => is(step, "send", "stop") && !step.isLoose)
  )

/** The `stop` hooks that have seen the end of a name for which no step has asked. */
const unaskedEnds = (facts: Facts): ReadonlyArray<Run> =>
  facts.runs.filter(({ id, name, place, reason }) =>
    place === "stop" && P.isOneOf(reason, ["Unregistered", "Ended"]) && facts.endsOf(name, id).length === 0
  )

/** The `Idle` hooks of stored processes on a strict backend whose only failures were on another node, which was offline. */
const sleepsAfterFailure = (facts: Facts): ReadonlyArray<Run> => {
  const { history: { faults }, program, runs } = facts
  if (!program.durable || program.backend !== "strict" || faults.length !== 1 || !facts.hasHad(["offline"])) return []
  return runs.filter(({ id, name, node, reason }) => {
    if (reason !== "Idle" || facts.endsOf(name).length > 0 || P.leaseOf(program, name) !== undefined) return false
    const crashes = facts.crashesOf(name)
    return crashes.length > 0 && crashes.every((crash) => crash.name === name && crash.node !== node && crash.end < id)
  })
}

const finalDownsOf = ({ monitored = [] }: Step) =>
  monitored.filter((event) => event._tag === "Down" && event.isFinal && event.reason !== "NotRegistered")

export const nameRules: ReadonlyArray<Rule> = [{
  id: "deleted",
  says: "Only an explicit command, an expired lease or the restart policy deletes the stored state of a process.",
  needs: "stored turns",
  *check(facts) {
    for (
      const birth of birthsOf(facts).filter((one) => !facts.survives(one) && !facts.mayEndByOptions(one.name, Infinity))
    ) {
      const isAsked = facts.endsOf(birth.name).some((end) =>
        is(end, "stop")
          ? lifeOf(end) <= birth.id && facts.fates.of(end) !== false
          : end.end > birth.id || !isComplete(end)
      )
      const stored = changesOf(facts, birth).find((change) =>
        !change.isLoose && !is(change, "return") && facts.fates.of(change)
      )
      if (stored !== undefined && !isAsked) yield { at: birth, text: `this life is gone with its change #${stored.id}` }
    }
  }
}, {
  id: "end-lost",
  says: "A process whose deletion has been acknowledged never runs again. " +
    "Only a refund withdraws a `stop`: a later `returned` hook that makes a change, and neither sends nor stops.",
  needs: "stored turns",
  *check(facts) {
    const { fates } = facts
    for (const birth of birthsOf(facts)) {
      const changes = changesOf(facts, birth)
      const end = facts.endsOf(birth.name).find((one) =>
        is(one, "stop")
          ? changes.includes(one) && fates.of(one) && !mayBeRefunded(facts, one)
          : is(one, "unregister") && one.outcome === "ok" &&
            changes.some((change) => fates.acknowledgedAt(change) < one.id)
      )
      if (end === undefined) continue
      if (facts.survives(birth)) yield { at: end, text: "its life goes on" }
      const endedAt = end.run.place === "stream" ? Infinity : is(end, "stop") ? fates.acknowledgedAt(end) : end.end
      // The end of a process waits for its own calls and sends.
      const late = facts.turns.find((turn) =>
        turn.place === "call" && turn.state.life === birth.id && turn.cause!.id > endedAt &&
        turn.cause!.received[0]?.by === turn.id &&
        turn.cause!.run.place === "client" && !facts.faults.isSplit(turn.name, turn)
      )
      if (late !== undefined) yield { at: late, text: `it has run after #${end.id}` }
    }
  }
}, {
  id: "healthy-instance-ended",
  says: "A failure ends only the instance that has failed, and never deletes a healthy instance on another node.",
  needs: "intact database",
  *check(facts) {
    for (const end of unaskedEnds(facts).filter(({ name }) => P.leaseOf(facts.program, name) === undefined)) {
      // On gossip, the crash of a durable "temporary" process deletes the stored state that its instances share.
      const { backend, durable, options } = facts.program
      const sharesEnd = durable && backend !== "strict" && options.restart === "temporary"
      // The deletion of a crashed "temporary" process waits for its sends, and the process can move meanwhile.
      const hasMovedSince = (crash: Run): boolean =>
        options.restart === "temporary" && crash.state.life === end.state.life &&
        facts.steps("send").some(({ id, run, target }) => id < end.id && [run.name, target].includes(crash.name)) &&
        facts.runs.some(({ id, name, node, reason }) =>
          reason === "Moved" && name === crash.name && node === crash.node && crash.id < id && id < end.id
        )
      const hasFailed = facts.crashesOf(end.name, end.id).some((crash) =>
        crash.node === end.node || crash.name !== end.name || sharesEnd || hasMovedSince(crash)
      )
      if (!hasFailed) yield { at: end, text: "this instance has not failed, and nobody has asked for its end" }
    }
    for (const sleep of sleepsAfterFailure(facts).filter((run) => !facts.survives(run))) {
      yield { at: sleep, text: "the failure of an earlier instance has deleted this process in its sleep" }
    }
  }
}, {
  id: "lease-early",
  says: "A name stays registered for as long as its lease is renewed in time.",
  needs: "intact database",
  *check(facts) {
    for (
      const end of unaskedEnds(facts).filter((run) =>
        facts.crashesOf(run.name, run.id).length === 0 && facts.faults.onProcess(run.name, run, ROUGH).length === 0
      )
    ) {
      // An overdue hook can run after the name has been registered again, with a lease of its own.
      const nextBirth = birthsOf(facts).find(({ id, name }) => name === end.name && id > end.state.life)
      const renewals = facts.steps("renew").filter((one) =>
        one.target === end.name && one.outcome === "ok" && one.end < Math.min(end.id, nextBirth?.id ?? Infinity)
      )
      const sinceMs = Math.max(
        ...[birthsOf(facts).find(({ name }) => name === end.name)!, ...renewals].map(({ startMs }) => startMs)
      )
      if (end.startMs < sinceMs + (P.leaseOf(facts.program, end.name) ?? 0) - ROUNDING_MS) {
        yield { at: end, text: "its lease has ended early" }
      }
    }
  }
}, {
  id: "false-end",
  says: "A monitor reports a final `Down` only if the process or the monitored alias has ended.",
  needs: "intact database",
  check: each(["monitor"], (monitor, facts) => {
    const { calmTick } = facts.history
    const name = facts.program.names.find((one) => monitor.target.startsWith(one))
    const isFalse = ({ tick }: { readonly tick: number }): boolean =>
      tick < calmTick && !facts.mayEnd(name!, tick) &&
      (name === monitor.target || !facts.steps("unalias").some(({ id }) => id < tick))
    return name !== undefined && finalDownsOf(monitor).some(isFalse) && "it has reported an end that has not happened"
  })
}, {
  id: "replace-ends",
  says: "The replacement of an adopted process keeps the name registered, so a monitor reports no final `Down`.",
  needs: "intact database",
  check: each(["monitor"], (monitor, facts) => {
    if (monitor.target !== P.ADOPTED || facts.faults.during(since(monitor.startMs), DISTURBING).length > 0) return false
    // Each adoption that is released, fails or is interrupted explains one end.
    const endsBefore = (tick: number): number =>
      facts.steps("adopt").filter((one) => (one.runs[0] ?? one).end < tick || one.outcome !== "ok").length
    return finalDownsOf(monitor).some(({ tick }, at) => at >= endsBefore(tick)) &&
      "it has reported a replacement as an end"
  })
}]
