/** Reports stuck executions, which need an operator, from the summaries of the background scan. */
import type { Obstacle } from "../../src/services/inspection/problems.ts"
import type { Notice } from "../../src/util/log.ts"
import type { WorkflowSummary } from "./executionScan.ts"

const describe = ({ counts, isComplete, newest, workflow }: WorkflowSummary): string => {
  const text = `Executions of "${workflow}" are stuck, ${isComplete ? "" : "at least "}${counts.Stuck} in all`
  const [newestStuck] = newest("Stuck")
  return newestStuck === undefined ? text : `${text}. "${newestStuck.id}": ${newestStuck.reason}`
}

/**
 * Returns a single problem report that names all workflows with stuck executions, or an empty array if nothing is
 * stuck.
 */
export const stuckExecutions = (summaries: ReadonlyArray<WorkflowSummary>): ReadonlyArray<Obstacle> => {
  const [first, ...others] = summaries.filter(({ counts }) => counts.Stuck > 0)
  if (first === undefined) return []
  const otherWorkflowsText = others.map(({ counts, workflow }) => `${counts.Stuck} of "${workflow}"`).join(", ")
  return [{
    kind: "stuck execution",
    count: 1,
    text: describe(first) + (otherWorkflowsText && `. Also stuck: ${otherWorkflowsText}`)
  }]
}

/** Returns a notice for each workflow whose first scan hasn't finished, since stuck executions may be undetected. */
export const unfinishedScans = (summaries: ReadonlyArray<WorkflowSummary>): ReadonlyArray<Notice> =>
  summaries.filter(({ isComplete }) => !isComplete).map(({ error, workflow }) => ({
    text: `Not all executions of "${workflow}" have been searched for stuck ones yet`,
    advice: error ?? `ask again later, or run sworm workflows ${JSON.stringify(workflow)} --status Stuck`
  }))
