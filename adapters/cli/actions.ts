/** The subcommands of `sworm` that change the cluster. */
import { Console, Effect, Option, Stream } from "effect"
import { Argument, Command, Flag } from "effect/cli"
import process from "node:process"
import type { DrainProgress, Duty } from "../../src/Handoff.ts"
import { whyTooDeep } from "../observe/depthLimit.ts"
import { CommandError, ExitCode, post, streamLines } from "./httpClient.ts"
import { commonFlags, type Output, printingOutput, processArguments, swormOf, withTarget } from "./options.ts"
import { green, yellow } from "./output.ts"
import { stdout } from "./stdio.ts"

const successOutput = (message: string): Output => ({ json: { done: true }, text: green(message) })

export const move = Command.make(
  "move",
  { ...commonFlags, ...processArguments, node: Argument.String("node") },
  printingOutput(function* ({ name, node, sworm }) {
    yield* post("/move", { sworm: yield* swormOf(sworm, name), name, node })
    return successOutput(`"${name}" runs on "${node}" now`)
  })
).pipe(Command.withDescription("Moves a process and its state to another node"))

const makeAction = <Name extends string>(action: Name, description: string, successText: string) =>
  Command.make(
    action,
    { ...commonFlags, ...processArguments },
    printingOutput(function* ({ name, sworm }) {
      yield* post(`/${action}`, { sworm: yield* swormOf(sworm, name), name })
      return successOutput(`"${name}" ${successText}`)
    })
  ).pipe(Command.withDescription(description))

export const end = makeAction(
  "end",
  "Deletes a process and its data permanently, and frees its name",
  "has ended, and its name is free"
)
export const restart = makeAction(
  "restart",
  "Restarts a process as if it had crashed, resumes a paused or quarantined process, or retries its failed timers",
  "is restarted, as after a crash"
).pipe(Command.withShortDescription("Restarts a process as after a crash. A durable state is kept"))

export const returnSend = Command.make(
  "return",
  { ...commonFlags, ...processArguments },
  printingOutput(function* ({ name, sworm }) {
    const { done: send } = yield* post<{ readonly done: string }>("/return", {
      sworm: yield* swormOf(sworm, name),
      name
    })
    return successOutput(`"${name}" has returned ${send} unhandled, and its quarantine is over`)
  })
).pipe(
  Command.withDescription(
    "Makes a quarantined process return the send or inbox message that is suspected of killing nodes, without handling " +
      "it. The sender gets the reason Crashed, and an inbox keeps the message as a dead letter"
  ),
  Command.withShortDescription("Returns the message that keeps a process in quarantine")
)

const payload = Argument.String("json").pipe(
  Argument.withDescription("The message's payload as JSON, if it has one"),
  Argument.optional
)

export const call = Command.make(
  "call",
  { ...commonFlags, ...processArguments, message: Argument.String("message"), payload },
  printingOutput(function* (options) {
    const sworm = yield* swormOf(options.sworm, options.name)
    const why = whyTooDeep(Option.getOrElse(options.payload, () => ""), 0)
    if (why !== undefined) {
      return yield* new CommandError({ code: ExitCode.usage, message: `The payload is nested too deeply: ${why}` })
    }
    const payload = yield* Effect.try({
      try: () => Option.isNone(options.payload) ? undefined : JSON.parse(options.payload.value) as unknown,
      catch: () =>
        new CommandError({
          code: ExitCode.usage,
          message: `The payload is not valid JSON; write for example '{"by":1}'`
        })
    })
    const { answer } = yield* post<{ readonly answer: unknown }>("/call", {
      sworm,
      name: options.name,
      message: options.message,
      payload
    })
    return { json: answer, text: JSON.stringify(answer, null, 2) }
  })
).pipe(Command.withDescription("Calls a process and prints the response"))

const node = Argument.String("node").pipe(
  Argument.withDescription("Default: the node at --url"),
  Argument.optional
)

const makeCordon = (name: "cordon" | "uncordon", description: string, successText: string) =>
  Command.make(
    name,
    { ...commonFlags, node },
    printingOutput(function* ({ node }) {
      yield* post(`/${name}`, { node: Option.getOrUndefined(node) })
      return successOutput(successText)
    })
  ).pipe(Command.withDescription(description))

