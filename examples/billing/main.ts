/**
 * A billing backend on SQLite, with a host and a web tier in one program. `node.ts` runs them on PostgreSQL.
 *
 *     node examples/billing/main.ts
 *     deno run -A examples/billing/main.ts
 *     bun examples/billing/main.ts
 */
import { SqliteClient } from "@effect/sql-sqlite-node"
import { Effect, Layer } from "effect"
import { HttpServer } from "effect/http"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { Membership } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import * as Web from "@sworm/sworm/web"
import { AccountLayer, Hosting } from "./accounts.ts"
import { WebTier } from "./web.ts"

const folder = mkdtempSync(join(tmpdir(), "billing-"))
const Database = SqliteClient.layer({ filename: join(folder, "report.db") })
const options = { database: join(folder, "sworm.db"), listen: "127.0.0.1:0" }

const host = await Setup.start(Layer.provide(Hosting, [AccountLayer, Database]), { ...options, id: "host", peers: [] })
const { address } = await host.run(Membership.Membership.use(({ self }) => self))
const web = await Setup.start(
  Layer.provideMerge(WebTier, [Web.layerServer({ listen: "127.0.0.1:0" }), Database]),
  { ...options, id: "web", peers: [address] }
)
const url = await web.run(HttpServer.addressFormattedWith(Effect.succeed))

const post = async (path: string, body: object): Promise<void> => {
  const response = await fetch(url + path, { method: "POST", body: JSON.stringify(body) })
  if (!response.ok) throw new Error(await response.text())
}

type Rows = ReadonlyArray<{ readonly email: string; readonly units: number; readonly cents: number }>

/** Reloads the report until it shows an expected change. */
const showReport = async (title: string, hasChanged: (rows: Rows) => boolean): Promise<void> => {
  for (let attempt = 0; attempt < 300; attempt++, await sleep(100)) {
    const rows = await (await fetch(`${url}/report`)).json() as Rows
    const lines = rows.map(({ cents, email, units }) => `${email} has used ${units} units, and paid ${cents} cents.`)
    if (hasChanged(rows)) return console.log(`${title}: ${lines.join(" ")}`)
  }
  throw new Error(`${title}: the report has not changed`)
}

try {
  for (const customer of ["ada", "bo"]) {
    await post("/customers", { customer, email: `${customer}@example.com` })
    // Each of the ten events arrives twice.
    for (let at = 0; at < 20; at++) await post("/usage", { customer, id: `${at % 10}`, units: 5 })
  }
  await showReport("Metered", (rows) => rows.filter(({ units }) => units >= 50).length === 2)

  await post("/charges", { customer: "ada", id: "January", at: new Date(Date.now() + 2000) })
  await post("/charges", { customer: "bo", id: "January", at: new Date(Date.now() + 86_400_000) })
  await showReport("Two seconds later", (rows) => rows.some(({ cents }) => cents > 0))

  await post("/erasures", { customer: "bo" })
  await showReport("After Bo's erasure", (rows) => rows.length === 1)
} finally {
  await web.close()
  await host.close()
  rmSync(folder, { recursive: true })
}
