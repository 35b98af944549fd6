/** Implements `sworm backup`, which works on a file and needs no node. */
import { Console, Effect } from "effect"
import { Argument, Command } from "effect/cli"
import { backup } from "../sql/backup.ts"
import { pathIn } from "../sql/location.ts"
import { good } from "./output.ts"
import { Code, CommandError } from "./request.ts"

const file = Argument.String("file").pipe(Argument.withDescription("The store: the file of Sql.layerSqlite"))
const copy = Argument.String("copy").pipe(Argument.withDescription("The copy, which must not exist yet"))

export const backupStore = Command.make(
  "backup",
  { file, copy },
  (given) =>
    backup({ file: pathIn(given.file), copy: pathIn(given.copy) }).pipe(
      Effect.mapError(({ detail }) => new CommandError({ code: Code.refused, message: detail })),
      Effect.flatMap(({ names, snapshots }) =>
        Console.log(good(`${given.copy} has ${names} names and ${snapshots} states`))
      )
    )
).pipe(Command.withDescription("Copies a store in a SQLite file while nodes use it, and checks the copy"))
