/** The check of `sworm doctor` for executions of workflows that wait for an operator. */
import { Effect, Stream } from "effect"
import type { Executions } from "../workflow/Executions.ts"
import type { Finding } from "./finding.ts"

/** Limits of the search in one workflow, whose finished executions may be millions. */
const MAX_SEARCHED = 10_000
const SEARCH_MS = 3000

const stuckIn = ({ list }: Executions, workflow: string): Effect.Effect<ReadonlyArray<Finding>> =>
  Effect.gen(function* () {
    const advice = `sworm workflows ${JSON.stringify(workflow)} --status Stuck lists them`
    const found = yield* list(workflow).pipe(
      Stream.take(MAX_SEARCHED),
      Stream.runCollect,
      Effect.timeout(SEARCH_MS),
      Effect.orElseSucceed(() => undefined)
    )
    const isComplete = found !== undefined && found.length < MAX_SEARCHED
    const stuck = found?.filter(({ status }) => status === "Stuck") ?? []
    if (stuck[0] === undefined) {
      const text = `Not all executions of "${workflow}" could be searched for stuck ones`
      return isComplete ? [] : [{ of: "processes", isWell: true, isNotice: true, text, advice }]
    }
    const { id, reason } = stuck[0]
    const count = isComplete ? `${stuck.length}` : `at least ${stuck.length}`
    const text = `Executions of "${workflow}" are stuck, ${count} in all. "${id}": ${reason}`
    const remedy = "Remove the cause, then use sworm resume or sworm interrupt"
    return [{ of: "processes", isWell: false, text, advice: `${advice}. ${remedy}` }]
  })

export const stuckExecutions = (
  executions: Executions,
  workflows: ReadonlyArray<string>
): Effect.Effect<ReadonlyArray<Finding>> =>
  Effect.map(
    Effect.forEach(workflows, (workflow) => stuckIn(executions, workflow), { concurrency: 8 }),
    (found) => found.flat()
  )
