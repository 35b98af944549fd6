/** The rules for the instances of a process: why they close, and what a closing instance may do to others. */
import { isTurn, type Run } from "../history.ts"
import * as P from "../program.ts"
import type { Facts } from "./facts.ts"
import { each, type Rule } from "./rule.ts"
import { is } from "./terms.ts"

/** The `stop` hook that has closed the instance of a run. */
const closingOf = (run: Run, { runs }: Facts): Run | undefined =>
  runs.find(({ id, name, place }) => place === "stop" && name === run.name && id > run.id)

/** Whether all nodes have restarted gracefully, and nothing else has gone wrong until a time. */
const hasOnlyRestart = ({ crashes, history: { faults }, program }: Facts, untilMs = Infinity): boolean =>
  faults.length === 1 && faults[0]!.kind === "restartAll" && crashes.every(({ startMs }) => startMs > untilMs) &&
  !P.hasQuorum(program)

const resistsInterruption = ({ cause, steps }: Run): boolean =>
  is(cause!, "uninterruptibleCall") || steps.some((step) => is(step, "uninterruptible", "ensuring", "fork"))

const hasOnlyLostQuorum = ({ crashes, history: { faults }, program }: Facts): boolean =>
  P.hasQuorum(program) && program.nodes === 2 && crashes.length === 0 && faults.length === 1 &&
  faults[0]!.kind === "restartNode"

export const instanceRules: ReadonlyArray<Rule> = [{
  id: "end-says-idle",
  cites: ["processes", "The process ran self.stop."],
  needs: "stored turns",
  check: each(
    ["stop"],
    ({ isLoose, run }, facts) =>
      facts.isUneventful && !isLoose && isTurn(run) && run.outcome === "ok" && !facts.survives(run) &&
      !facts.mayFailWithNested(run) && closingOf(run, facts)?.reason === "Idle" &&
      "the stop hook has got the reason Idle"
  )
}, {
  id: "idle-change-lost",
  cites: [
    "internals/programs",
    "A graceful shutdown stores the earlier changes of an Idle hook, even if the process is waking."
  ],
  needs: "stored turns",
  check: each(P.MARKS, (change, facts) => {
    const { run, startMs } = change
    return run.reason === "Idle" && startMs === run.startMs && hasOnlyRestart(facts) &&
      startMs < facts.history.faults[0]!.startMs && facts.fates.evidence(change) === false && "the shutdown has lost it"
  })
}, {
  id: "held-lost",
  cites: ["guarantees", "A stop hook that outlives shutdownTimeout can't change the next instance"],
  needs: "always",
  check: ({ program, turns }) =>
    program.hooks.some(({ place }) => place === "acquire")
      ? turns.filter(({ held, name, place }) => place !== "commit" && held !== name)
        .map((at) => ({ at, text: `self.held is ${at.held}` }))
      : []
}, {
  id: "run-evicted",
  cites: ["background", "by default, a type with run never sleeps"],
  needs: "always",
  check: each(
    ["poll"],
    ({ outcome, run }, facts) =>
      facts.isUneventful && facts.program.options.idleTimeout === undefined && outcome === "interrupted" &&
      closingOf(run, facts)?.reason === "Idle" && "its process was passivated"
  )
}, {
  id: "shutdown-commits-error",
  cites: ["guarantees", "A graceful shutdown interrupts the remaining turns of a sworm together"],
  needs: "stored turns",
  check: each(P.CALLS, ({ error, isLoose, run, runs, target }, facts) => {
    const isCleanStop = (hasOnlyRestart(facts, closingOf(run, facts)?.endMs) ||
      hasOnlyLostQuorum(facts)) && !facts.mayEnd(target, Infinity)
    // A linked process handles calls and casts until the processes that depend on it have closed.
    if (facts.isLinked(Infinity) && run.place !== "timer" && run.place !== "send") return false
    const isCutOff = error === "OutcomeUnknown" && target !== run.name &&
      runs.some(({ node, outcome }) => node === run.node && outcome === "interrupted")
    return isCleanStop && isCutOff && !isLoose && isTurn(run) && !resistsInterruption(run) && facts.fates.ofTurn(run) &&
      "its turn has committed with the error of the shutdown"
  })
}]
