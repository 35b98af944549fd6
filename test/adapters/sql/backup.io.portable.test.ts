import { expect, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { readdirSync, symlinkSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { Memory } from "@sworm/sworm"
import * as Sql from "@sworm/sworm/sql"
import { bankOf } from "../../engine/durable/names/accounts.ts"
import { temporary } from "./suite.ts"
import { backup } from "../../../adapters/sql/backup.ts"

it.live(
  "a backup replaces a partial backup, and doesn't count the names of deleted processes",
  () =>
    Effect.gen(function* () {
      const [file, folder] = [join(yield* temporary, "db"), yield* temporary]
      const { Account, Bank, layer } = bankOf()
      writeFileSync(join(folder, "copy.partial"), "left by a crash")
      yield* Effect.gen(function* () {
        const bank = yield* Bank
        for (const name of ["kept", "deleted"]) {
          yield* bank.register(name, Account, {}, { metadata: "open" })
          yield* bank.client(Account, name).Note({ text: name })
        }
        yield* bank.unregister("deleted")
      }).pipe(Effect.provide(layer.pipe(Layer.provide(Memory.layer), Layer.provide(Sql.layerSqlite({ file })))))
      expect(yield* backup({ file, copy: join(folder, "copy") })).toMatchObject({ names: 1 })
      expect(readdirSync(folder)).toEqual(["copy"])
    }),
  60_000
)

it.live("a store and its backup can be in a folder behind a symbolic link", () =>
  Effect.gen(function* () {
    const [folder, link] = [yield* temporary, join(yield* temporary, "current")]
    symlinkSync(folder, link, "junction")
    const file = join(link, "db")
    yield* Effect.scoped(Layer.build(Sql.layerSqlite({ file })))
    expect(yield* backup({ file, copy: join(link, "copy") })).toMatchObject({ names: 0 })
    expect(readdirSync(folder)).toContain("copy")
  }))

it.live.each([
  { file: "missing", copy: "copy", problem: "there is no" },
  { file: "db", copy: "old", problem: "exists already" },
  { file: "db", copy: "db-wal", problem: "would overwrite" },
  { file: "x.partial", copy: "x", problem: "would overwrite" }
])("a backup of $file to $copy is rejected", ({ copy, file, problem }) =>
  Effect.gen(function* () {
    const folder = yield* temporary
    for (const name of ["db", "old", "x.partial"]) writeFileSync(join(folder, name), "")
    const error = yield* Effect.flip(backup({ file: join(folder, file), copy: join(folder, copy) }))
    expect(error.message).toContain(problem)
  }))
