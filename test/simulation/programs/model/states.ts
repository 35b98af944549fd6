/** The rules for the state of a process that doesn't store each turn. The allowances list the ways to lose such a state. */
import { isTurn, type Run, type Step, type Uptime } from "../history.ts"
import * as P from "../program.ts"
import * as T from "../timings.ts"
import type { Facts } from "./facts.ts"
import { type Allowance, each, type Rule } from "./rule.ts"
import {
  extended,
  intersect,
  is,
  isComplete,
  ISOLATING,
  isStart,
  lifeOf,
  overlap,
  type Period,
  ROUGH,
  since,
  STOPPING
} from "./terms.ts"
import { longestIdleMs } from "./waits.ts"

/** The acknowledged marks that the final state lacks, although nobody has asked for the end of their process. */
export const lostMarks = (facts: Facts): ReadonlyArray<Step> =>
  facts.steps(...P.MARKS).filter((mark) =>
    facts.fates.acknowledgedAt(mark) < Infinity && !facts.finalStates.get(mark.target)!.marks.includes(mark.id) &&
    facts.endsOfLife(mark.target, lifeOf(mark)).length === 0 && P.leaseOf(facts.program, mark.target) === undefined
  )

// ---- where a mark has been

/** The runs that have had a mark in their state. */
const witnessesOf = (mark: Step, { runs }: Facts): ReadonlyArray<Run> =>
  runs.filter((run) => run === mark.run || (run.name === mark.target && run.state.marks.includes(mark.id)))

/** The time in which a mark has disappeared: after the last start with the mark, and before the next start without it. */
const lossPeriodOf = (mark: Step, facts: Facts): Period => {
  const last = witnessesOf(mark, facts).findLast((run) => isTurn(run) || run === mark.run)!
  // A read doesn't see the changes of a turn that is in progress or not yet stored, which include those of its nested calls.
  const isLaterRead = ({ id, place }: Run): boolean =>
    place === "read" && id > facts.fates.acknowledgedAt(mark) &&
    !facts.turns.some((turn) => turn.name === mark.target && turn.id < mark.id && id < turn.end)
  const without = facts.runs.find((run) =>
    run.name === mark.target && run.id > Math.max(last.id, mark.end) && (isTurn(run) || isLaterRead(run)) &&
    !run.state.marks.includes(mark.id)
  )
  return { startMs: Math.max(mark.startMs, last.startMs), endMs: without?.startMs ?? Infinity }
}

/** The uptimes of the nodes that had the mark when it disappeared. */
const holdersOf = (mark: Step, facts: Facts): ReadonlyArray<Uptime> => {
  const { startMs } = lossPeriodOf(mark, facts)
  const witnesses = witnessesOf(mark, facts).filter((run) =>
    run.startMs >= startMs || run.end > mark.id && isTurn(run) && run.endMs >= startMs ||
    run === mark.run && mark.startMs === startMs
  )
  return [...new Set(witnesses.map((run) => facts.faults.uptimeOf(run)))]
}

/** From when on a snapshot has a mark. A periodic one is taken between two messages, and no message follows the change of a stream. */
const snapshotMsOf = ({ run, startMs, target }: Step, { program, runs }: Facts): number => {
  const every = program.options.snapshot?.every
  if (every === "call") return -Infinity
  if (every === undefined || run.place === "stream") return Infinity
  const turns = runs.filter((one) => one.name === target && (isTurn(one) || one.place === "middleware"))
  const afterTurnsAt = (ms: number): number =>
    turns.reduce((freeMs, turn) => turn.startMs <= freeMs ? Math.max(freeMs, turn.endMs) : freeMs, ms)
  return afterTurnsAt(afterTurnsAt(startMs) + every + T.promptMs(program)) + T.promptMs(program)
}

/** Whether no snapshot may have had the mark at a time. A fault can keep a periodic snapshot from the store or the replicas. */
const isUnsavedAt = (ms: number, mark: Step, facts: Facts): boolean => {
  const savedMs = snapshotMsOf(mark, facts)
  const obstacles = facts.faults.during({ startMs: mark.startMs, endMs: savedMs }, [...ROUGH, ...STOPPING])
  const lacksRoom = !facts.program.durable && savedMs > -Infinity &&
    [{ startMs: mark.startMs, endMs: savedMs }, { startMs: ms - T.promptMs(facts.program), endMs: ms }]
      .every((period) => facts.faults.lacksRoomForReplica(mark.run.node, period))
  return ms < savedMs || lacksRoom || (savedMs > -Infinity && obstacles.some(({ endMs }) => ms < endMs + T.RECOVERY_MS))
}

