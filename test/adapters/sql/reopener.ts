/** A program that opens a store, writes a name after a line of input, and prints all due times. */
import { Effect } from "effect"
import process from "node:process"
import { SnapshotStore } from "../../../src/SnapshotStore.ts"
import * as Sql from "../../../adapters/sql/mod.ts"

const [, , file = "", name = "", due] = process.argv

const program = Effect.gen(function* () {
  const store = (yield* SnapshotStore).names
  console.log("open")
  yield* Effect.callback((resume) => void process.stdin.once("data", () => resume(Effect.void)))
  const rest = { data: Uint8Array.of(1), aliases: [], groups: [], endedMs: undefined }
  console.log("writing")
  yield* store.write([{ sworm: "S", name, revision: 1, dueMs: Number(due), ...rest }])
  const found = yield* store.due("S", { after: { dueMs: 2 ** 32, name: "" }, untilMs: 2 ** 50, limit: 10 })
  console.log(`due ${found.map(({ dueMs }) => dueMs)}.`)
})

await Effect.runPromise(Effect.provide(program, Sql.layerSqlite({ file })))
