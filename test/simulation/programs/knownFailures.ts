/**
 * Bugs of the engine that the generated programs find, and that await a redesign of the process and the supervisor. Each entry
 * matches only the circumstances of its bug, or a whole rule that describes nothing but that bug. A test fails as soon as the
 * seed of an entry passes: delete the entry then.
 */
import { isTurn, type Run, type Step } from "./history.ts"
import type { Facts } from "./model/facts.ts"
import type { Finding } from "./model/rule.ts"
import { is, isComplete, ISOLATING, overlap, ROUGH } from "./model/terms.ts"
import { CALLS, ENTRY_READS, ENTRY_WRITES, hasQuorum, isOneOf, TIMER_CHANGES } from "./program.ts"

export interface KnownFailure {
  readonly id: string
  /** A seed that finds the bug. */
  readonly seed: number
  /** The rules that the bug breaks. */
  readonly rules: ReadonlyArray<string>
  readonly matches: (finding: Finding, facts: Facts) => boolean
}

const atStep = (matches: (step: Step, facts: Facts) => boolean): KnownFailure["matches"] => ({ at }, facts) =>
  at !== undefined && "operation" in at && matches(at, facts)

const runOf = (at: Step | Run): Run => "run" in at ? at.run : at

const isStart = ({ place }: Run): boolean => place === "init" || place === "acquire"

const meetsNestedRollback = (change: Step, facts: Facts): boolean =>
  facts.turns.flatMap((turn) => turn.name === change.run.name ? facts.nestedIn(turn) : [])
    .some((nested) => nested.outcome === "interrupted" && nested !== change.run && overlap(nested, change))

/** Whether the process of a run has restarted during a commit, and has acknowledged no turn between that restart and the run. */
const meetsRestartInCommit = (run: Run, { program, responses, runs }: Facts): boolean => {
  const own = runs.filter(({ name }) => name === run.name)
  const acknowledged = responses.filter((call) => call.target === run.name && !is(call, "read")).map(({ received }) =>
    received[0]!.by
  )
  const mayBeCommitting = (earlier: Run, stop: Run): boolean =>
    earlier.id < stop.id && earlier.endMs >= stop.startMs - 4 * program.storeMs
  return own.some((stop) => {
    if (stop.reason === "Ended") {
      return run.place === "run" && program.options.restart === "permanent" && mayBeCommitting(run, stop)
    }
    return isOneOf(stop.reason, ["Crashed", "Followed"]) && stop.id < run.id &&
      !acknowledged.some((id) => stop.id < id && id <= run.id) &&
      own.some((turn) => isTurn(turn) && isComplete(turn) && mayBeCommitting(turn, stop))
  })
}

