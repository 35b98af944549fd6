// The messages to the thread that works on a SQLite file.
import { assert, it } from "@effect/vitest"
import { packStatements } from "../../../adapters/sql/sqliteThread.ts"

/** Counts the values that Deno visits when a thread receives a message. It enters typed arrays, but not buffers. */
const countValues = (value: unknown): number =>
  typeof value === "object" && value !== null
    ? Object.values(value).reduce((sum: number, part) => sum + countValues(part), 1)
    : 1

it("a message to the SQLite thread has as many values for a large state as for a small one", () => {
  const valuesFor = (length: number) => countValues(packStatements([{ sql: "", params: [new Uint8Array(length)] }]))
  assert.strictEqual(valuesFor(1000), valuesFor(100))
})
