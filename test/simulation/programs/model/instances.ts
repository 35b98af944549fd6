/** The rules for the instances of a process: why they close, and what a closing instance may do to others. */
import { isTurn, type Step } from "../history.ts"
import * as P from "../program.ts"
import * as T from "../timings.ts"
import type { Facts } from "./facts.ts"
import { type Allowance, each, type Rule } from "./rule.ts"
import { extended, is, lengthOf, since } from "./terms.ts"

/** Whether a graceful stop is the only fault, and it leaves no node that could take the processes. */
const stopsCleanly = ({ history: { faults }, program }: Facts): boolean =>
  faults.length === 1 &&
  (P.hasQuorum(program) ? program.nodes === 2 && faults[0]!.kind === "restartNode" : faults[0]!.kind === "restartAll")

/** Whether a turn has committed although the shutdown of its own node has failed one of its calls. */
const commitsErrorOfShutdown = (call: Step, facts: Facts): boolean => {
  const { endMs, isLoose, run } = call
  return stopsCleanly(facts) && endMs >= facts.history.faults[0]!.startMs && !isLoose && isTurn(run) &&
    facts.fates.ofTurn(run) === true
}

const UNINTERRUPTIBLE_CALLER: Allowance<Step> = {
  id: "uninterruptible caller",
  says: "A handler that resists its interruption can get the error of a call that the shutdown has interrupted.",
  applies: ({ run: { cause, steps } }) =>
    is(cause!, "uninterruptibleCall") || steps.some((step) => is(step, "uninterruptible", "ensuring", "fork"))
}

const REMOTE_CALLER: Allowance<Step> = {
  id: "caller on another node",
  says: "A handler on another node can get the error of a call that the shutdown has interrupted.",

  applies: (call, { faults, program }) => {
    const { run, runs } = call
    if (runs.length > 0) return runs.at(-1)!.node !== run.node
    const nodes = faults.nodesOf(is(call, "relay") ? P.HELPER : call.target, call)
    return nodes.length > 0 ? nodes.some((node) => node !== run.node) : program.nodes > 1
  }
}

const LINKED_CALLER: Allowance<Step> = {
  id: "linked caller",
  says: "The handler of a linked process can get the error of an interrupted call while its dependents close.",
  applies: ({ end, run }, facts) => facts.isLinked(end) && run.place !== "timer" && run.place !== "send"
}

export const instanceRules: ReadonlyArray<Rule> = [{
  id: "end-says-idle",
  says: "After a turn has run `self.stop`, the `stop` hook doesn't get the reason `Idle`.",
  needs: "stored turns",
  check: each(
    ["stop"],
    ({ isLoose, run }, facts) =>
      facts.isUndisturbed(run.name, extended(run, T.promptMs(facts.program))) && !isLoose && isTurn(run) &&
      run.outcome === "ok" && !facts.survives(run) && !facts.mayFailWithNested(run) &&
      // If an instance doesn't close in time, the next process with its name can run a hook first.
      facts.closingOf(run, ({ state }) => state.life === run.state.life)?.reason === "Idle" &&
      "the stop hook has got the reason Idle"
  )
}, {
  id: "idle-change-lost",
  says: "A graceful shutdown stores the earlier changes of an `Idle` hook, even if the process is waking.",
  needs: "stored turns",
  check: each(P.MARKS, (change, facts) => {
    const { run, startMs } = change
    return run.reason === "Idle" && startMs === run.startMs && stopsCleanly(facts) && !P.hasQuorum(facts.program) &&
      !facts.crashesDuring(run, since(startMs)) &&
      startMs < facts.history.faults[0]!.startMs && facts.fates.evidence(change) === false && "the shutdown has lost it"
  })
}, {
  id: "held-lost",
  says: "In every turn, `self.held` has the result of `acquire`, even if an earlier instance closes late.",
  needs: "always",
  check: ({ program, turns }) =>
    P.hasHook(program, "acquire")
      ? turns.filter(({ held, name, place }) => place !== "commit" && held !== name)
        .map((at) => ({ at, text: `self.held is ${at.held}` }))
      : []
}, {
  id: "run-evicted",
  says: "Without an `idleTimeout`, a process doesn't go to sleep while its `run` is active.",
  needs: "always",
  check: each(
    ["poll", "wait"],
    ({ outcome, run }, facts) =>
      facts.isUndisturbed(run.name, run) && facts.program.options.idleTimeout === undefined &&
      outcome === "interrupted" && facts.closingOf(run)?.reason === "Idle" && "its process was passivated"
  )
}, {
  id: "shutdown-commits-error",
  says: "A graceful shutdown interrupts the remaining turns of a sworm together, " +
    "so no turn commits with the error of another.",
  needs: "stored turns",
  check: each(P.CALLS, (call, facts) => {
    const { end, error, run, runs, target } = call
    const isCutOff = error === "OutcomeUnknown" && target !== run.name &&
      runs.some((callee) => callee.outcome === "interrupted" && !facts.crashesDuring(callee, callee))
    return isCutOff && !facts.mayEnd(target, end) && commitsErrorOfShutdown(call, facts) &&
      "its turn has committed with the error of the shutdown"
  }),
  unless: [UNINTERRUPTIBLE_CALLER, REMOTE_CALLER, LINKED_CALLER]
}, {
  id: "closing-order",
  says: "No turn commits with an error that it got because another sworm of its node has closed first.",
  needs: "stored turns",
  check: each(
    ["relay"],
    (call, facts) =>
      call.outcome === "error" && call.error !== "Reentrant" && lengthOf(call) < T.CALL_TIMEOUT_MS - T.ROUNDING_MS &&
      commitsErrorOfShutdown(call, facts) &&
      "its turn has committed with the error of a sworm that has closed first"
  ),
  unless: [REMOTE_CALLER]
}]
