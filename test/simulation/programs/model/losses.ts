/** The exceptions under which a process that stores each turn can lose a change that no caller has seen acknowledged. */
import { isTurn, type Run, type Step } from "../history.ts"
import * as P from "../program.ts"
import * as T from "../timings.ts"
import type { Facts } from "./facts.ts"
import type { Allowance } from "./rule.ts"
import { extended, intersect, isComplete, isStart, overlap, type Period, resists } from "./terms.ts"

/** When the code of a run has ended, including the forks that have resisted their interruption. */
const lastMsOf = (run: Run): number => Math.max(run.endMs, ...run.steps.filter(resists).map(({ endMs }) => endMs))

/** The first time from `fromMs` on at which no turn or restart keeps a change from being stored. */
const unblockedMsOf = (change: Step, fromMs: number, { runs }: Facts): number => {
  const { run } = change
  const blocking = runs.filter((one) =>
    one.name === run.name && one.node === run.node && !P.isOneOf(one.place, ["client", "run"])
  )
  return blocking.reduce(
    (dueMs, one) => one.startMs <= dueMs && lastMsOf(one) >= change.startMs ? Math.max(dueMs, lastMsOf(one)) : dueMs,
    fromMs
  )
}

/** A change outside a turn is stored within a second, or after the turn or restart that is in progress at that time. */
const dueMsOf = (change: Step, facts: Facts): number =>
  unblockedMsOf(change, change.endMs + T.CHANGE_OUTSIDE_TURN_DELAY_MS, facts)

/** The time from which a node reaches enough replicas, if a partition prevents that during a write. Otherwise the write's end. */
const replicableMs = (node: string, write: Period, { faults, program }: Facts): number => {
  const replicas = program.options.snapshot?.replicas ?? 0
  const partitions = replicas > 0 ? faults.during(write, ["partition"]) : []
  const ends = partitions.map((partition) => {
    // A node replaces a replica that doesn't respond, if it reaches another node.
    const absent = new Set([node, ...faults.during(partition).map((fault) => fault.node)])
    const hasSpare = partition.node !== node && program.nodes - absent.size >= replicas
    return Math.min(partition.endMs, hasSpare ? write.endMs + T.REPLICA_TIMEOUT_MS : Infinity)
  })
  return Math.max(write.endMs, ...ends)
}

/** The sends that one sender delivers together run back to back, and are committed after the last of them. */
const lastOfBatch = (run: Run, { runs }: Facts): Run => {
  const follows = (next: Run, previous: Run): boolean =>
    next.place === "send" && next.name === run.name && next.node === run.node && next.id > previous.end &&
    next.startMs === previous.endMs && next.cause!.run.name === run.cause!.run.name && next.cause!.end < run.id
  return run.place === "send" ? runs.reduce((last, next) => follows(next, last) ? next : last, run) : run
}

/** The time from a change until the store has it. Replicas, and the nodes of a quorum, take part in the commit. */
const unstoredPeriodOf = (change: Step, facts: Facts): Period => {
  const { run, startMs } = change
  const dueMs = change.isLoose || run.place === "stream" ? dueMsOf(change, facts) : lastMsOf(lastOfBatch(run, facts))
  const writeMs = T.promptMs(facts.program)
  const write = { startMs, endMs: dueMs + writeMs }
  const shortages = facts.faults.lacksRoomForReplica(run.node, write)
    ? facts.faults.during(write, P.FULL_MEMORY).map((fault) => extended(fault, T.FULL_REPLICA_MS))
    : []
  const storableMs = Math.max(
    facts.faults.storableMs(run.node, write),
    replicableMs(run.node, write, facts),
    ...shortages.map(({ endMs }) => endMs)
  )
  return { startMs, endMs: storableMs > dueMs + writeMs ? storableMs + writeMs : storableMs }
}

/** The log lines that report the loss of a change which no turn has made. */
export const LOOSE_WARNING = /outside a turn is not stored|of a stream .* may be lost/

export const KILLED_NODE: Allowance<Step> = {
  id: "node killed",
  says: "A change is lost if its node is killed before the change is stored.",
  applies: (change, facts) => {
    // A move carries a loose change to its target, which then has to store the change.
    const targets = facts.runs.filter((run) =>
      change.isLoose && run.place === "init" && run.name === change.run.name && run.id > change.id &&
      facts.closingOf(change.run)?.reason === "Moved"
    )
    return [change.run, ...targets].some((run) => {
      const { endMs, isKilled } = facts.faults.uptimeOf(run)
      return isKilled && endMs < facts.history.calmMs && endMs <= unstoredPeriodOf(change, facts).endMs
    })
  }
}

const LOST_LEASE: Allowance<Step> = {
  id: "lease or quorum lost",
  says: "A change is lost if its node loses its lease or its quorum before the change is stored.",
  applies: (change, facts) => facts.faults.stopsProcesses(change.run.node, unstoredPeriodOf(change, facts))
}

const OTHER_INSTANCE: Allowance<Step> = {
  id: "two instances",
  says: "If a process has two instances, only one of them can store its changes.",
  applies: (change, facts) => facts.faults.isSplit(change.run.name, unstoredPeriodOf(change, facts))
}

const CRASH: Allowance<Step> = {
  id: "crash",
  says: "A change is lost if its process crashes before the change is stored.",
  applies: (change, facts) => {
    const [{ run }, period] = [change, unstoredPeriodOf(change, facts)]
    const hasCrashedItself = change.isLoose && run.place !== "stop" && facts.crashes.includes(run) &&
      run.endMs <= period.endMs
    return hasCrashedItself || facts.crashesDuring(run, period)
  }
}

