/** Measures the first calls of a new program to names that sleep, in SQLite or on the PostgreSQL backend. */
import { PgClient } from "@effect/sql-pg"
import { Effect, Redacted } from "effect"
import { execFileSync } from "node:child_process"
import { mkdtempSync, rmSync, statSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import process from "node:process"
import { DatabaseSync } from "node:sqlite"
import { fileURLToPath } from "node:url"
import { startServer } from "../../test/adapters/postgres/servers.ts"
import { folderOnDisk } from "../stored/disk.ts"

export interface SleepingCalls {
  /** From the end of the program's imports to the first answer. */
  readonly firstMs: number
  /** For each further name, called one after the other. */
  readonly nextMs: number
  /** A thousand further names, called at once. */
  readonly thousandMs: number
  readonly heapBefore: number
  readonly heapAfter: number
}

export const nameOf = (index: number): string => `device ${index}`

const program = fileURLToPath(new URL("../asleep.ts", import.meta.url))
const run = (...args: ReadonlyArray<string>): string =>
  execFileSync(process.execPath, ["--expose-gc", program, ...args], { encoding: "utf8" })

/** The program's last line; those before are its log. */
const call = (place: string, names: number): SleepingCalls =>
  JSON.parse(
    run("call", place, String(names)).trimEnd().split("\n").findLast((line) => line.startsWith("{"))!
  ) as SleepingCalls

/** Copies the records of the first name, which is much faster than to register each. */
const copyFirst = (file: string, names: number): void => {
  const db = new DatabaseSync(file)
  db.exec("PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF")
  db.exec("UPDATE sworm_names SET owner = NULL")
  for (const table of ["sworm_names", "sworm_snapshots"]) {
    const columns = db.prepare("SELECT name FROM pragma_table_info(?)").all(table).map(({ name }) => String(name))
    const copied = columns.map((name) => name === "name" ? "CAST('device ' || counter.i AS BLOB)" : `first.${name}`)
    db.exec(`CREATE TEMP TABLE first AS SELECT * FROM ${table}`)
    db.exec(
      `WITH RECURSIVE counter(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM counter WHERE i < ${names - 1})
       INSERT INTO ${table} (${columns.join()}) SELECT ${copied.join()} FROM counter, first`
    )
    db.exec("DROP TABLE first")
  }
  db.close()
}

export const callSleeping = (names: number): SleepingCalls & { readonly fileBytes: number } => {
  const directory = mkdtempSync(join(tmpdir(), "sworm-asleep-"))
  try {
    const file = join(directory, "devices.db")
    run("make", file)
    copyFirst(file, names)
    const fileBytes = statSync(file).size
    return { ...call(file, names), fileBytes }
  } finally {
    rmSync(directory, { recursive: true })
  }
}

export const callSleepingOnPostgres = (names: number): Promise<SleepingCalls> =>
  Effect.runPromise(Effect.scoped(Effect.gen(function* () {
    const { url } = yield* startServer({ under: folderOnDisk() })
    run("make", url)
    const name = "convert_to('device ' || i, 'UTF8')"
    const copies = { sworm_names: "revision, data, keys, due, ended, writer", sworm_snapshots: "data, epoch, copy" }
    const fill = PgClient.PgClient.use((sql) =>
      Effect.forEach(Object.entries(copies), ([table, columns]) =>
        sql.unsafe(
          `INSERT INTO ${table} (sworm, name, ${columns}) SELECT sworm, ${name}, ${columns}
           FROM ${table}, generate_series(1, ${names - 1}) AS i WHERE name = '${nameOf(0)}'`
        ))
    )
    yield* Effect.provide(fill, PgClient.layer({ url: Redacted.make(url) }))
    return call(url, names)
  })))
