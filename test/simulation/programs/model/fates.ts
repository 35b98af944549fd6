/**
 * What Sworm promises for each change of a process that stores each turn, and what has become of the change. All three
 * verdicts are `true` for kept, `false` for not kept, and `undefined` if either is possible.
 */
import type { Run, Step } from "../history.ts"
import * as P from "../program.ts"
import { closeMsOf } from "../timings.ts"
import type { Facts } from "./facts.ts"
import { LOOSE_LOSSES, TURN_LOSSES } from "./losses.ts"
import { anyApplies } from "./rule.ts"
import { is, isComplete, isStart, overlap } from "./terms.ts"

export type Verdict = boolean | undefined

export const CHANGES: ReadonlyArray<P.OperationKind> = [
  ...P.MARKS,
  ...P.ENTRY_WRITES,
  ...P.TIMER_CHANGES,
  "send",
  "stop",
  "return"
]

const memoized = <A>(compute: (step: Step) => A): (step: Step) => A => {
  const known = new Map<Step, A>()
  return (step) => (known.has(step) ? known : known.set(step, compute(step))).get(step)!
}

export class Fates {
  /** The marks that a response, a view or the index has shown. */
  readonly shown: ReadonlySet<number>
  readonly #facts: Facts
  readonly #finalEntries: ReadonlySet<number>

  constructor(facts: Facts) {
    this.#facts = facts
    this.shown = new Set([
      ...[...facts.responses, ...facts.steps("follow")].flatMap(({ received }) =>
        received.flatMap(({ marks }) => marks)
      ),
      ...facts.steps("query").flatMap(({ indexed = [] }) => indexed.map(({ key: [, , lastMark] }) => lastMark))
    ])
    const lists = facts.steps("list").filter(({ id }) => id > facts.history.calmTick)
    this.#finalEntries = new Set(lists.flatMap(({ entries }) => [...entries?.values() ?? []]))
  }

  /** The tick at which a caller learned that a change is stored, or `Infinity`. */
  readonly acknowledgedAt = memoized((change): number => {
    const { run } = change
    if (change.isLoose) return Infinity
    if (run.place !== "stream") {
      const nested = this.#facts.nestedIn(run)
      // The rollback of a nested call removes the concurrent change of a fork, and fails the turn.
      const mayBeRemoved = this.#facts.isUndoneWithMiddleware(change) ||
        nested.some((one) => !isComplete(one) && overlap(one, change))
      // An uninterruptible handler can outlive its instance, and the calls of the next instance commit nothing of it.
      const next = this.#facts.runs.find(({ id, name, node, place }) =>
        place === "init" && name === run.name && node === run.node && id > run.id
      )
      const later = (mayBeRemoved ? [] : nested)
        .filter(({ id }) => id < (next?.id ?? Infinity))
        .filter(({ end, node, place, state }) =>
          place === "call" && node === run.node && end > change.end && end < run.end && state.life === run.state.life
        )
      const ids = [run, ...later].map(({ id }) => id)
      return Math.min(
        ...this.#facts.responses.filter(({ received }) => ids.includes(received[0]!.by)).map(({ end }) => end)
      )
    }
    const reader = run.cause!
    const element = reader.received.find(({ by }) => by > change.end && this.#facts.history.steps.get(by)!.run === run)
    const hasSeenEnd = reader.runs.at(-1) === run && reader.received.length < reader.operation.count! &&
      isComplete(reader)
    return element?.tick ?? (hasSeenEnd && !change.isFinalizer ? reader.end : Infinity)
  })

  /** What becomes of a change if nothing goes wrong, which depends on the place of its code. */
  readonly normally = memoized((change): Verdict => {
    const { run } = change
    if (change.outcome !== "ok") return change.outcome === "died" ? false : undefined
    if (this.acknowledgedAt(change) < Infinity) return true
    if (change.isLoose) return this.#outsideTurns(change)
    if (run.place === "stream") return (run.outcome === "ok" && run.cause!.outcome === "ok") || undefined
    if (run.outcome === "ok" || (run.outcome === "failed" && run.place !== "send")) return true
    const mayBeCommitted = this.#facts.mayBeSplit(run) &&
      run.steps.some(({ end, operation }) => operation.body !== undefined && end > change.id)
    return run.outcome === "killed" || mayBeCommitted || this.cannotBeUndone(change) ? undefined : false
  })

