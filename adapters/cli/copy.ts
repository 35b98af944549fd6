/** Implements `sworm copy`, which moves a store from SQLite to PostgreSQL, and needs no node. */
import { Console, Effect, Option } from "effect"
import { Argument, Command, Flag } from "effect/cli"
import process from "node:process"
import { asLine } from "../../src/protocol/wire/sanitizeText.ts"
import { type CopyProgress, copyStore } from "../sql/copy/copy.ts"
import { CommandError, ExitCode } from "./httpClient.ts"
import { faint, green } from "./output.ts"
import { isAddress, isAmbiguous, openDatabaseSession, withoutPassword } from "./postgres.ts"
import { mayBeAddress, pathIn } from "../sql/location.ts"

const PROGRESS_EVERY_MS = 1000

const USAGE = "Give the file, and then the address unless it is in DATABASE_URL: sworm copy sworm.db postgres://…"

/** Returns a progress reporter that prints a line every second, and a line when a table is complete. */
const makeProgress = (): (progress: CopyProgress) => Effect.Effect<void> => {
  let printedMs = performance.now()
  return ({ rows, step, table, total }) =>
    Effect.suspend(() => {
      if (rows < total && performance.now() - printedMs < PROGRESS_EVERY_MS) return Effect.void
      printedMs = performance.now()
      return Console.error(faint(`${step} ${table}: ${rows} of ${total} rows`))
    })
}

interface CopyArguments {
  readonly locations: ReadonlyArray<string>
  readonly prefix: string
  readonly schema: string | undefined
  readonly fromPrefix: string
}

const run = Effect.fnUntraced(function* ({ fromPrefix, locations, prefix, schema }: CopyArguments) {
  const [source, address = process.env["DATABASE_URL"]?.trim(), ...rest] = locations
  const file = source && pathIn(source)
  // An error message must not repeat an argument, since an address may contain a password.
  if (file === undefined || mayBeAddress(file) || !isAddress(address) || rest.length > 0) {
    return yield* new CommandError({ code: ExitCode.usage, message: USAGE })
  }
  if (isAmbiguous(address)) {
    const message =
      "The address can't be read: in a user or a password, write / as %2F, ? as %3F, # as %23 and @ as %40"
    return yield* new CommandError({ code: ExitCode.usage, message })
  }
  const runCopy = Effect.flatMap(
    openDatabaseSession(address),
    (database) => copyStore({ file, fromPrefix, database, prefix, schema, onProgress: makeProgress() })
  )
  const { endedNames, names, snapshots, wasComplete } = yield* Effect.mapError(
    Effect.scoped(runCopy),
    ({ detail }) => new CommandError({ code: ExitCode.refused, message: asLine(withoutPassword(detail, address)) })
  )
  const content = `${names} names, ${endedNames} ended names and ${snapshots} states`
  yield* Console.log(green(`${wasComplete ? "Copied before" : "Copied"}, and verified: ${content}`))
})

const prefixFlag = (name: string, description: string) =>
  Flag.String(name).pipe(Flag.withDescription(description), Flag.withDefault("sworm_"))

export const copy = Command.make("copy", {
  // The file and the address are parsed as one variadic argument. With two arguments, the parser's error message would
  // print a surplus argument, which may contain a password.
  locations: Argument.String("file-and-address").pipe(
    Argument.withDescription("The SQLite file, and the database's address; default: DATABASE_URL"),
    Argument.variadic()
  ),
  prefix: prefixFlag("prefix", "The prefix of the tables in PostgreSQL, as for Sql.layer"),
  schema: Flag.String("schema").pipe(
    Flag.withDescription("The schema of the tables in PostgreSQL; default: SWORM_SCHEMA, or the search_path"),
    Flag.optional,
    Flag.map(Option.getOrElse(() => process.env["SWORM_SCHEMA"]?.trim() || undefined))
  ),
  fromPrefix: prefixFlag("from-prefix", "The prefix of the tables in the file")
}, run).pipe(
  Command.withDescription("Copies Sworm's data from SQLite to PostgreSQL, and verifies the copy. Stop all nodes first"),
  Command.withShortDescription("Copies Sworm's data from SQLite to PostgreSQL")
)
