/** The rules for states, collections, views and the index. */
import { hasStaleChange, type Step } from "../history.ts"
import * as P from "../program.ts"
import * as T from "../timings.ts"
import type { Facts } from "./facts.ts"
import { CHANGES, type Verdict } from "./fates.ts"
import { KILLED_NODE, LOOSE_LOSSES, LOOSE_WARNING, TURN_LOSSES } from "./losses.ts"
import type { Allowance, Rule } from "./rule.ts"
import { lostMarks } from "./states.ts"
import { is, isComplete, lifeOf, overlap, ROUGH } from "./terms.ts"

const HELD_BACK_WARNING: Allowance<Step> = {
  id: "warning held back until a kill",
  says: "A node that is killed can't log a warning that its rate limit has held back.",
  applies: ({ run, startMs }, { faults, history }) => {
    const { endMs, isKilled } = faults.uptimeOf(run)
    return isKilled &&
      history.reports.some(({ atMs, node, text }) =>
        node === run.node && LOOSE_WARNING.test(text) && atMs <= startMs && endMs <= atMs + T.WARN_EVERY_MS
      )
  }
}

/** Checks each change by itself. */
const changesWhere = (text: string, isWrong: (change: Step, facts: Facts) => boolean): Rule["check"] => (facts) =>
  facts.steps(...CHANGES).filter((change) => isWrong(change, facts)).map((at) => ({ at, text }))

const isLost = (change: Step, { fates }: Facts): boolean =>
  fates.evidence(change) === false && fates.normally(change) === true
const isAcknowledged = (change: Step, { fates }: Facts): boolean => fates.acknowledgedAt(change) < Infinity
const isWronglyKept = (change: Step, { fates }: Facts): boolean =>
  fates.evidence(change) === true && fates.promise(change) === false

const STALE_INSTANCE: Allowance<Step> = {
  id: "cut-off instance",
  says: "An instance that is cut off or stalled can show an earlier state to its followers and to its own code, " +
    "and in memory also to a read.",
  applies: (read, { faults, program }) =>
    !(program.durable && is(read, "read")) &&
    (faults.isSplit(read.target, read) || faults.onProcess(read.target, read, ["stall"]).length > 0)
}

const UNREACHABLE_PROCESS: Allowance<Step> = {
  id: "unreachable process",
  says: "A follower gets no newer state while a fault keeps it from reaching the process.",
  applies: (follow, { faults }) =>
    is(follow, "follow") &&
    [...faults.onNode(follow.run.node, follow, ROUGH), ...faults.onWork(follow.target, follow)].length > 0
}

/** Whether a read of the collection sees a write. */
const sees = (facts: Facts, read: Step, write: Step): Verdict => {
  const { fates } = facts
  if (write.run === read.run && !write.isLoose && !read.isLoose && write.outcome === "ok") {
    return write.end < read.id || undefined
  }
  const sharesPending = !read.isLoose && (overlap(write.run, read.run) || write.run.place === "stream")
  if (fates.of(write) === false) return sharesPending ? undefined : false
  const isBeside = read.isLoose || read.run.place === "stream"
  const isEarlier = isBeside
    ? fates.acknowledgedAt(write) < (read.run.place === "read" ? read.run.cause! : read).id
    : write.end < read.run.id
  return (fates.of(write) && isEarlier && write.outcome === "ok" &&
    !(isBeside && STALE_INSTANCE.applies(read, facts))) ||
    undefined
}

/** The values that a read may find under a key; `undefined` stands for no entry. */
const possibleValues = (facts: Facts, read: Step, key: number): ReadonlySet<number | undefined> => {
  const writes = facts.steps(...P.ENTRY_WRITES).filter((write) => {
    const { count = 1, key: first = 0, kind } = write.operation
    return lifeOf(write) === lifeOf(read) && write.id < read.end &&
      (kind === "clear" || (key >= first && key < first + count))
  })
  const values = new Set<number | undefined>([undefined])
  for (const write of writes) {
    const mayMiss = (other: Step): boolean =>
      is(write, "removeRange") && other.id < write.id && sees(facts, write, other) === undefined
    if (
      sees(facts, read, write) && !writes.some((other) => other !== write && (overlap(other, write) || mayMiss(other)))
    ) values.clear()
    if (sees(facts, read, write) !== false) values.add(is(write, "put") ? write.id : undefined)
  }
  return values
}