  #outsideTurns(change: Step): Verdict {
    const { run } = change
    const isMark = is(change, ...P.MARKS)
    // A fork belongs to its stream until the reader has seen the end, so the reader's error reports the loss.
    if (run.place === "stream" && run.cause!.error === "OutcomeUnknown" && change.id < run.cause!.end) return undefined
    if (run.place !== "stop") return true
    if (P.isOneOf(run.reason, ["Moved", "Shutdown", "Superseded"])) return false
    if (change.startMs >= run.startMs + closeMsOf(this.#facts.program)) return undefined
    return !(isMark && P.isOneOf(run.reason, ["Crashed", "Followed", "Ended"]))
  }

  /** What Sworm promises for a change, given what has gone wrong around it. */
  readonly promise = memoized((change): Verdict => {
    if (this.normally(change) !== true || this.acknowledgedAt(change) < Infinity) return this.normally(change)
    const mayBeLost = anyApplies(change.isLoose ? LOOSE_LOSSES : TURN_LOSSES, change, this.#facts)
    return (this.#facts.survives(change.run) && !mayBeLost) || undefined
  })

  /** Sworm can't roll back an in-place mutation while `run` is active. */
  cannotBeUndone(change: Step): boolean {
    return is(change, "mutate") && P.hasHook(this.#facts.program, "run")
  }

  /** What the final state, the final entries, or the runs that a change has caused say. */
  evidence(change: Step): Verdict {
    if (is(change, "put")) return this.#finalEntries.has(change.id) || undefined
    // A timer from `init` or `run` can fire before it is stored, on the side of a partition that will never store it.
    const mayBeUnstored = (run: Run): boolean =>
      (isStart(change.run) || change.run.place === "run") && run.place === "timer" && run.node === change.run.node &&
      this.#facts.faults.isSplit(run.name, run)
    if (!is(change, ...P.MARKS)) return !change.runs.every(mayBeUnstored) || undefined
    if (this.#facts.survives(change.run)) return this.#facts.finalStates.get(change.run.name)!.marks.includes(change.id)
    return (is(change, "mark") && this.shown.has(change.id)) || undefined
  }

  /** Whether `change` can be kept only with `other`. A turn is all or nothing; a stream or a split turn is kept up to some point. */
  requires(change: Step, other: Step): boolean {
    const areOwned = [change, other].every((step) => !step.isLoose && is(step, ...CHANGES))
    if (change === other || !areOwned || other.outcome !== "ok" || this.cannotBeUndone(change)) return false
    if (change.run.place === "stream") return other.end < change.id && !change.isFinalizer
    return other.end < change.id || (change.outcome === "ok" && !this.#facts.mayBeSplit(change.run))
  }

  /** The evidence of a change, or that of the other changes of its run, or else its promise. */
  readonly of = memoized((change): Verdict => {
    const { steps } = change.run
    if (this.evidence(change) !== undefined) return this.evidence(change)
    if (steps.some((other) => this.evidence(other) === true && this.requires(other, change))) return true
    if (steps.some((other) => this.evidence(other) === false && this.requires(change, other))) return false
    return this.promise(change)
  })

  /** Whether a turn has been committed to its end. */
  ofTurn(turn: Run): Verdict {
    const end = turn.steps.find((step) => is(step, "return"))
    return end !== undefined && this.of(end)
  }

  /** Whether a removal may have found no entry, in which case it is no change. */
  #mayRemoveNothing(step: Step): boolean {
    if (!is(step, "remove", "clear")) return step.removed === 0
    const previous = this.#facts.steps("put", "clear").findLast((one) =>
      one.id < step.id && one.run.state.life === step.run.state.life && this.of(one) !== false
    )
    return previous === undefined || !is(previous, "put") || this.of(previous) !== true
  }

  /** Whether any change of a turn or a stream is known to be kept. */
  hasEffect(run: Run): boolean {
    return run.steps.some((step) =>
      is(step, ...CHANGES) && !this.#mayRemoveNothing(step) && !step.isLoose && !this.cannotBeUndone(step) &&
      this.of(step) === true
    )
  }
}