/** Whether the replicas may have been out of reach, too, when a holder was lost. Any other node can be the replica. */
const lacksReplicas = (holder: Uptime, atMs: number, { faults, program }: Facts): boolean =>
  !program.durable &&
  faults.during(extended({ startMs: atMs, endMs: atMs }, T.RECOVERY_MS), [...ROUGH, ...STOPPING]).some((
    { kind, node }
  ) =>
    node !== holder.node || kind === "killAll" || kind === "restartAll" || ISOLATING.includes(kind) ||
    (kind === "databaseOutage" && program.backend === "strict")
  )

/** Whether the loss of a holder at a time loses the mark, too. */
const isOnlyCopy = (holder: Uptime, atMs: number, mark: Step, facts: Facts): boolean =>
  isUnsavedAt(atMs, mark, facts) || lacksReplicas(holder, atMs, facts)

/**
 * Whether a move has given the state to the target and to a strict backend, and the target is waiting for the source to close.
 * A `stop` hook that exceeds its time limit runs beyond the end of the move, and a kill of the target then loses the state.
 */
const isHandedOver = (atMs: number, mark: Step, facts: Facts): boolean =>
  witnessesOf(mark, facts).some(({ endMs, id, name, reason, startMs }) =>
    reason === "Moved" && startMs <= atMs && atMs <= endMs &&
    !facts.runs.some((next) =>
      next.name === name && isStart(next) && next.id > id && next.startMs <= atMs &&
      facts.faults.uptimeOf(next).isKilled && facts.faults.uptimeOf(next).endMs <= atMs
    )
  )

// ---- the allowances

const KILLED_HOLDER: Allowance<Step> = {
  id: "node killed",
  says: "A change is lost with a killed node, unless a snapshot on a reachable replica or a " +
    "completed handover has the change.",
  applies: (mark, facts) =>
    holdersOf(mark, facts).some((holder) =>
      holder.isKilled &&
      // One of two instances can have the mark long after the other one has started without it.
      (holder.endMs <= lossPeriodOf(mark, facts).endMs || facts.faults.isSplit(mark.target, holder)) &&
      isOnlyCopy(holder, holder.endMs, mark, facts) &&
      !(facts.program.backend === "strict" && isHandedOver(holder.endMs, mark, facts))
    )
}

/** A stalled node reports its states when it continues, so a kill during the stall prevents the report. */
const KILLED_IN_STALL: Allowance<Step> = {
  id: "node killed during its stall",
  says: "A node that is killed during a stall can't report the loss of the states that only it had.",
  applies: (mark, facts) =>
    holdersOf(mark, facts).some((holder) =>
      holder.isKilled &&
      facts.history.faults.some((fault) =>
        fault.kind === "stall" && fault.node === holder.node && fault.startMs <= holder.endMs &&
        holder.endMs <= fault.endMs && intersect(fault, lossPeriodOf(mark, facts)) &&
        isOnlyCopy(holder, fault.startMs, mark, facts)
      )
    )
}

const WITHOUT_HANDOFF: Allowance<Step> = {
  id: "handoff: false",
  says: "With `handoff: false`, every move discards the state, without a report.",
  applies: (mark, facts) =>
    !facts.program.durable && facts.program.options.handoff === false &&
    (witnessesOf(mark, facts).some(({ reason }) => reason === "Moved") ||
      facts.faults.mayFreeze(mark.target, lossPeriodOf(mark, facts)))
}

/** Whether another node was ready to take the processes of a leaving node throughout its shutdown. */
const hasTarget = (leaving: Uptime, { faults, history, program }: Facts): boolean => {
  const shutdown = { startMs: leaving.leavingMs, endMs: leaving.endMs }
  const isCutOff = (node: string): boolean => faults.onNode(node, shutdown, [...ROUGH, "failingInit"]).length > 0
  return !isCutOff(leaving.node) && !faults.losesLease(leaving.node, shutdown) &&
    history.uptimes.filter((other) =>
        other.readyMs < shutdown.startMs && Math.min(other.leavingMs, other.endMs) > shutdown.endMs &&
        !isCutOff(other.node)
      ).length >= (program.options.placement === "quorum" ? P.QUORUM : 1)
}

