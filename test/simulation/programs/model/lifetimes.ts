/** The rules for the user's code: how many executions of it exist at a time, and which services it sees. */
import type { Run } from "../history.ts"
import * as T from "../timings.ts"
import type { Facts } from "./facts.ts"
import type { Allowance, Rule } from "./rule.ts"
import { intersect, ISOLATING, isStart } from "./terms.ts"

/** The tick at which a run has ended, together with the fibers and resources in its scope. */
const endOf = ({ end, holdings }: Run): number => Math.max(end, ...holdings.map((holding) => holding.end))

/** The earlier executions of the same code that still existed when a run began. */
const predecessorsOf = (run: Run, { runs }: Facts): ReadonlyArray<Run> =>
  runs.filter((one) => one.place === run.place && one.name === run.name && one.id < run.id && run.id < endOf(one))

/** The first sign that the instance of a run has been asked to close. Without such a sign, `Infinity`. */
const closingMsOf = (run: Run, facts: Facts): number => {
  const next = facts.runs.find((one) =>
    one.place === "run" && one.name === run.name && one.node === run.node && one.id >= run.id
  )
  const ofInstance = facts.runs.filter((one) =>
    one.name === run.name && one.node === run.node && one.id >= run.id && one.id <= (next?.id ?? run.id + 1)
  )
  const hasFailed = facts.crashes.includes(run) || (run.place === "singleton" && run.outcome !== "interrupted")
  return Math.min(
    hasFailed ? run.endMs : Infinity,
    facts.closingOf(run)?.startMs ?? Infinity,
    ...[run, ...ofInstance].flatMap(({ holdings, interruptedMs = Infinity }) => [
      interruptedMs,
      ...holdings.map(({ closingMs = Infinity }) => closingMs)
    ]),
    ...facts.runs.filter((one) => one.name === run.name && one.node === run.node && one.id > run.id)
      .flatMap(({ steps }) => steps.filter(({ outcome }) => outcome === "interrupted").map(({ startMs }) => startMs))
  )
}

/** Whether a run belongs to another instance than an earlier one. The start of a singleton runs no code, so it is not recorded. */
const isOfLaterInstance = (run: Run, earlier: Run, { runs }: Facts): boolean =>
  run.node !== earlier.node || run.place === "acquire" ||
  (run.place === "singleton"
    ? earlier.interruptedMs === undefined
    : runs.some((one) => isStart(one) && one.name === run.name && earlier.id < one.id && one.id < run.id))

type Overlap = (run: Run, earlier: Run, facts: Facts) => boolean

const OVERLAPS: ReadonlyArray<Omit<Allowance<Run>, "applies"> & { readonly explains: Overlap }> = [{
  id: "shutdownTimeout exceeded",
  cites: [
    "guarantees",
    "The next instance of a process starts only after the previous instance has closed or has exceeded its shutdownTimeout."
  ],
  explains: (run, earlier, facts) => {
    const closeMs = run.place === "singleton" ? T.CLOSE_MS : T.closeMsOf(facts.program)
    return isOfLaterInstance(run, earlier, facts) &&
      run.startMs >= closingMsOf(earlier, facts) + closeMs - T.ROUNDING_MS
  }
}, {
  id: "node has left",
  cites: ["options", "How long a leaving node can take to hand off its processes."],
  explains: (run, earlier, { faults }) =>
    run.node !== earlier.node && run.startMs >= faults.uptimeOf(earlier).leavingMs + T.STANDSTILL_MS
}, {
  id: "two instances on gossip",
  cites: ["other-setups", "On gossip, two instances of a process can run at the same time in three situations"],
  explains: (run, earlier, { faults }) => run.node !== earlier.node && faults.isSplit(run.name, run)
}, {
  id: "node is blocked",
  cites: ["guarantees", "it can't close its resources while it is blocked."],
  explains: (run, earlier, { history }) =>
    run.node !== earlier.node &&
    history.faults.some((fault) =>
      fault.kind === "stall" && fault.node === earlier.node && intersect(fault, { ...earlier, endMs: run.startMs })
    )
}, {
  id: "lease or quorum lost",
  cites: ["cluster-reference", "The remaining 20% gives the processes time to stop"],
  explains: (run, earlier, facts) =>
    run.node !== earlier.node && closingMsOf(earlier, facts) < run.startMs &&
    (facts.faults.losesLease(earlier.node, run) ||
      facts.faults.during(run, ISOLATING).some((fault) => facts.faults.endsQuorum(fault, earlier.node)))
}]

/** Each allowance has to explain some overlap of the run, and the allowances together all of them. */
const OVERLAP_ALLOWANCES: ReadonlyArray<Allowance<Run>> = OVERLAPS.map(({ cites, explains, id }) => ({
  id,
  cites,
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
  cites: ["internals/programs", "At most one run and one open acquire exist for a name at a time"],
  needs: "intact database",
  check: overlapsOf("run", "singleton"),
  unless: OVERLAP_ALLOWANCES
}, {
  id: "two-acquires",
  cites: ["connections", "When the process moves, the old node closes the resource before the new node opens it"],
  needs: "intact database",
  check: overlapsOf("acquire"),
  unless: OVERLAP_ALLOWANCES
}, {
  id: "foreign-services",
  cites: ["internals/programs", "Process code sees only the services of its own layer."],
  needs: "always",
  // The body of a commit is code of its caller.
  check: ({ runs }) =>
    runs.filter(({ place, wrongServices }) => wrongServices !== undefined && place !== "commit")
      .map((at) => ({ at, text: `it has run with services ${at.wrongServices}` }))
}]
