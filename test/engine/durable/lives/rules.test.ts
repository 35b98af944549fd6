// The five rules of lives (docs/internals/storage.md), and how a registration without a number gets one.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { DELETION_RETENTION_MS } from "../../../../src/protocol/rules/durableNames.ts"
import { highestLifeNumber } from "../../../../src/protocol/rules/lives.ts"
import { isEmptyRow } from "../../../../src/protocol/rules/rows.ts"
import { decodeRow } from "../../../../src/protocol/wire/rows.ts"
import type { RowCommit } from "../../../../src/model/rows/transactions.ts"
import { variants } from "../../../support/variants.ts"
import { backends, type Carts, LEASE_MS, NAME, openCarts } from "./carts.ts"
import { withEndedCopy } from "./deletedInstance.ts"

/** The number of the life in the record and in the row. */
const livesOf = async ({ stored }: Carts): Promise<readonly [record: number, row: number]> => {
  const { record, row } = await stored()
  return [highestLifeNumber(record?.claim?.registrations ?? []), highestLifeNumber(row?.head.registrations ?? [])]
}

/** The writes of rows and records that an operation causes, within half a minute. */
const writesOf = async (
  { cluster, stores }: Carts,
  operation: () => Promise<unknown>
): Promise<ReadonlyArray<string>> => {
  const writes: Array<string> = []
  const unobserve = stores.observe(({ args, method }) => {
    if (method === "write") writes.push("record")
    if (method === "commit") writes.push((args[0] as RowCommit).record === undefined ? "row" : "both")
  })
  await operation()
  await cluster.pass(30_000)
  unobserve()
  return writes
}

describe.each(variants(backends))("on the %s backend", (backend) => {
  it("each new registration of a name gets a higher sequence number, in both its record and its row", async () => {
    const carts = await openCarts({ backend })
    for (let before = 0, count = 0; count < 3; count++) {
      await carts.register("a", "first")
      const [record, row] = await livesOf(carts)
      assert.strictEqual(record, row)
      assert.isAbove(record, before)
      before = record
      await carts.unregister("b")
    }
  })

  it("a durable process is created in one transaction, before any node sees it", async () => {
    const carts = await openCarts({ backend })
    const registering = carts.cluster.begin("a", (all) => all.register(NAME, carts.Cart, { owner: "first" }))
    let firstWrite: RowCommit | undefined
    await carts.arrival(({ args, method }) => {
      if (method === "commit" || method === "write") firstWrite = args[0] as RowCommit
      return firstWrite !== undefined
    })
    assert.isFalse([..."abc"].some((id) => carts.cluster.isRegistered(id, NAME)))
    assert.isUndefined(registering.exit)
    assert.isDefined(firstWrite!.record)
    assert.isTrue(isEmptyRow(decodeRow(firstWrite!.data)))
    await carts.restart()
    assert.isDefined((await carts.stored()).row)
    assert.strictEqual(await carts.add("b", 1), "first [1]")
  })

  it.each<[string, (carts: Carts) => Promise<unknown>]>([
    ["unregister", (carts) => carts.unregister("b")],
    ["a stop in run", (carts) => carts.inRun(carts.sides()[0], "stop")],
    ["a temporary crash", (carts) => carts.call("b", "Crash")],
    ["an expiry", (carts) => carts.cluster.pass(LEASE_MS)]
  ])("a durable process is deleted in one transaction: %s", async (_, end) => {
    const carts = await openCarts({ backend, options: { restart: "temporary" } })
    await carts.register("a", "first", LEASE_MS)
    await carts.add("a", 1)
    // The second write releases the name.
    assert.deepStrictEqual(await writesOf(carts, () => end(carts)), ["both", "record"])
    assert.deepStrictEqual(await livesOf(carts), [0, 0])
    assert.strictEqual(await carts.call("c", "Show"), "NotRegistered")
  })

  it("a permanent process that calls `stop` stays registered", async () => {
    const carts = await openCarts({ backend, options: { restart: "permanent" } })
    await carts.register("a", "first")
    const before = await livesOf(carts)
    await carts.add("a", 1)
    await carts.call("a", "Close")
    assert.strictEqual(await carts.add("a", 2), "first [2]")
    assert.deepStrictEqual(await livesOf(carts), before)
  })

  it("`reset` doesn't bring back a paused process that was unregistered", async () => {
    const carts = await openCarts({ backend, options: { restartLimit: { max: 0, within: "1 minute" } } })
    await carts.register("a", "first")
    await carts.call("a", "Crash")
    const givenUp = () => carts.cluster.get(carts.sides()[0] ?? "a", (all) => all.givenUp)
    assert.lengthOf(await givenUp(), 1)
    assert.strictEqual(await carts.unregister("a"), "ok")
    assert.isEmpty(await givenUp())
    assert.strictEqual(await carts.on("a", (all) => all.reset(NAME, { dropState: true })), "NotRegistered")
  })

  it.each([false, true])(
    "reset doesn't revive a stopped process that still waits to deliver a send (all nodes restart: %s)",
    async (restarts) => {
      const carts = await openCarts({ backend })
      await carts.register("a", "first")
      assert.strictEqual(await carts.call("a", "Leave"), "ok")
      if (restarts) await carts.restart()
      const outcome = await carts.on("a", (all) => all.reset(NAME, { dropState: true }))
      assert.oneOf(outcome, restarts ? ["ok", "NotRegistered"] : ["ok"])
      await carts.cluster.until("it has ended", () => !carts.cluster.isRegistered("a", NAME))
      assert.strictEqual(await carts.call("a", "Show"), "NotRegistered")
    }
  )

  it("a process in memory keeps its state and gets a life when a deploy makes its sworm durable", async () => {
    let isDurable = false
    const carts = await openCarts({ backend, isDurable: () => isDurable })
    await carts.register("a", "first")
    await carts.on("a", (all) => all.client(carts.Cart, NAME).Mark())
    assert.deepStrictEqual(await carts.stored(), { record: undefined, row: undefined })
    isDurable = true
    for (const id of "abc") {
      await carts.cluster.leave(id)
      carts.cluster.start(id)
      await carts.cluster.pass(10_000)
    }
    await carts.add("a", 1)
    const [record, row] = await livesOf(carts)
    assert.isAbove(record, 0)
    assert.strictEqual(row, record)
    await carts.restart()
    assert.strictEqual(await carts.add("a", 2), "first! [1,2]")
    assert.deepStrictEqual(await writesOf(carts, () => carts.unregister("b")), ["both", "record"])
  })
})

