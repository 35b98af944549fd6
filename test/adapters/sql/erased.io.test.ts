import { assert, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { Memory } from "@sworm/sworm"
import * as Sql from "@sworm/sworm/sql"
import { bankOf } from "../../engine/durable/names/accounts.ts"

it("SQLite's files have no trace of a deleted process's state after a clean stop", async ({ onTestFinished }) => {
  const folder = mkdtempSync(join(tmpdir(), "sworm-erased-"))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const { Account, Bank, layer } = bankOf()
  const app = layer.pipe(Layer.provide(Memory.layer), Layer.provide(Sql.layerSqlite({ file: join(folder, "db") })))
  const names = ["kept", "ended"]
  await Effect.gen(function* () {
    const bank = yield* Bank
    for (const name of names) {
      yield* bank.register(name, Account, {}, { metadata: "open" })
      for (let n = 0; n < 30; n++) yield* bank.client(Account, name).Note({ text: `note of ${name}`.repeat(80) })
    }
    yield* bank.unregister("ended")
  }).pipe(Effect.provide(app), Effect.runPromise)
  const files = readdirSync(folder).map((file) => readFileSync(join(folder, file)))
  assert.deepStrictEqual(names.filter((name) => files.some((bytes) => bytes.includes(`note of ${name}`))), ["kept"])
}, 60_000)
