/**
 * Bugs of the engine that the generated programs find, and that await a redesign of the process and the supervisor. Each entry
 * matches only the circumstances of its bug, or a whole rule that describes nothing but that bug. A test fails as soon as the
 * seed of an entry passes: delete the entry then.
 */
import type { Run, Step } from "./history.ts"
import type { Facts } from "./model/facts.ts"
import type { Finding } from "./model/rule.ts"
import { is, ISOLATING, overlap, ROUGH } from "./model/terms.ts"
import { hasQuorum } from "./program.ts"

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

export const knownFailures: ReadonlyArray<KnownFailure> = [{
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
