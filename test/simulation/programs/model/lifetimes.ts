/** The rules for the user's code: how many executions of it exist at a time, and which services it sees. */
import type { Run } from "../history.ts"
import * as T from "../timings.ts"
import type { Facts } from "./facts.ts"
import type { Allowance, Rule } from "./rule.ts"
import { intersect, ISOLATING, isStart, lengthOf } from "./terms.ts"

/** The tick at which a run has ended, together with the fibers and resources in its scope. */
const endOf = ({ end, holdings }: Run): number => Math.max(end, ...holdings.map((holding) => holding.end))

/** The earlier executions of the same code that still existed when a run began. */
const predecessorsOf = (run: Run, { runs }: Facts): ReadonlyArray<Run> =>
  runs.filter((one) => one.place === run.place && one.name === run.name && one.id < run.id && run.id < endOf(one))

/** When an operator began to move a process whose start was still in progress. Without such a move, `Infinity`. */
const movingMsOf = (run: Run, { history }: Facts): number =>
  history.faults.find(({ kind, name, node, startMs }) =>
    isStart(run) && kind === "move" && name === run.name && node === run.node && run.startMs <= startMs &&
    startMs < run.endMs
  )?.startMs ?? Infinity

/** The first sign that the instance of a run has been asked to close. Without such a sign, `Infinity`. */
const closingMsOf = (run: Run, facts: Facts): number => {
  const onNode = facts.runs.filter(({ name, node }) => name === run.name && node === run.node)
  const closing = facts.closingOf(run)
  const nextStart = onNode.find((one) =>
    one.id > run.id && one.place === (run.place === "acquire" ? "acquire" : "init")
  )
  // A close begins by interrupting the last execution of `run`, and the hook waits for that execution.
  const awaited = onNode.findLast(({ endMs, id, place }) =>
    place === "run" &&
    (run.place === "stop" ? id < run.id && endMs >= run.startMs : id >= run.id && id < (nextStart?.id ?? Infinity))
  )
  const hasFailed = facts.crashes.includes(run) || (run.place === "singleton" && run.outcome !== "interrupted")
  return Math.min(
    hasFailed && run.place !== "stop" ? run.endMs : Infinity,
    closing?.startMs ?? Infinity,
    movingMsOf(run, facts),
    ...[run, awaited ?? run].flatMap(({ holdings, interruptedMs = Infinity }) => [
      interruptedMs,
      ...holdings.map(({ closingMs = Infinity }) => closingMs)
    ]),
    ...onNode.filter((one) => isStart(one) && one.id > run.id && one.outcome !== "ok").map(({ endMs }) => endMs)
  )
}

/** Whether a run belongs to another instance than an earlier one. The start of a singleton runs no code, so it is not recorded. */
const isOfLaterInstance = (run: Run, earlier: Run, { faults, runs }: Facts): boolean =>
  run.node !== earlier.node || run.place === "acquire" ||
  (run.place === "singleton"
    ? earlier.interruptedMs === undefined || faults.losesLease(run.node, { ...earlier, endMs: run.startMs }) ||
      runs.some(({ id, node, place }) => place === "singleton" && node !== run.node && earlier.id < id && id < run.id)
    : runs.some((one) => isStart(one) && one.name === run.name && earlier.id < one.id && one.id < run.id))

/** Whether a wait for an earlier execution has reached its limit, and Sworm has logged that. */
const hasWaited = (limitMs: number, run: Run, earlier: Run, facts: Facts): boolean => {
  const closingMs = closingMsOf(earlier, facts)
  const name = run.place === "singleton" ? "0" : run.name
  // A node that is killed can't log the lines that its rate limit has held back.
  const { endMs, isKilled } = facts.faults.uptimeOf(earlier)
  const isLogged = facts.isReported(name, closingMs, /may overlap/) || (isKilled && endMs < facts.history.calmMs)
  return limitMs === 0 || (run.startMs >= closingMs + limitMs - T.ROUNDING_MS && isLogged)
}

const closeMsOf = ({ place }: Run, { program }: Facts): number =>
  place === "singleton" ? T.CLOSE_MS : T.closeMsOf(program)

type Overlap = (run: Run, earlier: Run, facts: Facts) => boolean

