/** The rules for linked processes. A program links all its names, in their order. */
import type { Run, Step } from "../history.ts"
import * as T from "../timings.ts"
import type { Facts } from "./facts.ts"
import type { Allowance, Rule } from "./rule.ts"
import { extended, ISOLATING, isStart, ROUGH } from "./terms.ts"

/** The link that all nodes know at a time, if nothing in the program can replace or remove it. */
const linkAt = (atMs: number, facts: Facts): Step | undefined => {
  const [{ program }, links] = [facts, facts.steps("link")]
  const isLasting = program.names.length > 1 && facts.steps("unlink").length === 0 &&
    links.every(({ operation }) => operation.key === links[0]!.operation.key) &&
    !program.names.some((name) => facts.mayEnd(name, Infinity))
  const isKnown = (link: Step): boolean => {
    const spreading = extended(link, T.promptMs(program))
    return link.outcome === "ok" && spreading.endMs < atMs && facts.faults.during(spreading, ROUGH).length === 0
  }
  return isLasting ? links.find(isKnown) : undefined
}

/** The runs that have crashed their process, and the starts of the instances whose node was killed, with the time of that. */
const failuresOf = (facts: Facts): ReadonlyArray<readonly [Run, number]> => {
  const crashes = facts.crashes.filter((run) => !isStart(run) && run.place !== "stop" && run.end < Infinity)
  const kills = facts.history.uptimes.filter(({ endMs, isKilled }) => isKilled && endMs < facts.history.calmMs)
    .flatMap(({ endMs, node }) =>
      facts.program.names.flatMap((name) => {
        const start = facts.runs.findLast((run) => run.name === name && run.place === "init" && run.startMs <= endMs)
        const hasSettled = start?.node === node && start.endMs + T.promptMs(facts.program) < endMs
        return hasSettled && facts.faults.nodesOf(name, { startMs: endMs, endMs }).length === 1
          ? [[start, endMs] as const]
          : []
      })
    )
  return [...crashes.map((run) => [run, run.endMs] as const), ...kills]
}

/** The time at which a crashed instance has released its fibers and resources, or has used up its `shutdownTimeout`. */
const closedMsOf = (crash: Run, { program, runs }: Facts): number => {
  const open = runs.filter(({ id, name, node }) => name === crash.name && node === crash.node && id < crash.end)
    .flatMap(({ holdings }) => holdings.filter(({ end, id }) => id < crash.end && crash.end < end && end < Infinity))
  return Math.min(crash.endMs + T.closeMsOf(program), Math.max(crash.endMs, ...open.map(({ endMs }) => endMs)))
}

/** The time at which a crash restarts the linked processes: when the instance has closed, or else at the end of its pause. */
const effectiveMsOf = (crash: Run, facts: Facts): number => {
  const closedMs = closedMsOf(crash, facts)
  const nextMs = facts.runs.find((run) => run.name === crash.name && isStart(run) && run.id > crash.end)?.startMs
  const startMs = facts.failuresOf(crash.name).find((atMs) => atMs >= crash.endMs && atMs < (nextMs ?? Infinity))
  if (startMs === undefined) return closedMs
  const earlier = facts.events(crash.name, "GivenUp").filter(({ atMs }) => atMs <= startMs).length - 1
  const pause = { startMs, endMs: startMs + T.pauseMsAfter(earlier) + T.ROUNDING_MS }
  // A node that is lost or blocked can't end the pause, so the restart has to wait for the recovery.
  const recoveries = facts.faults.onNode(crash.node, pause).map(({ endMs }) => endMs + T.RECOVERY_MS)
  return Math.min(nextMs ?? Infinity, Math.max(pause.endMs, ...recoveries))
}

const SPLIT_LINK: Allowance<Run> = {
  id: "failure on a node that is cut off",
  says:
    "A failure on a node that is cut off from the other nodes or the database need not restart the linked processes.",
  applies: (run, { faults }) => faults.onNode(run.node, run, [...ISOLATING, "databaseOutage"]).length > 0
}

