import { expect, it } from "@effect/vitest"
import { unusedOptionWarnings } from "../../../adapters/setup/unusedOptions.ts"

const options = {
  listen: "",
  expect: 0,
  schema: "",
  ssl: false,
  notify: false,
  pollInterval: 1,
  requestTimeout: 1,
  peers: []
}

it.each([
  ["alone", "Sqlite", "listen expect schema ssl notify pollInterval requestTimeout"],
  ["gossip", "Postgres", "notify pollInterval requestTimeout"],
  ["etcd", "None", "schema ssl notify pollInterval peers"],
  ["postgres", "Postgres", ""]
])("The backend %s with the database %s warns about: %s", (backend, _tag, unused) => {
  const choice = { backend, database: { _tag } } as never
  expect(unusedOptionWarnings(choice, options as never).map((text) => text.split(" ")[1]).join(" ")).toBe(unused)
  expect(unusedOptionWarnings(choice, {})).toEqual([])
})
