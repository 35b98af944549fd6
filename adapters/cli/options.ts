/** The options, output and name resolution that all subcommands share. */
import { Console, Effect, Option } from "effect"
import { Argument, Flag } from "effect/cli"
import process from "node:process"
import type { Explanation } from "../../src/Supervisor.ts"
import { inboxOfSworm } from "../inbox/names.ts"
import type { SwormsResponse } from "../observe/responses.ts"
import { CommandError, ExitCode, get, Target } from "./httpClient.ts"

const { SWORM_TOKEN, SWORM_URL = "http://127.0.0.1:4180" } = process.env

/** The flags of all subcommands that contact a node. */
export const commonFlags = {
  url: Flag.String("url").pipe(
    Flag.withDescription("The address of a node's dashboard, or SWORM_URL"),
    Flag.withDefault(SWORM_URL)
  ),
  token: Flag.String("token").pipe(
    Flag.withDescription("The token of the node, if it has one; or SWORM_TOKEN"),
    Flag.optional
  ),
  json: Flag.Boolean("json").pipe(Flag.withDescription("Prints JSON"), Flag.withDefault(false))
}

export const optionalFlag = (name: string, description: string): Flag.Flag<string | undefined> =>
  Flag.String(name).pipe(Flag.withDescription(description), Flag.optional, Flag.map(Option.getOrUndefined))

export interface CommonOptions {
  readonly url: string
  readonly token: Option.Option<string>
  readonly json: boolean
}

/** The output of a command, as JSON and as text. */
export interface Output {
  readonly json: unknown
  readonly text: string
  /** Advice that follows the text. It goes to stderr, so that a pipe gets only the results. */
  readonly hint?: string | undefined
  /** Whether the exit code is 1 although the command has run, for example because it has found a problem. */
  readonly isFailure?: boolean
}

export const withTarget = ({ token, url }: CommonOptions) =>
  Effect.provideService(Target, { url, token: Option.getOrElse(token, () => SWORM_TOKEN)?.trim() || undefined })

const print = Effect.fnUntraced(function* ({ json }: CommonOptions, output: Output) {
  yield* Console.log(json ? JSON.stringify(output.json) : output.text)
  if (!json && output.hint !== undefined) yield* Console.error(output.hint)
  if (output.isFailure === true) return yield* new CommandError({ code: ExitCode.refused, message: "" })
})

/** The body of a command: a generator that may send requests to the node, and returns the output. */
export type CommandBody = Effect.fn.Return<Output, CommandError, Target>

/** Creates the handler of a command that prints a single output. */
export const printingOutput =
  <Given extends CommonOptions>(body: (options: Given) => CommandBody) =>
  (options: Given): Effect.Effect<void, CommandError> =>
    withTarget(options)(Effect.flatMap(Effect.gen(() => body(options)), (output) => print(options, output)))

// ---- names

export const swormFlag = Flag.String("sworm").pipe(
  Flag.withDescription("The sworm to use. Required only if the name exists in several sworms"),
  Flag.optional
)

/** Returns the sworm from `--sworm`, or else searches all sworms for the name. */
export const swormOf = (sworm: Option.Option<string>, name: string): Effect.Effect<string, CommandError, Target> =>
  Option.isSome(sworm) ? Effect.succeed(sworm.value) : Effect.gen(function* () {
    const sworms = yield* get<SwormsResponse>("/sworms")
    const matchingSworms: Array<string> = []
    for (const { sworm } of sworms) {
      // An inbox has the name of its receiver, and would make each such name ambiguous.
      if (inboxOfSworm(sworm) !== undefined) continue
      const { status } = yield* get<Explanation>("/why", { sworm, name })
      if (status !== "not registered") matchingSworms.push(sworm)
    }
    if (matchingSworms.length === 1) return matchingSworms[0]!
    const message = matchingSworms.length === 0
      ? `The name "${name}" is not registered`
      : `Several sworms have the name "${name}", ${matchingSworms.join(" and ")}: choose one with --sworm`
    return yield* new CommandError({ code: ExitCode.refused, message })
  })

/** The arguments that select a process. */
export const processArguments = { name: Argument.String("name"), sworm: swormFlag }
