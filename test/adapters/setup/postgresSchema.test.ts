// Which schema a node on PostgreSQL chooses without the option `schema`.
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { schemaOfStores } from "../../../adapters/setup/postgresSchema.ts"
import { schemaOfBackend } from "../../../adapters/setup/upgrade.ts"
import type { Statement } from "../../../adapters/sql/database.ts"
import { logged } from "../../support/logged.ts"
import { stub } from "../../support/stubs.ts"

it.each([
  ['"$user", public', "public", "public", undefined],
  ['"$user", public', "ada", "ada", undefined],
  ['"\\$user", public, extensions', "public", "public", undefined],
  ["APP,public", "app", "app", undefined],
  ['"My, ""App""", public', 'My, "App"', 'My, "App"', undefined],
  ["app, public", "app", "public", 'begins with "app"'],
  ["app, public", "public", "public", 'names "app", which is missing']
])("The search_path %s, whose first usable schema is %s, finds the tables in %s", (path, first, found, refusal) => {
  const schema = schemaOfStores(stub({ read: () => Effect.succeed([{ first, found, path, role: "ada" }]) }))
  expect(Effect.runSync(Effect.catch(schema, (error) => Effect.succeed(String(error)))))
    .toEqual(refusal === undefined ? found : expect.stringContaining(refusal))
})

it.each([
  [[], "app"],
  [["public"], "public"],
  [["public", "oneSchema"], "app"],
  [["public", "app"], "public"],
  [["public", "app", "used"], "app"]
])("The backend of stores in app stays in public only if an earlier release has used it there: %j", (found, schema) => {
  // The queries ask for the marker of newer stores, for a backend in a schema, and for revisions of the one in app.
  const read = ({ params: [subject = "used"] }: Statement) => Effect.succeed(found.filter((one) => one === subject))
  expect(Effect.runSync(logged(schemaOfBackend(stub({ read }), "app")).effect)).toBe(schema)
})
