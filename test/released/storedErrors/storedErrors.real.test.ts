// A `CallError` keeps its fields in every place that can store one, and the errors that 0.7.0 has stored still decode.
import { mkdtempSync, readFileSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { DatabaseSync } from "node:sqlite"
import { Effect, Record } from "effect"
import { expect, it, onTestFinished, vi } from "vitest"
import { SwormError } from "@sworm/sworm"
import { read, store } from "./program.ts"

const TIMEOUT_MS = 60_000
/** A minute after the dump was written. The test sets its clock to this time, so that the keyed response has not expired. */
const AFTER_DUMP_MS = Date.UTC(2025, 0, 1, 0, 1)

const failure = new SwormError.CallError({ name: "other", code: "Overloaded", detail: "why", mayHaveRun: false })

/** The places that store an error as a value. */
const VALUES = [
  "args",
  "state",
  "collection",
  "timer",
  "pending send",
  "inbox",
  "dead letter",
  "workflow payload",
  "activity",
  "signal",
  "workflow result",
  "queue"
]
/** The places that store the error of a handler, which has run. */
const HANDLER_ERRORS = ["keyed response", "returned send"]

const newDatabase = (): string => {
  const folder = mkdtempSync(join(tmpdir(), "sworm-errors-"))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  return join(folder, "sworm.db")
}

const readFields = async (database: string): Promise<object> =>
  Record.map(await Effect.runPromise(read(database)), (error) => error instanceof SwormError.CallError && { ...error })

const inEach = (places: ReadonlyArray<string>, fields: object): object =>
  Object.fromEntries(places.map((place) => [place, { ...failure, ...fields }]))

it("a stored error keeps its code, and keeps mayHaveRun unless a handler has passed it on", async () => {
  const database = newDatabase()
  await Effect.runPromise(store(database, failure))
  expect(await readFields(database)).toEqual({ ...inEach(VALUES, {}), ...inEach(HANDLER_ERRORS, { mayHaveRun: true }) })
}, TIMEOUT_MS)

it("an error that 0.7.0 has stored gets its reason as its code, and may have run", async () => {
  const database = newDatabase()
  const sqlite = new DatabaseSync(database)
  sqlite.exec(readFileSync(new URL("./0.7.0.sql", import.meta.url), "utf8"))
  sqlite.close()
  const { now } = Date
  const offsetMs = AFTER_DUMP_MS - now()
  const clock = vi.spyOn(Date, "now").mockImplementation(() => now() + offsetMs)
  onTestFinished(() => clock.mockRestore())
  expect(await readFields(database))
    .toEqual(inEach([...VALUES, ...HANDLER_ERRORS], { code: "MailboxFull", mayHaveRun: true }))
}, TIMEOUT_MS)
