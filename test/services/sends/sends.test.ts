// A stored send changes its receiver once, or comes back once.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { crashAll } from "../durable/rooms.ts"
import { textOf } from "../turns/accounts.ts"
import { Account, backends, Tellers } from "./tellers.ts"

const [ADA, BO] = ["ada@a", "bo@b"]

describe.each(backends)("on %s, a send", (backend) => {
  const open = (seed = 1) => new Tellers(backend, seed).open(["a", "b", "c"], ADA, BO)

  it("changes its receiver once, and in order", async () => {
    const bank = await open()
    await bank.do("c", ADA, `>${BO} +1`, `>${BO} +2`, `>${ADA} +own`)
    await bank.do("c", ADA, `>${BO} +3`)
    await bank.town.pass(30_000)
    assert.deepStrictEqual([await bank.lines("c", BO), await bank.lines("c", ADA)], [["1", "2", "3"], ["own"]])
  })

  it("is gone with a turn that dies or is interrupted, and stays with one that fails", async () => {
    const bank = await open()
    await bank.do("c", ADA, `>${BO} +died`, "die")
    await bank.do("c", ADA, `>${BO} +interrupted`, "sleep 6000")
    await bank.do("c", ADA, `>${BO} +failed`, "fail")
    await bank.town.pass(10_000)
    assert.deepStrictEqual(await bank.lines("c", BO), ["failed"])
  })

  it.each([
    [BO, "+half;fail", "Failed", 1],
    [BO, "+half;die", "Crashed", 7],
    ["nobody", "+half", "NotRegistered", 0]
  ])("to %s with %s comes back once as %s, and has changed nothing", async (to, steps, reason, tries) => {
    const bank = await open()
    await bank.do("c", ADA, `>${BO} +before`, `>${to} ${steps}`, `>${BO} +after`)
    await bank.town.pass(30_000)
    assert.deepStrictEqual(await bank.lines("c", BO), ["before", "after"])
    assert.deepStrictEqual(await bank.lines("c", ADA), [`${reason}: ${steps}`])
    assert.deepStrictEqual([bank.count("+half"), bank.told("Crashed"), bank.told("SendReturned")], [tries, 0, 1])
  })

  it("starts its receiver, again after each stop", async () => {
    const bank = await open()
    await bank.do("c", ADA, ">>job +1;stop", ">>job +2")
    await bank.town.pass(30_000)
    assert.deepStrictEqual([bank.count("+1"), await bank.lines("c", "job")], [1, ["2"]])
  })

  it("outlasts the timeout of its delivery", async () => {
    const bank = await open()
    await bank.do("c", ADA, `>${BO} sleep 12000;+slow`)
    await bank.town.pass(30_000)
    assert.deepStrictEqual([bank.count("sleep 12000"), await bank.lines("c", BO)], [1, ["slow"]])
  })

  it("reaches the process of an alias", async () => {
    const bank = await open()
    await bank.do("c", ADA, "sleep 1")
    await bank.town.get("c", (names) => names.alias("robert", BO))
    await bank.do("c", ADA, ">robert +1")
    await bank.town.pass(10_000)
    assert.deepStrictEqual(await bank.lines("c", BO), ["1"])
  })

  it("is delivered before its sender ends, by stop or by unregister", async () => {
    const bank = await new Tellers(backend).open(["a", "b", "c"], ADA, BO, "cy@c")
    assert.strictEqual(textOf(await bank.do("c", ADA, `>${BO} sleep 500;+1`, "stop")), "")
    await bank.do("c", "cy@c", `>${BO} sleep 500;+2`)
    await bank.town.get("c", (names) => names.unregister("cy@c"))
    await bank.town.pass(3000)
    assert.deepStrictEqual([await bank.lines("c", BO), bank.town.names("c")], [["1", "2"], [BO]])
    assert.strictEqual(bank.told("SendsDropped"), 0)
  })

  it("keeps its sender registered while it can't be delivered, until a reset drops it", async () => {
    const bank = await open()
    await bank.do("c", ADA, `>${BO} sleep 600000`)
    assert.match(textOf(await bank.town.ask("c", (names) => names.unregister(ADA))), /has pending sends/)
    await bank.town.pass(3000)
    await bank.town.get("c", (names) => names.reset(ADA, { dropState: true }))
    await bank.town.get("c", (names) => names.unregister(ADA))
    assert.strictEqual(bank.told("SendsDropped"), 1)
  })

  it("beyond the limit undoes its turn, and crashes nobody", async () => {
    const bank = await open()
    await bank.do("c", ADA, ...Array.from({ length: 1000 }, () => `>${BO} sleep 600000`))
    assert.match(textOf(await bank.do("c", ADA, "+debit", `>${BO} +1`)), /1000 pending sends/)
    assert.deepStrictEqual([await bank.lines("c", ADA), bank.told("Crashed")], [[], 0])
  })

  it("costs two writes in steady traffic", async () => {
    const bank = await open()
    const transfer = async (): Promise<void> => {
      await bank.do("c", ADA, "+debit", `>${BO} +credit`)
      await bank.town.pass(100)
    }
    await transfer()
    const before = bank.writes
    for (let count = 0; count < 100; count++) await transfer()
    assert.strictEqual(bank.writes - before, 200)
  })

  it("survives moves of both ends", async () => {
    const bank = await open()
    for (let count = 0; count < 6; count++) {
      await bank.do("c", ADA, `>${BO} sleep 20;+${count}`)
      await bank.town.ended(bank.town.moving(count % 2 === 0 ? ADA : BO, ["c", "a", "b"][count % 3]!, "c"))
    }
    await bank.town.pass(20_000)
    assert.deepStrictEqual(await bank.lines("c", BO), ["0", "1", "2", "3", "4", "5"])
  })

  it.each(["all", "a", "b"])("is whole or absent, at whichever moment %s is lost", async (lost) => {
    const outcomes = new Set<string>()
    for (let atMs = 0; atMs < 100; atMs += 4) {
      const bank = await open(atMs + 1)
      const steps = ["+debit", `>${BO} +credit`, `>${BO} +half;fail`]
      bank.town.begin(lost === "all" ? "c" : lost, (names) => Effect.exit(names.client(Account, ADA).Do({ steps })))
      await bank.town.pass(atMs)
      if (lost === "all") crashAll(bank.town as never)
      else bank.town.world.crash(lost)
      await bank.town.pass(100)
      if (lost === "all") await bank.town.form("c")
      // nobody calls the sender meanwhile
      await bank.town.pass(40_000)
      outcomes.add(JSON.stringify([await bank.lines("c", BO), await bank.lines("c", ADA)]))
    }
    outcomes.delete(JSON.stringify([[], []]))
    assert.deepStrictEqual([...outcomes], [JSON.stringify([["credit"], ["debit", "Failed: +half;fail"]])])
  })
})

describe("in a split with traffic on both sides", () => {
  it.each([1, 2, 3, 4])("each stored send is handled once, with seed %i", async (seed) => {
    const bank = await new Tellers("gossip", seed).open(["a", "b", "c", "d"], ADA, BO)
    await bank.do("a", ADA, "+0", `>${BO} +0`)
    await bank.town.pass(seed * 3)
    bank.town.world.network.partition(["a", "c"], ["b", "d"])
    for (let count = 1; count < 12; count++) {
      await bank.do(count % 2 === 0 ? "a" : "b", ADA, `+${count}`, `>${BO} +${count}`)
    }
    await bank.town.heal()
    await bank.town.pass(60_000)
    const sent = await bank.lines("a", ADA)
    assert.isAbove(sent.length, 1)
    assert.deepStrictEqual(await bank.lines("a", BO), sent)
  })
})
