/**
 * Implements `sworm workflows`, which shows workflows, executions and steps, and `sworm resume` and `sworm interrupt`.
 */
import { Effect, Option } from "effect"
import { Argument, Command, Flag } from "effect/cli"
import { asLine } from "../../src/protocol/wire/sanitizeText.ts"
import type { ExecutionResponse, ExecutionsResponse } from "../observe/responses.ts"
import { CommandError, ExitCode, get, post } from "./httpClient.ts"
import { type CommandBody, commonFlags, type CommonOptions, optionalFlag, printingOutput } from "./options.ts"
import { faint, green, table } from "./output.ts"

interface WorkflowsOptions extends CommonOptions {
  readonly workflow: Option.Option<string>
  readonly id: Option.Option<string>
  readonly status: string | undefined
  readonly after: string | undefined
  readonly limit: number
}

const timeOf = (ms: number | undefined): string | undefined => ms === undefined ? undefined : new Date(ms).toISOString()

function* listWorkflows(): CommandBody {
  const workflowNames = yield* get<ReadonlyArray<string>>("/workflows")
  return {
    json: workflowNames,
    text: workflowNames.length === 0
      ? "No node runs a workflow"
      : table(["WORKFLOW"], workflowNames.map((name) => [name]))
  }
}

function* listExecutions(workflow: string, { after, limit, status }: WorkflowsOptions): CommandBody {
  if (limit < 1) return yield* new CommandError({ code: ExitCode.usage, message: "--limit: give a number above 0" })
  const foundExecutions: Array<ExecutionsResponse["executions"][number]> = []
  let next = after
  do {
    const query = { workflow, status, after: next, limit: limit - foundExecutions.length }
    const page: ExecutionsResponse = yield* get<ExecutionsResponse>("/executions", query)
    foundExecutions.push(...page.executions)
    next = page.next
  } while (next !== undefined && foundExecutions.length < limit)
  const ifAnyHasKey = <A>(cell: A): ReadonlyArray<A> =>
    foundExecutions.some(({ key }) => key !== undefined) ? [cell] : []
  const rows = foundExecutions.map((
    execution
  ) => [
    execution.id,
    ...ifAnyHasKey(execution.key),
    execution.status,
    timeOf(execution.startedMs),
    timeOf(execution.sinceMs),
    execution.reason
  ])
  const continuationHint = next === undefined
    ? ""
    : `\n${faint("There are more: continue with --after and the last id")}`
  return {
    json: { executions: foundExecutions, next },
    text: table(["ID", ...ifAnyHasKey("KEY"), "STATUS", "STARTED", "SINCE", ""], rows) + continuationHint
  }
}

function* listSteps(workflow: string, id: string): CommandBody {
  const allSteps: Array<ExecutionResponse["steps"][number]> = []
  let details: ExecutionResponse
  do {
    details = yield* get<ExecutionResponse>("/execution", { workflow, id, from: allSteps.length })
    for (const step of details.steps) allSteps.push(step)
  } while (allSteps.length < details.count && details.steps.length > 0)
  const rows = [
    ...allSteps.map(({ atMs, attempt, kind, name, outcome }) => [kind, name, attempt, outcome, timeOf(atMs)]),
    ...details.pending.map(({ kind, name, untilMs }) => [kind, name, undefined, "pending", timeOf(untilMs)])
  ]
  const head = details.reason === "" ? details.status : `${details.status}: ${asLine(details.reason)}`
  return {
    json: { ...details, steps: allSteps },
    text: `${head}\n${table(["KIND", "STEP", "ATTEMPT", "OUTCOME", "AT"], rows)}`
  }
}

function* show(options: WorkflowsOptions): CommandBody {
  const [workflow, id] = [Option.getOrUndefined(options.workflow), Option.getOrUndefined(options.id)]
  if (workflow !== undefined && id === undefined) return yield* listExecutions(workflow, options)
  if ((options.status ?? options.after) !== undefined) {
    const message = "--status and --after select among the executions of a workflow: give its name, and no id"
    return yield* new CommandError({ code: ExitCode.usage, message })
  }
  return yield* workflow === undefined ? listWorkflows() : listSteps(workflow, id!)
}

const idOrKey = Argument.String("id").pipe(
  Argument.withDescription("The id or the idempotency key of the execution"),
  Argument.optional
)

const makeExecutionAction = (action: "resume" | "interrupt", pastTense: string, description: string) =>
  Command.make(
    action,
    {
      ...commonFlags,
      workflow: Argument.String("workflow"),
      id: idOrKey,
      stuck: Flag.Boolean("stuck").pipe(Flag.withDescription("Selects all stuck executions"), Flag.withDefault(false))
    },
    printingOutput(function* ({ id, stuck, workflow }) {
      if (Option.isSome(id) === stuck) {
        return yield* new CommandError({ code: ExitCode.usage, message: "Give either an id or a key, or --stuck" })
      }
      let count = 0
      let after: string | undefined
      do {
        const page = stuck
          ? yield* get<ExecutionsResponse>("/executions", { workflow, status: "Stuck", after })
          : undefined
        const ids = page?.executions.map(({ id }) => id) ?? Option.toArray(id)
        yield* Effect.forEach(ids, (id) => post(`/${action}`, { workflow, id }), { concurrency: 16 })
        count += ids.length
        after = page?.next
      } while (after !== undefined)
      return {
        json: { done: true, count },
        text: green(`${count} ${count === 1 ? "execution is" : "executions are"} ${pastTense}`)
      }
    })
  ).pipe(Command.withDescription(description))

export const resume = makeExecutionAction(
  "resume",
  "resumed",
  "Resumes one execution of a workflow, or all stuck executions"
)
export const interrupt = makeExecutionAction(
  "interrupt",
  "interrupted",
  "Interrupts one execution of a workflow, or all stuck executions, and runs their compensations"
).pipe(Command.withShortDescription("Interrupts executions, and runs their compensations"))

export const workflows = Command.make("workflows", {
  ...commonFlags,
  workflow: Argument.optional(Argument.String("workflow")),
  id: idOrKey,
  status: optionalFlag("status", "Only executions with this status, such as Running, Suspended, Stuck or Failed"),
  after: optionalFlag("after", "Only ids after this one"),
  limit: Flag.Int("limit").pipe(Flag.withDescription("The maximum number of results"), Flag.withDefault(100))
}, printingOutput(show)).pipe(
  Command.withDescription("Lists the workflows, the executions of one workflow, or the steps of an execution"),
  Command.withShortDescription("Lists workflows, their executions, or the steps of an execution")
)
