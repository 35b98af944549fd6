/** The subcommands of `sworm` that change something. */
import { Console, Effect, Option, Stream } from "effect"
import { Argument, Command, Flag } from "effect/cli"
import process from "node:process"
import type { DrainProgress } from "../../src/Handoff.ts"
import { whyTooDeep } from "../observe/nesting.ts"
import { Code, CommandError, post, streamLines } from "./request.ts"
import { common, named, type Output, reporting, swormOf, withTarget } from "./options.ts"
import { good } from "./output.ts"
import { stdout } from "./writing.ts"

const done = (what: string): Output => ({ json: { done: true }, text: good(what) })

export const move = Command.make(
  "move",
  { ...common, ...named, node: Argument.String("node") },
  reporting(function* ({ name, node, sworm }) {
    yield* post("/move", { sworm: yield* swormOf(sworm, name), name, node })
    return done(`"${name}" runs on "${node}" now`)
  })
).pipe(Command.withDescription("Moves a process and its state to another node"))

const makeAction = <Name extends string>(action: Name, description: string, what: string) =>
  Command.make(
    action,
    { ...common, ...named },
    reporting(function* ({ name, sworm }) {
      yield* post(`/${action}`, { sworm: yield* swormOf(sworm, name), name })
      return done(`"${name}" ${what}`)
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
)

const payload = Argument.String("json").pipe(
  Argument.withDescription("The message's payload as JSON, if it has one"),
  Argument.optional
)

export const call = Command.make(
  "call",
  { ...common, ...named, message: Argument.String("message"), payload },
  reporting(function* (given) {
    const sworm = yield* swormOf(given.sworm, given.name)
    const why = whyTooDeep(Option.getOrElse(given.payload, () => ""), 0)
    if (why !== undefined) {
      return yield* new CommandError({ code: Code.usage, message: `The payload is nested too deeply: ${why}` })
    }
    const payload = yield* Effect.try({
      try: () => Option.isNone(given.payload) ? undefined : JSON.parse(given.payload.value) as unknown,
      catch: () =>
        new CommandError({ code: Code.usage, message: `The payload is not valid JSON; write for example '{"by":1}'` })
    })
    const { answer } = yield* post<{ readonly answer: unknown }>("/call", {
      sworm,
      name: given.name,
      message: given.message,
      payload
    })
    return { json: answer, text: JSON.stringify(answer, null, 2) }
  })
).pipe(Command.withDescription("Calls a process and prints the response"))

const node = Argument.String("node").pipe(
  Argument.withDescription("Default: the node at --url"),
  Argument.optional
)

const makeCordon = (name: "cordon" | "uncordon", description: string, what: string) =>
  Command.make(
    name,
    { ...common, node },
    reporting(function* ({ node }) {
      yield* post(`/${name}`, { node: Option.getOrUndefined(node) })
      return done(what)
    })
  ).pipe(Command.withDescription(description))

const seconds = Flag.Finite("seconds").pipe(
  Flag.withDescription("The timeout. Processes that have not moved by then stay on the node"),
  Flag.optional
)

const BAR = 30
const bar = ({ left, moved }: DrainProgress): string => {
  const full = moved + left === 0 ? BAR : Math.round(BAR * moved / (moved + left))
  return `[${"#".repeat(full)}${".".repeat(BAR - full)}] ${moved} moved, ${left} left`
}

export const drain = Command.make(
  "drain",
  { ...common, node, seconds },
  (given) =>
    withTarget(given)(Effect.gen(function* () {
      const body = { node: Option.getOrUndefined(given.node), seconds: Option.getOrUndefined(given.seconds) }
      let last: DrainProgress | undefined
      yield* Stream.runForEach(streamLines("/drain", body), (line) => {
        const progress = JSON.parse(line) as DrainProgress & { readonly error?: string }
        if (progress.error !== undefined) {
          return Effect.fail(new CommandError({ code: Code.refused, message: progress.error }))
        }
        last = progress
        if (given.json) return Console.log(line)
        return Effect.sync(() => stdout.write(process.stdout.isTTY ? `\r${bar(progress)}` : `${bar(progress)}\n`))
      })
      if (!given.json && process.stdout.isTTY) yield* Console.log("")
      if (last === undefined || last.left === 0) return
      const stays = last.stays.map(({ detail, name }) => `"${name}": ${detail}`).join("\n")
      return yield* new CommandError({
        code: Code.refused,
        message: `${last.left} processes stay where they are\n${stays}`
      })
    }))
).pipe(Command.withDescription("Moves all processes off a node, so that the node can be stopped"))

export const cordon = makeCordon("cordon", "Stops placing new processes on a node", "The node gets no new processes")
export const uncordon = makeCordon(
  "uncordon",
  "Lets a cordoned or drained node receive processes again",
  "The node gets new processes again"
)

const IF_IT_RUNS =
  "If the node still runs behind a partition, it later joins as a new node: states that only it has can be lost " +
  "then, and processes that were deleted in the meantime can come back"

export const forget = Command.make(
  "forget",
  { ...common, node: Argument.String("node") },
  reporting(function* ({ node }) {
    yield* post("/forget", { node })
    return done(`"${node}" is forgotten. ${IF_IT_RUNS}`)
  })
).pipe(
  Command.withDescription(
    `Evicts a dead node that will never return, so that sleeping processes can leave memory again. ${IF_IT_RUNS}`
  ),
  Command.withShortDescription("Evicts a dead node that will never return")
)
