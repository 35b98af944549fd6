/** The rules for states, collections, views and the index. */
import { isTurn, type Run, type Step } from "../history.ts"
import * as P from "../program.ts"
import type { Facts } from "./facts.ts"
import { is, isComplete, ISOLATING, lifeOf, overlap, ROUGH, STOPPING } from "./terms.ts"
import { CHANGES, type Verdict } from "./fates.ts"
import type { Rule } from "./rule.ts"

/** Checks each change by itself. */
const changesWhere = (text: string, isWrong: (change: Step, facts: Facts) => boolean): Rule["check"] => (facts) =>
  facts.steps(...CHANGES).filter((change) => isWrong(change, facts)).map((at) => ({ at, text }))

const isLost = (change: Step, { fates }: Facts): boolean =>
  fates.evidence(change) === false && fates.promise(change) === true
const isWronglyKept = (change: Step, { fates }: Facts): boolean =>
  fates.evidence(change) === true && fates.promise(change) === false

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
  return (fates.of(write) && isEarlier && write.outcome === "ok" && !(isBeside && facts.isNear(read, ROUGH))) ||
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

/** The acknowledged marks that the final state lacks, although nobody has asked for the end of their process. */
const lostMarks = (facts: Facts): ReadonlyArray<Step> =>
  facts.steps(...P.MARKS).filter((mark) =>
    facts.fates.acknowledgedAt(mark) < Infinity && !facts.finalStates.get(mark.target)!.marks.includes(mark.id) &&
    facts.endsOf(mark.target).length === 0 && P.leaseOf(facts.program, mark.target) === undefined
  )

const since = ({ run: { startMs } }: Step) => ({ startMs, endMs: Infinity })

/** A snapshot may take this long to be stored once it is due. */
const SNAPSHOT_MS = 2000

/** From when on a snapshot has a mark. A periodic one is taken between two messages, and no message follows the change of a stream. */
const snapshotMsOf = ({ program, runs }: Facts, { run, startMs, target }: Step): number => {
  const every = program.options.snapshot?.every
  if (every === "call") return -Infinity
  if (every === undefined || run.place === "stream") return Infinity
  const afterTurnAt = (ms: number): number =>
    Math.max(
      ms,
      ...runs.filter((one) => one.name === target && occupies(one) && one.startMs <= ms).map(({ endMs }) => endMs)
    )
  return afterTurnAt(afterTurnAt(startMs) + every + 200) + SNAPSHOT_MS
}

const occupies = (run: Run): boolean => isTurn(run) || run.place === "middleware"

/** Whether "What survives what" allows the loss of a mark. */
const mayBeLost = (facts: Facts, mark: Step): boolean => {
  const { backend, durable, options } = facts.program
  const faults = facts.faultsNear(since(mark)).filter(({ kind }) => ROUGH.includes(kind) || STOPPING.includes(kind))
  const hasEnded = options.restart === "temporary" || (!durable && facts.isReported(mark.target, 0, /^GivenUp/))
  // An earlier fault may keep a periodic snapshot from being stored.
  const isUnsavedAt = (ms: number): boolean =>
    hasEnded || Math.min(ms, ...faults.map(({ startMs }) => startMs)) < snapshotMsOf(facts, mark)
  const isBusyAtLeave = facts.runs.some((run) =>
    run.name === mark.target && run.place !== "run" &&
    (run.endMs - run.startMs > 5000 || (durable && occupies(run) && run.outcome === "interrupted"))
  )
  const losesNode = (kind: P.FaultKind): boolean =>
    faults.length > 1 || P.isOneOf(kind, ["kill", "offline", "stall"]) ||
    (STOPPING.includes(kind) ? isBusyAtLeave : P.hasQuorum(facts.program) && kind !== "databaseOutage")
  const losesReplicas = (kind: P.FaultKind): boolean =>
    !durable && (kind === "restartAll" || faults.length > 1 || (ISOLATING.includes(kind) && losesNode(kind)))
  const splits = (kind: P.FaultKind): boolean => backend === "gossip" && ISOLATING.includes(kind)
  // A link restarts the other processes only after the backoff of the crashed one.
  const followsEarlierCrash = options.backoff !== undefined &&
    facts.crashesOf(mark.target).some(({ endMs, id }) => id < mark.id && mark.startMs < endMs + 5000) &&
    facts.history.reports.some(({ atMs, name, tag }) =>
      tag === "Followed" && name === mark.target && atMs >= mark.startMs && isUnsavedAt(atMs)
    )
  return facts.dropsOnMove || followsEarlierCrash ||
    facts.crashesOf(mark.target).some(({ end, startMs }) => end > mark.run.id && isUnsavedAt(startMs)) ||
    faults.some(({ kind, startMs }) => splits(kind) || losesReplicas(kind) || (losesNode(kind) && isUnsavedAt(startMs)))
}

const LOSS_EVENTS = "^(Crashed|Followed|GivenUp|Restored|State(Lost|Dropped|Unreachable))"
const LOSS_WARNINGS = "lost|loses|outside a turn|earlier state|not be handed over"
const LOSS_REPORTS = new RegExp(`${LOSS_EVENTS}|${LOSS_WARNINGS}`)

