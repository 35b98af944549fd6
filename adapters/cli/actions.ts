/** The subcommands of `sworm` that change something. */
import { Console, Effect, Option, Stream } from "effect"
import { Argument, Command, Flag } from "effect/cli"
import process from "node:process"
import type { DrainProgress } from "../../src/Handoff.ts"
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
).pipe(Command.withDescription("Moves a process with its state to a node"))

const makeAction = <Name extends string>(action: Name, description: string, what: string) =>
  Command.make(
    action,
    { ...common, ...named },
    reporting(function* ({ name, sworm }) {
      yield* post(`/${action}`, { sworm: yield* swormOf(sworm, name), name })
      return done(`"${name}" ${what}`)
    })
  ).pipe(Command.withDescription(description))

export const end = makeAction("end", "Ends a process for good, and frees its name", "has ended, and its name is free")
export const restart = makeAction(
  "restart",
  "Restarts a process as if it had crashed; ends its pause or quarantine, or fires its kept timers",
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
    const payload = yield* Effect.try({
      try: () => Option.isNone(given.payload) ? undefined : JSON.parse(given.payload.value) as unknown,
      catch: () => new CommandError({ code: Code.usage, message: `That is no JSON; write for example '{"by":1}'` })
    })
    const { answer } = yield* post<{ readonly answer: unknown }>("/call", {
      sworm,
      name: given.name,
      message: given.message,
      payload
    })
    return { json: answer, text: JSON.stringify(answer, null, 2) }
  })
).pipe(Command.withDescription("Calls a process, and shows its reply"))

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
  Flag.withDescription("Time limit; processes that are left then stay"),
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
).pipe(Command.withDescription("Moves all processes of a node away, so that it can be stopped"))

export const cordon = makeCordon("cordon", "Gives a node no new processes", "The node gets no new processes")
export const uncordon = makeCordon("uncordon", "Ends a cordon or a drain", "The node gets new processes again")

const IF_IT_RUNS =
  "If it still runs behind a partition, it joins as a new node later: states that only it has can be lost " +
  "then, and names that have ended meanwhile can come back"

export const forget = Command.make(
  "forget",
  { ...common, node: Argument.String("node") },
  reporting(function* ({ node }) {
    yield* post("/forget", { node })
    return done(`"${node}" is forgotten. ${IF_IT_RUNS}`)
  })
).pipe(
  Command.withDescription(
    `Forgets a dead node that never returns, so that idle names leave memory again. ${IF_IT_RUNS}`
  ),
  Command.withShortDescription("Forgets a dead node that never returns")
)
