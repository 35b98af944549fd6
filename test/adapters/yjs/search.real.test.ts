// Nightly only.
// The manual's recipe for a search table, on PostgreSQL.
import { assert } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { SqlClient } from "effect/sql"
import { join } from "node:path"
import { pathToFileURL } from "node:url"
import type * as Y from "yjs"
import * as Postgres from "@sworm/sworm/postgres"
import * as Setup from "@sworm/sworm/setup"
import * as Yjs from "@sworm/sworm/yjs"
import { textOf as pageOf } from "../../../scripts/manual.ts"
import { snippetsOf, writeSnippets } from "../../../scripts/snippets.ts"
import { timeout_ms } from "../../cluster/wait.ts"
import { startServer, withPostgres } from "../postgres/servers.ts"
import { becomes } from "../../released/banks.ts"
import { needing } from "../../support/needs.ts"
import type { Auth, Program } from "./programs.ts"

/** The exports of the page's files. */
interface Recipe {
  readonly Auth: typeof Auth
  readonly Doc: Program["Doc"]
  readonly Docs: Program["service"]
  readonly DocLayer: Layer.Layer<Layer.Services<Program["service"]["layer"]>, never, SqlClient.SqlClient>
}

const importRecipe = async (page: string): Promise<Recipe> => {
  const folder = join(writeSnippets(snippetsOf("docs/yjs.md", page), "search"), "docs/yjs")
  const files = ["doc.ts", "docServer.ts", "search.ts"].map((file) => import(pathToFileURL(join(folder, file)).href))
  return Object.assign({}, ...await Promise.all(files))
}

needing(withPostgres).live(
  "The search table gets the text of an edit after a restart, and keeps a newer text",
  () =>
    Effect.gen(function* () {
      const [page, { url }] = [pageOf("yjs"), yield* startServer()]
      const { Auth, Doc, DocLayer, Docs } = yield* Effect.promise(() => importRecipe(page))
      const App = Docs.layer.pipe(
        Layer.provide(DocLayer),
        Layer.provide(Layer.succeed(Auth)(() => Effect.die("no page connects"))),
        Layer.provideMerge(Postgres.layerSqlClient({ url })),
        Layer.provide(Setup.layer({ database: url, listen: "127.0.0.1:0" }))
      )
      const append = (name: string, string: string) =>
        Docs.use((docs) =>
          Yjs.edit(docs.ensure(Doc, name, {}), (doc: Y.Doc) => doc.getText().insert(doc.getText().length, string))
        )
      // This node stops before the table exists.
      yield* Effect.provide(append("plan", "milk\0"), App)
      const follow = Effect.gen(function* () {
        const sql = yield* SqlClient.SqlClient
        const bodies = Effect.map(sql`SELECT body FROM search ORDER BY name`, (rows) => rows.map(({ body }) => body))
        yield* sql.unsafe(/```sql\n(.*?)```/s.exec(page)![1]!)
        yield* becomes("the first text arrives", bodies, ["# plan\nmilk"])
        yield* sql`INSERT INTO search VALUES ('late', 1000, 'newer')`
        yield* Effect.all([append("late", "older"), append("plan", " and tea")])
        yield* becomes("the second text arrives", bodies, ["newer", "# plan\nmilk and tea"])
        assert.lengthOf(yield* sql`SELECT name FROM search WHERE to_tsvector(body) @@ to_tsquery('tea')`, 1)
      })
      yield* Effect.provide(follow, App)
    }),
  timeout_ms
)
