// Nightly only.
// A send whose receiver is being started or ended is not lost, and doesn't come back without cause.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { Account, ADA, backends, BO, Tellers } from "./tellers.ts"

describe("a send to a process whose name is not stored yet", () => {
  it("is not handled as long as a later instance of its sender could find that the name doesn't exist", async () => {
    const bank = await new Tellers("gossip").open(["a", "b"], ADA)
    let isAway = true
    // The store fails between the look-up of the name and the transaction that registers it.
    bank.onWrite = ({ name }, apply) => {
      if (name === BO && isAway) bank.stores.cut.add("b")
      return apply
    }
    bank.cluster.begin("b", (names) => names.register(BO, Account, {}))
    await bank.cluster.until("the registration has reached the store", () => bank.stores.cut.has("b"))
    await bank.do("a", ADA, "+debit", `>${BO} +credit`)
    await bank.cluster.pass(200)
    bank.cluster.world.crash("a")
    bank.cluster.world.network.partition(["b"], ["c"])
    bank.cluster.start("c")
    await bank.cluster.pass(60_000)
    assert.deepStrictEqual(await bank.lines("c", ADA), ["debit", "NotRegistered: +credit"])
    isAway = false
    bank.stores.cut.clear()
    await bank.cluster.pass(5000)
    assert.strictEqual(bank.count("+credit"), 0)
  })
})

describe.each(backends)("on %s, a send with args to start its receiver", (backend) => {
  it("isn't returned just because other senders start its receiver first", async () => {
    const senders = Array.from({ length: 14 }, (_, at) => `s${at}@${"abc"[at % 3]}`)
    const bank = await new Tellers(backend).open(["a", "b", "c"], ...senders)
    for (const name of senders) {
      bank.cluster.begin("a", (names) => names.client(Account, name).Do({ steps: [">>job +done;stop"] }))
    }
    await bank.cluster.pass(120_000)
    assert.deepStrictEqual([bank.count("+done"), bank.told("SendReturned")], [senders.length, 0])
  })

  it("pauses between the starts of a receiver that ends immediately", async () => {
    const bank = await new Tellers(backend, 1, { run: ({ name, stop }) => name === "fleeting" ? stop : Effect.void })
      .open(["a", "b", "c"], ADA)
    await bank.do("a", ADA, ">>fleeting +1")
    await bank.cluster.pass(3000)
    assert.isAbove(bank.told("Stopped"), 1)
    assert.isBelow(bank.told("Stopped"), 16)
  })
})

describe("a process with pending sends whose type no node has", () => {
  it.each(backends)(
    "is deleted with a report of dropped sends (%s)",
    async (backend) => {
      const bank = await new Tellers(backend).open(["a", "b", "z"], ADA, BO)
      await bank.do("a", ADA, `>${BO} sleep 600000`)
      await bank.cluster.pass(1000)
      for (const id of ["a", "b"]) bank.cluster.world.crash(id)
      await bank.cluster.pass(30_000)
      const ended = await bank.cluster.ask("z", (names) => names.unregister(ADA))
      await bank.cluster.pass(1000)
      assert.deepStrictEqual([ended._tag, bank.told("SendsDropped")], ["Success", 1])
    }
  )
})

describe("a send whose handler always dies", () => {
  it("is returned soon, even if its receiver was long unavailable and keeps being replaced", async () => {
    const bank = await new Tellers("gossip").open(["a", "b"], ADA, "cy@a", BO)
    await bank.do("a", "cy@a", `>${BO} wait door;stop`)
    await bank.do("a", ADA, `>>${BO} die`)
    await bank.cluster.pass(60_000)
    bank.opened.add("door")
    for (let second = 0; second < 30 && bank.told("SendReturned") === 0; second++) {
      await bank.do("a", "cy@a", `>>${BO} stop`)
      await bank.cluster.pass(1000)
    }
    assert.deepStrictEqual(await bank.lines("a", ADA), ["Crashed: die"])
  })
})
