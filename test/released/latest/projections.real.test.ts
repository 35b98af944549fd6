// Projections and the index queries of clients, in a simulated cluster with nodes of the latest release.
// The stored identities of projections are also tested with earlier releases, which run alone.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { readFileSync } from "node:fs"
import * as today from "@sworm/sworm"
import type * as Backend from "@sworm/sworm/backend"
import * as Projection from "@sworm/sworm/projection"
import * as Rows from "../../../src/model/rows/transactions.ts"
import { billing, MemoryTable, namesOf, plainProgram, projectedProgram } from "../../adapters/projection/billing.ts"
import type * as Billing from "../../adapters/projection/billing.ts"
import { type Library, open, type Program } from "../../adapters/projection/cluster.ts"
import { importWithRelease, latest, type Release, releasesSince } from "../version.ts"

const same = assert.deepStrictEqual
const { add, end, writingTo } = billing
const timesTen = (total: number) => ({ total: 10 * total })

const SOURCES = {
  "billing.ts": readFileSync(new URL("../../adapters/projection/billing.ts", import.meta.url), "utf8"),
  "library.ts": 'export * from "@sworm/sworm"',
  "backend.ts": 'export * from "@sworm/sworm/backend"',
  "rows.ts": 'export * from "./node_modules/@sworm/sworm/src/model/rows/transactions.js"'
}

/** Imports the library of a release, and `billing.ts` as a program of that release. */
const importProgram = async (release: Release) => {
  const released = await importWithRelease<typeof today>(release, "library.ts", SOURCES)
  const { Engine } = await importWithRelease<typeof Backend>(release, "backend.ts", SOURCES)
  const { withTransactions } = await importWithRelease<typeof Rows>(release, "rows.ts", SOURCES)
  const prepare: Library["prepare"] = (store) => withTransactions(store, Rows.transactionsOf(store)!)
  const program = await importWithRelease<typeof Billing>(release, "billing.ts", SOURCES)
  return { released, library: { ...released, Engine, prepare } satisfies Library, program }
}
const { library: OLD, program: oldProgram, released } = await importProgram(latest)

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
      const old = oldProgram.billing
      const { deploy, matches, run } = await open(backend, old.writingTo(table), ["a", "b"], OLD)
      for (const [step, host] of ["a", "b", "a", "b"].entries()) {
        await run(Effect.all([add(...namesOf(30, 10 * step)), end(...namesOf(5, 10 * step))]))
        await (step < 2 ? deploy(writingTo(table), [host]) : deploy(old.writingTo(table), [host], OLD))
        await run(add(...namesOf(20, 10 * step + 5)))
        await matches(table)
      }
    })

    it("an upgrade and a rollback rebuild a projection only for a new version, and only after the last host", async () => {
      const table = new MemoryTable()
      const old = oldProgram.projectedProgram(undefined, { version: 1 }).writingTo(table)
      const { deploy, matches, run } = await open(backend, old, ["a", "b"], OLD)
      await run(add(...namesOf(10)))
      await matches(table)
      const steps = [
        { program: projectedProgram(undefined, { version: 1 }).writingTo(table) },
        { program: old, library: OLD },
        { program: projectedProgram(timesTen, { version: 2 }).writingTo(table), rebuiltTotal: 10 },
        { program: old, library: OLD, rebuiltTotal: 1 }
      ]
      for (const { library, program, rebuiltTotal } of steps) {
        const before = new Map(table.rows)
        await deploy(program, ["a"], library)
        same(await run(Effect.isSuccess(billing.caughtUp)), rebuiltTotal === undefined)
        await deploy(program, ["b"], library)
        await run(billing.caughtUp)
        if (rebuiltTotal === undefined) same(table.rows, before)
        else same(Object.values(table.totals), new Array(10).fill(rebuiltTotal))
      }
    })

    it("a canary holds up only the `caughtUp` of its own version, and not with `waitForDeploy: false`", async () => {
      const [table, next] = [new MemoryTable(), projectedProgram(timesTen, { version: 2 })]
      const { deploy, matches, run, until, world } = await open(
        backend,
        oldProgram.billing.writingTo(table),
        ["a"],
        OLD
      )
      await run(add("n0"))
      await matches(table)
      await deploy(next.writingTo(table), ["canary"])
      // A program of 0.6.0 relies on getting the new rows once this call returns.
      const rebuilt = world.run("canary", Effect.map(next.caughtUp, () => table.totals))!
      // A program of 0.5.0 relies on these two calls, of which the second one precedes the rest of its deploy.
      await run(Effect.andThen(add("n1"), billing.caughtUp))
      assert.hasAllKeys(table.totals, ["n0", "n1"])
      const atStart = Projection.caughtUp(next.Billing, next.Report, { waitForDeploy: false })
      await run(Effect.andThen(add("n2"), atStart), "canary")
      assert.hasAllKeys(table.totals, ["n0", "n1", "n2"])
      assert.isUndefined(rebuilt.exit)
      await deploy(next.writingTo(table), ["a"])
      await until(() => rebuilt.exit !== undefined)
      same(rebuilt.exit, Exit.succeed({ n0: 10, n1: 10, n2: 10 }))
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

describe("[U2] after a restart with another release,", { timeout: 180_000 }, () => {
  /** Opens a cluster whose only node is "a", so that a deploy can replace any release with any other. */
  const openSingleNode = async (first: Program) => {
    const cluster = await open("gossip", first, ["a"])
    const left = cluster.world.leave("web")!
    await cluster.until(() => left.exit !== undefined)
    cluster.world.crash("web")
    return cluster
  }

  it.each(releasesSince("3fa003e5"))("a projection of %s is rebuilt only if its version changes", async (release) => {
    const { library, program } = await importProgram(release)
    // Release 0.5.0 has no option `version`.
    const storedVersion = release === "3fa003e5" ? undefined : 1
    const old = program.projectedProgram(undefined, { version: storedVersion })
    for (const version of [storedVersion, 2]) {
      const table = new MemoryTable()
      const { deploy, run } = await openSingleNode(plainProgram().layer)
      await deploy(old.writingTo(table), ["a"], library)
      await run(Effect.andThen(old.add(...namesOf(10)), old.caughtUp), "a")
      const before = new Map(table.rows)
      await deploy(projectedProgram(timesTen, { version }).writingTo(table))
      await run(billing.caughtUp, "a")
      if (version === storedVersion) same(table.rows, before)
      else same(Object.values(table.totals), new Array(10).fill(10))
    }
  })

  it("a projection with a version is rebuilt again if 0.5.0 has run in between, unseen by any host", async () => {
    const { library, program: { billing: old } } = await importProgram("3fa003e5")
    const table = new MemoryTable()
    const next = projectedProgram(timesTen, { version: 2 }).writingTo(table)
    const { deploy, run } = await openSingleNode(next)
    await run(Effect.andThen(add("n0"), billing.caughtUp), "a")
    await deploy(old.writingTo(table), ["a"], library)
    await run(Effect.andThen(old.add("n0"), old.caughtUp), "a")
    same(table.totals, { n0: 2 })
    await deploy(next)
    await run(billing.caughtUp, "a")
    same(table.totals, { n0: 20 })
  })
})
