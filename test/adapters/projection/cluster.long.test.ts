// Nightly only.
// Projections in a simulated cluster, with many rows or long outages.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { billing, MemoryTable, namesOf, plainProgram, projectedProgram } from "./billing.ts"
import { open, projections, REPORT } from "./cluster.ts"
import {
  Account,
  add,
  Billing,
  DAY_MS,
  end,
  obstacles,
  rebuild,
  whyNotCaughtUp,
  withAccounts,
  writingTo
} from "./clusterFixtures.ts"

const same = assert.deepStrictEqual
const visit = (name: string) => Billing.use((accounts) => accounts.client(Account, name).Visit())

describe.each(["strict", "gossip"] as const)("a projection on the %s backend", { timeout: 120_000 }, (backend) => {
  it.for(["accepted", "rejected"])("deletes a row that was %s without waiting for many rejected rows", async (kind) => {
    const { pass, run, table, until } = await withAccounts(backend, 100)
    let lastRejected = ""
    table.before = (changes) => {
      if (changes.every(({ row }) => row === undefined)) return Effect.void
      lastRejected = changes[0]!.name
      return Effect.fail("a column is missing")
    }
    await run(add(...namesOf(99)))
    await pass(3000)
    const name = kind === "accepted" ? "n99" : lastRejected
    await run(end(name))
    await until(() => !table.rows.has(name), 3000)
  })

  it.for(["fails", "hangs"])(
    "keeps one pending change for each name while the table %s, and reports the lag",
    async (how) => {
      const { matches, pass, run, status, table } = await withAccounts(backend, 100)
      table.before = () => how === "fails" ? Effect.fail("down") : Effect.never
      for (let round = 0; round < 10; round++) await run(add(...namesOf(100)))
      await pass(100_000)
      same((await status())!.backlog, 100)
      assert.match(await run(obstacles, "a"), /"report" of "Billing" is \d+ seconds behind/)
      same(await run(obstacles, "b"), "")
      table.before = () => Effect.void
      await pass(80_000)
      await matches(table)
      same(await run(obstacles, "a"), "")
    }
  )

  it("backfills the other processes if one row doesn't match the schema", async () => {
    const table = new MemoryTable()
    const { deploy, matches, run, until, warnings } = await open(backend, plainProgram().layer)
    await run(add("n0", ...namesOf(120)))
    await deploy(projectedProgram((total) => ({ total: 1 / total })).writingTo(table))
    await until(() => table.rows.size === 119)
    assert.match(warnings(), /can't compute the row of "n0"/)
    await deploy(writingTo(table))
    await matches(table)
  })

  it("rebuilds the unchanged row of a busy process, and catches up while another row keeps changing", async () => {
    const { run, table, world } = await withAccounts(backend, 2)
    world.stores.change({ delay: { minMs: 15, maxMs: 20 } })
    for (let caller = 0; caller < 4; caller++) world.run("web", Effect.forever(visit("n0")))
    world.run("web", Effect.forever(add("n1")))
    table.rows.clear()
    await run(Effect.delay(rebuild(), 500))
    same(table.totals["n0"], 1)
  })

  it("reports a host that lacks it, and catches up with that host's deletions, however many", async () => {
    const { deploy, matches, pass, run, table } = await withAccounts(backend, 30)
    await deploy(plainProgram().layer, ["a"])
    await run(Effect.all([add(...namesOf(35)), end(...namesOf(25))]))
    assert.match(await run(whyNotCaughtUp), /a host lacks it/)
    await pass(50_000)
    assert.match(await run(obstacles, "b"), /seconds behind, and a host lacks it/)
    assert.isAbove(table.rows.size, 10)
    await deploy(writingTo(table), ["a"])
    await matches(table)
  })

  it("deletes nothing from a wrong table of a later deploy, even when its own rows outnumber the others", async () => {
    const { deploy, matches, pass, run, skip, table } = await withAccounts(backend, 50)
    const wrong = new MemoryTable(["x", "y"])
    await deploy(writingTo(wrong))
    await run(add(...namesOf(50)))
    skip(DAY_MS)
    await pass(30_000)
    same(wrong.rows.size, 52)
    await deploy(writingTo(table))
    await run(rebuild())
    await matches(table)
  })

  it("reports a missing writer, and leaves no pending change after it was removed and purged", async () => {
    const { deploy, pass, run, status } = await open(backend, billing.layer)
    const purge = Effect.flatMap(projections, (all) => all.purge(REPORT))
    await run(add(...namesOf(300)))
    assert.match(await run(whyNotCaughtUp), /Check that a host has Projection.layer/)
    await pass(50_000)
    assert.match(await run(obstacles, "a"), /seconds behind/)
    assert.match((await run(Effect.flip(purge))).message, /a host still declares it/)
    await deploy(plainProgram().layer)
    same((await status())!.status, "Removed")
    assert.match((await run(Effect.flip(rebuild()))).message, /no host of the sworm declares it/)
    await run(Effect.all([purge, add("n0"), end("n1")]))
    await pass(5000)
    same(await status(), undefined)
  })
})
