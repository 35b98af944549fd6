/**
 * The `sworm` command, which inspects and operates a cluster, as in `npx sworm status`. In Deno, run this module.
 *
 * @module cli
 */
import { Cause, Console, Effect, Exit, FileSystem, Layer, Path, Stdio, Terminal } from "effect"
import { CliConfig, Command, GlobalFlag } from "effect/cli"
import { ChildProcessSpawner } from "effect/process"
import process from "node:process"
import { checkRuntime } from "../../src/util/runtime.ts"
import { sworm } from "./commands.ts"
import { CommandError, ExitCode } from "./httpClient.ts"
import { red } from "./output.ts"
import { commandConsole, stderr, stdout } from "./stdio.ts"

/** A placeholder for the services that Effect's CLI requires, but that this command never calls. */
const placeholderService = Effect.die("The command asks for nothing")

const Environment = Layer.mergeAll(
  CliConfig.layer({ builtIns: [GlobalFlag.Help, GlobalFlag.Version, GlobalFlag.Completions] }),
  Layer.succeed(Console.Console)(commandConsole),
  FileSystem.layerNoop({}),
  Path.layer,
  Stdio.layerTest({
    stdoutIsTerminal: Effect.sync(() => process.stdout.isTTY === true),
    stderrIsTerminal: Effect.sync(() => process.stderr.isTTY === true)
  }),
  Layer.succeed(Terminal.Terminal)(Terminal.make({
    columns: Effect.sync(() => process.stdout.columns ?? 80),
    rows: Effect.sync(() => process.stdout.rows ?? 24),
    size: placeholderService,
    readInput: placeholderService,
    readLine: placeholderService,
    display: (text) => Effect.sync(() => stdout.write(text))
  })),
  Layer.succeed(ChildProcessSpawner.ChildProcessSpawner)(ChildProcessSpawner.make(() => placeholderService))
)

/** Runs the command with the given command-line arguments, and returns the exit code. */
export const main = (args: ReadonlyArray<string>, version = "0.9.0"): Effect.Effect<number> =>
  checkRuntime.pipe(
    Effect.mapError(({ message }) => new CommandError({ message, code: ExitCode.refused })),
    Effect.andThen(Command.runWith(sworm, { version })(args)),
    Effect.provide(Environment),
    Effect.exit,
    Effect.map((exit) => {
      if (Exit.isSuccess(exit)) return 0
      const error = Cause.squash(exit.cause)
      if (Cause.hasDies(exit.cause)) stderr.line(red(String(error)))
      if (!(error instanceof CommandError)) return ExitCode.usage
      if (error.message !== "") stderr.line(red(error.message))
      for (const line of error.details ?? []) stderr.line(red(line))
      return error.code
    }),
    Effect.flatMap((code) =>
      Effect.map(stdout.flush, (writeError) => {
        if (writeError === undefined) return code
        stderr.line(red(`Cannot write the output: ${writeError}`))
        return code === 0 ? ExitCode.refused : code
      })
    )
  )

if ((import.meta as { readonly main?: boolean }).main === true) {
  process.exitCode = await Effect.runPromise(main(process.argv.slice(2)))
}
