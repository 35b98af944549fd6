/** Implements `sworm workflows`: the workflows of a cluster, the executions of one, or the steps of an execution. */
import { Option } from "effect"
import { Argument, Command, Flag } from "effect/cli"
import { asLine } from "../../src/protocol/wire/text.ts"
import type { ExecutionResponse, ExecutionsResponse } from "../observe/responses.ts"
import { common, type CommonOptions, optional, reporting, type Steps } from "./options.ts"
import { faint, table } from "./output.ts"
import { Code, CommandError, get } from "./request.ts"

interface WorkflowsOptions extends CommonOptions {
  readonly workflow: Option.Option<string>
  readonly id: Option.Option<string>
  readonly status: string | undefined
  readonly after: string | undefined
  readonly limit: number
}

const timeOf = (ms: number | undefined): string | undefined => ms === undefined ? undefined : new Date(ms).toISOString()

function* names(): Steps {
  const all = yield* get<ReadonlyArray<string>>("/workflows")
  return {
    json: all,
    text: all.length === 0 ? "No node runs a workflow" : table(["WORKFLOW"], all.map((one) => [one]))
  }
}

function* executions(workflow: string, { after, limit, status }: WorkflowsOptions): Steps {
  if (limit < 1) return yield* new CommandError({ code: Code.usage, message: "--limit: give a number above 0" })
  const found: Array<ExecutionsResponse["executions"][number]> = []
  let next = after
  do {
    const query = { workflow, status, after: next, limit: limit - found.length }
    const page: ExecutionsResponse = yield* get<ExecutionsResponse>("/executions", query)
    found.push(...page.executions)
    next = page.next
  } while (next !== undefined && found.length < limit)
  const rows = found.map((one) => [one.id, one.status, timeOf(one.startedMs), timeOf(one.sinceMs), one.reason])
  const more = next === undefined ? "" : `\n${faint("There are more: continue with --after and the last id")}`
  return { json: { executions: found, next }, text: table(["ID", "STATUS", "STARTED", "SINCE", ""], rows) + more }
}

function* steps(workflow: string, id: string): Steps {
  const all: Array<ExecutionResponse["steps"][number]> = []
  let details: ExecutionResponse
  do {
    details = yield* get<ExecutionResponse>("/execution", { workflow, id, from: all.length })
    for (const step of details.steps) all.push(step)
  } while (all.length < details.count && details.steps.length > 0)
  const rows = [
    ...all.map(({ atMs, attempt, kind, name, outcome }) => [kind, name, attempt, outcome, timeOf(atMs)]),
    ...details.pending.map(({ kind, name, untilMs }) => [kind, name, undefined, "pending", timeOf(untilMs)])
  ]
  const head = details.reason === "" ? details.status : `${details.status}: ${asLine(details.reason)}`
  return {
    json: { ...details, steps: all },
    text: `${head}\n${table(["KIND", "STEP", "ATTEMPT", "OUTCOME", "AT"], rows)}`
  }
}

function* show(given: WorkflowsOptions): Steps {
  const [workflow, id] = [Option.getOrUndefined(given.workflow), Option.getOrUndefined(given.id)]
  if (workflow !== undefined && id === undefined) return yield* executions(workflow, given)
  if ((given.status ?? given.after) !== undefined) {
    const message = "--status and --after select among the executions of a workflow: give its name, and no id"
    return yield* new CommandError({ code: Code.usage, message })
  }
  return yield* workflow === undefined ? names() : steps(workflow, id!)
}

export const workflows = Command.make("workflows", {
  ...common,
  workflow: Argument.optional(Argument.String("workflow")),
  id: Argument.optional(Argument.String("id")),
  status: optional("status", "Only executions with this status, such as Running, Suspended, Stuck or Failed"),
  after: optional("after", "Only ids after this one"),
  limit: Flag.Int("limit").pipe(Flag.withDefault(100))
}, reporting(show)).pipe(
  Command.withDescription("Lists the workflows, the executions of one, or the steps of an execution")
)
