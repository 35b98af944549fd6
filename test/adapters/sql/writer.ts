/** A program that counts in a store, until it is killed. It prints the revision of each name that it has written. */
import { Context, Effect, Layer } from "effect"
import process from "node:process"
import { SnapshotStore } from "../../../src/SnapshotStore.ts"
import * as Sql from "@sworm/sworm/sql"

const [, , file = "", writer = ""] = process.argv

const content = {
  data: new TextEncoder().encode(writer),
  ...{ aliases: [], groups: ["g"], dueMs: undefined, endedMs: undefined }
}

const program = Effect.gen(function* () {
  const store = Context.get(yield* Layer.build(Sql.layerSqlite({ file })), SnapshotStore).names
  const names = Array.from({ length: 8 }, (_, at) => `count ${at}`)
  const count = (name: string) =>
    Effect.gen(function* () {
      const [found] = yield* store.read("S", [name])
      const revision = (found?.revision ?? 0) + 1
      const [isWritten] = yield* store.write([{ sworm: "S", name, revision, ...content }])
      if (isWritten) process.stdout.write(`${JSON.stringify([name, revision])}\n`)
    })
  yield* Effect.forEach(names, (name) => Effect.forever(count(name)), { concurrency: "unbounded" })
})

await Effect.runPromise(Effect.scoped(program))
