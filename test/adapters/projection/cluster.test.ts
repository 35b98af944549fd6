// Projections in a simulated cluster: all kinds of changes, failing tables, deploys, and tables that are not theirs.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Option, Stream } from "effect"
import { Index, Registry, SnapshotStore } from "@sworm/sworm"
import { variants } from "../../support/variants.ts"
import { MemoryTable, namesOf, plainProgram, projectedProgram } from "./billing.ts"
import { inside, open, projections, REPORT } from "./cluster.ts"
import {
  Account,
  add,
  Billing,
  caughtUp,
  DAY_MS,
  end,
  obstacles,
  rebuild,
  whyNotCaughtUp,
  withAccounts,
  writingTo
} from "./clusterFixtures.ts"

const same = assert.deepStrictEqual

describe.each(variants(["strict", "gossip"] as const))(
  "a projection on the %s backend",
  { timeout: 120_000 },
  (backend) => {
    it("backfills sleeping processes, and follows every kind of change", async () => {
      const table = new MemoryTable()
      const { deploy, matches, pass, run, status, until, warnings } = await open(backend, plainProgram().layer)
      const accounts = await run(Billing.use(Effect.succeed))
      await run(Effect.all([add(...namesOf(150), 'odd "] $1 é'), accounts.register("untouched", Account, {})]))
      await pass(90_000)
      await deploy(writingTo(table))
      await matches(table)
      same([table.rows.size, table.totals["untouched"]], [152, 0])

      const correct = Effect.gen(function* () {
        const node = yield* inside
        const { revision } = yield* node.states.get("Billing", "n4")
        yield* node.correct({ sworm: "Billing", name: "n4", revision, state: { total: 42, visits: 0 } })
      })
      const becomes = async (
        name: string,
        total: number | undefined,
        change: Parameters<typeof run>[0],
        on = "web"
      ) => {
        await run(change, on)
        await until(() => table.rows.get(name)?.total === total, 3000)
      }
      await becomes("n0", 2, add("n0"))
      await becomes("n1", undefined, end("n1"))
      await becomes("n2", undefined, accounts.client(Account, "n2").Close())
      await becomes("n3", 0, accounts.reset("n3", { dropState: true }))
      await becomes("n4", 42, correct, "a")
      await becomes("n0", 1, Effect.andThen(end("n0"), add("n0")))
      await becomes("runner", 77, accounts.register("runner", Account, {}))
      await becomes("leased", 0, accounts.register("leased", Account, {}, { lease: "10 seconds" }))
      await until(() => !table.rows.has("leased"))
      same(await run(Effect.map(Effect.andThen(end("n5"), caughtUp), () => table.rows.has("n5"))), false)
      same(await status(), { ...REPORT, status: "Following", backlog: 0, lagMs: 0, unknownRows: 0, failure: null })
      assert.notInclude(warnings(), "projection")
    })

    it("writes the other rows while the table rejects some, and names a rejected row", async () => {
      const { matches, pass, run, table, until, warnings } = await withAccounts(backend, 60)
      const rejected = namesOf(5, 10)
      table.before = (changes) =>
        changes.some(({ name }) => rejected.includes(name)) ? Effect.die("too big") : Effect.void
      await run(add(...namesOf(60)))
      await until(() => namesOf(60).filter((name) => table.rows.get(name)!.total === 1).length === 5, 5000)
      assert.match(await run(whyNotCaughtUp), /the row of "n10" has not been written/)
      assert.match(warnings(), /The projection "report" of "Billing" can't write the row of "n1\d"/)
      rejected.length = 0
      await pass(60_000)
      await matches(table)
    })

    it("writes a change that was made during a slow write", async () => {
      const { matches, run, table, until } = await withAccounts(backend, 5)
      let writes = 0
      table.before = () => Effect.sleep(++writes * 3000)
      await run(add("n0"))
      await until(() => writes > 0)
      await run(add("n0"))
      await matches(table)
    })

    it("takes over from a killed writer, whose late write overwrites no row, also with a clock that is ahead", async () => {
      const { matches, run, skip, start, table, until, world } = await withAccounts(backend, 5)
      const { node } = Option.getOrThrow(
        await run(
          Registry.Registry.use((registry) =>
            registry.running!("singleton/projection/Billing/Account/report").whereis("0")
          )
        )
      )
      world.nodes.get(node)!.machine.jump(600_000)
      let late: Parameters<MemoryTable["apply"]>[0] = []
      table.before = (changes) => Effect.andThen(Effect.sync(() => late = changes), Effect.never)
      await run(add(...namesOf(5)))
      await until(() => late.length > 0)
      world.crash(node)
      table.before = () => Effect.void
      await start(node)
      await matches(table)
      await run(Effect.all([add(...namesOf(5)), end(late[0]!.name), caughtUp]))
      table.apply(late)
      // This table has no tombstones, so the deleted row is back until the daily comparison.
      same(Object.values(table.totals).sort(), [2, 3, 3, 3, 3])
      skip(2 * DAY_MS)
      await until(() => table.rows.size === 4)
    })

    it("rejects no turn while its function throws on a host, and still writes each change", async () => {
      const { deploy, matches, run, table } = await withAccounts(backend, 10)
      await deploy(projectedProgram(() => JSON.parse("")).layer, ["b"])
      for (let round = 0; round < 2; round++) {
        await run(add(...namesOf(20)))
        await matches(table)
      }
    })

    it("warns of a changed function, and a rebuild corrects the rows", async () => {
      const { deploy, run, table, warnings } = await withAccounts(backend, 2)
      await deploy(projectedProgram((total) => ({ total: 10 * total })).writingTo(table))
      assert.match(warnings(), /The function of the projection "report" of "Billing" has changed/)
      await run(rebuild())
      same(table.totals, { n0: 10, n1: 10 })
    })

    it.for(["a", "b", "web"])("starts a rebuild immediately if the node %s requests it", async (id) => {
      const { run, table, until } = await withAccounts(backend, 2)
      table.rows.clear()
      await run(Effect.flatMap(projections, (all) => all.rebuild(REPORT, false)), id)
      await until(() => table.rows.size === 2, 3000)
    })

    it("deletes a stray row within a day", async () => {
      const { skip, table, until } = await withAccounts(backend, 10)
      table.rows.set("stray", { total: 1, version: 1 })
      skip(DAY_MS)
      await until(() => !table.rows.has("stray"))
    })

    it("leaves the indexes of its sworm usable if it reads a damaged snapshot", async () => {
      const [table, program] = [new MemoryTable(), projectedProgram()]
      const byTotal = Index.of(program.Account, "byTotal", ({ total }) => [total])
      const { matches, pass, run, until, warnings } = await open(backend, program.writingTo(table))
      await run(add(...namesOf(3)))
      await matches(table)
      table.before = () => Effect.fail("down")
      await run(add("n1"))
      await pass(15_000)
      await run(SnapshotStore.SnapshotStore.use((store) => store.put("Billing", "n1", Uint8Array.of(1))))
      table.before = () => Effect.void
      await until(() => warnings().includes(`can't compute the row of "n1"`))
      same(await run(Index.count(program.Billing, byTotal), "a"), 3)
      await run(end("n1"))
      await until(() => !table.rows.has("n1"))
    })

    it("reports that its table can't be compared with the store, until `names` works again", async () => {
      const table = new MemoryTable()
      let isBroken = false
      const names = Stream.suspend(() => isBroken ? Stream.fail("too many results") : table.names)
      const { matches, pass, run, skip } = await open(backend, writingTo({ names, write: (rows) => table.write(rows) }))
      await run(add("n0"))
      await matches(table)
      isBroken = true
      skip(DAY_MS)
      await pass(45_000)
      assert.match(await run(obstacles, "a"), /"report" of "Billing" .* its table can't be compared with the store/)
      isBroken = false
      await pass(30_000)
      same(await run(obstacles, "a"), "")
    })

    it("reports its lag during an outage of the table, although the comparison fails too", async () => {
      const table = new MemoryTable()
      let isDown = false
      const names = Stream.suspend(() => isDown ? Stream.fail("down") : table.names)
      table.before = () => isDown ? Effect.fail("down") : Effect.void
      const { matches, pass, run, skip } = await open(backend, writingTo({ names, write: (rows) => table.write(rows) }))
      await run(add("n0"))
      await matches(table)
      isDown = true
      skip(DAY_MS)
      await run(add("n0"))
      await pass(90_000)
      assert.match(await run(obstacles, "a"), /"report" of "Billing" is \d+ seconds behind/)
    })

    it("deletes no row if the store has no process, and reports the unknown rows", async () => {
      const table = new MemoryTable(namesOf(50))
      const { pass, run, skip } = await open(backend, writingTo(table))
      assert.match(await run(whyNotCaughtUp), /has not deleted 50 rows/)
      skip(DAY_MS)
      await pass(30_000)
      assert.match(await run(obstacles, "a"), /has not deleted 50 rows/)
      same(table.rows.size, 50)
    })
  }
)

describe("two writers of a projection in a network partition", { timeout: 120_000 }, () => {
  it.for(["before", "after"])(
    "lose no change if a write that lacks this change ends %s the other writer's write of it fails",
    async (order) => {
      const table = new MemoryTable()
      const [begun, released] = [{ a: 0, b: 0 }, { a: 0, b: 0 }]
      let isPartitioned = false
      /** During the partition, each write waits for its release, and the writes of "b" then fail. */
      const writingAs = (id: "a" | "b") =>
        writingTo({
          names: table.names,
          write: Effect.fnUntraced(function* (changes) {
            const number = isPartitioned ? ++begun[id] : 0
            while (isPartitioned && released[id] < number) yield* Effect.sleep(10)
            yield* isPartitioned && id === "b" ? Effect.fail("a lock has timed out") : table.write(changes)
          })
        })
      const { deploy, matches, pass, run, until, world } = await open("gossip", writingAs("a"))
      await deploy(writingAs("b"), ["b"])
      await run(add("n0"))
      await matches(table)
      isPartitioned = true
      world.network.partition(["a", "web"], ["b"])
      await pass(60_000)

      await run(add("n0"))
      await until(() => begun.a === 1 && begun.b === 1)
      await run(add("n0"))
      released.b++
      await until(() => begun.b === 2)
      for (const id of order === "before" ? ["a", "b"] as const : ["b", "a"] as const) {
        released[id]++
        await pass(200)
      }
      isPartitioned = false
      world.network.heal()
      await matches(table)
    }
  )
})