export const knownFailures: ReadonlyArray<KnownFailure> = [{
  // A cast or a publish from a hook waits for a process that is waking or ending, and so does everything that needs the sender.
  id: "init-publishes",
  seed: 1033,
  rules: ["hook-waits", "stall", "needless-error"],
  matches: atStep((step, facts) =>
    facts.steps("cast", "publish").some((cast) =>
      (isStart(cast.run) || cast.run.place === "stop") && cast.endMs - cast.startMs > 900 && overlap(cast, step)
    )
  )
}, {
  // A nested call commits the fact that the timer of the outer handler has fired.
  id: "timer-half-done",
  seed: 628,
  rules: ["timer-half-done"],
  matches: () => true
}, {
  // A nested call commits half of the outer handler, and Sworm retries the outer call after a fault.
  id: "reentrant-call-counts-twice",
  seed: 1126,
  rules: ["call-twice"],
  matches: atStep(({ runs }, facts) => facts.mayBeSplit(runs.find(isTurn)!))
}, {
  // The rollback of a nested call also removes what the forks of the outer handler have changed meanwhile.
  id: "fork-undone",
  seed: 1590,
  rules: ["turn-lost", "torn-turn", "timer-lost", "send-once", "end-lost"],
  matches: atStep((change, facts) => !change.isLoose && meetsNestedRollback(change, facts))
}, {
  // That rollback does the same to the changes of `run`.
  id: "loose-change-undone",
  seed: 4922,
  rules: ["loose-change-lost"],
  matches: atStep(meetsNestedRollback)
}, {
  // Without stored turns, the rollback of a keyed call also removes what a stream has changed meanwhile.
  id: "stream-change-undone",
  seed: 508,
  rules: ["state-lost", "silent-loss"],
  matches: atStep((mark, { turns }) =>
    turns.some((turn) =>
      turn.name === mark.target && is(turn.cause!, "keyedCall") && turn.outcome === "interrupted" && overlap(turn, mark)
    )
  )
}, {
  // A commit lands after its process has restarted. The next commit is refused, and the process goes back to that row.
  id: "restart-during-commit",
  seed: 486,
  rules: ["turn-lost", "loose-change-lost", "timer-lost", "timer-twice", "timer-replaced", "commit-order", "entries"],
  matches: ({ at }, facts) => {
    const step = "operation" in at! ? at : undefined
    const writes = step && is(step, ...ENTRY_READS)
      ? facts.steps(...ENTRY_WRITES).filter(({ target }) => target === step.target)
      : []
    return [at!, ...step?.runs ?? [], ...writes].some((one) => meetsRestartInCommit(runOf(one), facts))
  }
}, {
  // A change outside a turn moves to a node that is leaving, too, and that node stops without storing it.
  id: "moved-change-unstored",
  seed: 5526,
  rules: ["loose-change-lost", "timer-lost"],
  matches: atStep(({ id, isLoose, run, startMs }, { runs }) =>
    isLoose &&
    runs.some((stop) =>
      stop.reason === "Shutdown" && stop.name === run.name && stop.node !== run.node && stop.id > id &&
      stop.startMs < startMs + 1000
    )
  )
}, {
  // A nested call that outlives its caller runs beside the next handler, and commits a part of that handler.
  id: "nested-call-outlives-caller",
  seed: 1177,
  rules: ["rollback-kept", "two-at-once"],
  matches: ({ at }, facts) => {
    const run = runOf(at!)
    const isGivenUp = (call: Step): boolean => !isComplete(call) && call.id < at!.id && call.endMs > run.startMs - 500
    const isNested = (call: Step): boolean =>
      [call.run, ...facts.callersOf(call.run)].some(({ name, place }) => name === run.name && place !== "client")
    return facts.program.options.reentrant === true &&
      facts.steps(...CALLS).some((call) =>
        call.target === run.name && call !== run.cause && isNested(call) && isGivenUp(call)
      )
  }
}, {
  // The waiting message of a timer stays if `init` has set that timer, or replaces it with another cron schedule.
  id: "replaced-timer-fires",
  seed: 2320,
  rules: ["timer-replaced"],
  matches: atStep((set, facts) =>
    isStart(set.run) ||
    facts.steps(...TIMER_CHANGES).some((other) => isStart(other.run) && is(other, "cron") && other.id > set.id)
  )
}, {
  // A stream that is interrupted reports "not executed" after a change, or interrupts its local reader.
  id: "stream-says-stopped",
  seed: 11,
  rules: ["executed-anyway", "needless-interruption"],
  matches: ({ at }, facts) =>
    ("steps" in at! ? at.steps : [at!]).some((step) =>
      is(step, "stream") && step.runs.some((run) => !isComplete(run) || facts.isNearCrash(run))
    )
}, {
  // A `stop` hook that outlives `shutdownTimeout` changes the next instance, or its changes are never stored.
  id: "slow-stop-hook",
  seed: 198,
  rules: ["late-hook", "loose-change-lost"],
  matches: atStep(({ run }, { runs }) =>
    run.place === "stop" &&
    runs.some((next) => isStart(next) && next.name === run.name && run.id < next.id && next.id < run.end)
  )
}, {
  // A process whose `stop` hook has woken it never becomes passive again.
  id: "stays-in-memory",
  seed: 420,
  rules: ["sleep"],
  matches: ({ text }, { turns }) =>
    text.endsWith("running") && turns.some(({ cause, name }) => text.startsWith(name) && cause!.run.reason === "Idle")
}, {
  // On gossip, a node that can't commit runs the handler of a timer again and again.
  id: "cron-runs-nine-times",
  seed: 22523,
  rules: ["timer-reruns"],
  matches: () => true
}, {
  // A new node wakes the cron job on an old node, where `init` sets the old schedule.
  id: "cron-keeps-old-schedule",
  seed: 85,
  rules: ["schedule"],
  matches: () => true
}, {
  // An instance on an isolated node fails permanently, and its tombstone ends the healthy instance.
  id: "offline-node-ends-all",
  seed: 398,
  rules: ["healthy-instance-ended", "silent-loss"],
  matches: ({ at }, facts) => {
    const { name, node } = runOf(at!)
    return facts.crashesOf(name).some((crash) => crash.node !== node && facts.isNear(crash, ISOLATING)) &&
      !facts.program.durable && (facts.isReported(name, 0, /^GivenUp/) || facts.program.options.restart === "temporary")
  }
}, {
  // A process that pauses after its crashes while its home changes is never moved.
  id: "paused-never-move",
  seed: 1532,
  rules: ["balance"],
  matches: ({ text }, facts) => text.includes("about to move") && facts.isReported(text[0]!, 0, /^GivenUp/)
}, {
  // A process whose home changes during its start, its merge or an earlier move is never moved.
  id: "busy-never-move",
  seed: 70,
  rules: ["balance"],
  matches: ({ text }, { runs }) =>
    text.includes("about to move") && runs.filter(({ name, place }) => name === text[0] && place === "init").length > 1
}, {
  // After an outage of a strict backend, a process with replicas starts from its args.
  id: "outage-loses-replicated",
  seed: 3850,
  rules: ["state-lost"],
  matches: (_, facts) => facts.program.options.snapshot?.every === "call" && facts.hasHad(["databaseOutage"])
}, {
  // A node that loses its quorum or its lease drops its states without a report.
  id: "quorum-loses-silently",
  seed: 2,
  rules: ["silent-loss"],
  matches: atStep((mark, facts) =>
    (hasQuorum(facts.program)
      ? facts.hasHad([...ROUGH, "restartAll"])
      : facts.history.reports.some(({ tag }) => tag === "LeaseLost")) &&
    !facts.isReported(mark.target, mark.startMs, /^StateLost/) &&
    facts.runs.some(({ reason, state }) =>
      (reason === "Shutdown" || reason === "Idle") && state.marks.includes(mark.id)
    )
  )
}, {
  // A process with a very short idle timeout falls asleep again before each attempt to give it an alias.
  id: "alias-chases-sleeper",
  seed: 2042,
  rules: ["stall", "needless-error"],
  matches: atStep((step, { runs }) =>
    is(step, "alias") &&
    runs.filter((run) => run.name === step.target && run.reason === "Idle" && overlap(run, step)).length > 1
  )
}, {
  // If the database has lost the ticket of a node that has died since, the other nodes believe in a second store until they restart.
  id: "lost-ticket-divides-store",
  seed: 1519,
  rules: ["response"],
  matches: ({ text }, facts) => text.includes("a host has another store") && facts.hasHad(["lostWrites"])
}, {
  // A monitor that begins while the database is unavailable takes a free name for a sleeping one, and never asks again.
  id: "monitor-never-asks-again",
  seed: 590,
  rules: ["monitor"],
  matches: ({ text }, facts) =>
    text.includes('"Stopped"') &&
    facts.steps("monitor").some((step) =>
      text.includes(`#${step.id} `) && step.monitored!.length === 1 && facts.isNear(step, ROUGH)
    )
}, {
  // An adoption with `replace` ends the name before it takes it.
  id: "replace-looks-like-end",
  seed: 16119,
  rules: ["replace-ends"],
  matches: (_, facts) => facts.steps("adopt").some(({ operation }) => operation.variant === "replace")
}]
