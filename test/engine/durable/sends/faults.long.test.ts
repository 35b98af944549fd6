// Nightly only.
// Sends under moves, splits, frozen nodes and a store that is away.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { Account, ADA, backends, BO, CY, openBank, Tellers } from "./tellers.ts"

const numbers = (count: number): ReadonlyArray<string> => Array.from({ length: count }, (_, at) => `${at}`)

describe.each(backends)("on %s, sends", (backend) => {
  const open = (seed = 1) => new Tellers(backend, seed).open(["a", "b", "c"], ADA, BO)

  it("arrive in order or are returned once, while sender and receiver move", async () => {
    const bank = await open()
    for (const line of numbers(8)) {
      await bank.done("c", ADA, `>${BO} sleep 20;+${line}`, `>${BO} +${line};fail`)
      const moves = [[ADA], [BO], [ADA, BO]][Number(line) % 3]!
        .map((name) => bank.cluster.moving(name, "abc".replace(bank.cluster.whereis("c", name)!, "")[0]!, "c"))
      for (const move of moves) assert.strictEqual((await bank.cluster.ended(move))._tag, "Success")
    }
    await bank.settled()
    assert.deepStrictEqual(await bank.lines("c", BO), numbers(8))
    assert.deepStrictEqual(await bank.lines("c", ADA), numbers(8).map((line) => `Failed: +${line};fail`))
  })

  it("reach their receiver through an alias that is created while the sending turn runs", async () => {
    const bank = await open()
    const call = bank.cluster.begin(
      "a",
      (names) => names.client(Account, ADA).Do({ steps: [">robert +1", "wait door"] })
    )
    await bank.cluster.get("c", (names) => names.alias("robert", BO))
    await bank.cluster.until("the alias is known", () => bank.cluster.whereis("a", "robert") === "b")
    bank.opened.add("door")
    await bank.cluster.ended(call)
    await bank.done("c", ADA, ">robert +2")
    await bank.settled()
    assert.deepStrictEqual([await bank.lines("c", BO), await bank.lines("c", ADA)], [["1", "2"], []])
  })

  it("aren't delivered during a store outage, and arrive once afterwards", async () => {
    const bank = await open()
    bank.stores.cut.add("all")
    await bank.do("c", ADA, "+1", `>${BO} +credit`)
    await bank.cluster.always("nothing leaves", () => bank.count("+credit") === 0, 10_000)
    bank.stores.cut.clear()
    await bank.begins("+credit")
    await bank.settled()
    assert.deepStrictEqual([await bank.lines("c", ADA), await bank.lines("c", BO)], [["1"], ["credit"]])
  })

  it.each([0, 6, 20])("are not redelivered by an instance that was suspended %i ms after its turn", async (afterMs) => {
    const bank = await open(afterMs + 1)
    await bank.done("a", ADA, `>${BO} +1`, `>${CY} +early`)
    await bank.cluster.pass(afterMs)
    bank.cluster.world.hold("a", true)
    await bank.until("another copy runs", () => !["a", undefined].includes(bank.cluster.whereis("c", ADA)))
    await bank.settled()
    await bank.cluster.get("c", (names) => names.register(CY, Account, {}))
    bank.cluster.world.hold("a", false)
    await bank.cluster.pass(15_000)
    const all = [await bank.lines("c", ADA), await bank.lines("c", BO), await bank.lines("c", CY)]
    assert.deepStrictEqual(all, [["NotRegistered: +early"], ["1"], []])
  })

  it.each([1, 2])(
    "in both directions are handled once in a partition with traffic on both sides, seed %i",
    async (seed) => {
      const bank = await new Tellers(backend, seed).open(["a", "b", "c", "d"], ADA, BO)
      const transfer = (id: string, from: string, to: string, line: string) =>
        bank.cluster.begin(
          id,
          (names) => Effect.exit(names.client(Account, from).Do({ steps: [`+out ${line}`, `>${to} +in ${line}`] }))
        )
      for (const line of numbers(16)) {
        if (line === "2") {
          bank.cluster.world.network.partition(["a", "c"], ["b", "d"])
        }
        for (const id of ["a", "b"]) {
          transfer(id, ADA, BO, `${line}${id}`)
          transfer(id, BO, ADA, `${line}${id}`)
        }
        await bank.cluster.pass(line === "1" ? seed * 7 : 1000)
      }
      await bank.cluster.heal()
      await bank.cluster.pass(15_000)
      await bank.settled()
      const [ada, bo] = [await bank.lines("a", ADA), await bank.lines("a", BO)]
      const only = (lines: ReadonlyArray<string>, kind: string) =>
        lines.filter((line) => line.startsWith(kind)).map((line) => line.slice(kind.length))
      assert.isAbove(Math.min(only(ada, "out").length, only(bo, "out").length), 2)
      assert.deepStrictEqual([only(bo, "in"), only(ada, "in")], [only(ada, "out"), only(bo, "out")])
      assert.strictEqual(bank.told("SendReturned"), 0)
    }
  )

  it("between two processes with full outboxes all arrive or are returned", async () => {
    const bank = await openBank(backend)
    const padding = `0* ${"x".repeat(250 * 1024)}`
    bank.onReturn = () => ["+back"]
    const fill = (from: string, to: string) =>
      bank.cluster.begin("a", (names) => {
        const steps = [`4* >${to} +handled;>${from} ${padding}`, "sleep 100"]
        return names.client(Account, from).Do({ steps })
      })
    for (const call of [fill(ADA, BO), fill(BO, ADA)]) {
      assert.strictEqual((await bank.cluster.ended(call))._tag, "Success")
    }
    await bank.settled([ADA, BO], 300_000)
    const lines = [...await bank.lines("a", ADA), ...await bank.lines("a", BO)]
    assert.lengthOf(lines, 8)
    assert.includeMembers(lines, ["back", "handled"])
  })

  it("between two stopping processes don't deadlock", async () => {
    const bank = await open()
    bank.onReturn = () => []
    for (const [from, to] of [[ADA, BO], [BO, ADA]] as const) {
      bank.cluster.begin("c", (names) => names.client(Account, from).Do({ steps: [`>>${to} +1`, "sleep 100", "stop"] }))
    }
    await bank.cluster.until("both are settled", () => bank.count("+1") + bank.told("SendReturned") === 2)
    await bank.cluster.until("both have ended", () => bank.told("Stopped") === 2)
  })

  it("survive the `stop` of a permanent sender, and are returned to the restarted process", async () => {
    const bank = await new Tellers(backend).open(["a", "b"], BO)
    await bank.cluster.get("a", (names) => names.register(ADA, Account, {}, { restart: "permanent" }))
    await bank.done("a", ADA, "+old", `>${BO} +1`, `>${BO} fail`, "stop")
    await bank.settled()
    assert.deepStrictEqual([await bank.lines("a", ADA), await bank.lines("a", BO)], [["Failed: fail"], ["1"]])
    assert.strictEqual(bank.told("SendsDropped"), 0)
  })

  it("wait for a receiver that pauses after too many crashes", async () => {
    const bank = await open()
    while (bank.told("GivenUp") === 0) await bank.do("c", BO, "die")
    await bank.done("c", ADA, `>${BO} +1`)
    await bank.settled([ADA, BO], 300_000)
    assert.deepStrictEqual([await bank.lines("c", ADA), await bank.lines("c", BO)], [[], ["1"]])
  })

  it("reach an idle receiver, and are handled or returned even if that outlasts their sender's idleTimeout", async () => {
    const bank = await new Tellers(backend).open(["a", "b"])
    for (const name of [ADA, BO]) {
      await bank.cluster.get("a", (names) => names.register(name, Account, {}, { idleTimeout: 1000 }))
    }
    await bank.cluster.pass(10_000)
    await bank.done("a", ADA, `>${BO} sleep 8000;+1`, `>${BO} fail`)
    await bank.settled()
    assert.deepStrictEqual([await bank.lines("a", ADA), await bank.lines("a", BO)], [["Failed: fail"], ["1"]])
  })
})