const CONCURRENT_ROLLBACK: Allowance<Step> = {
  id: "concurrent turn rolled back",
  says: "A change by a stream or outside a turn is lost if it is made during a turn that is then rolled back.",
  applies: (change, facts) =>
    (change.isLoose || change.run.place === "stream") &&
    facts.runs.some((turn) =>
      turn.name === change.run.name && (isTurn(turn) || turn.place === "middleware") && turn.id < change.end &&
      lastMsOf(turn) >= change.startMs &&
      (!isComplete(turn) || (turn.outcome === "failed" && turn.place === "send") || facts.mayFailWithNested(turn) ||
        (turn.place === "middleware" && overlap(turn, change) && !turn.cause!.runs.every(isComplete)))
    )
}

const LATE_LAST_COMMIT: Allowance<Step> = {
  id: "no last commit",
  says: "A change is lost if its node leaves, and a turn or an outage keeps the node from storing the change in time.",
  applies: (change, facts) => {
    const { name, node } = change.run
    const { leavingMs } = facts.faults.uptimeOf(change.run)
    if (leavingMs > unstoredPeriodOf(change, facts).endMs) return false
    const limitMs = leavingMs + T.LAST_COMMIT_MS - T.promptMs(facts.program)
    const isHeldByTurn = facts.turns.some((turn) =>
      turn.name === name && turn.node === node && turn.end > change.id && turn.startMs < limitMs &&
      lastMsOf(turn) > limitMs
    )
    // The outage may end before the change is made, since a shutdown ends `run` only after it has waited for the turns.
    const lacksStore = facts.faults.outagesOf(node).some((outage) =>
      outage.endMs > limitMs && outage.startMs <= unstoredPeriodOf(change, facts).endMs
    )
    return isHeldByTurn || lacksStore
  }
}

/** The exceptions for the changes of a turn or a stream that has reached its end. */
export const TURN_LOSSES: ReadonlyArray<Allowance<Step>> = [
  KILLED_NODE,
  LOST_LEASE,
  CRASH,
  {
    id: "nested call rolled back",
    says: "A turn is rolled back if the rollback of a nested call also affects the turn's changes.",
    applies: ({ run }, facts) => facts.mayFailWithNested(run)
  },
  {
    id: "stream is cut off after its reader's last element",
    says: "If a move or a shutdown ends a stream whose reader has all its elements, a later change can be lost, " +
      "with a warning.",
    applies: (change, facts) => {
      const { cause: reader, name, place } = change.run
      return place === "stream" && reader!.received.length === reader!.operation.count &&
        facts.faults.mayFreeze(name, change) && facts.isReported(name, change.startMs, /stream .* may be lost/)
    }
  },
  {
    id: "write rejected",
    says: "A turn is rolled back if its write fails because the node can't reach the database.",
    applies: (change, facts) =>
      facts.faults.outagesOf(change.run.node).some((outage) =>
        outage.kind !== "stall" && intersect(outage, unstoredPeriodOf(change, facts))
      )
  },
  CONCURRENT_ROLLBACK,
  LATE_LAST_COMMIT,
  OTHER_INSTANCE
]

/** Whether a move or a shutdown has to wait for the code of a change, and so can't have captured the state yet. */
const isAwaited = ({ id, run, startMs }: Step, { program }: Facts): boolean =>
  run.place === "run" && id < run.end &&
  startMs <= (run.interruptedMs ?? Infinity) + Math.min(T.closeMsOf(program), T.HANDOFF_MS) - T.ROUNDING_MS

/** Whether a move or a shutdown closes the instance of a change, after at most an offer and a write that each take `handoffTimeout`. */
const isLeaving = (change: Step, facts: Facts): boolean => {
  const { name, node, place } = change.run
  const closing = facts.closingOf(change.run)
  // An instance that is passive or skips its hook shows no reason for its close.
  if (place === "stop" || T.closeMsOf(facts.program) === 0) return facts.faults.mayFreeze(name, change)
  return closing?.node === node && P.isOneOf(closing.reason, ["Moved", "Shutdown"]) &&
    closing.startMs <= change.startMs + 2 * T.HANDOFF_MS
}

/** The exceptions for changes outside a turn. */
export const LOOSE_LOSSES: ReadonlyArray<Allowance<Step>> = [
  KILLED_NODE,
  LOST_LEASE,
  CRASH,
  {
    id: "instance outlived",
    says: "A change is dropped if the fiber that makes it has outlived its instance.",
    applies: (change, facts) => facts.outlivesInstance(change)
  },
  {
    id: "state captured",
    says: "A change is dropped if a move or a graceful shutdown has already captured the state.",
    applies: (change, facts) => !isAwaited(change, facts) && isLeaving(change, facts)
  },
  {
    id: "start abandoned",
    says: "A change by `acquire` or `init` is dropped if that start fails or is abandoned, as in a failed move.",
    applies: ({ run }, { faults, program, runs }) => {
      if (!isStart(run)) return false
      const init = runs.find(({ id, name, node, place }) =>
        place === "init" && name === run.name && node === run.node && id >= run.id
      )
      return run.outcome !== "ok" || init?.outcome !== "ok" ||
        faults.mayFreeze(run.name, extended(run, T.promptMs(program)))
    }
  },
  CONCURRENT_ROLLBACK,
  LATE_LAST_COMMIT,
  OTHER_INSTANCE
]
