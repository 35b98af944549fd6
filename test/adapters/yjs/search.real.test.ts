// Nightly only.
// The search table of examples/yjs-search, on PostgreSQL.
import { assert } from "@effect/vitest"
import { Effect, Fiber, Layer } from "effect"
import { SqlClient } from "effect/sql"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { pathToFileURL } from "node:url"
import type * as Y from "yjs"
import * as Postgres from "@sworm/sworm/postgres"
import * as Room from "@sworm/sworm/room"
import * as Setup from "@sworm/sworm/setup"
import * as Yjs from "@sworm/sworm/yjs"
import { root } from "../../../scripts/run.ts"
import { snippetsOf, writeSnippets } from "../../../scripts/snippets.ts"
import { timeout_ms, waitUntil } from "../../cluster/wait.ts"
import { startServer, withPostgres } from "../postgres/servers.ts"
import { becomes } from "../../cluster/wait.ts"
import { needing } from "../../support/needs.ts"
import type { Auth, Program } from "./programs.ts"

const PAGE = "examples/yjs-search/README"

type Task = Effect.Effect<void, unknown, Layer.Success<Program["service"]["layer"]> | SqlClient.SqlClient>

/** The exports of the page's files. */
interface Recipe {
  readonly Auth: typeof Auth
  readonly Doc: Program["Doc"]
  readonly Docs: Program["service"]
  readonly DocLayer: Layer.Layer<Layer.Services<Program["service"]["layer"]>, never, SqlClient.SqlClient>
  readonly refresh: (name: string) => Task
  readonly remove: (name: string) => Task
  readonly refreshAll: Task
}

const importRecipe = async (page: string): Promise<Recipe> => {
  const folder = join(writeSnippets(snippetsOf(`${PAGE}.md`, page), "search"), PAGE)
  const files = ["doc.ts", "docServer.ts", "search.ts"].map((file) => import(pathToFileURL(join(folder, file)).href))
  return Object.assign({}, ...await Promise.all(files))
}

const query = (text: string) => SqlClient.SqlClient.use((sql) => sql.unsafe<Record<string, unknown>>(text))

const bodies = Effect.map(
  query("SELECT name, body FROM search"),
  (rows): Record<string, unknown> => Object.fromEntries(rows.map(({ body, name }) => [name, body]))
)

/** Starts a database, and returns the recipe together with layers for nodes with and without `onChange`. */
const prepare = Effect.gen(function* () {
  const [page, { url }] = [readFileSync(join(root, `${PAGE}.md`), "utf8"), yield* startServer()]
  const recipe = yield* Effect.promise(() => importRecipe(page))
  const { Auth, Doc, DocLayer, Docs } = recipe
  const nodeWith = (layer: Recipe["DocLayer"]) =>
    Docs.layer.pipe(
      Layer.provide(layer),
      Layer.provide(Layer.succeed(Auth)(() => Effect.die("no page connects"))),
      Layer.provideMerge(Postgres.layerSqlClient({ url })),
      Layer.provide(Setup.layer({ database: url, listen: "127.0.0.1:0" }))
    )
  const withoutHooks = Docs.toLayer(Doc, Yjs.implement(Doc, { access: () => Effect.succeed("write" as const) }))
  const [createTable, createSequence] = /```sql\n(.*?)```/s.exec(page)![1]!.split(";").map(query)
  return {
    ...recipe,
    App: nodeWith(DocLayer),
    AppWithoutHooks: nodeWith(Layer.provide(withoutHooks, Room.layer) as Recipe["DocLayer"]),
    createTable: createTable!,
    createSequence: createSequence!,
    append: (name: string, string: string) =>
      Docs.use((docs) =>
        Yjs.edit(docs.ensure(Doc, name, {}), (doc: Y.Doc) => doc.getText().insert(doc.getText().length, string))
      )
  }
})

