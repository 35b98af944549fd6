/** Implements `sworm backup`, which works on a file and needs no node. */
import { Console, Effect } from "effect"
import { Argument, Command } from "effect/cli"
import { backup, type BackupOptions } from "../sql/backup.ts"
import { mayBeAddress, pathIn } from "../sql/location.ts"
import { CommandError, ExitCode } from "./httpClient.ts"
import { green } from "./output.ts"

const file = Argument.String("file").pipe(Argument.withDescription("The SQLite file"))
const copy = Argument.String("copy").pipe(Argument.withDescription("The path of the backup, which must not exist yet"))

const USAGE = "Give the paths of a SQLite file and of its copy. For PostgreSQL, use pg_dump"

const run = Effect.fnUntraced(function* (options: BackupOptions) {
  const paths = { file: pathIn(options.file), copy: pathIn(options.copy) }
  if (Object.values(paths).some(mayBeAddress)) return yield* new CommandError({ code: ExitCode.usage, message: USAGE })
  const { names, snapshots } = yield* Effect.mapError(
    backup(paths),
    ({ detail }) => new CommandError({ code: ExitCode.refused, message: detail })
  )
  yield* Console.log(green(`${options.copy} has ${names} names and ${snapshots} states`))
})

export const backupStore = Command.make("backup", { file, copy }, run).pipe(
  Command.withDescription("Backs up a SQLite database while nodes are using it, and verifies the backup"),
  Command.withShortDescription("Backs up a SQLite database while nodes are using it")
)
