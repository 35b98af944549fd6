/** Finds executions of workflows that wait for an operator, in the summaries of the background scan. */
import type { Obstacle } from "../../src/services/inspection/problems.ts"
import type { Notice } from "../../src/util/log.ts"
import type { WorkflowSummary } from "./executionScan.ts"

const describe = ({ counts, isComplete, newest, workflow }: WorkflowSummary): string => {
  const text = `Executions of "${workflow}" are stuck, ${isComplete ? "" : "at least "}${counts.Stuck} in all`
  const [one] = newest("Stuck")
  return one === undefined ? text : `${text}. "${one.id}": ${one.reason}`
}

/** Returns one obstacle that names all workflows with stuck executions, or none. */
export const stuckExecutions = (summaries: ReadonlyArray<WorkflowSummary>): ReadonlyArray<Obstacle> => {
  const [first, ...others] = summaries.filter(({ counts }) => counts.Stuck > 0)
  if (first === undefined) return []
  const more = others.map(({ counts, workflow }) => `${counts.Stuck} of "${workflow}"`).join(", ")
  return [{ kind: "stuck execution", count: 1, text: describe(first) + (more && `. Also stuck: ${more}`) }]
}

export const unfinishedScans = (summaries: ReadonlyArray<WorkflowSummary>): ReadonlyArray<Notice> =>
  summaries.filter(({ isComplete }) => !isComplete).map(({ error, workflow }) => ({
    text: `Not all executions of "${workflow}" have been searched for stuck ones yet`,
    advice: error ?? `ask again later, or run sworm workflows ${JSON.stringify(workflow)} --status Stuck`
  }))