it("a start waits for the strict backend as long as another host keeps the sworm in memory", async () => {
  let isDurable = false
  const { Cart, cluster, stores } = await openCarts({
    backend: "strict",
    ids: ["a"],
    hasRun: false,
    isDurable: () => isDurable
  })
  isDurable = true
  cluster.start("b")
  await cluster.until("b is the only candidate", () => [..."ab"].every((id) => cluster.candidates(id).join() === "b"))
  const name = cluster.nameAt("b", (n) => `cart ${n}`)
  stores.change({ away: "refusing" }, { store: "strict", node: "b" })
  const call = cluster.begin("b", (all) => all.ensure(Cart, name, { owner: "first" }).Mark())
  await cluster.always("it waits", () => call.exit === undefined, 2000)
  stores.heal()
  assert.deepStrictEqual(await cluster.ended(call), Exit.void)
})

it.each([false, true])(
  "a registration continues a row without a record, with its collections (killed: %s)",
  async (isKilled) => {
    const carts = await openCarts({ backend: "gossip" })
    await carts.register("a", "first")
    await carts.add("a", 1)
    const { names } = carts.storeOf("a")
    // A store removes only the records that are marked as deleted.
    await carts.cluster.get("a", () =>
      names.read("Carts", [NAME]).pipe(
        Effect.flatMap(([record]) => names.write([{ ...record!, revision: record!.revision + 1, endedMs: 0 }])),
        Effect.andThen(names.forget(Infinity))
      ))
    await carts.restart()
    if (isKilled) {
      carts.cluster.begin("a", (all) => all.register(NAME, carts.Cart, { owner: "second" }))
      await carts.arrival(({ method }) => method === "commit")
      await carts.restart()
    } else assert.strictEqual(await carts.register("a", "second"), "ok")
    assert.strictEqual(await carts.add("a", 2), "first [1,2]")
    assert.isAbove(Math.min(...await livesOf(carts)), 0)
  }
)

describe("in a partition", () => {
  it("unregister deletes the name's current registration in the store, not the outdated one that its node knows", async () => {
    const { carts, holder, other } = await withEndedCopy()
    await carts.register(other, "second")
    carts.stores.heal()
    assert.strictEqual(await carts.unregister(holder), "ok")
    await carts.heal()
    assert.strictEqual(await carts.call(other, "Show"), "NotRegistered")
  })

  it("a new registration of a name ends the earlier process, even if that process's deletion record is lost", async () => {
    const { carts, holder, other } = await withEndedCopy()
    const { cluster } = carts
    const side = [..."abc"].filter((id) => id !== holder)
    for (const id of side) cluster.world.crash(id)
    cluster.start(...side)
    await cluster.until("the side has formed", () => cluster.isTogether(side))
    assert.strictEqual(await carts.register(other, "second"), "ok")
    await cluster.heal()
    await cluster.until("the earlier copy has gone", () => cluster.running().length === 1, 1000)
    await carts.heal()
    assert.strictEqual(await carts.add(holder, 3), "second [3]")
  })

  it.each([
    ["a long-deleted process stays deleted", DELETION_RETENTION_MS, "NotRegistered"],
    ["a store that has lost a name gets it again", 0, "ok"]
  ])(
    "a name that is missing from the store is restored only if it can't have been deleted (%s)",
    async (_, awayMs, expected) => {
      const { carts, holder, other } = await withEndedCopy()
      const { names, remove } = carts.storeOf(other)
      // The deletion's last write follows its response.
      await carts.cluster.pass(100)
      await carts.on(other, () => Effect.all([names.forget(Infinity), remove("Carts", NAME)]))
      carts.cluster.world.nodes.get(holder)!.machine.jump(awayMs)
      carts.stores.heal()
      await carts.add(holder, 3)
      await carts.restart()
      assert.strictEqual(await carts.call("a", "Clear"), expected)
    }
  )
})

it("a call to a new process doesn't reuse a running look-up that read the store before the name was registered", async () => {
  const carts = await openCarts({ backend: "gossip", ids: ["a", "b"] })
  await carts.cluster.part(["a"], ["b"])
  carts.stores.change({ delay: { minMs: 500, maxMs: 500 } }, { node: "a" })
  carts.cluster.begin("a", (all) => all.client(carts.Cart, NAME).Show())
  await carts.arrival(({ method, node }) => node === "a" && method === "acquire")
  assert.strictEqual(await carts.register("b", "first"), "ok")
  assert.notStrictEqual(await carts.call("a", "Show"), "NotRegistered")
})
