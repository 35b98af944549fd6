// An index follows the stored states, and answers completely or not at all.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Stream } from "effect"
import { Index, SnapshotStore } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import type { RowCommit } from "../../../../src/model/rows/transactions.ts"
import { correct, open, refusal } from "./cluster.ts"
import { bySite, indexed, listed, onceBuilt } from "./twins.ts"

const same = assert.deepStrictEqual
const { Fleet, Twin, client, create, end, move, register } = indexed
const reset = (name: string) => Effect.flatMap(Fleet, (fleet) => fleet.reset(name, { dropState: true }))

describe("an index in memory", () => {
  const inMemory = Effect.provide(Layer.provide(indexed.layer, Setup.layer({ database: ":memory:" })))

  it.effect("finds processes by leading fields and a range, from registration to deletion", () =>
    inMemory(Effect.gen(function* () {
      yield* Effect.all([register("c", "oslo", 1), register("b", "oslo", 10), register("a", "oslo", 2)])
      yield* Effect.all([register("d", "oslo2"), register("e", "")])
      same(yield* listed, ["c oslo", "a oslo", "b oslo", "d oslo2"])
      same(yield* Stream.runCollect(Index.find(Fleet, bySite, { prefix: ["oslo"], before: 2 })), [{
        name: "c",
        key: ["oslo", 1]
      }])
      same(yield* Index.count(Fleet, bySite, { prefix: ["oslo"], after: 1 }), 2)
      same(yield* Index.count(Fleet, bySite, { prefix: ["oslo", 10] }), 1)
      same(yield* Index.count(Fleet, bySite, { after: "oslo" }), 1)
      yield* Effect.all([move("a", ""), move("e", "bergen"), end("b")])
      same(yield* listed, ["e bergen", "c oslo", "d oslo2"])
    })))

  it.effect("rejects an invalid query and a duplicate declaration", () =>
    inMemory(Effect.gen(function* () {
      const queries = [
        // @ts-expect-error: no such option
        Index.count(Fleet, bySite, { befor: "x" }),
        // @ts-expect-error: a prefix is a list
        Index.count(Fleet, bySite, { prefix: "oslo" }),
        // @ts-expect-error: the first field is a text
        Index.count(Fleet, bySite, { after: NaN }),
        Index.count(Fleet, { ...bySite, name: "undeclared" })
      ]
      for (const query of queries) same((yield* Effect.flip(query))._tag, "InvalidInput")
      assert.throws(() => Index.of(Twin, "bySite", () => []), /no other index/)
    })))
})

