// `sworm drop`, and the refusal that names it.
import { expect, it } from "@effect/vitest"
import { Effect, Exit, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { existsSync } from "node:fs"
import { DatabaseSync } from "node:sqlite"
import { Collection, Index, Process, Sworm } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import { needing } from "../../support/needs.ts"
import { sworm } from "../observe/command.ts"
import { startServer, withPostgres } from "../postgres/servers.ts"
import { newFile } from "../setup/support.ts"
import { diary, LINES, linesOf, makeOldStore, NAMES, onNode } from "./diaries.ts"

const Shelf = Process.make("Shelf", { state: Schema.String, protocol: [Rpc.make("Put")] })
const books = Collection.of(Shelf, "books", Schema.String)
Index.of(Shelf, "byTitle", (title) => [title])
class Shelves extends Sworm.Service<Shelves>()("Shelves", { processes: [Shelf], durable: true }) {}
const ShelvesLive = Layer.provide(
  Shelves.layer,
  Shelves.toLayer(Shelf, {
    init: () => Effect.succeed(""),
    handlers: { Put: (_, self) => Effect.andThen(books.set(self, "secret", "secret"), Ref.set(self.state, "secret")) }
  })
)

const startsInMemory = (database: string, id: string) => {
  class InMemory extends Sworm.Service<InMemory>()(id, { processes: [], durable: false }) {}
  const node = Layer.provide(InMemory.layer, Setup.layer({ database }))
  return Effect.map(Effect.exit(Effect.scoped(Layer.build(node))), Exit.isSuccess)
}

/** Counts the rows and items whose key or data contains a text. */
const countWith = (file: string, text: string): number => {
  const database = new DatabaseSync(file)
  const sql = "SELECT 1 FROM sworm_snapshots WHERE instr(name, CAST(:text AS BLOB)) OR instr(data, CAST(:text AS BLOB))"
  const { length } = database.prepare(sql).all({ text })
  database.close()
  return length
}

it.live("sworm drop deletes all data of one sworm, which can then start in memory", () =>
  Effect.gen(function* () {
    const [database, old] = [yield* newFile, yield* makeOldStore]
    const drop = (...args: Array<string>) => sworm("", ["drop", database, ...args])
    expect([(yield* drop("Shelves", "--yes")).code, existsSync(database)]).toEqual([2, false])
    const fill = Shelves.use((shelves) =>
      Effect.andThen(shelves.ensure(Shelf, "used", {}).Put(), shelves.register("unused", Shelf, {}))
    )
    const node = Setup.layer({ database, importFrom: { ...old, keys: old.listing } })
    yield* Effect.provide(fill, Layer.provide(ShelvesLive, node))
    // These are the row, the entry of the collection, and that of the index.
    expect(countWith(database, "secret")).toBe(3)

    expect(yield* drop("Shelves")).toMatchObject({ code: 1, err: expect.stringMatching(/2 processes.*--yes/) })
    expect(yield* startsInMemory(database, "Shelves")).toBe(false)
    expect(yield* drop("Shelves", "--yes")).toMatchObject({ code: 0, out: 'Deleted 2 processes of "Shelves"\n' })
    expect([yield* startsInMemory(database, "Shelves"), countWith(database, "secret")]).toEqual([true, 0])

    // One diary now has a record, and the other has only its row.
    expect(yield* onNode({ database }, linesOf("ada"))).toEqual(LINES)
    expect((yield* drop("Diaries", "--yes")).out).toBe('Deleted 2 processes of "Diaries"\n')
    expect([yield* startsInMemory(database, "Diaries"), countWith(database, "second")]).toEqual([true, 0])
    expect(yield* onNode({ database }, linesOf("ada"))).toEqual([])
  }), 120_000)

needing(withPostgres).live(
  "two nodes import into PostgreSQL, and sworm drop deletes the states there",
  () =>
    Effect.gen(function* () {
      const [{ url }, old] = [yield* startServer(), yield* makeOldStore]
      const options = { database: url, schema: "shop" }
      const importing = onNode({ ...options, importFrom: { ...old, keys: old.listing } }, Effect.void)
      yield* Effect.all([importing, importing], { concurrency: 2 })
      expect(old.entries()).toEqual([])
      const add = Effect.flatMap(diary("ada"), (client) => client.Add({ line: "third" }))
      const readAll = Effect.forEach(NAMES, linesOf)
      expect(yield* onNode(options, Effect.andThen(add, readAll))).toEqual([[...LINES, "third"], LINES])
      const { err, out } = yield* sworm("", ["drop", url, "Diaries", "--schema", "shop", "--yes"])
      expect(out, err).toBe('Deleted 2 processes of "Diaries"\n')
      expect(yield* onNode(options, readAll)).toEqual([[], []])
    }),
  120_000
)
