/** The rules for `memoOf`. Each `mark` in a stored turn also appends its id to the memo. */
import type { Run, Step } from "../history.ts"
import * as P from "../program.ts"
import type { Facts } from "./facts.ts"
import { type Allowance, each, type Rule } from "./rule.ts"
import type { Period } from "./terms.ts"

const startOf = ({ run }: Step, { runs }: Facts): Run | undefined =>
  runs.findLast(({ id, name, node, place }) =>
    place === "init" && name === run.name && node === run.node && id < run.id
  )

/** Returns the marks of the state that the same start of the process has also written to the memo. */
const expectedIn = (mark: Step, facts: Facts): ReadonlyArray<number> =>
  mark.memo!.state.filter((id) => {
    const earlier = facts.history.steps.get(id)!
    return earlier.memo !== undefined && startOf(earlier, facts) === startOf(mark, facts)
  })

const endsWith = (ids: ReadonlyArray<number>, end: ReadonlyArray<number>): boolean =>
  end.length <= ids.length && ids.slice(ids.length - end.length).join() === end.join()

const sinceStartOf = (mark: Step, facts: Facts): Period => ({
  startMs: startOf(mark, facts)!.startMs,
  endMs: mark.endMs
})

const OTHER_INSTANCE: Allowance<Step> = {
  id: "data of another instance",
  says: "The memo starts empty again when a process continues with the data of another instance, " +
    "after a merge or a correction.",
  applies: (mark, facts) => {
    const sinceStart = sinceStartOf(mark, facts)
    const isCorrected = facts.faults.during(sinceStart, ["correction"]).some(({ name }) => name === mark.target)
    return endsWith(expectedIn(mark, facts), mark.memo!.found) &&
      (isCorrected || facts.faults.isSplit(mark.target, sinceStart))
  }
}

/** Whether a fault or a crash has ended an instance before its response, and the next one may have taken that response from the store. */
const isAnsweredByNextInstance = (mark: Step, facts: Facts): boolean =>
  facts.runs.some((start) => {
    if (start.place !== "init" || start.name !== mark.target) return false
    if (start.id < mark.id || start.id > facts.fates.acknowledgedAt(mark)) return false
    const untilStart = { startMs: mark.startMs, endMs: start.startMs }
    return facts.faults.onNode(mark.run.node, untilStart).length > 0 || facts.crashesDuring(mark.run, untilStart)
  })

export const memoRules: ReadonlyArray<Rule> = [{
  id: "memo-differs",
  says: "The memo has the changes that its instance has committed, and rolls back with a turn.",
  needs: "stored turns",
  check: each(
    P.MARKS,
    (mark, facts) =>
      mark.memo !== undefined && mark.memo.found.join() !== expectedIn(mark, facts).join() &&
      `the memo has [${mark.memo.found}] in place of [${expectedIn(mark, facts)}]`
  ),
  unless: [OTHER_INSTANCE]
}, {
  id: "memo-unreported",
  says: "The listener of a memo gets the stored value after each commit, before the caller gets its response.",
  needs: "stored turns",
  check: each(
    P.MARKS,
    (mark, facts) =>
      mark.memo !== undefined && mark.memo.reportedAt > facts.fates.acknowledgedAt(mark) &&
      !isAnsweredByNextInstance(mark, facts) &&
      "the caller has its response, and the listener lacks this change"
  )
}, {
  id: "memo-unstored",
  says: "The listener of a memo never gets the value of a turn that is rolled back.",
  needs: "stored turns",
  check: each(
    P.MARKS,
    (mark, { fates }) =>
      mark.memo !== undefined && mark.memo.reportedAt < Infinity && fates.evidence(mark) === false &&
      "the listener got this change, which the final state lacks"
  )
}]
