/** Implements `sworm drop`, which deletes the stored processes of a sworm, and needs no node. */
import { Console, Effect, Layer, Stream } from "effect"
import { Argument, Command, Flag } from "effect/cli"
import { existsSync } from "node:fs"
import process from "node:process"
import { dropProcesses, undeletedNames } from "../../src/durable/storedProcesses.ts"
import { asLine } from "../../src/protocol/wire/sanitizeText.ts"
import { SnapshotStore } from "../../src/SnapshotStore.ts"
import { layerToolClient } from "../postgres/sqlClient.ts"
import { locationOf } from "../sql/location.ts"
import * as Sql from "../sql/mod.ts"
import { MustExist } from "../sql/tables.ts"
import { CommandError, ExitCode } from "./httpClient.ts"
import { optionalFlag } from "./options.ts"
import { green } from "./output.ts"
import { withoutPassword } from "./postgres.ts"

const USAGE = "Give the SQLite file or the address of PostgreSQL, and then the sworm: sworm drop sworm.db Carts"

interface DropArguments {
  readonly operands: ReadonlyArray<string>
  readonly prefix: string | undefined
  readonly schema: string | undefined
  readonly yes: boolean
}

const usageError = (message: string): CommandError => new CommandError({ code: ExitCode.usage, message })

const layerStore = (
  database: string,
  { prefix, schema }: DropArguments
): Layer.Layer<SnapshotStore, { readonly message: string }> | CommandError => {
  const location = locationOf(database)
  if (location._tag === "Postgres") {
    const tables = { prefix, schema: schema ?? (process.env["SWORM_SCHEMA"]?.trim() || undefined) }
    const passwordFile = process.env["SWORM_DATABASE_PASSWORD_FILE"]?.trim() || undefined
    return Layer.provide(Sql.layer(tables), layerToolClient({ url: location.url, passwordFile }))
  }
  if (location._tag !== "Sqlite") return usageError(USAGE)
  if ((prefix ?? schema) !== undefined) return usageError("--prefix and --schema apply only to PostgreSQL")
  return existsSync(location.file)
    ? Sql.layerSqlite({ file: location.file })
    : usageError(`There is no file ${location.file}`)
}

const run = Effect.fnUntraced(function* (options: DropArguments) {
  const [database, sworm, ...rest] = options.operands
  // An error message must not repeat an argument, since an address may contain a password.
  if (database === undefined || !sworm || rest.length > 0) return yield* usageError(USAGE)
  const layer = layerStore(database, options)
  if (layer instanceof CommandError) return yield* layer
  const count = yield* SnapshotStore.use((store) =>
    options.yes ? dropProcesses(store, sworm) : Stream.runCount(undeletedNames(store, sworm))
  ).pipe(
    Effect.provide(Layer.provide(layer, Layer.succeed(MustExist)(true))),
    Effect.mapError(({ message }) =>
      new CommandError({ code: ExitCode.refused, message: asLine(withoutPassword(message, database)) })
    )
  )
  const processes = `${count} ${count === 1 ? "process" : "processes"} of "${asLine(sworm)}"`
  if (options.yes) return yield* Console.log(green(`Deleted ${processes}`))
  const message = `The database has ${processes}. Nothing was deleted: to delete them for good, add --yes`
  return yield* count === 0
    ? Console.log(`The database has no process of "${asLine(sworm)}"`)
    : new CommandError({ code: ExitCode.refused, message })
})

export const drop = Command.make("drop", {
  // With two arguments, the parser's error message would print a surplus argument, which may contain a password.
  operands: Argument.String("database-and-sworm").pipe(
    Argument.withDescription("The SQLite file or the address of PostgreSQL, and the id of the sworm"),
    Argument.variadic()
  ),
  yes: Flag.Boolean("yes").pipe(
    Flag.withDescription("Deletes the processes. Without this flag, the command only counts them"),
    Flag.withDefault(false)
  ),
  prefix: optionalFlag("prefix", "The prefix of the tables in PostgreSQL, as for Sql.layer"),
  schema: optionalFlag("schema", "The schema of the tables in PostgreSQL; default: SWORM_SCHEMA, or the search_path")
}, run).pipe(
  Command.withDescription(
    "Deletes all stored processes of a sworm, with their states, collections, logs and undelivered sends. " +
      "First stop the nodes that host the sworm with durable: true"
  ),
  Command.withShortDescription("Deletes all stored processes of a sworm, without a node")
)