/** Whether the result of a read has reached a caller or the store. Other reads may belong to an instance that was outdated. */
const counts = (facts: Facts, read: Step): boolean => {
  const { run } = read
  if (read.outcome !== "ok" || (!facts.survives(run) && (read.isLoose || facts.steps("unregister").length > 0))) {
    return false
  }
  if (run.place === "read") return run.cause!.received[0]?.by === run.id
  return read.isLoose ||
    (run.place === "stream" ? facts.fates.acknowledgedAt(read) < Infinity : facts.fates.ofTurn(run) === true)
}

/** The number of marks that a life had acknowledged by the responses that `isEarlier` selects. */
const acknowledgedMarks = ({ responses }: Facts, life: number, isEarlier: (call: Step) => boolean): number =>
  Math.max(
    0,
    ...responses.filter((call) => !is(call, "read") && isEarlier(call)).map(({ received: [state] }) =>
      state!.life === life ? state!.marks.length : 0
    )
  )

export const dataRules: ReadonlyArray<Rule> = [{
  id: "turn-lost",
  says: "A handler that returns a result or fails with a declared error commits, even if its caller has left.",
  needs: "stored turns",
  check: changesWhere(
    "the final state lacks this change",
    (change, facts) => !change.isLoose && !isAcknowledged(change, facts) && isLost(change, facts)
  ),
  unless: TURN_LOSSES
}, {
  id: "acknowledged-lost",
  says: "An acknowledged change of a durable process survives every crash, move, network partition and loss of nodes.",
  needs: "stored turns",
  check: changesWhere(
    "the final state lacks this change",
    (change, facts) => isAcknowledged(change, facts) && isLost(change, facts)
  )
}, {
  id: "loose-change-lost",
  says: "A change outside a turn is stored within a second, or after the turn or restart that is then in progress. " +
    "It is also stored before the process sleeps or its node shuts down gracefully.",
  needs: "stored turns",
  check: changesWhere("the change is lost", (change, facts) => change.isLoose && isLost(change, facts)),
  unless: LOOSE_LOSSES
}, {
  id: "loose-loss-silent",
  says: "If Sworm drops a change that was made outside a turn, it logs a warning.",
  needs: "stored turns",
  check: changesWhere(
    "the change is lost without a warning",
    (change, facts) =>
      change.isLoose && isLost(change, facts) &&
      !facts.isReported(change.run.name, change.startMs, LOOSE_WARNING)
  ),
  unless: [KILLED_NODE, HELD_BACK_WARNING]
}, {
  id: "rollback-kept",
  says: "A turn that is rolled back, as after a defect or an interruption, commits nothing.",
  needs: "stored turns",
  check: changesWhere("the change has taken effect", (change, facts) => !change.isLoose && isWronglyKept(change, facts))
}, {
  id: "dropped-kept",
  says: "A change outside a turn has no effect if Sworm rejects or drops such changes in that place.",
  needs: "stored turns",
  check: changesWhere("the change has taken effect", (change, facts) => change.isLoose && isWronglyKept(change, facts))
}, {
  id: "stale-ref-acknowledged",
  says: "A turn that changes the `Ref` of an earlier instance is never acknowledged.",
  needs: "stored turns",
  check: ({ responses, turns }) =>
    turns.filter((turn) => hasStaleChange(turn) && responses.some(({ received }) => received[0]!.by === turn.id))
      .map((at) => ({ at, text: "its caller has got a response, although the state lacks its change" }))
}, {
  id: "late-hook",
  says: "A `stop` hook that outlives `shutdownTimeout` can't change the next instance.",
  needs: "intact database",
  check: changesWhere("the next instance has this change", (change, { fates, runs }) => {
    const { id, name, node, place } = change.run
    return place === "stop" && fates.evidence(change) === true &&
      runs.some((run) =>
        run.place === "init" && run.name === name && run.node === node && id < run.id && run.end < change.id
      )
  })
}, {
  id: "torn-turn",
  says: "Sworm commits either everything that a turn has done, or nothing.",
  needs: "stored turns",
  check: changesWhere(
    "other changes of its run are kept, but not this one",
    (change, { fates }) =>
      fates.evidence(change) === false &&
      change.run.steps.some((other) => fates.evidence(other) && fates.requires(other, change))
  )
}, {
  id: "unstored-shown",
  says: "Responses, reads, views and the index show only changes that are stored.",
  needs: "stored turns",
  check: changesWhere(
    "the change was shown, and is lost",
    (change, { fates }) => is(change, "mark") && fates.shown.has(change.id) && fates.evidence(change) === false
  )
}, {
  id: "commit-order",
  says: "Each committed turn begins with all changes that were stored before it.",
  needs: "stored turns",
  *check(facts) {
    const kept = facts.steps("mark").filter((mark) => facts.fates.evidence(mark))
    for (const turn of facts.turns.filter((one) => facts.fates.ofTurn(one) && !facts.faults.isSplit(one.name, one))) {
      const missed = kept.find((mark) =>
        lifeOf(mark) === turn.state.life && mark.end < turn.id && !turn.state.marks.includes(mark.id)
      )
      if (missed !== undefined) yield { at: turn, text: `its state lacks #${missed.id}` }
    }
  }
}, {
  id: "entries",
  says: "A read of a collection sees the writes of its own turn and of earlier commits, " +
    "and no write that was rolled back.",
  needs: "stored turns",
  *check(facts) {
    for (const read of facts.steps(...P.ENTRY_READS).filter((one) => counts(facts, one))) {
      const possible = P.ENTRY_KEYS.map((key) => [...possibleValues(facts, read, key)])
      const [least, most] = [
        possible.filter((one) => one.every(Boolean)).length,
        possible.filter((one) => one.some(Boolean)).length
      ]
      const isRight = is(read, "count")
        ? least <= read.count! && read.count! <= most
        : possible.every((values, key) =>
          values.includes(read.entries!.get(key)) || (is(read, "get") && key !== read.operation.key)
        )
      if (!isRight) {
        yield {
          at: read,
          text: `it has found ${JSON.stringify(read.count ?? [...read.entries!])} among ${JSON.stringify(possible)}`
        }
      }
    }
  }
}, {
  id: "stale-read",
  says: "A read shows every change that was acknowledged before the read began, " +
    "and a follower gets each such change promptly.",
  needs: "stored turns",
  *check(facts) {
    for (const read of facts.steps("read", "follow").filter((one) => isComplete(one) && one.received.length > 0)) {
      const { life, marks } = read.received.at(-1)!
      const isFollower = is(read, "follow")
      // A follower may end just before a deletion, or before the latest change has reached it.
      if (isFollower && facts.mayEnd(read.target, read.end)) continue
      const latencyMs = T.VIEW_MS + T.FOLLOW_EVERY_MS + T.promptMs(facts.program)
      const due = acknowledgedMarks(
        facts,
        life,
        (call) => isFollower ? call.endMs < read.endMs - latencyMs : call.end < read.id
      )
      if (marks.length < due) yield { at: read, text: `it shows ${marks.length} of ${due} marks` }
    }
  },
  unless: [STALE_INSTANCE, UNREACHABLE_PROCESS]
}, {
  id: "index",
  says: "A query of an index finds each process once, with a key that includes every acknowledged turn.",
  needs: "stored turns",
  *check(facts) {
    for (const query of facts.steps("query").filter(({ indexed }) => indexed !== undefined)) {
      const dueOf = (life: number): number => acknowledgedMarks(facts, life, (call) => call.end < query.id)
      for (const [name, final] of facts.finalStates) {
        const keys = query.indexed!.filter((entry) => entry.name === name).map(({ key }) => key)
        const isMissing = dueOf(final.life) > 0 && keys[0]?.[0] !== final.life
        if (keys.length > 1 || isMissing || keys.some(([life, marks]) => marks < dueOf(life))) {
          yield { at: query, text: `${name} has the keys ${JSON.stringify(keys)}` }
        }
      }
    }
  }
}, {
  id: "migration",
  says: "After a deploy of a new state version, each state has been migrated exactly once.",
  needs: "intact database",
  *check(facts) {
    const due = facts.hasHad(["deployVersion"]) ? 2 : 1
    for (const [name, { version }] of facts.finalStates) {
      if (version !== due) yield { text: `${name} has the version ${version}` }
    }
  }
}, {
  id: "silent-lost-write",
  says: "A running process that goes back to an earlier state, because the database has lost writes, logs a warning.",
  needs: "always",
  *check(facts) {
    if (!facts.program.durable || facts.history.faults.length !== 1 || !facts.hasHad(["lostWrites"])) return
    // Only an instance that has kept running knows what it had stored.
    for (const mark of lostMarks(facts)) {
      const later = facts.runs.filter((run) =>
        run.name === mark.target && run.id > mark.id && run.id < facts.history.calmTick
      )
      const hasStopped = later.some(({ place, reason }) =>
        place === "init" || (place === "stop" && reason !== "Superseded")
      )
      const hasGoneBack = later.some(({ place, state }) => place === "call" && !state.marks.includes(mark.id))
      if (
        hasGoneBack && !hasStopped && !facts.isReported(mark.target, mark.startMs, /^Warning .*(earlier state|lost)/)
      ) {
        yield { at: mark, text: "nothing reports its loss" }
      }
    }
  }
}]