const OVERLAPS: ReadonlyArray<Omit<Allowance<Run>, "applies"> & { readonly explains: Overlap }> = [{
  id: "instance closes too slowly",
  says: "The next instance may begin once the previous one has used up its `shutdownTimeout`. " +
    "Unless that is zero, Sworm logs a warning.",
  explains: (run, earlier, facts) =>
    isOfLaterInstance(run, earlier, facts) && hasWaited(closeMsOf(run, facts), run, earlier, facts)
}, {
  id: "execution ends too slowly",
  says: "The next execution may begin, with a warning, once it has waited for `shutdownTimeout`, " +
    "and for at least a minute.",
  explains: (run, earlier, facts) => hasWaited(Math.max(T.RUN_WAIT_MS, closeMsOf(run, facts)), run, earlier, facts)
}, {
  id: "node leaves",
  says: "When a node leaves, another node waits for the old instance only until the move or the " +
    "shutdown runs out of time.",
  explains: (run, earlier, facts) => {
    const { leavingMs } = facts.faults.uptimeOf(earlier)
    // A move that was waiting already when its node began to leave counts from the start of the close.
    const isMoving = (facts.closingOf(earlier)?.reason ?? "Moved") === "Moved"
    const sinceMs = isMoving ? Math.min(leavingMs, closingMsOf(earlier, facts)) : leavingMs
    return run.node !== earlier.node && run.startMs >= leavingMs &&
      run.startMs >= sinceMs + Math.min(T.STANDSTILL_MS, T.HANDOFF_MS)
  }
}, {
  id: "two instances on gossip",
  says: "While a process has two instances on gossip, each instance runs its own code.",
  explains: (run, earlier, { faults }) => run.node !== earlier.node && faults.isSplit(run.name, run)
}, {
  id: "node is blocked",
  says: "A node that is blocked for more than half a lease can't close its instance before another node takes over.",
  explains: (run, earlier, { history }) =>
    run.node !== earlier.node &&
    history.faults.some((fault) =>
      fault.kind === "stall" && fault.node === earlier.node && lengthOf(fault) > T.SAFE_OUTAGE_MS &&
      intersect(fault, { ...run, endMs: run.startMs })
    )
}, {
  id: "lease or quorum lost",
  says: "A node doesn't wait for the instance on a node that has lost its lease or its quorum.",
  explains: (run, earlier, { faults, history }) => {
    const meanwhile = { ...earlier, endMs: run.startMs }
    const hasLostLease = faults.losesLease(earlier.node, meanwhile) &&
      history.reports.some(({ atMs, node, tag }) =>
        tag === "LeaseLost" && node === earlier.node && earlier.startMs <= atMs && atMs <= run.startMs
      )
    return run.node !== earlier.node &&
      (hasLostLease || faults.during(run, ISOLATING).some((fault) => faults.endsQuorum(fault, earlier.node, run.name)))
  }
}]

/** Each allowance has to explain some overlap of the run, and the allowances together all of them. */
const OVERLAP_ALLOWANCES: ReadonlyArray<Allowance<Run>> = OVERLAPS.map(({ explains, id, says }) => ({
  id,
  says,
  applies: (run, facts) => {
    const earlier = predecessorsOf(run, facts)
    return earlier.some((one) => explains(run, one, facts)) &&
      earlier.every((one) => OVERLAPS.some((overlap) => overlap.explains(run, one, facts)))
  }
}))

const overlapsOf = (...places: ReadonlyArray<Run["place"]>): Rule["check"] => (facts) =>
  facts.runs.filter(({ place }) => places.includes(place)).flatMap((at) => {
    const earlier = predecessorsOf(at, facts).map(({ id, node }) => `#${id} on ${node}`)
    return earlier.length === 0 ? [] : [{ at, text: `it has begun beside ${earlier.join(" and ")}` }]
  })

export const lifetimeRules: ReadonlyArray<Rule> = [{
  id: "two-runs",
  says: "The next execution of `run` or of a singleton begins only after the previous one has ended " +
    "and its scope has closed.",
  needs: "intact database",
  check: overlapsOf("run", "singleton"),
  unless: OVERLAP_ALLOWANCES
}, {
  id: "two-acquires",
  says: "The next `acquire` of a process begins only after the previous instance has released its resources.",
  needs: "intact database",
  check: overlapsOf("acquire"),
  unless: OVERLAP_ALLOWANCES
}, {
  id: "init-before-stop",
  says: "If a move carries no state, the `stop` hook of the old instance ends or runs out of time " +
    "before the next `init` begins.",
  needs: "intact database",
  *check(facts) {
    for (const stop of facts.runs.filter(({ reason }) => reason === "Moved")) {
      const starts = facts.runs.filter((run) => run.place === "init" && run.name === stop.name && run.id < stop.end)
      // In the right order, the last start before the end of the hook is that of the closing instance itself.
      const last = starts.at(-1)!
      const limitMs = Math.min(closeMsOf(stop, facts), T.HANDOFF_MS)
      const isEarly = last.node !== stop.node && last.startMs < closingMsOf(stop, facts) + limitMs - T.ROUNDING_MS
      if (isEarly && last.id === last.state.life) yield { at: last, text: `it has begun before the end of #${stop.id}` }
    }
  },
  unless: [{
    id: "two instances on gossip",
    says: "While a process has two instances on gossip, one can start while the other closes.",
    applies: (start: Run, { faults }: Facts) => faults.isSplit(start.name, start)
  }]
}, {
  id: "silent-finalizer",
  says: "If a finalizer of process code dies, Sworm logs a warning.",
  needs: "always",
  // The rate limit holds back all lines but the first, so only one line is certain.
  check: ({ faults, history, runs }) =>
    history.reports.some(({ text }) => /finalizer .* has died/.test(text)) ? [] : runs
      .filter((run) => run.holdings.some(({ endMs, hasDied }) => hasDied && endMs < faults.uptimeOf(run).endMs))
      .map((at) => ({ at, text: "a finalizer of its scope has died, and no node has logged that" }))
}, {
  id: "init-beside-init",
  says: "If a process is moved during its start, the new node begins a fresh `init` only after the " +
    "old `init` and its scope have ended.",
  needs: "intact database",
  check: (facts) =>
    facts.runs.filter(({ id, place, state }) => place === "init" && id === state.life).flatMap((at) =>
      predecessorsOf(at, facts).filter((one) => one.node !== at.node && movingMsOf(one, facts) <= at.startMs)
        .map(({ id, node }) => ({ at, text: `it has begun beside #${id} on ${node}` }))
    ),
  unless: OVERLAP_ALLOWANCES
}, {
  id: "foreign-services",
  says: "Process code gets the services of its layer, and none of its caller's.",
  needs: "always",
  // The body of a commit is code of its caller.
  check: ({ runs }) =>
    runs.filter(({ place, wrongServices }) => wrongServices !== undefined && place !== "commit")
      .map((at) => ({ at, text: `it has run with services ${at.wrongServices}` }))
}]
