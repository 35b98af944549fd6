import { Cause, Effect, Logger } from "effect"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"

/** The path of a database, in a folder that ends with the scope. */
export const newFile = Effect.map(
  Effect.acquireRelease(
    Effect.sync(() => mkdtempSync(join(tmpdir(), "sworm-setup-"))),
    (folder) => Effect.sync(() => rmSync(folder, { recursive: true, force: true }))
  ),
  (folder) => join(folder, "bank.db")
)

export const loggingTo = (lines: Array<string>) =>
  Logger.layer([
    Logger.make(({ cause, logLevel, message }) => lines.push(`${logLevel} ${message} ${Cause.pretty(cause)}`))
  ])
