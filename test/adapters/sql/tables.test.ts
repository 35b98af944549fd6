// The checks before a node or a copy uses the tables of a store, on a scripted database.
import { describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { CopyTarget } from "../../../adapters/sql/copy/target.ts"
import type { Database, SqlRows, Statement } from "../../../adapters/sql/database.ts"
import { storeError } from "../../../adapters/sql/errors.ts"
import { INCOMPLETE, MustExist, prepareTables, tablesOf, VERSION } from "../../../adapters/sql/tables.ts"

/** Rows, or the SQLSTATE of an error. */
type Response = SqlRows | string

const tables = tablesOf("sworm_")
const [MISSING, DENIED, DOWN] = ["42P01", "42501", "08006"]
const about = (values: object = {}): SqlRows =>
  Object.entries({ id: "store", version: VERSION, neededVersion: VERSION, ...values }).map(([key, value]) => ({
    key,
    value: `${value}`
  }))

/** A statement takes the next response of the first part of its text that has one, and otherwise returns no rows. */
const databaseOf = (script: Record<string, ReadonlyArray<Response>>) => {
  const queues = Object.entries(script).map(([part, responses]) => [part, responses.slice()] as const)
  const written: Array<Statement> = []
  const respond = (sql: string) =>
    Effect.suspend(() => {
      const response = queues.find(([part, queue]) => sql.includes(part) && queue.length > 0)?.[1].shift() ?? []
      return typeof response === "string"
        ? Effect.fail(storeError("", { code: response, message: response }))
        : Effect.succeed(response)
    })
  const database: Database = {
    dialect: "pg",
    read: ({ sql }) => respond(sql),
    write: (statements) =>
      Effect.forEach(statements, (one) => Effect.suspend(() => (written.push(one), respond(one.sql))))
  }
  return { database, written }
}

const outcomeOf = (effect: Effect.Effect<unknown, { readonly detail: string }>): string =>
  Effect.runSync(Effect.match(effect, { onSuccess: String, onFailure: ({ detail }) => detail }))
const READ = "SELECT key, value"

it.each<[string, Record<string, Array<Response>>, RegExp, boolean]>([
  ["a later release has only added to them", { [READ]: [about({ version: VERSION + 1 })] }, /^store$/, false],
  ["they need a later release", { [READ]: [about({ neededVersion: VERSION + 1 })] }, /Update Sworm/, false],
  ["a copy is filling them", { [READ]: [about({ neededVersion: INCOMPLETE + 1 })] }, /not complete/, false],
  ["their rows are hidden", { [READ]: [[]], pg_policy: [[{ policy: "CREATE POLICY" }]] }, /run: CREATE POLICY/, false],
  ["their schema is closed", { [READ]: [DENIED] }, /needs USAGE/, false],
  ["another node creates them first", { [READ]: [MISSING, about()], CREATE: ["42P07"] }, /^store$/, true],
  [
    "a later release creates them first",
    { [READ]: [MISSING, about({ neededVersion: VERSION + 1 })] },
    /Update Sworm/,
    true
  ],
  ["they can't be created", { [READ]: [MISSING, MISSING], CREATE: [DENIED] }, /needs CREATE/, true],
  ["the server is down", { [READ]: [DOWN, DOWN], CREATE: [DENIED] }, /no connection/, true]
])("A node gets the id of its tables or the reason why not, if %s", (_, script, outcome, writes) => {
  const { database, written } = databaseOf(script)
  expect(outcomeOf(Effect.map(prepareTables(database, tables), ({ id }) => id))).toMatch(outcome)
  expect(written[0]?.sql).toEqual(writes ? expect.stringContaining("pg_advisory_xact_lock") : undefined)
})

it.each([[MISSING, /nothing to read/], [DOWN, /no connection/]])(
  "A reader creates no tables after the error %s",
  (code, outcome) => {
    const { database, written } = databaseOf({ [READ]: [code] })
    expect(outcomeOf(Effect.provideService(prepareTables(database, tables), MustExist, true))).toMatch(outcome)
    expect(written).toEqual([])
  }
)

describe("a copy", () => {
  const sourceOf = (values: object = {}) => new Map(about(values).map(({ key, value }) => [`${key}`, `${value}`]))
  const open = (target: object, script: Record<string, Array<Response>>, source = sourceOf()) => {
    const { database, written } = databaseOf({
      to_regclass: [[{ missing: false }]],
      [READ]: [about(target)],
      ...script
    })
    return { opened: CopyTarget.open(database, tables, source), written }
  }
  const ROW = [[{ one: 1 }]]

  it.each<[string, object, Record<string, Array<Response>>, RegExp]>([
    ["is empty", { id: "other" }, {}, /^incomplete$/],
    ["has an interrupted copy", { copy: "token" }, { "sworm_names WHERE": ROW }, /^incomplete$/],
    ["has the finished copy", { copy: "complete" }, { "sworm_names WHERE": ROW }, /^complete$/],
    ["has other data in its last table", { id: "other" }, { "sworm_snapshots WHERE length": ROW }, /another store/],
    ["is empty but in use", { id: "other" }, { "used by cluster": ROW }, /nodes use the database/],
    ["has tables of an older release", { id: "other", version: 1, neededVersion: 1 }, {}, /^incomplete$/]
  ])("checks without a write whether the target %s", (_, target, script, outcome) => {
    const { opened, written } = open(target, script)
    expect(outcomeOf(Effect.map(opened, ({ isComplete }) => isComplete ? "complete" : "incomplete"))).toMatch(outcome)
    expect(written).toEqual([])
  })

  it("rejects a file of a later release", () => {
    expect(outcomeOf(open({ id: "other" }, {}, sourceOf({ neededVersion: VERSION + 1 })).opened)).toMatch(
      /a later release/
    )
  })

  it("locks nodes out from its migration until it finishes, and stops when another copy takes over", () => {
    const interrupted = { copy: "earlier", neededVersion: INCOMPLETE + 1 }
    const { opened, written } = open(interrupted, { "WITH own": [[{ own: "1" }], [{ own: "0" }]] })
    const target = Effect.runSync(opened)
    expect(outcomeOf(Effect.andThen(target.begin(sourceOf()), target.finish))).toMatch(/another copy has begun/)
    expect(written.at(-3)!.sql).toContain(`'${INCOMPLETE + VERSION}' WHERE key = 'neededVersion'`)
    const [begin, finish] = written.slice(-2).map(({ params: [, guard, rows] }): Record<string, unknown> => ({
      guard,
      ...Object.fromEntries(JSON.parse(`${rows}`))
    }))
    expect(begin).toEqual({
      guard: "earlier",
      id: "store",
      neededVersion: `${INCOMPLETE + VERSION}`,
      copy: expect.any(String)
    })
    expect(finish).toEqual({ guard: begin!["copy"], neededVersion: `${VERSION}`, copy: "complete" })
  })
})
