// Nightly only.
// An index that is added to existing data is built beside turns, kills and deploys.
import { assert, describe, it } from "@effect/vitest"
import { Array, Effect, Stream } from "effect"
import { Index } from "@sworm/sworm"
import type { RowCommit } from "../../../../src/model/rows/transactions.ts"
import { correct, open, refusal } from "./cluster.ts"
import { bySite, indexed, listed, onceBuilt } from "./twins.ts"

const same = assert.deepStrictEqual
const { Fleet, create, end, move, register } = indexed
const namesOf = (count: number): ReadonlyArray<string> => Array.makeBy(count, (at) => `${1000 + at}`)

describe.each(["strict", "gossip"] as const)("building an index (on %s)", { timeout: 60_000 }, (backend) => {
  /** A program without the index has stored these names, which sleep. */
  const filled = async (count: number) => {
    const cluster = await open(backend, "old")
    await cluster.run("old", Effect.forEach(namesOf(count), (name) => create(name, "oslo"), { concurrency: 100 }))
    await cluster.pass(20_000)
    return cluster
  }

  it.each(backend === "strict" ? [105, 1050] : [105])(
    "writes each of %i rows once, and repeats only one page after a kill",
    async (count) => {
      const { join, leave, pass, requests, run, world } = await filled(count)
      await join("a")
      requests.length = 0
      const writes = () =>
        requests.filter(({ args, method }) => method === "commit" && (args[0] as RowCommit).sworm === "Fleet").length
      await leave("old")
      await pass(10_000, () => writes() > count / 2)
      world.crash("a")
      await join("a")
      same(await run("a", onceBuilt), namesOf(count).map((name) => `${name} oslo`))
      assert.isAtMost(writes(), count + 100)
      same(await run("a", Effect.flatMap(Fleet, (fleet) => fleet.running().count())), 0)
    }
  )

  it("overwrites no turn, and finishes despite a process that is always busy", async () => {
    const { join, leave, run, world } = await filled(300)
    await join("a")
    await join("b")
    await leave("old")
    world.run("b", Effect.forever(create("1299", "oslo")))
    const names = namesOf(299)
    const changes = Effect.forEach(names, (name, at) => at % 2 ? Effect.ignore(end(name)) : move(name, "rome"), {
      concurrency: 10
    })
    await run("b", Effect.all([changes, onceBuilt], { concurrency: 2 }))
    same(await run("b", listed), ["1299 oslo", ...names.filter((_, at) => at % 2 === 0).map((name) => `${name} rome`)])
  })

  it("names a process that can't be indexed, and continues after a correction", async () => {
    const { join, leave, pass, run, world } = await filled(3)
    await run("old", move("1001", "nowhere"))
    await join("a")
    await leave("old")
    await pass(20_000)
    assert.match((await run("a", refusal)).message, /UnreadableState.*"1001".*no such site/)
    assert.include(world.nodes.get("a")!.machine.warnings.join(), `"1001" can't be indexed`)
    await run("a", correct("1001", "rome"))
    await pass(3000)
    same(await run("a", listed), ["1000 oslo", "1002 oslo", "1001 rome"])
  })

  it("waits for a process that has no stored state and can't start", async () => {
    const { join, pass, run, world } = await filled(101)
    await run("old", Effect.all([register("x", "closed"), register("y", "rome")]))
    world.crash("old")
    await join("a")
    await pass(30_000)
    assert.match((await run("a", refusal)).message, /UnreadableState.*"x".*no stored state/)
    await run("a", end("x"))
    await pass(10_000)
    same((await run("a", listed)).slice(100), ["1100 oslo", "y rome"])
  })

  it("survives a deploy that keeps the index, whereas a deploy that removes the index fails a running query", async () => {
    const { join, leave, pass, requests, run, world } = await filled(510)
    await join("a")
    await leave("old")
    await run("a", onceBuilt)
    requests.length = 0
    await join("b")
    await leave("a")
    same(await run("b", Index.count(Fleet, bySite)), 510)
    assert.isBelow(requests.filter(({ method }) => method === "commit").length, 3)
    const slow = world.run("b", Stream.runForEach(Index.find(Fleet, bySite), () => Effect.sleep(60)))!
    await pass(1000)
    await join("old")
    await leave("old")
    await pass(40_000)
    assert.include(String(slow.exit), "Building")
  })
})