const leavingHoldersOf = (mark: Step, facts: Facts): ReadonlyArray<Uptime> =>
  holdersOf(mark, facts).filter(({ leavingMs }) => leavingMs <= lossPeriodOf(mark, facts).endMs)

const STATE_LOSSES: ReadonlyArray<Allowance<Step>> = [KILLED_HOLDER, WITHOUT_HANDOFF, {
  id: "crash",
  says: "A crash loses the changes that no snapshot has yet.",
  applies: (mark, facts) => {
    const period = lossPeriodOf(mark, facts)
    const crashes = facts.crashes.filter((crash) =>
      crash.name === mark.target && !isStart(crash) && crash.place !== "stop"
    )
    const crashMs = [
      ...crashes.map(({ endMs }) => endMs),
      ...facts.isLinked(Infinity) ? facts.events(mark.target, "Followed").map(({ atMs }) => atMs) : []
    ]
    return crashMs.some((atMs) => period.startMs <= atMs && atMs <= period.endMs && isUnsavedAt(atMs, mark, facts))
  }
}, {
  id: "permanent failure",
  says: "A process without snapshots loses its state when it exceeds its restart limit.",
  applies: ({ target }, facts) => facts.hasFailedForGood(target, Infinity)
}, {
  id: "temporary process",
  says: 'When a `"temporary"` process crashes, Sworm deletes both its registration and its state.',
  applies: ({ run, target }, facts) =>
    facts.program.options.restart === "temporary" && facts.crashesOf(target).some(({ end }) => end > run.id)
}, {
  id: "last node leaves",
  says: "A state is lost if its node leaves while no other node can take the process, " +
    "and no reachable snapshot has the state.",
  applies: (mark, facts) =>
    leavingHoldersOf(mark, facts).some((holder) =>
      !hasTarget(holder, facts) &&
      (facts.program.durable
        ? facts.faults.onNode(holder.node, since(holder.leavingMs), ROUGH).length > 0 &&
          isUnsavedAt(holder.leavingMs, mark, facts)
        : isOnlyCopy(holder, holder.leavingMs, mark, facts))
    )
}, {
  id: "no node has room",
  says: "A change that no snapshot has is lost if its node leaves, " +
    "and no other node has room before the shutdown times out.",
  applies: (mark, facts) =>
    !facts.program.durable &&
    leavingHoldersOf(mark, facts).some(({ endMs, leavingMs, node }) =>
      facts.faults.lacksRoom({
        startMs: Math.min(endMs, leavingMs + T.STANDSTILL_MS) - T.promptMs(facts.program),
        endMs
      }, node) &&
      isUnsavedAt(leavingMs, mark, facts)
    )
}, {
  id: "shutdown delayed",
  says: "A change that no snapshot has is lost if the user's code keeps the process busy until the shutdown times out.",
  applies: (mark, facts) =>
    leavingHoldersOf(mark, facts).some(({ leavingMs }) => {
      const limitMs = facts.program.durable ? T.LAST_COMMIT_MS : T.STANDSTILL_MS
      const idleMs = longestIdleMs([mark.target], { startMs: leavingMs, endMs: leavingMs + limitMs }, facts)
      return idleMs < T.promptMs(facts.program) && isUnsavedAt(leavingMs, mark, facts)
    })
}, {
  id: "partition on gossip",
  says: "If a process has two instances on gossip, the merge can discard the changes of one.",
  applies: (mark, facts) => facts.faults.isSplit(mark.target, lossPeriodOf(mark, facts))
}, {
  id: "deleted by a node that was cut off",
  says: "A node that was cut off before it stored a `self.stop` can delete the next instance on its return, " +
    "and emits `StateDropped`.",
  applies: (mark, facts) =>
    !facts.program.durable && facts.program.backend === "strict" &&
    facts.steps("stop").some((stop) =>
      stop.target === mark.target && stop.outcome === "ok" && stop.id < mark.id && stop.run.node !== mark.run.node &&
      facts.faults.outagesOf(stop.run.node).some((outage) => {
        const recovery = extended(outage, T.RECOVERY_MS)
        return intersect(outage, extended(stop.run, T.promptMs(facts.program))) && intersect(recovery, mark) &&
          facts.events(mark.target, "StateDropped").some(({ atMs }) => mark.startMs <= atMs && atMs <= recovery.endMs)
      })
    )
}, {
  id: "taken over during a stall",
  says: "If another node takes over from a stalled node, " +
    "the stalled instance loses the changes that only its own handlers have seen.",
  applies: ({ id, run, target }, facts) => {
    // Only the handlers of the stalled instance have got a response. A client would not get one without a lease.
    const outer = run.cause?.run
    return facts.program.backend === "strict" && outer?.name === target && outer.node === run.node && isTurn(outer) &&
      !(outer.place === "call" && isComplete(outer.cause!)) &&
      facts.faults.onNode(run.node, run, ["stall"]).length > 0 &&
      facts.runs.some((start) =>
        start.name === target && isStart(start) && start.node !== run.node && run.id < start.id && start.id < id
      )
  }
}, {
  id: "previous node out of reach",
  says:
    "The state on a node without a lease or quorum is lost if the next instance can't reach that node when it starts.",
  applies: (mark, facts) => {
    const period = lossPeriodOf(mark, facts)
    const starts = facts.runs.filter((run) => run.name === mark.target && isStart(run) && run.id > mark.id)
    return holdersOf(mark, facts).some((holder) =>
      facts.faults.stopsProcesses(holder.node, period) &&
      facts.faults.during(period, ISOLATING).some((fault) =>
        isOnlyCopy(holder, fault.startMs, mark, facts) &&
        starts.some((start) =>
          start.node !== holder.node && [start.node, holder.node].includes(fault.node) &&
          intersect(extended(fault, T.SILENCE_MS), start)
        )
      )
    )
  }
}]