describe("an index", () => {
  it("includes a process whose node is killed as its registration commits", async () => {
    const { exitOn, join, run, world } = await open("strict", "a")
    world.stores.observe(({ method, node }) => void (method === "commit" && node === "a" && world.crash("a")))
    same(await exitOn("a", register("x", "oslo")), undefined)
    await join("b")
    same(await run("b", listed), ["x oslo"])
  })

  it("is updated in the same store request as the turn, and only if the process's index key changes", async () => {
    const { pass, requests, run } = await open("strict", "a")
    await run("a", create("x", "oslo"))
    await pass(1000)
    requests.length = 0
    await run("a", Effect.all([create("x", "oslo"), move("x", "rome")]))
    same(requests.map(({ args }) => (args[0] as RowCommit).items.length), [0, 2])
  })

  it("ignores turns that are rolled back, or that leave no valid key", async () => {
    const { pass, run } = await open("strict", "a")
    await run("a", register("x", "oslo"))
    const twin = await run("a", client("x"))
    await run("a", Effect.flip(twin.MoveAndHang({ site: "rome" })))
    for (const site of ["nowhere", "x".repeat(500)]) {
      const once = twin.MoveOnce({ site })
      for (const call of [twin.Move({ site }), once, once, Stream.runDrain(twin.MoveInStream({ site }))]) {
        assert.match(String(await run("a", Effect.flip(call))), /Encoding.*in the index "bySite"/)
        await pass(100)
      }
      await run("a", twin.MoveBySend({ site }))
      same((await run("a", Effect.flip(register("y", site))))._tag, "StartFailed")
      assert.include(await run("a", Effect.flip(correct("x", site))), "bySite")
      await pass(20_000)
      same([await run("a", listed), (await run("a", twin.Report())).site], [["x oslo"], "oslo"])
    }
  })

  it("lets a registration continue a row without a record, even if its state has no valid key", async () => {
    const { join, run, world } = await open("gossip", "old")
    await run("old", create("x", "nowhere"))
    const { names } = await run("old", SnapshotStore.SnapshotStore)
    // A store removes only the records that are marked as deleted.
    const [record] = await run("old", names.read("Fleet", ["x"]))
    await run("old", names.write([{ ...record!, revision: record!.revision + 1, endedMs: 0 }]))
    await run("old", names.forget(Infinity))
    world.crash("old")
    await join("a")
    same(await run("a", create("x", "oslo")), { site: "nowhere", firmware: 1, readings: 2 })
  })

  it("ignores a mutation that is rejected while the first snapshot is being written", async () => {
    const { pass, run, world } = await open("strict", "a")
    world.stores.change({ delay: { minMs: 50, maxMs: 50 } })
    const twin = (await run("a", Fleet)).ensure(Twin, "x", { site: "oslo", firmware: 1 })
    await run("a", Effect.flip(twin.MoveInPlace({ site: "nowhere" })))
    await pass(3000)
    same(await run("a", listed), ["x oslo"])
  })

  it("ignores a mutation that is rejected while a change outside turns is being written", async () => {
    const { pass, run, world } = await open("strict", "a")
    await run("a", create("x", "oslo"))
    const twin = await run("a", client("x"))
    await run("a", twin.MoveLater({ site: "rome" }))
    world.stores.change({ delay: { minMs: 500, maxMs: 500 } })
    // The write of the later move is halfway to the store after this time.
    await pass(1350)
    await run("a", Effect.flip(twin.MoveInPlace({ site: "nowhere" })))
    await pass(3000)
    same([(await run("a", twin.Report())).site, await run("a", listed)], ["rome", ["x rome"]])
  })

  it("includes a process that fails over without a stored state", async () => {
    const { join, pass, run, world } = await open("strict", "old")
    const args = { site: "oslo", firmware: 1 }
    await run("old", Effect.flatMap(Fleet, (fleet) => fleet.register("x", Twin, args, { idleTimeout: "1 hour" })))
    world.crash("old")
    await join("a")
    await pass(20_000)
    same(await run("a", listed), ["x oslo"])
  })

  it("includes a process that sleeps without a stored state, and wakes no other", async () => {
    const { join, run, world } = await open("gossip", "old")
    await run("old", Effect.all([register("x", "oslo"), create("y", "rome")]))
    world.crash("old")
    await join("a")
    same(await run("a", onceBuilt), ["x oslo", "y rome"])
    same(await run("a", Effect.flatMap(Fleet, (fleet) => fleet.running().count())), 1)
  })

  it("fails queries with an error that names a process whose change outside a handler has left no valid index key", async () => {
    const { pass, run } = await open("strict", "a")
    await run(
      "a",
      Effect.andThen(register("x", "oslo"), Effect.flatMap(client("x"), (twin) => twin.MoveLater({ site: "nowhere" })))
    )
    await pass(3000)
    assert.match((await run("a", refusal)).message, /UnreadableState.*"x"/)
    same(await run("a", Effect.andThen(move("x", "rome"), listed)), ["x rome"])
  })

  it("is updated by an operator's state corrections and resets, and a correction doesn't wake a sleeping process", async () => {
    const { pass, run } = await open("strict", "a")
    await run("a", register("x", "oslo"))
    same(await run("a", Effect.andThen(correct("x", "rome"), listed)), ["x rome"])
    await pass(20_000)
    same(await run("a", Effect.andThen(correct("x", "bern"), listed)), ["x bern"])
    same(await run("a", Effect.flatMap(Fleet, (fleet) => fleet.running().count())), 0)
    same(await run("a", Effect.andThen(reset("x"), listed)), ["x oslo"])
  })

  it("drops the entry of a damaged row that is reset", async () => {
    const { pass, run } = await open("strict", "a")
    await run("a", Effect.andThen(register("x", "oslo"), move("x", "rome")))
    await pass(20_000)
    await run("a", SnapshotStore.SnapshotStore.use((store) => store.put("Fleet", "x", Uint8Array.of(1))))
    await run("a", reset("x"))
    await pass(5000)
    same(await run("a", listed), ["x oslo"])
  })

  it("is rebuilt after a period in which only a program without the index ran", async () => {
    const { join, leave, pass, run } = await open("strict", "a")
    same(await run("a", Effect.andThen(register("x", "oslo"), listed)), ["x oslo"])
    await leave("a")
    await join("old")
    await run("old", Effect.all([move("x", "rome"), create("y", "bern")]))
    // a name that is awake would start on the next host, and write its entry there
    await pass(20_000)
    await leave("old")
    await join("a")
    same(await run("a", onceBuilt), ["y bern", "x rome"])
  })

  it("is marked invalid before a program without the index commits, even if that program starts during an outage", async () => {
    const { join, leave, requests, run, world } = await open("strict", "a")
    await run("a", Effect.andThen(register("x", "oslo"), listed))
    await leave("a")
    world.stores.change({ away: "refusing" }, { store: "snapshots" })
    await join("old")
    world.stores.heal()
    requests.length = 0
    await run("old", move("x", "rome"))
    assert.match((requests.find(({ method }) => method === "commit")!.args[0] as RowCommit).name, /^build of/)
  })

  it("rejects queries while a host lacks it, and while the store is unavailable", async () => {
    const { leave, run, world } = await open("strict", "a", "old")
    await run("old", create("x", "oslo"))
    assert.match((await run("a", refusal)).message, /HostLacksIt.*"old"/)
    await leave("old")
    same(await run("a", onceBuilt), ["x oslo"])
    world.stores.change({ away: "silent" }, { store: "snapshots" })
    same((await run("a", refusal)).reason, "Store")
  })
})
