/** The rules for groups, aliases and metadata. */
import type { Run, Step } from "../history.ts"
import * as P from "../program.ts"
import * as T from "../timings.ts"
import type { Facts } from "./facts.ts"
import { type Allowance, each, type Rule } from "./rule.ts"
import { extended, intersect, is, ISOLATING, isStart, KILLS, since, STOPPING, STORE_OUTAGES } from "./terms.ts"

const changesOf = (
  facts: Facts,
  name: string,
  key: number | undefined,
  ...kinds: ReadonlyArray<P.OperationKind>
): ReadonlyArray<Step> =>
  facts.steps(...kinds).filter(({ error, operation, target }) =>
    target === name && operation.key === key && error !== "NotRegistered" && error !== "NameTaken"
  )

/** Whether a change was acknowledged. A change by a start that then fails or is abandoned goes with that start. */
const isAcknowledged = ({ outcome, run }: Step, facts: Facts): boolean =>
  outcome === "ok" &&
  !(isStart(run) &&
    (facts.faults.mayFreeze(run.name, extended(run, T.promptMs(facts.program))) ||
      facts.crashes.some((crash) => isStart(crash) && crash.name === run.name && crash.end >= run.end)))

const valueOf = (change: Step): unknown => is(change, "setMetadata") ? change.id : is(change, "join", "alias")

/** Returns the change whose value the end of a program contradicts. `changes` are the steps that set the group, alias or metadata. */
const lostChangeOf = (facts: Facts, name: string, changes: ReadonlyArray<Step>, value: unknown): Step | undefined => {
  const { life } = facts.finalStates.get(name)!
  const isEnd = (run: Run): boolean =>
    run.reason === "Unregistered" ||
    (run.reason === "Ended" && facts.program.options.restart !== "permanent" &&
      !facts.endsOf(name, run.id).some((end) => is(end, "reset")))
  const endedLife = facts.runs.findLast((run) => run.name === name && isEnd(run) && run.id < life)?.state.life ?? 0
  const sure = changes.filter((change) =>
    isAcknowledged(change, facts) && (change.id > life || !facts.mayEnd(name, life))
  )
  const isOverwritten = (change: Step): boolean =>
    change.outcome === "ok" && (change.end < endedLife || sure.some(({ id }) => id > change.end))
  const isPossible = changes.some((change) => !isOverwritten(change) && valueOf(change) === value) ||
    (!value && sure.length === 0)
  return isPossible ? undefined : sure.at(-1) ?? changes.at(-1)
}

const LOST_NAMINGS: ReadonlyArray<Allowance<Step>> = [{
  id: "merged after a partition",
  says: "When two instances in memory are merged, the survivor gets the groups and aliases of both, " +
    "and the metadata of one.",
  applies: (change, { faults, program }) => {
    // The other side may start its instance only later in the same partition.
    const endMs = Math.max(change.endMs, ...faults.during(change, ISOLATING).map(({ endMs }) => endMs))
    return !program.durable && faults.isSplit(change.target, { ...change, endMs })
  }
}, {
  id: "outage during a partition",
  says: "While a process has two instances, a change made during a database outage can override a " +
    "later change from the other side.",
  applies: (change, { faults }) =>
    faults.isSplit(change.target, change) && faults.onProcess(change.target, change, STORE_OUTAGES).length > 0
}, {
  id: "only reachable node lost",
  says: "On gossip without a database, a change is lost if the only node that knows it stops before " +
    "it can reach the others.",
  applies: (change, { faults, history, program }) => {
    const own = faults.uptimeOf(change.run)
    const untilExit = { ...change, endMs: own.endMs }
    const isCutOff = (node: string): boolean =>
      faults.during(change, ISOLATING).some((fault) => fault.node === node && fault.endMs > own.endMs)
    return program.backend === "gossip" && !program.durable && own.endMs < history.calmMs &&
      history.uptimes.every((other) => other === own || !intersect(other, untilExit) || isCutOff(other.node))
  }
}, {
  id: "all nodes lost",
  says: "Without a database or a strict backend, a change of a group is lost with the last node of the cluster.",
  applies: (change, { faults, program }) =>
    program.backend !== "strict" && !program.durable && is(change, "join", "leave") &&
    faults.losesAllNodes(Infinity) && faults.during(since(change.startMs), [...KILLS, ...STOPPING]).length > 0
}]

/** The names that were members of a group throughout a request. A join on another node has had time to be replicated. */
const membersDuring = (request: Step, facts: Facts): ReadonlyArray<string> =>
  facts.program.names.filter((name) => {
    const changes = changesOf(facts, name, request.operation.key, "join", "leave").filter(({ id }) => id < request.end)
    const join = changes.findLast((change) =>
      is(change, "join") && isAcknowledged(change, facts) &&
      (isStart(change.run) ? change.run : change).endMs + T.promptMs(facts.program) < request.startMs &&
      facts.faults.during(extended(change, T.promptMs(facts.program))).length === 0
    )
    return join !== undefined && !facts.mayEnd(name, request.end) &&
      !changes.some((change) => is(change, "leave") && (change.outcome !== "ok" || change.end > join.id))
  })

const UNKNOWN_MEMBER: Allowance<Step> = {
  id: "node doesn't know the member",
  says: "A node that has started while it was cut off on gossip doesn't know the members on other " +
    "nodes until it meets them.",
  applies: ({ run }, { faults }) => faults.hasStartedAlone(run)
}

export const groupRules: ReadonlyArray<Rule> = [{
  id: "naming",
  says: "The metadata, groups and aliases of a process keep their last acknowledged change for as " +
    "long as the process exists.",
  needs: "intact database",
  *check(facts) {
    for (const { groups, metadata, name, names } of facts.history.finalEntries) {
      if (!facts.finalStates.has(name)) continue
      const subjects = [
        [changesOf(facts, name, undefined, "setMetadata"), metadata] as const,
        ...[0, 1].map((key) => [changesOf(facts, name, key, "join", "leave"), groups.includes(`group${key}`)] as const),
        ...[0, 1].map((key) =>
          [changesOf(facts, name, key, "alias", "unalias"), names.includes(`${name}${key}`)] as const
        )
      ]
      for (const [changes, value] of subjects) {
        const at = lostChangeOf(facts, name, changes, value)
        if (at !== undefined) yield { at, text: `at the end, ${name} has ${value}` }
      }
    }
  },
  unless: LOST_NAMINGS
}, {
  id: "member-missed",
  says: "`multicall` has a result for each member of the group, or reports that it couldn't list the members.",
  needs: "intact database",
  check: each(["multicall"], (call, facts) => {
    // A result with an empty name reports that the members could not be listed.
    if (call.members === undefined || call.members.includes("")) return false
    const missed = membersDuring(call, facts).filter((name) => !call.members!.includes(name))
    return missed.length > 0 && `its result lacks ${missed.join(" and ")}`
  }),
  unless: [UNKNOWN_MEMBER]
}, {
  id: "subscriber-missed",
  says: "`publish` sends its message to each member of the group, or reports the omission with `CastDropped`.",
  needs: "intact database",
  check: each(["publish"], (publish, facts) => {
    const { count = Infinity, startMs } = publish
    const members = membersDuring(publish, facts)
    // An event with an empty name reports that the members could not be listed.
    const isReported = [...members, ""].some((name) => facts.isReported(name, startMs, /^CastDropped/))
    return count < members.length && !isReported && `it has reached ${count} of ${members.length} members`
  }),
  unless: [UNKNOWN_MEMBER]
}]