/** Whether a node has interrupted a turn because it has lost its lease or its quorum. */
const isCutOff = (turn: Run, facts: Facts): boolean => {
  const cause = turn.cause!
  const atEnd = { ...turn, startMs: turn.endMs }
  const hasOtherReason = turn.steps.some((step) => is(step, "interrupt")) || facts.crashesDuring(turn, turn) ||
    (turn.place === "call" && (cause.end < turn.end || cause.error === "Timeout" || cause.outcome !== "error")) ||
    facts.mayEnd(turn.name, turn.end) || facts.faults.uptimeOf(turn).leavingMs <= turn.endMs
  const closing = facts.closingOf(turn)
  return turn.outcome === "interrupted" && !hasOtherReason && facts.faults.stopsProcesses(turn.node, atEnd) &&
    closing?.reason === "Shutdown" && closing.startMs <= turn.endMs + T.ROUNDING_MS
}

const PARTLY_COMMITTED: Allowance<Step> = {
  id: "partly committed",
  says: "The changes that a reentrant call or a concurrent stream has committed stay, " +
    "even if the handler is then interrupted.",
  applies: ({ run }, facts) =>
    facts.mayBeSplit(run) ||
    facts.runs.some((one) => one.place === "stream" && one.name === run.name && overlap(one, run))
}

const LOSS_REPORTS = /^State(Lost|Dropped|Unreachable)|^Warning .*(is lost|are lost|loses the changes)/

const unstoredLosses = (facts: Facts): ReadonlyArray<Step> => facts.program.durable ? [] : lostMarks(facts)

export const stateRules: ReadonlyArray<Rule> = [{
  id: "state-lost",
  says: "A process in memory keeps every change for which a caller has received a response.",
  needs: "intact database",
  check: (facts) => unstoredLosses(facts).map((at) => ({ at, text: "the change is lost" })),
  unless: STATE_LOSSES
}, {
  id: "half-turn-kept",
  says: "A node that loses its lease or its quorum keeps the state as it was between two turns.",
  needs: "intact database",
  check: each(
    ["mark"],
    (mark, facts) =>
      !facts.program.durable && !mark.isLoose && isTurn(mark.run) && facts.fates.evidence(mark) === true &&
      isCutOff(mark.run, facts) && "the next instance has this change of an interrupted handler"
  ),
  unless: [PARTLY_COMMITTED]
}, {
  id: "silent-loss",
  says: "Whenever a process in memory loses an acknowledged change, an event or a warning reports the loss.",
  needs: "intact database",
  check: (facts) =>
    unstoredLosses(facts).filter((mark) => !facts.isReported(mark.target, mark.run.startMs, LOSS_REPORTS))
      .map((at) => ({ at, text: "nothing reports its loss" })),
  unless: [
    { ...KILLED_HOLDER, says: "A node that is killed can't report the loss of the states that only it had." },
    KILLED_IN_STALL,
    WITHOUT_HANDOFF
  ]
}]
