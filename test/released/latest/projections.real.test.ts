// Projections and the index queries of clients, in a simulated cluster with nodes of the latest release.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { readFileSync } from "node:fs"
import * as today from "@sworm/sworm"
import type * as Backend from "@sworm/sworm/backend"
import * as Rows from "../../../src/model/rows/transactions.ts"
import { billing, MemoryTable, namesOf, plainProgram, projectedProgram } from "../../adapters/projection/billing.ts"
import { type Library, open } from "../../adapters/projection/cluster.ts"
import { importWithRelease, latest } from "../version.ts"

const same = assert.deepStrictEqual
const { add, end, writingTo } = billing

const SOURCES = {
  "billing.ts": readFileSync(new URL("../../adapters/projection/billing.ts", import.meta.url), "utf8"),
  "library.ts": 'export * from "@sworm/sworm"',
  "backend.ts": 'export * from "@sworm/sworm/backend"',
  "rows.ts": 'export * from "./node_modules/@sworm/sworm/src/model/rows/transactions.js"'
}
const released = await importWithRelease<typeof today>(latest, "library.ts", SOURCES)
const { Engine } = await importWithRelease<typeof Backend>(latest, "backend.ts", SOURCES)
const { withTransactions } = await importWithRelease<typeof Rows>(latest, "rows.ts", SOURCES)
const OLD: Library = { ...released, Engine, prepare: (store) => withTransactions(store, Rows.transactionsOf(store)!) }

describe.each(["strict", "gossip"] as const)(
  `with nodes of ${latest} on the %s backend`,
  { timeout: 180_000 },
  (backend) => {
    it("a projection's table is backfilled, and catches up after a full and a partial rollback", async () => {
      const [table, old] = [new MemoryTable(), plainProgram(released)]
      const { deploy, matches, pass, run, until } = await open(backend, old.layer, ["a", "b"], OLD)
      await run(add(...namesOf(110)))
      await pass(90_000)
      await deploy(writingTo(table))
      await matches(table)
      for (const [from, ids] of [[0, ["a", "b"]], [50, ["b"]]] as const) {
        await deploy(old.layer, [...ids], OLD)
        await run(Effect.all([add(`new ${from}`, ...namesOf(30, from)), end(...namesOf(30, from + 15))]))
        await pass(5000)
        assert.isTrue(namesOf(30, from + 15).some((name) => table.rows.has(name)))
        await deploy(writingTo(table), [...ids])
        await matches(table)
      }
      await deploy(old.Billing.layerClient, ["client"], OLD)
      await run(old.end("n109"), "client")
      await until(() => !table.rows.has("n109"), 3000)
    })

    it("a projection's table follows the changes during a rolling upgrade, and during its rollback", async () => {
      const table = new MemoryTable()
      const old = (await importWithRelease<{ billing: typeof billing }>(latest, "billing.ts", SOURCES)).billing
      const { deploy, matches, run } = await open(backend, old.writingTo(table), ["a", "b"], OLD)
      for (const [step, host] of ["a", "b", "a", "b"].entries()) {
        await run(Effect.all([add(...namesOf(30, 10 * step)), end(...namesOf(5, 10 * step))]))
        await (step < 2 ? deploy(writingTo(table), [host]) : deploy(old.writingTo(table), [host], OLD))
        await run(add(...namesOf(20, 10 * step + 5)))
        await matches(table)
      }
    })

    it("the upgrade rebuilds a projection only if it has a version, and only after the last old host", async () => {
      const old = (await importWithRelease<{ billing: typeof billing }>(latest, "billing.ts", SOURCES)).billing
      for (const version of [undefined, 1]) {
        const table = new MemoryTable()
        const { deploy, matches, run } = await open(backend, old.writingTo(table), ["a", "b"], OLD)
        await run(add(...namesOf(10)))
        await matches(table)
        const before = new Map(table.rows)
        const next = projectedProgram((total) => ({ total: version === undefined ? total : 10 * total }), { version })
        await deploy(next.writingTo(table), ["a"])
        same(await run(Effect.isSuccess(billing.caughtUp)), version === undefined)
        await deploy(next.writingTo(table), ["b"])
        await run(billing.caughtUp)
        if (version === undefined) same(table.rows, before)
        else same(Object.values(table.totals), new Array(10).fill(10))
      }
    })

    it("a projection with a version is rebuilt again if the old release has run in between, unseen by any host", async () => {
      const old = (await importWithRelease<{ billing: typeof billing }>(latest, "billing.ts", SOURCES)).billing
      const table = new MemoryTable()
      const next = projectedProgram((total) => ({ total: 10 * total }), { version: 2 }).writingTo(table)
      const { deploy, run } = await open(backend, next, ["a"])
      await run(Effect.andThen(add("n0"), billing.caughtUp))
      await deploy(old.writingTo(table), ["a"], OLD)
      await run(Effect.andThen(add("n0"), Effect.sleep("20 seconds")))
      same(table.totals, { n0: 2 })
      await deploy(next, ["a"])
      await run(billing.caughtUp)
      same(table.totals, { n0: 20 })
    })

    it("a client of either version queries an index through the hosts of the other version", async () => {
      const withIndex = (library: typeof today) => {
        const program = plainProgram(library)
        const byTotal = library.Index.of(program.Account, "byTotal", ({ total }) => [total])
        return { ...program, count: library.Index.count(program.Billing, byTotal) }
      }
      const [old, upgraded] = [withIndex(released), withIndex(today)]
      const { deploy, run } = await open(backend, old.layer, ["a", "b"], OLD)
      await run(add(...namesOf(10)))
      await deploy(upgraded.Billing.layerClient, ["web"])
      same(await run(upgraded.count), 10)
      await deploy(upgraded.layer)
      await deploy(old.Billing.layerClient, ["client"], OLD)
      await run(add("one more"))
      same(await run(old.count, "client"), 11)
    })
  }
)
