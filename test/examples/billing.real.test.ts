// Nightly only.
// The billing example on PostgreSQL, with its hosts and its web tier as separate programs.
import { it } from "@effect/vitest"
import { Effect } from "effect"
import { cpSync, readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { expect } from "vitest"
import * as Postgres from "@sworm/sworm/postgres"
import { root } from "../../scripts/run.ts"
import { timeout_ms } from "../cluster/wait.ts"
import { startServer, withPostgres } from "../adapters/postgres/servers.ts"
import { query } from "../adapters/projection/report.ts"
import { needing } from "../support/needs.ts"
import { freePort, Server } from "./server.ts"

const CUSTOMERS = ["ada", "bo", "cy", "di", "ed", "flo"]
const GOOD = "billing/node.ts"
const BROKEN = "../test/examples/brokenBilling.ts"
const PATIENTLY = { timeout: 90_000, interval: 200 }

/** Writes the example's next version, whose report has another column and another price. Returns its program. */
const writeNextVersion = (): string => {
  const folder = join(root, ".reports/billing-next")
  cpSync(join(root, "examples/billing"), folder, { recursive: true })
  const model = readFileSync(join(folder, "model.ts"), "utf8")
    .replace("cents: Schema.Int }", "cents: Schema.Int, domain: Schema.String }")
    .replace("CENTS_PER_UNIT })", 'CENTS_PER_UNIT * 2, domain: email.split("@")[1]! })')
  writeFileSync(join(folder, "model.ts"), model)
  return "../.reports/billing-next/node.ts"
}

const story = async (database: string, servers: Array<Server>): Promise<void> => {
  const address = `127.0.0.1:${await freePort()}`
  const start = async (script: string, role = "host"): Promise<Server> => {
    const server = new Server({ DATABASE_URL: database, HTTP_LISTEN: address }, script, role)
    servers.push(server)
    await server.says(/^ready$/m)
    return server
  }
  const post = (path: string, body: object): Promise<void> =>
    expect.poll(
      async () => (await fetch(`http://${address}${path}`, { method: "POST", body: JSON.stringify(body) })).text(),
      PATIENTLY
    ).toBe("")
  let [events, units] = [0, 0]
  /** Posts each event twice for each customer. */
  const meter = async (count: number): Promise<void> => {
    for (let at = 0; at < count; at++) {
      units += ++events
      await Promise.all(
        [...CUSTOMERS, ...CUSTOMERS].map((customer) => post("/usage", { customer, id: `${events}`, units: events }))
      )
    }
  }
  const reports = (customers: ReadonlyArray<string>, cents: number): Promise<void> =>
    expect.poll(async () => (await fetch(`http://${address}/report`)).json(), PATIENTLY)
      .toEqual(customers.map((name) => ({ name, email: `${name}@example.com`, units, cents })))

  const first = await start(GOOD)
  const [second] = await Promise.all([start(GOOD), start(GOOD, "web")])
  for (const customer of CUSTOMERS) await post("/customers", { customer, email: `${customer}@example.com` })
  await meter(20)
  await Promise.all([meter(20), first.stop("SIGKILL")])
  await reports(CUSTOMERS, 0)

  const broken = await start(BROKEN)
  await Promise.all([meter(10), second.stop()])
  await meter(10)
  await broken.says(/will be retried \(Crashed\)/)
  const third = await start(GOOD)
  await Promise.all([meter(10), broken.stop()])
  await reports(CUSTOMERS, 0)

  for (const customer of CUSTOMERS) await post("/charges", { customer, id: "1", at: new Date(Date.now() + 1000) })
  await post("/erasures", { customer: "ada" })
  await reports(CUSTOMERS.slice(1), 3 * units)

  const sql = (text: string) =>
    Effect.runPromise(Effect.provide(query(text), Postgres.layerSqlClient({ url: database })))
  const hasRows = (columns: string, row: object): Promise<void> =>
    expect.poll(() => sql(`SELECT ${columns} FROM report`), PATIENTLY).toEqual(CUSTOMERS.slice(1).map(() => row))
  await sql("ALTER TABLE report ADD COLUMN domain TEXT")
  const next = await start(writeNextVersion())
  await third.stop()
  await hasRows("cents, domain", { cents: 6 * units, domain: "example.com" })
  await start(GOOD)
  await next.stop()
  await hasRows("cents", { cents: 3 * units })
}

needing(withPostgres).describe("examples/billing", () => {
  it.live(
    "has exact totals after a kill, a bad deploy, a new column, and their rollbacks",
    () =>
      Effect.gen(function* () {
        const { url } = yield* startServer()
        const servers: Array<Server> = []
        yield* Effect.addFinalizer(() =>
          Effect.promise(() => Promise.all(servers.map((server) => server.stop("SIGKILL"))))
        )
        // The example must accept each URL that `Setup` does, and `PgClient` can't read one with several hosts.
        yield* Effect.promise(() => story(url.replace(/@([^/]+)/, "@$1,$1"), servers))
      }),
    timeout_ms
  )
})
