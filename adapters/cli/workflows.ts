/** Implements `sworm workflows`, which shows workflows, executions and steps, and `sworm resume` and `sworm interrupt`. */
import { Effect, Option } from "effect"
import { Argument, Command, Flag } from "effect/cli"
import { asLine } from "../../src/protocol/wire/text.ts"
import type { ExecutionResponse, ExecutionsResponse } from "../observe/responses.ts"
import { common, type CommonOptions, optional, reporting, type Steps } from "./options.ts"
import { faint, good, table } from "./output.ts"
import { Code, CommandError, get, post } from "./request.ts"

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
  const ifKeys = <A>(cell: A): ReadonlyArray<A> => found.some(({ key }) => key !== undefined) ? [cell] : []
  const rows = found.map((
    one
  ) => [one.id, ...ifKeys(one.key), one.status, timeOf(one.startedMs), timeOf(one.sinceMs), one.reason])
  const more = next === undefined ? "" : `\n${faint("There are more: continue with --after and the last id")}`
  return {
    json: { executions: found, next },
    text: table(["ID", ...ifKeys("KEY"), "STATUS", "STARTED", "SINCE", ""], rows) + more
  }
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

const idOrKey = Argument.String("id").pipe(
  Argument.withDescription("The id or the idempotency key of the execution"),
  Argument.optional
)

const makePoke = (action: "resume" | "interrupt", done: string, description: string) =>
  Command.make(
    action,
    {
      ...common,
      workflow: Argument.String("workflow"),
      id: idOrKey,
      stuck: Flag.Boolean("stuck").pipe(Flag.withDescription("Selects all stuck executions"), Flag.withDefault(false))
    },
    reporting(function* ({ id, stuck, workflow }) {
      if (Option.isSome(id) === stuck) {
        return yield* new CommandError({ code: Code.usage, message: "Give either an id or a key, or --stuck" })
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
        text: good(`${count} ${count === 1 ? "execution is" : "executions are"} ${done}`)
      }
    })
  ).pipe(Command.withDescription(description))

export const resume = makePoke("resume", "resumed", "Resumes one execution of a workflow, or all stuck executions")
export const interrupt = makePoke(
  "interrupt",
  "interrupted",
  "Interrupts one execution of a workflow, or all stuck executions, and runs their compensations"
)

export const workflows = Command.make("workflows", {
  ...common,
  workflow: Argument.optional(Argument.String("workflow")),
  id: idOrKey,
  status: optional("status", "Only executions with this status, such as Running, Suspended, Stuck or Failed"),
  after: optional("after", "Only ids after this one"),
  limit: Flag.Int("limit").pipe(Flag.withDescription("The maximum number of results"), Flag.withDefault(100))
}, reporting(show)).pipe(
  Command.withDescription("Lists the workflows, the executions of one workflow, or the steps of an execution")
)