const seconds = Flag.Finite("seconds").pipe(
  Flag.withDescription("The timeout. Processes that have not moved by then stay on the node"),
  Flag.optional
)

const BAR_WIDTH = 30
const progressBar = ({ left, moved }: DrainProgress): string => {
  const filledWidth = moved + left === 0 ? BAR_WIDTH : Math.round(BAR_WIDTH * moved / (moved + left))
  return `[${"#".repeat(filledWidth)}${".".repeat(BAR_WIDTH - filledWidth)}] ${moved} moved, ${left} left`
}

const describeDuty = ({ detail, kind, sworm }: Duty): string => `The node keeps its ${kind} in "${sworm}": ${detail}`

export const drain = Command.make(
  "drain",
  { ...commonFlags, node, seconds },
  (options) =>
    withTarget(options)(Effect.gen(function* () {
      const body = { node: Option.getOrUndefined(options.node), seconds: Option.getOrUndefined(options.seconds) }
      let lastProgress: DrainProgress | undefined
      yield* Stream.runForEach(streamLines("/drain", body), (line) => {
        const progress = JSON.parse(line) as DrainProgress & { readonly error?: string }
        if (progress.error !== undefined) {
          return Effect.fail(new CommandError({ code: ExitCode.refused, message: progress.error }))
        }
        lastProgress = progress
        if (options.json) return Console.log(line)
        return Effect.sync(() =>
          stdout.writeVerbatim(process.stdout.isTTY ? `\r${progressBar(progress)}` : `${progressBar(progress)}\n`)
        )
      })
      if (!options.json && process.stdout.isTTY) yield* Console.log("")
      if (lastProgress === undefined) return
      const { duties, left, stays } = lastProgress
      const dutyLines = duties.map(describeDuty)
      if (left === 0 && !duties.some(({ isPassing }) => isPassing)) {
        return yield* Effect.forEach(options.json ? [] : dutyLines, (line) => Console.log(yellow(line)))
      }
      return yield* new CommandError({
        code: ExitCode.refused,
        message: left === 0 ? "Other nodes still rely on this one" : `${left} processes stay where they are`,
        details: [...stays.map(({ detail, name }) => `"${name}": ${detail}`), ...dutyLines]
      })
    }))
).pipe(Command.withDescription("Moves processes, votes and replicas off a node, so that it can stop"))

export const cordon = makeCordon("cordon", "Stops placing new processes on a node", "The node gets no new processes")
export const uncordon = makeCordon(
  "uncordon",
  "Lets a cordoned or drained node receive processes again",
  "The node gets new processes again"
)

const PARTITION_WARNING =
  "If the node still runs behind a partition, it later joins as a new node: states that only it has can be lost " +
  "then, and processes that were deleted in the meantime can come back"

const secondInstancesWarning = (sworms: ReadonlyArray<string>): string =>
  `This side now has a majority, and starts the processes of ${sworms.map((sworm) => `"${sworm}"`).join(", ")}. ` +
  "If the forgotten nodes are still running behind a partition, they run second instances of those processes: " +
  "stop those nodes now"

export const forget = Command.make(
  "forget",
  { ...commonFlags, node: Argument.String("node") },
  printingOutput(function* ({ node }) {
    const { gainedQuorum } = yield* post<{ readonly gainedQuorum?: ReadonlyArray<string> }>("/forget", { node })
    const output = successOutput(`"${node}" is forgotten. ${PARTITION_WARNING}`)
    if (gainedQuorum === undefined) return output
    const warning = secondInstancesWarning(gainedQuorum)
    return { json: { done: true, gainedQuorum, warning }, text: `${output.text}\n${yellow(`Warning: ${warning}`)}` }
  })
).pipe(
  Command.withDescription(
    "Evicts a dead node whose machine you have confirmed as stopped. The node no longer counts towards a majority, " +
      `and no process waits for its states. ${PARTITION_WARNING}`
  ),
  Command.withShortDescription("Evicts a dead node that has certainly stopped. Deletes no process")
)
