/** The rules for deletions that have to wait for sends. */
import type { Run, Step } from "../history.ts"
import * as T from "../timings.ts"
import type { Facts } from "./facts.ts"
import { type Allowance, each, type Rule } from "./rule.ts"
import { is, isComplete } from "./terms.ts"
import {
  DISTURBED_REQUEST,
  holdsMailbox,
  isBackingOff,
  longestIdleMs,
  OWN_NAME_IN_HOOK,
  receiversOf,
  RETRIED_SEND,
  UNDETECTED_CYCLE
} from "./waits.ts"

const startsReceiver = ({ operation }: Step): boolean => operation.variant === "start"

/** Whether the receiver of a returned send may have waited for the sender, through sends with `start` between stopping processes. */
const mayBeInCycle = (facts: Facts, send: Step, returned: Run): boolean => {
  const waiting = facts.steps("send").filter((one) =>
    startsReceiver(one) && one.id < returned.id && facts.mayEnd(one.run.name, returned.id)
  )
  const reached = new Set([send.target])
  for (const name of reached) for (const { run, target } of waiting) if (run.name === name) reached.add(target)
  return waiting.includes(send) && reached.has(send.run.name)
}

const mayFailToStart = ({ runs }: Facts, send: Step, returned: Run): boolean =>
  runs.some(({ end, id, name, outcome, place }) =>
    name === send.target && (place === "init" || place === "acquire") && outcome !== "ok" && end > send.id &&
    id < returned.id
  )

const saysItStays = (step: Step): boolean => step.detail?.includes("stays registered") === true

const AWAITED_RESTART: Allowance<Step> = {
  id: "send needs the code of a process that waits for its restart",
  says: "A deletion waits for the restart of a process that has to handle a send or a returned send, " +
    "or that restarts from its args.",
  applies: (step, facts) =>
    facts.steps("send").some(({ id, run, runs, target }) => {
      const parties = [run.name, target]
      if (id > step.end || !parties.includes(step.target)) return false
      const isFinished = runs.some((turn) =>
        turn.end < step.id && turn.outcome === "ok" && facts.fates.ofTurn(turn) !== false
      )
      const isReturned = runs.some((turn) => turn.place === "returned" || turn.outcome !== "ok")
      const needsHandler = (name: string): boolean =>
        run.name === step.target && !isFinished && (name === target || isReturned)
      const startsOver = (name: string): boolean =>
        facts.runs.some((hook) => hook.name === name && hook.reason === "Ended" && id < hook.id && hook.id < step.end)
      return parties.some((name) => isBackingOff(name, step, facts) && (needsHandler(name) || startsOver(name)))
    })
}

export const deletionRules: ReadonlyArray<Rule> = [{
  id: "start-returned",
  says: "A send with `start` starts its receiver. " +
    "If the receiver is being deleted, the send waits, and then starts a new process.",
  needs: "stored turns",
  check: each(["send"], (send, facts) => {
    const returned = send.runs.find((run) => run.reason === "NotRegistered" && facts.fates.ofTurn(run) !== false)
    return startsReceiver(send) && returned !== undefined && !mayBeInCycle(facts, send, returned) &&
      !mayFailToStart(facts, send, returned) && "it has come back instead of starting its receiver"
  })
}, {
  id: "deleted-anyway",
  says: "If the error of `unregister` says that the name stays registered, the process keeps its state.",
  needs: "stored turns",
  check: each(["unregister"], (refused, facts) => {
    const { id, target } = refused
    if (!saysItStays(refused) || facts.mayEndByOptions(target, Infinity)) return false
    const hasOtherEnd = facts.endsOf(target, facts.history.calmTick).some((end) =>
      is(end, "stop", "reset") || (isComplete(end) ? end.end > id : !saysItStays(end))
    )
    const turn = facts.turns.findLast((run) => run.name === target && run.id < refused.end)
    return !hasOtherEnd && turn !== undefined && !facts.survives(turn) && "the process is deleted despite this error"
  })
}, {
  id: "deletion-waits",
  says: "`unregister` waits only while the process or a receiver of its sends is busy. " +
    "A busy sender doesn't block a deletion.",
  needs: "intact database",
  check: each(["unregister"], (step, facts) => {
    const idleMs = longestIdleMs(
      receiversOf(step.target, step.end, facts),
      step,
      facts,
      (run) => run !== step.run && holdsMailbox(run)
    )
    return step.outcome !== "killed" && idleMs > T.END_CLOSE_MS + T.promptMs(facts.program) &&
      `it has waited for ${idleMs.toFixed()} ms in which neither the process nor its receivers were busy`
  }),
  unless: [DISTURBED_REQUEST, OWN_NAME_IN_HOOK, RETRIED_SEND, UNDETECTED_CYCLE, AWAITED_RESTART]
}]