const UNORDERED_CLOSE: Allowance<Run> = {
  id: "no time to close in order",
  says: "A node closes its processes in any order once its shutdown runs out of time, " +
    "or it loses its lease or its quorum.",
  applies: (stop, { faults }) =>
    stop.startMs >= faults.uptimeOf(stop).leavingMs + T.STANDSTILL_MS || faults.losesLease(stop.node, stop) ||
    faults.during(stop).some((fault) => faults.endsQuorum(fault, stop.node))
}

export const linkRules: ReadonlyArray<Rule> = [{
  id: "link-ignored",
  says: "If a linked process crashes or its node is killed, the running processes that depend on it restart, too.",
  needs: "intact database",
  *check(facts) {
    const { history: { calmMs }, program: { names }, runs } = facts
    for (const [at, atMs] of facts.isLinked(Infinity) ? failuresOf(facts) : []) {
      const link = linkAt(atMs, facts)
      if (link === undefined || (at.place !== "init" && (facts.closingOf(at)?.startMs ?? Infinity) < atMs)) continue
      const dependents = link.operation.key === 0 ? names : names.slice(names.indexOf(at.name))
      const restarts = (name: string): boolean =>
        facts.events(name, "Followed").some((event) => event.atMs >= atMs) ||
        runs.some((run) => run.name === name && isStart(run) && run.endMs >= atMs && run.startMs < calmMs)
      const effectiveMs = at.place === "init" ? atMs : effectiveMsOf(at, facts)
      // A durable process whose node has died or shut down may stay asleep.
      const isInMemory = (name: string): boolean => {
        const start = runs.findLast((run) => run.name === name && run.place === "init" && run.startMs <= atMs)
        if (start === undefined) return false
        const uptime = facts.faults.uptimeOf(start)
        const isShutDown = uptime.leavingMs <= effectiveMs &&
          runs.some((run) =>
            run.name === name && run.reason === "Shutdown" && run.id > at.id && facts.faults.uptimeOf(run) === uptime
          )
        // A process that is paused has no instance to restart, and its node may not outlast the pause.
        const isPausedUntilExit = uptime.endMs < calmMs &&
          facts.events(name, "GivenUp").some((pause, earlier) =>
            start.startMs <= pause.atMs && pause.atMs <= effectiveMs &&
            Math.min(uptime.leavingMs, uptime.endMs) <= pause.atMs + T.pauseMsAfter(earlier) + T.ROUNDING_MS
          )
        return uptime.endMs > effectiveMs && !isShutDown && !isPausedUntilExit
      }
      const missed = dependents.find((name) => name !== at.name && isInMemory(name) && !restarts(name))
      if (missed !== undefined) yield { at, text: `${missed} has not restarted with it` }
    }
  },
  unless: [SPLIT_LINK]
}, {
  id: "link-order",
  says: "In a graceful shutdown, a linked process closes before the processes that it depends on.",
  needs: "intact database",
  *check(facts) {
    const { faults, program, runs } = facts
    const stops = runs.filter(({ reason }) => reason === "Shutdown")
    for (const at of stops.filter((stop) => linkAt(faults.uptimeOf(stop).leavingMs, facts) !== undefined)) {
      const dependent = stops.find((stop) =>
        faults.uptimeOf(stop) === faults.uptimeOf(at) && stop.id > at.id &&
        program.names.indexOf(stop.name) > program.names.indexOf(at.name) &&
        // A stop hook waits for `run`, which may resist beyond the time limit.
        at.startMs < faults.uptimeOf(at).leavingMs + T.closeMsOf(program)
      )
      if (dependent !== undefined && at.startMs >= faults.uptimeOf(at).leavingMs) {
        yield { at, text: `it has closed before ${dependent.name}` }
      }
    }
  },
  unless: [UNORDERED_CLOSE]
}]
