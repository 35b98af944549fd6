// Nightly only.
// Reads of many bytes from real databases.
import { assert, it } from "@effect/vitest"
import { SnapshotStore } from "@sworm/sworm"
import { Effect, Layer } from "effect"
import { execFile } from "node:child_process"
import { fileURLToPath } from "node:url"
import { promisify } from "node:util"
import { large, readsAllInParts } from "../../engine/durable/data/largeValues.ts"
import { upTo } from "../../engine/durable/data/shelves.ts"
import { needing, onNode } from "../../support/needs.ts"
import { startServer, withPostgres } from "../postgres/servers.ts"
import { newFile } from "../setup/support.ts"
import { readsLargeStates } from "./largeStates.ts"
import process from "node:process"
import * as Setup from "@sworm/sworm/setup"

const listsNamesInParts = Effect.gen(function* () {
  const { names } = yield* SnapshotStore.SnapshotStore
  const record = {
    sworm: "Large",
    revision: 1,
    data: new Uint8Array(500_000),
    aliases: [],
    groups: [],
    dueMs: undefined,
    endedMs: undefined
  }
  yield* names.write(upTo(10).map((at) => ({ ...record, name: `${at}` })))
  for (const isBounded of [true, false]) {
    const page = yield* names.list("Large", { limit: 100, isBounded })
    assert.deepStrictEqual(page.map(({ name }) => Number(name)), upTo(isBounded ? 9 : 10))
  }
})

const readsOn = (database: string) =>
  Effect.provide(
    Effect.all([readsAllInParts, listsNamesInParts, SnapshotStore.SnapshotStore.use(readsLargeStates)]),
    Layer.provideMerge(large.layer, Setup.layer({ database }))
  )

it.live("SQLite returns large results 4 MiB at a time", () => Effect.flatMap(newFile, readsOn))

needing(withPostgres).live(
  "PostgreSQL returns large results 4 MiB at a time",
  () => Effect.flatMap(startServer(), ({ url }) => readsOn(url))
)

needing(onNode).live("a result that the heap can't hold fails, and the node continues", () =>
  Effect.gen(function* () {
    const args = ["--max-old-space-size=192", fileURLToPath(new URL("smallHeap.ts", import.meta.url)), yield* newFile]
    const { stdout } = yield* Effect.promise((signal) => promisify(execFile)(process.execPath, args, { signal }))
    assert.strictEqual(stdout.match(/(?<=^read )\w+/gm)?.join(), "50,Encoding,5,Encoding,3,700")
  }))