const test = (title: string, body: (setup: Effect.Success<typeof prepare>) => Effect.fn.Return<void, unknown>): void =>
  needing(withPostgres).live(title, () => Effect.flatMap(prepare, Effect.fnUntraced(body)), timeout_ms)

test("The search table gets the text of an edit after a restart", function* ({ App, append, ...schema }) {
  // This node stops before the table exists.
  yield* Effect.provide(append("plan", "milk\0"), App)
  yield* Effect.gen(function* () {
    yield* Effect.all([schema.createTable, schema.createSequence])
    yield* becomes("the first text arrives", bodies, { plan: "# plan\nmilk" })
    yield* append("plan", " and tea")
    yield* becomes("the second text arrives", bodies, { plan: "# plan\nmilk and tea" })
    assert.lengthOf(yield* query("SELECT name FROM search WHERE to_tsvector(body) @@ to_tsquery('tea')"), 1)
  }).pipe(Effect.provide(App))
})

/** Makes each write of a text with the word "salaries" wait, for as long as the table `gate` has a row. */
const closeGate = Effect.forEach([
  "CREATE TABLE gate AS SELECT 1 AS closed",
  `CREATE FUNCTION wait_at_gate() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
    WHILE NEW.body LIKE '%salaries%' AND EXISTS (SELECT FROM gate) LOOP PERFORM pg_sleep(0.02); END LOOP;
    RETURN NEW;
  END $$`,
  "CREATE TRIGGER slow BEFORE INSERT ON search FOR EACH ROW EXECUTE FUNCTION wait_at_gate()"
], query)

const countWaitingWrites = Effect.map(
  query("SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'"),
  (rows) => rows.length
)

test(
  "A slow write brings no deleted text back, and doesn't replace the text of a new document with the same name",
  function* ({ App, append, createSequence, createTable, refresh, remove }) {
    const names = ["deleted", "reused"]
    yield* Effect.gen(function* () {
      yield* Effect.all([createTable, createSequence, closeGate])
      for (const name of names) {
        for (const word of ["salaries ", "of ", "the ", "team"]) yield* append(name, word)
      }
      // A deletion interrupts `onChange`, but not these calls, which stand for those of a node that has failed.
      const lateWrites = yield* Effect.forkChild(Effect.forEach(names, refresh, { concurrency: 2 }))
      yield* waitUntil("four writes wait", Effect.map(Effect.orDie(countWaitingWrites), (count) => count === 4))
      yield* Effect.forEach(names, remove)
      yield* append("reused", "menu")
      const expected = { deleted: "", reused: "# reused\nmenu" }
      yield* becomes("the new text arrives", bodies, expected)
      yield* query("DELETE FROM gate")
      yield* Fiber.join(lateWrites)
      assert.deepStrictEqual(yield* bodies, expected)
      // The manual asks to repeat a removal that has failed, so a second one must succeed.
      yield* remove("deleted")
    }).pipe(Effect.provide(App))
  }
)

test(
  "`refreshAll` adds the edits of a node without `onChange`, also to a table that the earlier recipe has filled",
  function* ({ App, append, AppWithoutHooks, createSequence, createTable, refreshAll }) {
    yield* Effect.gen(function* () {
      yield* Effect.all([createTable, append("edited", "first second"), append("unlisted", "text")])
      // The earlier recipe has stored the number of a document's updates as the version.
      yield* query("INSERT INTO search VALUES ('edited', 5000000, 'first')")
    }).pipe(Effect.provide(AppWithoutHooks))
    const expectAfterRefresh = (edited: string) =>
      Effect.map(Effect.andThen(refreshAll, bodies), (all) => assert.deepStrictEqual(all, { edited, unlisted: "text" }))
    yield* Effect.provide(Effect.andThen(createSequence, expectAfterRefresh("first second")), App)
    yield* Effect.provide(append("edited", " third"), AppWithoutHooks)
    yield* Effect.provide(expectAfterRefresh("first second third"), App)
  }
)