export const dataRules: ReadonlyArray<Rule> = [{
  id: "turn-lost",
  cites: [
    "guarantees",
    "A handler that returns a result or fails with a declared error commits, even if its caller has left."
  ],
  needs: "stored turns",
  check: changesWhere("the final state lacks this change", (change, facts) => !change.isLoose && isLost(change, facts))
}, {
  id: "loose-change-lost",
  cites: [
    "guarantees",
    "stored within a second, or after the turn or restart that is in progress at that time. " +
    "It is also stored before the process sleeps or the node shuts down gracefully."
  ],
  needs: "stored turns",
  check: changesWhere(
    "the change is lost without a warning",
    (change, facts) => change.isLoose && isLost(change, facts)
  )
}, {
  id: "rollback-kept",
  cites: ["guarantees", "A handler that is interrupted commits nothing."],
  needs: "stored turns",
  check: changesWhere("the change has taken effect", (change, facts) => !change.isLoose && isWronglyKept(change, facts))
}, {
  id: "dropped-kept",
  cites: ["guarantees", "dropped: the action has no effect, and the log says so."],
  needs: "stored turns",
  check: changesWhere("the change has taken effect", (change, facts) => change.isLoose && isWronglyKept(change, facts))
}, {
  id: "late-hook",
  cites: ["guarantees", "A stop hook that outlives shutdownTimeout can't change the next"],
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
  cites: ["guarantees", "Sworm commits either everything that the turn has done, or nothing."],
  needs: "stored turns",
  check: changesWhere(
    "other changes of its run are kept, but not this one",
    (change, { fates }) =>
      fates.evidence(change) === false &&
      change.run.steps.some((other) => fates.evidence(other) && fates.requires(other, change))
  )
}, {
  id: "unstored-shown",
  cites: ["guarantees", "Responses, reads, views and retried calls show only stored data."],
  needs: "stored turns",
  check: changesWhere(
    "the change was shown, and is lost",
    (change, { fates }) => is(change, "mark") && fates.shown.has(change.id) && fates.evidence(change) === false
  )
}, {
  id: "commit-order",
  cites: ["guarantees", "Each stored state builds on the one before."],
  needs: "stored turns",
  *check(facts) {
    const kept = facts.steps("mark").filter((mark) => facts.fates.evidence(mark))
    for (const turn of facts.turns.filter((one) => facts.fates.ofTurn(one) && !facts.isNear(one, ISOLATING))) {
      const missed = kept.find((mark) =>
        lifeOf(mark) === turn.state.life && mark.end < turn.id && !turn.state.marks.includes(mark.id)
      )
      if (missed !== undefined) yield { at: turn, text: `its state lacks #${missed.id}` }
    }
  }
}, {
  id: "entries",
  cites: [
    "guarantees",
    "A commit covers the state, collections, the response for an idempotency key, timers, sends and self.stop."
  ],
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
  cites: ["guarantees", "A follower of a view gets the latest state, never uncommitted changes."],
  needs: "stored turns",
  *check(facts) {
    for (const read of facts.steps("read", "follow").filter((one) => isComplete(one) && one.received.length > 0)) {
      const { life, marks } = read.received.at(-1)!
      const isFollower = is(read, "follow")
      if (
        isFollower
          ? facts.faultsNear(read).length > 0 || facts.mayEnd(read.target, read.end)
          : facts.isNear(read, ROUGH)
      ) continue
      const due = acknowledgedMarks(
        facts,
        life,
        (call) => isFollower ? call.endMs < read.endMs - 2000 : call.end < read.id
      )
      if (marks.length < due) yield { at: read, text: `it shows ${marks.length} of ${due} marks` }
    }
  }
}, {
  id: "index",
  cites: ["guarantees", "A query of an index sees every acknowledged turn, and no turn that was rolled back"],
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
  cites: ["internals/programs", "After a deploy of a new state version, each state has been migrated exactly once."],
  needs: "intact database",
  *check(facts) {
    const due = facts.hasHad(["deployVersion"]) ? 2 : 1
    for (const [name, { version }] of facts.finalStates) {
      if (version !== due) yield { text: `${name} has the version ${version}` }
    }
  }
}, {
  id: "state-lost",
  cites: ["other-setups", "every change for which a caller received a response."],
  needs: "intact database",
  check: (facts) =>
    (P.storesEachTurn(facts.program) ? [] : lostMarks(facts)).filter((mark) => !mayBeLost(facts, mark))
      .map((at) => ({ at, text: "the change is lost, although no fault allows that" }))
}, {
  id: "silent-loss",
  cites: [
    "other-setups",
    "Whenever a running process loses its state, its current node or its next node logs the loss"
  ],
  needs: "always",
  *check(facts) {
    // A killed node can't report its losses.
    if (P.storesEachTurn(facts.program) || facts.hasHad(["kill", "lostWrites"]) || facts.dropsOnMove) return
    for (const mark of lostMarks(facts)) {
      if (!facts.isReported(mark.target, mark.run.startMs, LOSS_REPORTS)) {
        yield { at: mark, text: "nothing reports its loss" }
      }
    }
  }
}, {
  id: "silent-lost-write",
  cites: [
    "internals/programs",
    "A process that goes back to an earlier state, because the database has lost writes, logs a warning."
  ],
  needs: "always",
  *check(facts) {
    if (!P.storesEachTurn(facts.program) || facts.history.faults.length !== 1 || !facts.hasHad(["lostWrites"])) return
    // Only an instance that has kept running knows what it had stored.
    for (const mark of lostMarks(facts)) {
      const later = facts.runs.filter((run) =>
        run.name === mark.target && run.id > mark.id && run.id < facts.history.calmTick
      )
      const hasStopped = later.some(({ place, reason }) =>
        place === "init" || (place === "stop" && reason !== "Superseded")
      )
      const hasGoneBack = later.some(({ place, state }) => place === "call" && !state.marks.includes(mark.id))
      if (hasGoneBack && !hasStopped && !facts.isReported(mark.target, mark.startMs, /^Warning/)) {
        yield { at: mark, text: "nothing reports its loss" }
      }
    }
  }
}]
