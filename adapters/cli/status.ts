/** Implements `sworm status` and `sworm doctor`. */
import { Command } from "effect/cli"
import { asLine } from "../../src/protocol/wire/sanitizeText.ts"
import type { Finding } from "../observe/doctorFinding.ts"
import type { MembersResponse, SwormsResponse } from "../observe/responses.ts"
import { get } from "./httpClient.ts"
import { commonFlags, type Output, printingOutput } from "./options.ts"
import { green, red } from "./output.ts"

interface ReadyResponse {
  readonly ok: boolean
  readonly why: string
}

const pluralize = (amount: number, noun: string): string => `${amount} ${noun}${amount === 1 ? "" : "s"}`

/** Appends the name of the condition, by which users find its row in docs/api/conditions.md. */
const titleOf = ({ condition, text }: Finding): string => condition === undefined ? text : `${text} [${condition}]`

export const statusOf = (
  { differences, members, replaced, self }: MembersResponse,
  sworms: SwormsResponse,
  { ok, why }: ReadyResponse,
  findings: ReadonlyArray<Finding>
): Output => {
  const unreachableMembers = members.filter(({ id, status }) =>
    (status === "dead" && !replaced.includes(id)) || status === "suspect"
  )
  const problems = [
    ...ok ? [] : [`"${self}" is not ready: ${why}`],
    ...unreachableMembers.map(({ id, status }) => `"${id}" is ${status}`),
    // Of the diagnostic findings, only those about the store and the processes are listed, since they describe the
    // node's current problems.
    ...findings.filter(({ isWell, of }) => !isWell && (of === "store" || of === "processes"))
      .map((item) => `${titleOf(item)}. What to do: ${item.advice}`),
    ...differences.filter(({ matters }) => matters).map(({ advice, follows, nodes, of, option }) =>
      `${[...of, option].join(" ")} differs on ${nodes.join(", ")}: ${follows}. ${advice}`
    )
  ]
  const aliveCount = members.filter(({ status }) => status === "alive").length
  const names = sworms.reduce((sum, item) => sum + item.names, 0)
  const sleepingCount = sworms.reduce((sum, item) => sum + (item.asleep ?? 0), 0)
  const summaryLine = `${pluralize(aliveCount, "node")}, ${pluralize(names, "name")} in ${
    pluralize(sworms.length, "sworm")
  }`
  return {
    json: { self, ready: ok, nodes: aliveCount, names, sworms, problems },
    text: [
      sleepingCount === 0 ? summaryLine : `${summaryLine}, and ${sleepingCount} asleep`,
      ...problems.length === 0 ? [green("All is well")] : problems.map((problem) => red(asLine(problem)))
    ].join("\n"),
    isFailure: problems.length > 0
  }
}

export const status = Command.make(
  "status",
  commonFlags,
  printingOutput(function* () {
    return statusOf(
      yield* get<MembersResponse>("/members"),
      yield* get<SwormsResponse>("/sworms"),
      yield* get<ReadyResponse>("/ready"),
      yield* get<ReadonlyArray<Finding>>("/doctor")
    )
  })
).pipe(
  Command.withDescription(
    "Shows whether the cluster is healthy and lists its problems. Exits with code 1 if there are any"
  ),
  Command.withShortDescription("Shows whether the cluster is healthy, and lists its problems")
)

const findingLines = (finding: Finding): string => {
  const { advice, isNotice, isWell, loggedMs } = finding
  const time = loggedMs === undefined ? "" : ` (logged at ${new Date(loggedMs).toLocaleTimeString("en-GB")})`
  const title = asLine(titleOf(finding)) + time
  if (isWell && isNotice !== true) return green(`ok  ${title}`)
  return (isWell ? `--  ${title}` : red(`!!  ${title}`)) + (advice ? `\n    ${asLine(advice)}` : "")
}

export const doctorOutput = (findings: ReadonlyArray<Finding>): Output => ({
  json: findings,
  text: findings.map(findingLines).join("\n"),
  isFailure: findings.some(({ isWell }) => !isWell)
})

export const doctor = Command.make(
  "doctor",
  commonFlags,
  printingOutput(function* () {
    return doctorOutput(yield* get<ReadonlyArray<Finding>>("/doctor"))
  })
).pipe(Command.withDescription("Diagnoses problems and suggests how to fix them"))
